# timer.pl GROUP COMMAND...: the main process of the watcher. It runs watch.sh, which repeatedly prints the lease's end
# as an uptime in hundredths of a second. It resets the machine at that time, or if watch.sh exits while armed.
#
# A machine that is out of memory can stall for minutes, with systemd and every shell, and then resume writing. So this
# process is locked in memory, and opens no file and starts no process once it runs.
use strict;
my ($group, @command) = @ARGV;
my $grant = "/run/baton-watcher/$group/grant";
$0 = "baton-watcher";

sub open_file { open my $file, $_[0], $_[1] or die "$_[1]: $!\n"; $file }
my ($uptime, $trigger) = (open_file("<", "/proc/uptime"), open_file(">", "/proc/sysrq-trigger"));
open my $console, ">", "/dev/kmsg";

# The system call number of mlockall, by the e_machine of this program (elf(5)). 3 is MCL_CURRENT | MCL_FUTURE.
my %numbers = (62 => 151, map({ $_ => 152 } 3, 21, 22, 40), map { $_ => 230 } 183, 243, 258);
sysread open_file("<", $^X), my $header, 20;
my $mlockall = $numbers{unpack "x18 S", $header} or die "the watcher does not know this kind of processor\n";
syscall($mlockall, 3) == 0 or die "the watcher can't lock its memory: $!\n";
@command or exit 0; # arm.sh only checks.

# sd_notify(3). 1 is AF_UNIX, and 2 is SOCK_DGRAM.
socket my $systemd, 1, 2, 0 or die "socket: $!\n";
connect $systemd, pack "S a*", 1, $ENV{NOTIFY_SOCKET} =~ s/^@/\0/r or die "NOTIFY_SOCKET: $!\n";

sub read_clock { sysseek $uptime, 0, 0; sysread $uptime, my $text, 64; 100 * (split " ", $text)[0] }

# Resets the machine without a sync, because the kernel must not send cached writes to the share later.
sub reset_if_armed {
    -e $grant or exit 0;
    syswrite $console, "<0>baton: $_[0]\n";
    syswrite $trigger, "b";
    exit 1;
}

open my $lease, "-|", @command or die "$command[0]: $!\n";
my ($end, $input, $is_armed) = (undef, "", 0);
while (1) {
    my $left = defined $end ? $end - read_clock() : 100;
    reset_if_armed("neither the controller nor the share has renewed the lease of $group") if $left <= 0;
    # The timeout of select does not count time in suspend, so it is kept short.
    vec(my $ready = "", fileno $lease, 1) = 1;
    next if select($ready, undef, undef, $left < 25 ? $left / 100 : 0.25) <= 0;
    sysread $lease, $input, 512, length $input or reset_if_armed("the watcher of $group has ended");
    $end = $1 while $input =~ s/^(\d+)\n//;
    send $systemd, "READY=1\nWATCHDOG=1", 0x40 if $is_armed ||= -e $grant; # MSG_DONTWAIT
}
