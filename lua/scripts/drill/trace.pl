# Records which files some systemd units use; see fanotify(7). It only listens, so no process waits for it. It marks the
# file systems of its arguments, or else all local ones, forks when that is done, and writes these lines to $LOG:
#
#   read PATH        a file that was opened, a link in /etc to it, or a directory there that was listed
#   write PATH       a file with content that was open for writing, under each name that it has had since
#   layer PATH       the same in a container's own file system, which may be removed with the container
#   gone PATH        that file was deleted from a container
#   kept PATH        a local file that the service wrote before its restart, and has read since
#   scratch PATH     a file that was open for writing, but was empty or a PID file
#   output PATH      the stdout or stderr of a process that runs in the end
#   linked INODE DIR a written file that has lost its name in DIR, but has another
#   stored PATH      a written file on the share or a disk, whose path contains the host's name
#   by UNIT PATH     the unit that has read or written that file, or run that runtime; only if $OPTIONAL is set
#   user UNIT        another unit that has opened a file on a disk of the group
#   started UNIT     a new process of the unit has opened a file
#   runtime NAME     the units have run Docker or Podman
#   lost REASON      something is missing
#
# A line about a container outside the units ends with a tab and its ID, and one about a process that ended before it
# was identified with a tab and "?". SIGUSR1 ends the recording, and adds these lines for summarize.pl:
#
#   running UNIT     the unit has a process
#   account UID      a process of the units, or of a container, runs as this user
#   named PATH       a path with the host's name in its arguments or environment, or its working directory
#   restarted ID     the container has started, ended or both
#   foreign PATH     other processes use this file of an unidentified process, or its directory
#   service UNIT…    a line of $UNITS
#   end TIME         the last line, with the time of the start
#
# Each line of $UNITS is a unit and its members. The lines of $SHARES and $DISKS are the directories that move. The
# regular expressions $HARMLESS_READS and $HARMLESS_WRITES match the paths to leave out. $ENVIRONMENT_FILES is what
# systemctl shows for that property.
use strict;

my %SYSCALLS = (x86_64 => 300, aarch64 => 262, riscv64 => 262, ppc64le => 323, s390x => 332); # of fanotify_init
my ($ADD_FILE, $ADD_FILESYSTEM, $FLUSH_FILES, $FLUSH_FILESYSTEMS) = (0x1, 0x101, 0x80, 0x180);
my ($ACCESS, $CLOSE_WRITE, $OPEN, $OPEN_EXEC, $ON_DIRECTORY) = (0x1, 0x8, 0x20, 0x1000, 0x40000000);
my ($FAN_NONBLOCK, $UNLIMITED_QUEUE) = (0x2, 0x10);
my ($O_NONBLOCK, $F_SETFL, $AT_FDCWD, $PF_EXITING) = (0x800, 4, -100, 0x4);
my ($EVENT_BYTES, $BATCH_MAX) = (24, 200);
my $HELD_MAX = 600;                                   # with a batch, below the usual limit of 1024 descriptors
my $LINES_MAX = 500_000;                              # for the units, and for each container
my $BACKLOG_S_MAX = 30;                               # limits the memory of the kernel's queue
my $LIFE_S = 40;                                      # after the start or a SIGHUP: a drill may end without a word
my $BATON = qr/^(sshd?|batond?|baton-.*|user)[@.]/;   # Baton's own probes run in these units
my $JVM_FILE = qr{/tmp/hsperfdata_};                  # Each JVM reads the statistics that the others keep there.
my $CLIENTS = qr/^(docker|podman)(-compose)?$/;
my $RUNTIMES = qr/$CLIENTS|^(conmon|crun|runc|runc:.*|netavark|aardvark-dns)$/;

# Only these are marked: the tracer opens each event's file, and would hang with a file server.
my $LOCAL = qr/^(ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|jfs|reiserfs|nilfs2|vfat|exfat|ntfs3|overlay|tmpfs)$/;

