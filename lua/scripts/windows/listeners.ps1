# Prints "ADDRESS PORT" for each TCP listener.
foreach ($one in Get-NetTCPConnection -State Listen) {
    if ($null -eq $one.LocalAddress) { throw 'Windows reports no LocalAddress of a listener' }
    if ($null -eq $one.LocalPort) { throw 'Windows reports no LocalPort of a listener' }
    Write-Output "$($one.LocalAddress) $($one.LocalPort)"
}
