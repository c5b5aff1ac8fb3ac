# Connects to the port $args[1] of the address $args[0], and reads $args[2] bytes, which must begin with $args[3].
# Exits with 4 if there is no connection within 2 s.
$client = [Net.Sockets.TcpClient]::new()
try {
    if (-not $client.ConnectAsync([string]$args[0], [int]$args[1]).Wait(2000)) { exit 4 }
    $client.ReceiveTimeout = 2000
    $answer = ''
    while ($answer.Length -lt [int]$args[2]) { $answer += [char]$client.GetStream().ReadByte() }
    if (-not $answer.StartsWith($args[3])) { exit 1 }
} catch {
    $cause = $_.Exception.GetBaseException()
    $isLocal = $cause -is [Net.Sockets.SocketException] -and
        $cause.SocketErrorCode -in 'AddressAlreadyInUse', 'AddressNotAvailable', 'NoBufferSpaceAvailable', 'TooManyOpenSockets'
    if ($isLocal) { exit 6 }
    throw
} finally {
    $client.Close()
}