my %is_own = map { $_ => 1 } split ' ', $ENV{UNITS};
my ($HARMLESS_READS, $HARMLESS_WRITES) = map { qr/$_/ } @ENV{qw(HARMLESS_READS HARMLESS_WRITES)};
my ($machine, $host) = (`uname -m` =~ s/\s//r, lc `uname -n` =~ s/[.\s].*//sr);
my $init = $SYSCALLS{$machine} or die "fanotify is not available: Baton does not know it on $machine\n";
my ($events, $scout_events, $began, $is_ending); # the first two are fanotify groups

# ---- The log

my (%is_printed, %line_count, %unidentified);

sub format_line {
    my ($kind, $subject, $source) = @_;
    return "$kind " . $subject =~ s/([\0-\37\\])/sprintf '\\%03o', ord $1/ger . ($source ? "\t$source\n" : "\n");
}

sub report {
    my ($kind, $subject, $source) = @_;
    if ($line_count{$source} >= $LINES_MAX && $kind =~ /^(read|write|layer|kept|scratch|stored|linked|by)$/) {
        ($kind, $subject) = ('lost', 'the service has used too many files to record them all');
    }
    my $line = format_line($kind, $subject, $source);
    return if $is_printed{$line}++;
    $line_count{$source}++;
    $unidentified{$subject} = 1 if $source eq '?';
    print LOG $line or die "$ENV{LOG}: $!\n";
}

sub report_use {
    my ($kind, $path, $process) = @_;
    report($kind, $path, $process->{source});
    report('by', "$process->{member} $path") if $ENV{OPTIONAL} && $process->{member};
}

# ---- Mounts. The root directory is "" here, so that paths can be joined.

my (@mounts, %mount_at, $mount_points, @disks, @moving);
my (%roots, %is_process_root, %is_layer_mount); # the directories that are mounted somewhere, and those that are a "/"
my @translations = (['', '']);                  # from the start of a path in another mount namespace to that in ours

sub read_file {
    open my $file, '<', $_[0] or return '';
    local $/;
    return scalar <$file>;
}

sub is_below {
    my ($path, @directories) = @_;
    return grep { index("$path/", "$_/") == 0 } @directories;
}

sub get_parent { $_[0] =~ s{/[^/]*$}{}r }

sub read_mounts {
    my ($pid) = @_;
    return map {
        my ($id, undef, $device, $root, $point) = map { s/\\([0-7]{3})/chr oct $1/ger =~ s{^/$}{}r } split / /;
        +{ id => $id, device => $device, root => $root, point => $point, type => / - (\S+)/ };
    } split /\n/, read_file("/proc/$pid/mountinfo");
}

sub find_mount { $_[0] =~ $mount_points ? $mount_at{$1} : {} }

# Returns the paths at which we see the directory $inner of a file system.
sub list_paths {
    my ($device, $inner) = @_;
    return map { $_->{point} . substr $inner, length $_->{root} }
        grep { $_->{device} eq $device && is_below($inner, $_->{root}) } @mounts;
}

# Returns the directories, and all bind mounts that lead into them.
sub add_aliases {
    return map {
        my $mount = find_mount($_);
        my $inner = $mount->{root} . substr $_, length $mount->{point};
        my @parts = grep { $_->{device} eq $mount->{device} && is_below($_->{root}, $inner) } @mounts;
        ($_, list_paths($mount->{device}, $inner), map { $_->{point} } @parts);
    } @_;
}

# Returns the error, unless the directory is marked or has vanished.
sub mark {
    my ($directory) = @_;
    my $mask = $OPEN | $CLOSE_WRITE | $ON_DIRECTORY;
    syscall $init + 1, fileno $scout_events, $ADD_FILESYSTEM, $_, $AT_FDCWD, $directory for $CLOSE_WRITE, $OPEN_EXEC;
    return if syscall($init + 1, fileno $events, $ADD_FILESYSTEM, $mask, $AT_FDCWD, $directory) == 0;
    my $error = "fanotify can't watch $directory: $!";
    return -e $directory ? $error : ();
}

# Returns the errors.
sub update_mounts {
    @mounts = read_mounts('self');
    %mount_at = map { $_->{point} => $_ } @mounts;
    my $points = join '|', map { quotemeta } sort { length $b <=> length $a } keys %mount_at;
    $mount_points = qr{^($points)(?:/|\z)};
    @disks = add_aliases(split /\n/, $ENV{DISKS});
    @moving = (@disks, add_aliases(split /\n/, $ENV{SHARES}));
    %is_layer_mount = ();
    my @local = grep { find_mount($_)->{type} =~ $LOCAL } keys %mount_at;
    @local = grep { $mount_at{$_}{type} ne 'tmpfs' || !m{^/(dev|proc|run|sys)(/|$)} } @local;
    $roots{$_} = 1 for @local;
    return map { mark($_ || '/') } @ARGV ? @ARGV : @local;
}

# Notes the directories that a process has mounted. Returns its root directory.
sub learn_roots {
    my ($pid) = @_;
    my $process_root;
    for my $mount (grep { $_->{type} =~ $LOCAL } read_mounts($pid)) {
        for my $path (list_paths($mount->{device}, $mount->{root})) {
            $roots{$path} = 1;
            next if $mount->{point} ne '' || $path eq '';
            $is_process_root{$path} = 1;
            $process_root = $path;
        }
    }
    return $process_root;
}

sub get_inode { join ':', @_[0, 1] }
sub get_view { readlink '/proc/self/fd/' . fileno $_[0] }

sub has_inode {
    my ($path, $inode) = @_;
    return find_mount($path)->{type} =~ $LOCAL && get_inode(lstat $path) eq $inode;
}

# Finds our path of an open file, whose path $view may be that of another mount namespace. Returns the path, and
# whether the file is in the root file system of that namespace. Returns "" for the second event that overlayfs causes
# in its layers, and nothing if no path has the file's inode.
sub locate {
    my ($file, $view, $pid) = @_;
    my $inode = get_inode(stat $file);
    for (grep { is_below($view, $_->[0]) } @translations) {
        my ($from, $to) = @$_;
        my $path = $to . substr $view, length $from;
        return ($path, $from eq '' && $is_process_root{$to}) if has_inode($path, $inode);
    }
    return if get_view($file) ne $view;
    my ($mount_id) = read_file('/proc/self/fdinfo/' . fileno $file) =~ /^mnt_id:\s*(\d+)/m;
    return '' if $is_layer_mount{$mount_id};
    learn_roots($pid);
    my @parts = split m{/}, $view;
    for my $from (map { join '/', @parts[0 .. $_] } 0 .. $#parts) {
        for my $to (sort keys %roots) {
            my $path = $to . substr $view, length $from;
            next if !has_inode($path, $inode);
            push @translations, [$from, $to];
            return ($path, $from eq '' && $is_process_root{$to});
        }
    }
    return if grep { $_->{id} == $mount_id } @mounts, read_mounts($pid);
    return if !grep { $_->{type} eq 'overlay' && lstat "$_->{point}$view" } @mounts;
    $is_layer_mount{$mount_id} = 1;
    return '';
}

# ---- Processes

my (%processes, %first_processes, %root_of_container);

sub list_pids { map { m{(\d+)} } glob '/proc/[0-9]*' }

sub read_process {
    my ($pid) = @_;
    my $cgroups = join ' ', read_file("/proc/$pid/cgroup") =~ /^\d+:(?:name=systemd)?:(.*)/mg or return;
    return ($cgroups, read_file("/proc/$pid/stat") =~ /\((.*)\)(?: \S+){6} (\d+)/s);
}

# Updates what is known of a process. Its `source` is "" in the units, a container's ID, or undefined for all others.
sub identify {
    my ($pid, $cgroups, $name, $flags) = @_;
    return if !$cgroups;
    my ($unit) = $cgroups =~ m{/([\w:.@\\-]+\.service)\b};
    my ($container) = $cgroups =~ m{/(?:docker[-/]|libpod-(?:payload-)?)([0-9a-f]+)(?:\.scope|/| |$)};
    my $has_left_cgroup = !$unit && !$container && (!defined $flags || $flags & $PF_EXITING); # as with cgroup v1
    return if $has_left_cgroup && $cgroups !~ /\.scope/;
    my ($member) = grep { $is_own{$_} } $unit, $unit =~ s/@.*/.socket/r;
    $name //= $processes{$pid} && $processes{$pid}{name};
    $processes{$pid} = { pid => $pid, name => $name, unit => $unit, member => $member, container => $container,
        source => $member ? '' : $container };
    $root_of_container{$container} //= learn_roots($pid) if $container && $name !~ $RUNTIMES;
}

# Returns the mask, descriptor and PID of each event of one batch. A read also fails if an event's file can't be opened.
sub read_batch {
    my $buffer;
    sysread $_[0], $buffer, $EVENT_BYTES * $BATCH_MAX or return;
    return map { [unpack 'x8 Q l l'] } unpack "(a$EVENT_BYTES)*", $buffer;
}

# The recording falls behind while any process opens many files, and a short-lived process has ended by then. So a
# second process, the scout, only identifies those that start a program or have written a file. Returns its pipe.
sub start_scout {
    pipe my $reader, my $writer or die "pipe: $!\n";
    if (fork // die "fork: $!\n") {
        fcntl $reader, $F_SETFL, $O_NONBLOCK;
        return $reader;
    }
    @SIG{qw(HUP USR1)} = ('IGNORE') x 2;
    alarm 0;
    close $_ for $reader, $events;
    `chrt --fifo --pid 2 $$ 2>&1`;
    vec(my $bits, fileno $scout_events, 1) = 1;
    vec($bits, fileno $writer, 1) = 1; # readable once the tracer has ended
    while ((select my $readable = $bits, undef, undef, undef) > 0) {
        last if vec $readable, fileno $writer, 1;
        my @batch = read_batch($scout_events);
        my %pids = map { $_->[2] => 1 } @batch;
        syswrite $writer, join '', map { join("\0", $_, read_process($_)) =~ tr/\n/?/r . "\n" } keys %pids;
        for my $event (@batch) {
            open my $file, '<&=', $event->[1]; # closed at the end of the block
        }
    }
    exit;
}

my ($scout, $scout_text) = (undef, '');
sub read_scout {
    1 while sysread $scout, $scout_text, 1 << 16, length $scout_text;
    my @lines = split /\n/, $scout_text, -1;
    $scout_text = pop(@lines) // '';
    identify(split /\0/) for @lines;
}

# ---- Files

my (%links, %held, $held_count, %is_foreign);

sub is_harmless_write {
    my ($path, $view, $is_in_root, $process) = @_;
    return 1 if $path =~ $HARMLESS_WRITES;
    return 1 if $view =~ $HARMLESS_WRITES && ($is_in_root || $view =~ m{^/var/(log|cache)/});
    return $is_in_root && $process->{container} && $view =~ m{^/(usr/local/)?etc/}; # An image's start writes these.
}

sub is_pid_file {
    my ($file, $path) = @_;
    my $text;
    return $path =~ /\bpid$/ && sysseek($file, 0, 0) && sysread($file, $text, 16) && $text =~ /^\s*\d{1,7}\s*\z/;
}

# Records a written file under its present name. Returns true if a later name would matter.
sub check_written {
    my ($entry) = @_;
    my ($file, $process) = @$entry{qw(file process)};
    my ($view, $source) = (get_view($file), $process->{source});
    my ($link_count, $size) = (stat $file)[3, 7];
    if (!$link_count) {
        if ($entry->{in_layer} && !lstat $entry->{path} && -d get_parent($entry->{path})) {
            delete $is_printed{format_line('layer', $entry->{path}, $source)};
            delete $is_printed{format_line('gone', $entry->{path}, $source)};
            report('gone', $entry->{path}, $source);
        }
        return 0;
    }
    return 1 if $view =~ / \(deleted\)$/ || ($view eq $entry->{view} && !$size == !$entry->{size});
    my ($path, $is_in_root) = locate($file, $view, $process->{pid});
    return 1 if !defined $path;
    return 0 if $path eq '';
    if (is_below($path, @moving)) {
        report('stored', $path, $source) if index(lc $path, $host) >= 0;
        return 0;
    }
    report('gone', $entry->{path}, $source) if $entry->{in_layer} && $path ne $entry->{path};
    @$entry{qw(view size path in_layer)} = ($view, $size, $path, $is_in_root && $process->{container});
    return 1 if is_harmless_write($path, $view, $is_in_root, $process);
    my $kind = $entry->{in_layer} ? 'layer' : 'write';
    $kind = 'scratch' if !$size || is_pid_file($file, $path);
    report_use($kind, $path, $process);
    return 1;
}

# Stops following a written file, and reports one whose last name was not found.
sub release {
    my ($inode) = @_;
    my $entry = delete $held{$inode};
    return if !check_written($entry) || !-s $entry->{file};
    my ($view, $process) = (get_view($entry->{file}), $entry->{process});
    return if $view eq $entry->{view};
    if ($view =~ / \(deleted\)$/) {
        my $directory = get_parent($entry->{path} // $view);
        my $is_known = $directory && find_mount($directory)->{type} =~ $LOCAL && -d $directory;
        report('linked', "$inode $directory", $process->{source}) if $is_known && !is_below($directory, @moving);
    } elsif (!is_harmless_write($view, $view, 1, $process)) {
        return if !check_written($entry) || $view eq $entry->{view}; # It may have been renamed a moment ago.
        my $root = $root_of_container{$process->{container}};
        return report('layer', $root . $view, $process->{source}) if $root;
        report('lost', 'a file that the service has written has no path on the server') if $process->{member};
    }
}

sub check_held {
    check_written($held{$_}) or delete $held{$_} for keys %held;
}

# No event tells of a rename, so the latest written files are held open, and their names are read again.
sub record_write {
    my ($file, $process) = @_;
    my $inode = get_inode(stat $file);
    if ($first_processes{$process->{pid}} && !is_below(get_view($file), @moving)) {
        syscall $init + 1, fileno $events, $ADD_FILE, $ACCESS, fileno $file, 0;
    }
    my $entry = { %{$held{$inode} // {}}, file => $file, process => $process, order => ++$held_count };
    $entry->{view} = '' if $held{$inode} && grep { $held{$inode}{process}{$_} ne $process->{$_} } qw(source member);
    $held{$inode} = $entry;
    check_written($entry) or delete $held{$inode};
    return if keys %held < $HELD_MAX;
    check_held();
    my @oldest = sort { $held{$a}{order} <=> $held{$b}{order} } keys %held;
    release($_) for @oldest[0 .. $#oldest - $HELD_MAX / 2];
}

sub record_read {
    my ($file, $view, $process) = @_;
    return if $view =~ $HARMLESS_READS || $view =~ $HARMLESS_WRITES || $view =~ / \(deleted\)$/;
    return if !-f $file && !(-d _ && $view =~ m{^/etc/});
    my ($path, $is_in_root) = locate($file, $view, $process->{pid});
    if (!defined $path && !$process->{container} && get_view($file) eq $view) {
        report('lost', 'a file that the service has read has no path on the server') if $process->{member};
    }
    return if !$path || ($is_in_root && $process->{container}); # an image's file
    # A disk moves without the bind mounts that lead into it, unless they are resources too. A runtime makes its own.
    my $stays = !$process->{container} && is_below($path, @disks) && !is_below($path, split /\n/, $ENV{DISKS});
    return if (is_below($path, @moving) && !$stays) || $path =~ $HARMLESS_READS || $path =~ $HARMLESS_WRITES;
    my $links = $links{get_inode(stat $file)} // [];
    report_use('read', $_, $process) for $path, grep { $_ !~ $HARMLESS_READS } @$links;
}

# A temporary file may hold data if it outlasts a restart, and the new process reads it. A log is only appended to.
sub record_kept {
    my ($file, $view, $process) = @_;
    return if $first_processes{$process->{pid}} || $view =~ $JVM_FILE || is_pid_file($file, $view);
    my ($path) = locate($file, $view, $process->{pid});
    report('kept', $path, $process->{source}) if $path && !is_below($path, @moving);
}

sub record_foreign {
    my ($view, $process) = @_;
    my $unit = $process->{unit};
    report('user', $unit) if $unit && is_below($view, @disks) && $unit !~ $BATON && $process->{name} !~ $RUNTIMES;
    %is_foreign = () if keys %is_foreign > $LINES_MAX;
    my $directory = get_parent($view);
    $is_foreign{$directory eq '/etc' ? $view : $directory} = 1;
}

sub record_event {
    my ($mask, $file, $pid) = @_;
    my $process = $processes{$pid} // { pid => $pid, source => $pid ? '?' : undef }; # 0 is outside our PID namespace.
    my $view = get_view($file);
    if (!defined $view) {
        report('lost', 'the path of a file is too long', $process->{source}) if defined $process->{source};
        return;
    }
    return record_foreign($view, $process) if !defined $process->{source};
    if ($process->{member}) {
        report('started', $process->{member}) if !$first_processes{$pid};
        report_use('runtime', $process->{name}, $process) if $process->{name} =~ $CLIENTS;
    }
    return if $process->{name} =~ $RUNTIMES;
    record_read($file, $view, $process) if $mask & $OPEN;
    record_kept($file, $view, $process) if $mask & $ACCESS;
    record_write($file, $process) if $mask & $CLOSE_WRITE && -f $file;
}

# Records the files that a process still has open for writing.
sub record_open_files {
    my ($process) = @_;
    my $pid = $process->{pid};
    my %types = map { $_->{id} => $_->{type} } @mounts, read_mounts($pid);
    for my $number (map { m{(\d+)$} } glob "/proc/$pid/fd/*") {
        my $view = readlink "/proc/$pid/fd/$number";
        my %facts = read_file("/proc/$pid/fdinfo/$number") =~ /^(flags|mnt_id):\s*(\d+)/mg;
        next if $view !~ m{^/} || !(oct($facts{flags}) & 3);
        my $type = $types{$facts{mnt_id}} // find_mount($view)->{type};
        if ($type !~ $LOCAL) {
            report('stored', $view, $process->{source}) if is_below($view, @moving) && index(lc $view, $host) >= 0;
            next;
        }
        next if !-f "/proc/$pid/fd/$number";
        sysopen my $file, "/proc/$pid/fd/$number", $O_NONBLOCK or next;
        my ($path) = locate($file, $view, $pid);
        if ($number <= 2) {
            report('output', $path, $process->{source}) if $path;
        } elsif (defined $path || $type ne 'tmpfs') {
            record_write($file, $process);
        }
    }
}

# An idle service may not touch its data, but is often told where it is.
sub record_named_paths {
    my ($process) = @_;
    my $directory = "/proc/$process->{pid}";
    my $text = join "\0", readlink "$directory/cwd", map { read_file("$directory/$_") } qw(cmdline environ);
    for my $path ($text =~ m{/[^\0]*}g, $text =~ m{/[^\0\s:,;?"']*}g) {
        report('named', $path, $process->{source}) if index(lc $path, $host) >= 0;
    }
}

# ---- The recording

sub open_group {
    my ($flags) = @_;
    my $number = syscall $init, $flags | $FAN_NONBLOCK, $O_NONBLOCK;
    $number >= 0 or die $!{ENOSYS} || $!{EPERM} ? "fanotify is not available: $!\n" : "fanotify has failed: $!\n";
    open my $group, '<&=', $number or die "fanotify: $!\n";
    return $group;
}

# Records one batch of events. Returns true if more may be waiting.
sub read_events {
    my @batch = read_batch($events);
    if (!@batch) {
        my $is_empty = $!{EAGAIN};
        report('lost', "the tracer could not open a file: $!") if $!{EMFILE} || $!{ENFILE} || $!{ENOMEM};
        return !$is_empty;
    }
    my %pids = map { $_->[2] => 1 } @batch;
    my @identities = map { [$_, read_process($_)] } keys %pids; # first, while the processes may still exist
    read_scout();
    identify(@$_) for @identities;
    for my $event (@batch) {
        my ($mask, $number, $pid) = @$event;
        if ($number < 0) {
            report('lost', 'the kernel has dropped events');
            next;
        }
        open my $file, '<&=', $number or die "fanotify: $!\n";
        record_event($mask, $file, $pid) if $pid != $$;
    }
    return @batch == $BATCH_MAX;
}

sub record {
    open my $table, '<', '/proc/self/mountinfo' or die "mountinfo: $!\n";
    my ($drained_at, $checked_at, $event_bits, $table_bits) = (time, time, '', '');
    vec($event_bits, fileno $events, 1) = 1;
    vec($table_bits, fileno $table, 1) = 1;
    until ($is_ending) {
        my $count = select my $readable = $event_bits, undef, my $changed = $table_bits, 0.2;
        if ($count > 0 && vec $changed, fileno $table, 1) {
            release($_) for grep { $held{$_}{in_layer} } keys %held; # An open file would keep the layer mounted.
            report('lost', $_) for update_mounts();
        }
        $drained_at = time if !read_events();
        return report('lost', 'the server opens files faster than the tracer records them')
            if time - $drained_at > $BACKLOG_S_MAX;
        if ($count == 0 || time != $checked_at) {
            check_held();
            $checked_at = time;
        }
    }
}

# systemd itself reads these files, so no event of the units names them.
sub list_environment_files {
    my @files = map { /^(\/.*) \(ignore_errors=/ ? glob qq("$1") : () } split /\n/, $ENV{ENVIRONMENT_FILES};
    return grep { $_ !~ $HARMLESS_READS && $_ !~ $HARMLESS_WRITES && !is_below($_, @moving) } @files;
}

sub finish {
    syscall $init + 1, fileno $_, $FLUSH_FILESYSTEMS, 0, $AT_FDCWD, 0 for $events, $scout_events;
    syscall $init + 1, fileno $events, $FLUSH_FILES, 0, $AT_FDCWD, 0;
    vec(my $event_bits, fileno $events, 1) = 1;
    read_events() while select my $readable = $event_bits, undef, undef, 0;
    my %is_restarted = map { $_->{container} => 1 } values %first_processes;
    my %has_lasted;
    for my $pid (list_pids()) {
        delete $processes{$pid};
        identify($pid, read_process($pid));
        my $process = $processes{$pid} // next;
        report('running', $process->{member}) if $process->{member};
        $is_restarted{$process->{container}} = 1;
        $has_lasted{$process->{container}} = 1 if $first_processes{$pid};
        next if !defined $process->{source} || $process->{name} =~ $RUNTIMES;
        report('account', $_, $process->{source}) for split ' ', (read_file("/proc/$pid/status") =~ /^Uid:(.*)/m)[0];
        record_open_files($process);
        record_named_paths($process);
    }
    report('read', $_) for list_environment_files();
    release($_) for keys %held;
    report('restarted', $_) for grep { $_ && !$has_lasted{$_} } keys %is_restarted;
    report('foreign', $_) for grep { $is_foreign{$_} || $is_foreign{get_parent($_)} } keys %unidentified;
    report('service', $_) for split /\n/, $ENV{UNITS};
    report('end', $began);
}

# An event names no link, but a renewed certificate changes only the link. So %links has them by their target's inode.
for my $link (split /\0/, `$ENV{LIMIT_FUNCTION}; run_limited 10 find /etc -type l -xtype f -print0`) {
    push @{$links{get_inode(stat $link)}}, $link;
}

# At real-time priority, the tracer identifies even a process that ends at once. The kernel may refuse that priority.
`chrt --fifo --pid 1 $$ 2>&1`;
($events, $scout_events) = map { open_group($_) } $UNLIMITED_QUEUE, 0;
open LOG, '>', $ENV{LOG} or die "$ENV{LOG}: $!\n";
select LOG;
$| = 1;
for my $error (update_mounts()) {
    die $error =~ m{watch /: Invalid argument} ? "fanotify is not available for whole file systems\n" : "$error\n";
}
$began = time;
identify($_, read_process($_)) for list_pids();
%first_processes = %processes;
learn_roots($_->{pid}) for grep { $_->{member} } values %processes;
$SIG{HUP} = sub { alarm $LIFE_S };
$SIG{USR1} = sub { $is_ending = 1; alarm $LIFE_S };
exit if fork // die "fork: $!\n";
$scout = start_scout();
alarm $LIFE_S;
record();
finish();
sleep while 1; # systemd removes the log when this process ends.
