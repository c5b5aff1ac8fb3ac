# reaper.pl TERM-AT GRACE ARG...: runs a resource's start command for node.sh, and cleans up if the command fails.
#
# As a subreaper (prctl(2)) this process inherits every orphan of the command, even one whose tags sudo or `su -` has
# removed. Unless the command succeeds before the uptime TERM-AT, all children get SIGTERM, and SIGKILL after a quarter
# of GRACE. Times are in milliseconds. The cleanup needs no fork.
my ($term_at, $grace) = splice @ARGV, 0, 2;
$0 = "baton-reaper";

sub read_file {
    my ($path, $size) = @_;
    open my $file, "<", $path or return "";
    sysread $file, my $text, $size;
    return $text;
}

# Sends a signal to each child and to its process group.
sub signal_children {
    my ($signal) = @_;
    my @children = split " ", read_file("/proc/$$/task/$$/children", 65536);
    kill $signal, -$_, $_ for @children;
}

# System call numbers of prctl and setsid, keyed by the e_machine of the perl binary (elf(5)).
my %calls = (
    3   => [172, 66],  # i386
    21  => [171, 66],  # ppc64
    22  => [172, 66],  # s390
    40  => [172, 66],  # arm
    62  => [157, 112], # x86-64
    183 => [167, 157], # arm64
    243 => [167, 157], # riscv
    258 => [167, 157], # loongarch
);
my $machine = unpack "x18 S", read_file($^X, 20);
exec "setsid", @ARGV if !$calls{$machine};
my ($prctl, $setsid) = @{$calls{$machine}};
# PR_SET_CHILD_SUBREAPER
syscall $prctl, 36, 1, 0, 0, 0;

my $status;
$SIG{TERM} = sub { $status //= 15 };
$SIG{CHLD} = sub { };
my $command = fork // exit 126;
if (!$command) {
    syscall $setsid;
    exec { $ARGV[0] } @ARGV or print STDERR "$ARGV[0]: $!\n";
    exit 126;
}

# Reaps exited children, and returns whether any child remains. The waitpid option is WNOHANG.
sub reap_children {
    my $pid;
    while (($pid = waitpid -1, 1) > 0) {
        $status //= $? if $pid == $command;
    }
    return $pid == 0;
}

while (reap_children() && !defined $status) {
    select undef, undef, undef, 0.02;
    $status //= 15 if 1000 * read_file("/proc/uptime", 20) >= $term_at;
}
exit 0 if $status == 0;
$SIG{CHLD} = "DEFAULT";
signal_children("TERM");
for (my $waited = 0; reap_children() && $waited < $grace + 200; $waited += 2) {
    if ($waited >= $grace / 4) {
        kill "KILL", -$command;
        signal_children("KILL");
    }
    select undef, undef, undef, 0.002;
}
my $signal = $status & 127;
exit($signal ? 128 + $signal : $status >> 8);
