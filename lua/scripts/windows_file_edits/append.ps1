# Appends to the file $args[0].
# The bytes come on standard input.
$bytes = [Convert]::FromBase64String([Console]::In.ReadToEnd())
$stream = [IO.File]::OpenWrite($args[0])
$stream.Position = $stream.Length
$stream.Write($bytes, 0, $bytes.Length)
$stream.Close()
