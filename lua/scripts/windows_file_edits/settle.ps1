# Makes an edit final, and numbers its backup. Arguments: the backup, and the marker of a file that did not exist.
$backup = $args[0]
$none = $args[1]
[IO.File]::Delete($none)
if (-not [IO.File]::Exists($backup)) { exit 0 }
$n = 2
while ([IO.File]::Exists("$backup-$n")) { $n += 1 }
[IO.File]::Move($backup, "$backup-$n")
