# reaper.pl TERM-AT GRACE ARG...: runs a resource's start command for node.sh, and cleans up if the command fails.
#
# As a subreaper (prctl(2)) this process inherits every orphan of the command, even one whose tags sudo or `su -` has
# removed. Unless the command succeeds before the uptime TERM-AT, all children get SIGTERM, and SIGKILL after a quarter
# of GRACE. Times are in milliseconds. The cleanup needs no fork.
my ($term_at, $grace) = splice @ARGV, 0, 2;
$0 = "baton-reaper";

sub read_file { open my $file, "<", $_[0] or return ""; sysread $file, my $text, $_[1]; $text }
sub signal_children { kill $_[0], map { (-$_, $_) } split " ", read_file("/proc/$$/task/$$/children", 65536) }

# System call numbers of prctl and setsid, keyed by the e_machine of the perl binary (elf(5)).
my %calls = (62 => [157, 112], 21 => [171, 66], map({ $_ => [167, 157] } 183, 243, 258), map { $_ => [172, 66] } 3, 22, 40);
my ($prctl, $setsid) = @{$calls{unpack "x18 S", read_file($^X, 20)} or exec "setsid", @ARGV};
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
    while (($pid = waitpid -1, 1) > 0) { $status //= $? if $pid == $command }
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
    kill("KILL", -$command), signal_children("KILL") if $waited >= $grace / 4;
    select undef, undef, undef, 0.002;
}
exit($status & 127 ? 128 + ($status & 127) : $status >> 8);
