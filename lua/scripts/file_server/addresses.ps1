# Prints all IP addresses of the node.
foreach ($one in Get-NetIPAddress) {
    if ($null -eq $one.IPAddress) { throw 'Windows reports no IPAddress of an address' }
    $one.IPAddress
}
