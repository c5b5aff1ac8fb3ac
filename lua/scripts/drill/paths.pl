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

# Returns the output of a shell function for the paths. $PATH_FILTERS has the functions of linux/cut_paths.sh and
# linux/temporary_paths.sh.
sub filter_paths {
    my ($function, $argument, @paths) = @_;
    return if !@paths;
    my $child = open(my $reader, '-|') // die "fork: $!\n";
    if (!$child) {
        open my $writer, '|-', 'sh', '-c', "$ENV{PATH_FILTERS}\n$function \"\$1\"", 'sh', $argument or die "sh: $!\n";
        print $writer tr/\1\n/?\1/r, "\n" for @paths;
        close $writer;
        exit;
    }
    local $/ = "\n";
    chomp(my @lines = <$reader>);
    return map { tr/\1/\n/r } @lines;
}

# Returns as much of each path as may be shown.
sub cut_paths {
    my @shown = filter_paths('cut_paths', 'directory', @_);
    @shown == @_ or die "can't tell which paths may be shown\n";
    return @shown;
}

# Returns one path as by cut_paths, without a final slash.
sub get_public { (cut_paths($_[0]))[0] =~ s{(?<=.)/\z}{}r }
