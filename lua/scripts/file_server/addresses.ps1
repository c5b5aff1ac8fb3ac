# Prints all IP addresses of the node.
foreach ($one in Get-NetIPAddress) {
    if ($null -eq $one.IPAddress) { throw 'the host has no IPAddress of an address' }
    $one.IPAddress
}
