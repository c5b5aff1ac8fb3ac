# Writes the file that says which migration uses the share.
# Moved to its place it is there as a whole at once; one that is there already stays.
$share = $args[0]
$sign = [IO.Path]::Combine($share, $args[1])
$who = $args[2]
$file = [IO.Path]::Combine($share, '.baton-' + [Guid]::NewGuid().ToString())
[IO.File]::WriteAllText($file, $who)
try { if ($who -ne '') { [IO.File]::Move($file, $sign) } }
catch [IO.IOException] { if (-not [IO.File]::Exists($sign)) { throw } }
[IO.File]::Delete($file)
