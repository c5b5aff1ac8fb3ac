# Functions on paths, for the scripts that follow.
use strict;

sub get_parent { $_[0] =~ s{/[^/]*\z}{}r }

# Returns the directories above a path, from the top down and without the root.
sub list_ancestors {
    my @parts = split m{/}, $_[0], -1;
    return map { join '/', @parts[0 .. $_] } 1 .. $#parts - 1;
}

my %is_accepted = map { $_ => 1 } split /\n/, $ENV{ACCEPTED};
sub is_accepted { grep { $is_accepted{$_} } $_[0], list_ancestors($_[0]) }

# Returns as much of each path as may be shown. $CUT_PATHS is the text of linux/cut_paths.sh.
sub cut_paths {
    return if !@_;
    my $child = open(my $reader, '-|') // die "fork: $!\n";
    if (!$child) {
        open my $writer, '|-', 'sh', '-c', "$ENV{CUT_PATHS}\ncut_paths directory" or die "sh: $!\n";
        print $writer tr/\1\n/?\1/r, "\n" for @_;
        close $writer;
        exit;
    }
    local $/ = "\n";
    chomp(my @shown = <$reader>);
    @shown == @_ or die "can't tell which paths may be shown\n";
    return map { tr/\1/\n/r } @shown;
}

# Returns one path as by cut_paths, without a final slash.
sub get_public { (cut_paths($_[0]))[0] =~ s{(?<=.)/\z}{}r }
