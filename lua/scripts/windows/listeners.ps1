# Prints "ADDRESS PORT" for each TCP listener.
foreach ($one in Get-NetTCPConnection -State Listen) {
    if ($null -eq $one.LocalAddress) { throw 'the host has no LocalAddress of a listener' }
    if ($null -eq $one.LocalPort) { throw 'the host has no LocalPort of a listener' }
    Write-Output "$($one.LocalAddress) $($one.LocalPort)"
}
