# Follows paths.pl and host_paths.pl. Reads the log of trace.pl, and prints its result in a limited size:
#
#   read PATH     a file or listed directory; DIR/ stands for the files in DIR, and DIR/** for all below it
#   write PATH    a local file that holds data; DIR/ stands for several in or below DIR
#   reread PATH   a file in a temporary place that the service has read again after its restart; one of each directory
#   optional NAME,… read|write PATH   only those of the units and resources in $OPTIONAL have used the files of that line
#   host PATH     see host_paths.pl; likewise namesake PATH
#   user UNIT     another unit that has used a disk of the group
#   lost REASON   the result is incomplete
#
# $HAS_CONTAINERS is set if the service has containers besides its units. $CONTAINERS has "ID=RESOURCE" for each of them.

my ($READS_MAX, $WRITES_MAX) = (500, 100); # Lua saves and judges so many within its budget of instructions.
my $BYTES_MAX = 96 << 10;                  # of the reads, and of the writes
my $FILES_MAX = 20;                        # written files of one directory
my $OTHERS_MAX = 20;                       # lines of each other kind
my $FIND_S = 10;

# These directories hold the files of many programs, so they never stand for those of one.
my $SYSTEM = qr{^(|/(etc|home|media|mnt|opt|root|srv|tmp|usr(/local(/etc)?)?|var(/(lib|local|opt|spool|tmp))?))\z};

my (%log, @gaps); # $log{SOURCE}{KIND}{SUBJECT} is the number of the line
while (<STDIN>) {
    my ($kind, $subject, $source) = /^(\w+) ([^\t\n]*)\t?(.*)\n/ or next;
    $log{$source}{$kind}{$subject =~ s/\\([0-7]{3})/chr oct $1/ger} = $.;
}
my $own = $log{''} //= {};

