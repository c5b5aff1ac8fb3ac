# Appends the base64 data on stdin to the file $args[0].
$bytes = [Convert]::FromBase64String([Console]::In.ReadToEnd())
$stream = [IO.File]::OpenWrite($args[0])
try {
    $stream.Position = $stream.Length
    $stream.Write($bytes, 0, $bytes.Length)
} finally {
    $stream.Close()
}
