# timer.pl GROUP COMMAND...: the main process of the watcher. It runs watch.sh, which repeatedly prints a deadline as an
# uptime, and how long after the lease's end that is, in hundredths of a second. It resets the machine at the deadline,
# or if watch.sh exits while armed. systemd does so a second later if this process hangs.
#
# A machine that is out of memory can stall for minutes, with systemd and every shell, and then resume writing. So this
# process is locked in memory, and opens no file and starts no process once it runs.
use strict;
my ($group, @command) = @ARGV;
my $grant = "/run/baton-watcher/$group/grant";
my $poweroff = "/run/baton-watcher/$group/poweroff";
$0 = "baton-watcher";

sub open_file {
    my ($mode, $path) = @_;
    open my $file, $mode, $path or die "$path: $!\n";
    return $file;
}

my $uptime = open_file("<", "/proc/uptime");
my $trigger = open_file(">", "/proc/sysrq-trigger");
open my $console, ">", "/dev/kmsg";

# The system call number of mlockall, by the e_machine of this program (elf(5)). 3 is MCL_CURRENT | MCL_FUTURE.
my %numbers = (
    3   => 152, # i386
    21  => 152, # ppc64
    22  => 152, # s390
    40  => 152, # arm
    62  => 151, # x86-64
    183 => 230, # arm64
    243 => 230, # riscv
    258 => 230, # loongarch
);
sysread open_file("<", $^X), my $header, 20;
my $mlockall = $numbers{unpack "x18 S", $header} or die "the watcher does not know this kind of processor\n";
syscall($mlockall, 3) == 0 or die "the watcher can't lock its memory: $!\n";
@command or exit 0; # arm.sh only checks.

# sd_notify(3). 1 is AF_UNIX, and 2 is SOCK_DGRAM.
socket my $systemd, 1, 2, 0 or die "socket: $!\n";
connect $systemd, pack "S a*", 1, $ENV{NOTIFY_SOCKET} =~ s/^@/\0/r or die "NOTIFY_SOCKET: $!\n";

sub read_clock {
    sysseek $uptime, 0, 0;
    sysread $uptime, my $text, 64;
    return 100 * (split " ", $text)[0];
}

# Resets the machine without a sync, because the kernel must not send cached writes to the share later.
sub reset_if_armed {
    -e $grant or exit 0;
    syswrite $console, "<0>baton: $_[0]\n";
    syswrite $trigger, "b";
    exit 1;
}

open my $lease, "-|", @command or die "$command[0]: $!\n";
my ($end, $grace, $input, $is_armed) = (undef, 0, "", 0);
while (1) {
    my $left = defined $end ? $end - read_clock() : 100;
    reset_if_armed("neither the controller nor the share has renewed the lease of $group") if $left <= 0;
    # A machine that is powering off must not boot again. The reset remains in case the power stays on.
    syswrite $trigger, "o" if $left <= $grace && -e $poweroff && -e $grant;
    # The timeout of select does not count time in suspend, so it is kept short.
    vec(my $ready = "", fileno $lease, 1) = 1;
    next if select($ready, undef, undef, $left < 25 ? $left / 100 : 0.25) <= 0;
    sysread $lease, $input, 512, length $input or reset_if_armed("the watcher of $group has ended");
    ($end, $grace) = ($1, $2) while $input =~ s/^(\d+) (\d+)\n//;
    my $watchdog_us = 10000 * int($end + 100 - read_clock());
    next if $watchdog_us <= 0;
    $is_armed ||= -e $grant;
    # 0x40 is MSG_DONTWAIT.
    send $systemd, "READY=1\nWATCHDOG_USEC=$watchdog_us\nWATCHDOG=1", 0x40 if $is_armed;
}
