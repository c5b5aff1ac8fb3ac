# milter.pl SECONDS unix PATH | inet HOST PORT: negotiates with a milter as Postfix does, and leaves before any mail.
# Exits with 0 if it answers, or prints why not and exits with 64. The messages are SMFIC_OPTNEG and SMFIC_QUIT.
use Errno qw(EAGAIN ECONNREFUSED ECONNRESET EHOSTUNREACH ENOENT ETIMEDOUT);
use Socket qw(:DEFAULT getaddrinfo);

my ($seconds, $family, @place) = @ARGV;
my ($VERSION, $ACTIONS, $STEPS) = (6, 0x1ff, 0x1fffff);

sub give_up { warn "$_[0]\n"; exit 1 }
sub fail { syswrite STDOUT, "$_[0]\n"; exit 64 }

sub list_addresses {
    return { family => AF_UNIX, addr => pack_sockaddr_un($place[0]) } if $family eq 'unix';
    my ($error, @addresses) = getaddrinfo(@place, { socktype => SOCK_STREAM });
    give_up("can't resolve $place[0]: $error") if $error;
    return @addresses;
}

sub open_connection {
    my $error;
    for my $address (@_) {
        socket(my $socket, $address->{family}, SOCK_STREAM, 0) or next;
        return $socket if connect $socket, $address->{addr};
        $error = "$!" if grep { $! == $_ } EAGAIN, ECONNREFUSED, ECONNRESET, EHOSTUNREACH, ENOENT, ETIMEDOUT;
    }
    $error ? fail($error) : give_up("can't connect: $!");
}

my @addresses = list_addresses();
$SIG{ALRM} = sub { fail("no answer within $seconds s") };
$SIG{PIPE} = 'IGNORE';
alarm $seconds;
my $socket = open_connection(@addresses);
syswrite $socket, pack 'N/a*', pack 'a N3', 'O', $VERSION, $ACTIONS, $STEPS;
my $length = '';
read($socket, $length, 4) == 4 or fail('it has closed the connection');
my $answer = '';
read $socket, $answer, unpack('N', $length) & 0xffff;
$answer =~ /^O/ or fail('it does not answer as a milter');
syswrite $socket, pack 'N/a*', 'Q';