sub list { sort keys %{$_[0] // {}} }

# A runtime starts containers outside the units. Those that were restarted together with the service belong to it.
sub adopt_containers {
    return if !$own->{runtime} && !$ENV{HAS_CONTAINERS};
    push @gaps, "the tracer has seen none of the service's containers start" if !$own->{restarted};
    for my $container (map { $log{$_} // () } list($own->{restarted})) {
        for my $kind (keys %$container) {
            $own->{$kind}{$_} = $container->{$kind}{$_} for keys %{$container->{$kind}};
        }
    }
}

# The tracer has proven that it sees a unit if it has seen a new process of it. A unit without a process may only have
# run /bin/true for a moment, or be a mount.
sub check_calibration {
    my $has_programs;
    for my $line (list($own->{service})) {
        my ($unit, @members) = split ' ', $line;
        my @running = grep { $own->{running}{$_} } $unit, @members;
        $has_programs = 1 if $unit !~ /\.(auto)?mount$|\.(swap|device|slice)$/;
        if (@running && !grep { $own->{started}{$_} } @running) {
            push @gaps, "the tracer has not seen $running[0] start its program";
        }
    }
    push @gaps, 'the tracer has seen no program of the service start' if $has_programs && !$own->{started};
}

# Returns the present names of written files that were linked elsewhere, as a delivery to a Maildir does.
sub find_linked {
    my ($linked) = @_;
    my %latest = map { reverse split / /, $_, 2 } sort { $linked->{$a} <=> $linked->{$b} } keys %$linked;
    my $ends = time + $FIND_S;
    my @paths;
    for my $directory (sort keys %latest) {
        my $inode = $latest{$directory};
        my @tops = grep { (stat)[0] == (stat $directory)[0] } reverse '/', list_ancestors("$directory/");
        my $seconds = $ends > time ? $ends - time : 1;
        next if !@tops;
        open my $find, '-|', 'sh', '-c', $ENV{LIMIT_FUNCTION} . '; run_limited "$@"', 'sh', $seconds,
            'find', @tops[0, @tops > 1, -1], '-xdev', '-inum', $inode =~ s/.*://r, '-print0', '-quit' or die "find: $!\n";
        my $path = join('', <$find>) =~ s/\0//r;
        close $find;
        if ($? >> 8 == $ENV{TIMED_OUT}) {
            push @gaps, 'a file that the service has written has a new name that was not found in time';
            last;
        }
        push @paths, $path if join(':', (lstat $path)[0, 1]) eq $inode && $path !~ $ENV{HARMLESS_WRITES};
    }
    return @paths;
}

# A tmpfs loses its files at each boot, so no service keeps data there. A tmpfs as the root is a server's only disk.
my %type_at = map { (split)[4] =~ s/\\([0-7]{3})/chr oct $1/ger => / - (\S+)/ } `cat /proc/self/mountinfo`;
sub is_in_memory {
    my ($point) = grep { $type_at{$_} } reverse list_ancestors($_[0]);
    return $point && $type_at{$point} eq 'tmpfs' && (stat $point)[0] != (stat '/')[0];
}

my %is_temporary;

sub note_temporary {
    my %paths = map { %{$_ // {}} } map { @$_{qw(read write layer kept)} } $own, $log{'?'} // ();
    my $units = join ' ', list($own->{service});
    $is_temporary{$_} = 1 for filter_paths('select_temporary', $units, keys %paths, @_);
}

sub list_written {
    my ($lines) = @_;
    my @files = grep { lstat && -f _ } list($lines->{write}), find_linked($lines->{linked} // {});
    push @files, grep { $lines->{layer}{$_} > $lines->{gone}{$_} } list($lines->{layer});
    return grep { !$own->{output}{$_} && !is_in_memory($_) } @files;
}

# The tracer sees the reads of a file only after a write before the restart. Of other files, the times tell.
sub select_read_since {
    my ($began, @files) = @_;
    return grep {
        my $is_read = (lstat)[8] >= $began;
        my $stat;
        my $born = $is_read && open($stat, '-|', 'stat', '-c', '%W', '--', $_) ? <$stat> : 0;
        $born > 0 && $born < $began;
    } @files;
}

# Returns one of the temporary files in each directory, as it may be shown.
sub summarize_rereads {
    my %files = map { get_parent($_) => $_ } grep { $is_temporary{$_} && !is_accepted($_) && lstat && -s _ } sort @_;
    return cut_paths(sort values %files);
}

# Replaces the entries of each deepest directory that has more than $limit by what $merge returns for it, if anything.
sub merge_directories {
    my ($limit, $merge, @entries) = @_;
    my (@levels, @result);
    for my $entry (@entries) {
        my $directory = get_parent($entry);
        push @{$levels[$directory =~ tr{/}{}]{$directory}}, $entry;
    }
    for my $depth (reverse 0 .. $#levels) {
        while (my ($directory, $below) = each %{$levels[$depth]}) {
            my @merged = @$below > $limit && $directory !~ $SYSTEM ? $merge->($directory, $below) : ();
            push @{$depth ? $levels[$depth - 1]{get_parent($directory)} //= [] : \@result}, @merged ? @merged : @$below;
        }
    }
    return @result;
}

# Merges the largest directories first, and only until the entries fit.
sub shrink {
    my ($count_max, $merge, @entries) = @_;
    my $fits = sub { @entries <= $count_max && length(join '', @entries) <= $BYTES_MAX };
    @entries = grep { !is_accepted($_) } @entries if !$fits->();
    for (my $limit = $count_max; $limit >= 1 && !$fits->(); $limit >>= 1) {
        @entries = merge_directories($limit, $merge, @entries);
    }
    return sort @entries if $fits->();
    push @gaps, 'the service has used files in too many places to record them all';
    @entries = sort @entries;
    splice @entries, @entries / 2 until $fits->();
    return @entries;
}

# A file with a serial number soon gives way to the next one, so its directory stands for it.
sub summarize_writes {
    my (%count, %entries);
    $count{get_parent($_)}++ for @_;
    my @shown = cut_paths(@_);
    for my $path (@_) {
        my ($shown, $directory) = (shift @shown, get_parent($path));
        my $is_cut = $shown ne $path;
        my $is_one_of_many = $count{$directory} > $FILES_MAX || $path =~ m{\d{3}[^/]*\z};
        next if ($is_cut || $is_one_of_many) && is_accepted($path);
        if ($is_cut) {
            $entries{$shown} = 1;
        } else {
            $entries{$is_one_of_many && $directory !~ $SYSTEM ? "$directory/" : $path} = 1;
        }
    }
    return shrink($WRITES_MAX, sub { "$_[0]/" }, keys %entries);
}

my (%is_data_place, %has_written_below);

# As findings.list_places does, this takes a file near the root for itself.
sub note_places {
    $is_data_place{tr{/}{} > 3 ? get_parent($_) : $_} = 1 for @_;
}

sub is_in_data_place { grep { $is_data_place{$_} } $_[0], list_ancestors($_[0]) }

# Returns the files that were only read, and still exist.
sub list_reads {
    my ($lines) = @_;
    return grep {
        my $path = $_;
        !grep({ $_->{write}{$path} || $_->{scratch}{$path} || $_->{output}{$path} } $own, $lines)
            && !is_in_data_place($path) && lstat $path;
    } list($lines->{read});
}

# A directory stands for its files only if the service has written nothing there, because that would differ.
sub merge_reads {
    my ($directory, $entries) = @_;
    return if $has_written_below{$directory};
    my $is_flat = !grep { get_parent($_) ne $directory || m{/\*\*\z} || -d } @$entries;
    return $is_flat ? "$directory/" : "$directory/**";
}

# The service may later store files where it has only read so far. Its directories for settings and those of people hold
# other files too, and root may write anywhere.
sub may_store_in {
    my ($directory) = @_;
    return if $directory =~ $SYSTEM || $directory =~ m{^(/usr/local)?/etc/|^/(home|root)/} || $has_written_below{$directory};
    my ($mode, $owner, $group) = (stat $directory)[2, 4, 5];
    return grep {
        my $own_group = (getpwuid $_)[3] // -1;
        $_ != 0 && ($_ == $owner ? $mode & 0200 : $own_group == $group && $mode & 0020);
    } list($own->{account});
}

# Returns the entry that makes the servers compare a file that was read.
sub get_read_entry {
    my ($path) = @_;
    # A name with a control character can't be printed, so its directory stands for it.
    return $path =~ s{/[^/]*[\0-\37].*}{/**}sr if $path =~ /[\0-\37]/;
    return -f $path && may_store_in(get_parent($path)) ? get_parent($path) . '/' : $path;
}

# What an unidentified process has used is a gap, unless it is known already, or other processes use it too.
sub check_unidentified {
    my $lines = $log{'?'} // return;
    my @paths = (list_written($lines), grep { !$own->{read}{$_} } list_reads($lines));
    @paths = grep { !$is_temporary{$_} && !is_accepted($_) } @paths;
    my ($path) = grep { !$own->{foreign}{$_} && !is_in_data_place($_) } @paths or return;
    push @gaps, 'a process ended before the tracer could identify it, and has used ' . get_public($path);
}

sub print_lines {
    my ($kind, $limit, @subjects) = @_;
    my %is_printed;
    print "$kind ", tr/\0-\37/?/r, "\n" for grep { !$is_printed{$_}++ && keys %is_printed <= $limit } @subjects;
}

# Prints the entries that only optional resources have used. A file whose user is not known counts for the others.
sub print_optional {
    my ($kind, $entries, @files) = @_;
    my (%service_of, %users, %entry_users);
    my %is_optional = map { $_ => 1 } split ' ', $ENV{OPTIONAL} // '' or return;
    for my $line (list($own->{service})) {
        my ($unit) = my @members = split ' ', $line;
        $service_of{$_}{$is_optional{$unit} ? $unit : ''} = 1 for @members;
    }
    for my $line (list($own->{by})) {
        my ($member, $path) = split / /, $line, 2;
        $users{$path}{$_} = 1 for list($service_of{$member});
    }
    my %resource_of = map { split /=/ } split ' ', $ENV{CONTAINERS} // '';
    my @runtime_users = map { list($users{$_}) } list($own->{runtime});
    for my $container (list($own->{restarted})) {
        my @resources = map { $resource_of{$_} } grep { index($container, $_) == 0 } keys %resource_of;
        my @owners = map { $is_optional{$_} ? $_ : '' } @resources ? @resources : @runtime_users;
        for my $path (map { list($log{$container}{$_}) } qw(read write layer)) {
            $users{$path}{$_} = 1 for @owners ? @owners : '';
        }
    }
    my %is_entry = map { $_ => 1 } @$entries;
    for my $path (@files) {
        for my $entry (grep { $is_entry{$_} } $path, map { ("$_/", "$_/**") } list_ancestors($path)) {
            $entry_users{$entry}{$_} = 1 for $users{$path} ? list($users{$path}) : '';
        }
    }
    print_lines('optional', scalar @$entries,
        map { join(',', list($entry_users{$_})) . " $kind $_" } grep { !$entry_users{$_}{''} } list(\%entry_users));
}

my ($began) = list($own->{end}) or push @gaps, 'the tracer has not finished in time';
adopt_containers();
unshift @gaps, list($own->{lost});
check_calibration();
my @written = list_written($own);
note_temporary(@written);
my @data = grep { !$is_temporary{$_} } @written;
note_places(@data);
for my $path (@written, grep { lstat } list($own->{scratch}), list($own->{output})) {
    $has_written_below{$_} = 1 for list_ancestors($path);
}
my @read = list_reads($own);
my @reread = (@read, list($own->{kept}), select_read_since($began, grep { $is_temporary{$_} } @written));
@read = grep { !$is_temporary{$_} } @read;
my %reads = map { get_read_entry($_) => 1 } @read;
my @read_entries = shrink($READS_MAX, \&merge_reads, keys %reads);
my @write_entries = summarize_writes(@data);
print_lines('read', $READS_MAX, @read_entries);
print_lines('write', $WRITES_MAX, @write_entries);
print_lines('reread', $OTHERS_MAX, summarize_rereads(@reread));
print_optional('read', \@read_entries, @read);
print_optional('write', \@write_entries, @data);
print_lines('user', $OTHERS_MAX, list($own->{user}));
check_unidentified();
if ($began && $ENV{STORAGE}) {
    my ($host_paths, $namesakes, $host_gaps) = find_host_paths($began, $own);
    print_lines('host', $OTHERS_MAX, sort @$host_paths);
    print_lines('namesake', $OTHERS_MAX, sort @$namesakes);
    push @gaps, @$host_gaps;
}
print_lines('lost', $OTHERS_MAX, @gaps);
