# Writes the claim file, which records the migration that uses the share. The rename makes the write atomic, and keeps
# an existing claim. If $args[2] is empty, this only tests that the share is writable.
$share = $args[0]
$sign = [IO.Path]::Combine($share, $args[1])
$who = $args[2]
$file = [IO.Path]::Combine($share, '.baton-' + [Guid]::NewGuid().ToString())
[IO.File]::WriteAllText($file, $who)
try {
    if ($who -ne '') { [IO.File]::Move($file, $sign) }
} catch [IO.IOException] {
    if (-not [IO.File]::Exists($sign)) { throw }
}
[IO.File]::Delete($file)
