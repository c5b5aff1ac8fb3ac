# Follows paths.pl. Finds what the service keeps under the host's name in the directories $STORAGE. fanotify can't be used
# on a share, so they are searched, except for Maildirs and accepted paths. $WORDS has the names of the group, its units
# and its other nodes. A "host" path is the service's. A "namesake" may be that of a backup job, for example.

my $SEARCH_S = $ENV{SEARCH_SECONDS} // 25;
my $HANG_S = $SEARCH_S + 10;
my $CLOCK_SKEW_S = 5; # of the file server
my $NOBODY = 65534;
my $HOST = lc `uname -n` =~ s/[.\s].*//sr;
my @COMMON_WORDS = qw(apps archive backup base cache cloud data database default docs file files global home host index
    local localhost logs mail main master media node primary private public queue server share shared spool storage
    store test wiki);

# A path may contain such a word by chance, and is then the same on all servers.
sub is_ordinary_word {
    return 1 if $HOST =~ /^([a-z]{0,3}|\d+)\z/;
    return 0 if $HOST =~ /[^a-z]/;
    my $text = join ' ', @COMMON_WORDS, @ENV{qw(WORDS STORAGE)},
        `cut -d : -f 1 /etc/passwd; cut -f 1 /etc/services 2>&1`;
    return $text =~ /(?<![a-z])$HOST(?![a-z])/i;
}

# An ordinary word counts only where nothing but a host's name stands: in an Erlang node, and in MySQL's binary log.
my $NAME = is_ordinary_word() ? qr/\@$HOST(?![\w.])|^$HOST-(relay-)?bin\./i : qr/(?<![a-z0-9])\Q$HOST\E(?![a-z0-9])/i;

# Baton's own files, and the names that the host's name only makes unique: a Maildir's, and Dovecot's temporary ones.
my $UNIQUE = qr/^\.baton-|^\d{9,}\.|^\.?temp\./;

sub has_host_name { $_[0] =~ $NAME && $_[0] !~ $UNIQUE }

# Runs a function as root, and if that fails as the given owner: a file server may give root no rights.
sub try_as {
    my ($owner, $function) = @_;
    my @result = $function->();
    return @result if @result || !$!{EACCES};
    local $) = "$owner->[1] $owner->[1]";
    local $> = $owner->[0];
    return $function->();
}

sub list_directory {
    opendir my $handle, $_[0] or return;
    return readdir $handle;
}

sub is_maildir { 3 == grep { /^(cur|new|tmp)\z/ } @_ }

sub is_data { -f _ && -s _ && !($_[0] =~ /\bpid$/ && -s _ <= 11) }

# A backup job may name its files after the host too. A file server may have mapped the service's account to nobody.
my (%is_account, %is_own);
sub may_be_written_by_service {
    my ($mode, $owner) = @_;
    return !%is_account || $is_account{0} || $is_account{$owner} || $owner == $NOBODY || $mode & 022;
}

# Returns the written files whose path has the name, and the gaps of the search. Directories with the name come first.
sub search_storage {
    my ($since, @storage) = @_;
    my @queue = map { [$_, [(stat)[4, 5]], ''] } @storage;
    my $ends = time + $SEARCH_S;
    my (%found, @gaps);
    while (my $next = shift @queue) {
        my ($directory, $owner, $named) = @$next;
        next if $found{$named} || is_accepted($directory);
        my @names = try_as($owner, sub { list_directory($directory) });
        # What root may not read in its own directory, such as lost+found, the service may not write.
        if (!@names && !$!{ENOENT} && !($!{EACCES} && $owner->[0] == 0)) {
            push @gaps, "Baton can't search for the server's name ($!) in " . get_public($directory);
        }
        @names = grep { has_host_name($_) } @names if !$named && is_maildir(@names);
        for my $name (grep { !/^(\.\.?|\.snapshots?|\.zfs)\z|$UNIQUE/ } @names) {
            last if $found{$named};
            if (time >= $ends) {
                push @gaps, "the search for the server's name has timed out in " . get_public($directory)
                    . ': exclude the large directories with baton accept';
                return [values %found], \@gaps;
            }
            my $path = "$directory/$name";
            my @facts = try_as($owner, sub { lstat $path }) or next;
            my $start = $named || (has_host_name($name) ? $path : '');
            if (-d _) {
                my $item = [$path, $facts[4] ? [@facts[4, 5]] : $owner, $start];
                $start ? unshift @queue, $item : push @queue, $item;
            } elsif ($start && is_data($path) && $facts[9] >= $since - $CLOCK_SKEW_S) {
                $found{$start} = $path if may_be_written_by_service(@facts[2, 4]);
                $is_own{$path} = $facts[4] != 0 && $is_account{$facts[4]};
            }
        }
    }
    return [values %found], \@gaps;
}

# Returns the path up to the first component with the name that is below the storage.
sub cut_at_name {
    my ($path, @storage) = @_;
    my ($top) = grep { index($path, "$_/") == 0 } @storage or return;
    for my $start (grep { length > length $top } list_ancestors($path), $path) {
        my $name = $start =~ s{.*/}{}sr;
        return if $name =~ $UNIQUE;
        return $start if $name =~ $NAME;
    }
    return;
}

sub resolve {
    return if !@_;
    open my $readlink, '-|', 'readlink', '-mz', '--', @_ or die "readlink: $!\n";
    return split /\0/, join '', <$readlink>;
}

sub print_host_paths {
    my ($since, $lines) = @_;
    my @storage = resolve(split /\n/, $ENV{STORAGE});
    my @stored = grep { cut_at_name($_, @storage) } keys %{$lines->{stored} // {}};
    my @named = map { cut_at_name($_, @storage) } resolve(keys %{$lines->{named} // {}});
    my @existing = grep { lstat($_) ? -d _ || is_data($_) : $!{EACCES} } @stored, @named;
    my ($searched, $gaps) = search_storage($since, @storage);
    my %kinds = map { $_ => 'namesake' } map { cut_at_name($_, @storage) } @$searched;
    $kinds{$_} = 'host' for map { cut_at_name($_, @storage) } @existing, grep { $is_own{$_} } @$searched;
    for my $path (keys %kinds) {
        my $shown = get_public($path);
        print "$kinds{$path} $shown\0" if $shown eq $path || !is_accepted($path);
    }
    print "lost $_\0" for @$gaps;
}

# Returns references to the two kinds of paths, and to the gaps. $lines has the tracer's lines about the service, by their kind.
sub find_host_paths {
    my ($since, $lines) = @_;
    %is_account = %{$lines->{account} // {}};
    pipe my $reader, my $writer or die "pipe: $!\n";
    my $child = fork // die "fork: $!\n";
    if (!$child) {
        open $_, '+<', '/dev/null' for \*STDOUT, \*STDERR; # A process that hangs must not hold the request open.
        select $writer;
        print_host_paths($since, $lines);
        print "end\0";
        exit;
    }
    close $writer;
    my @results = eval {
        local $SIG{ALRM} = sub { die };
        alarm $HANG_S;
        local $/ = "\0";
        map { s/\0//r } <$reader>;
    };
    alarm 0;
    kill 'KILL', $child;
    return [], [], ['the share or disk has not answered in time'] if pop(@results) ne 'end';
    return map { my $kind = $_; [map { /^$kind (.*)/s } @results] } qw(host namesake lost);
}
