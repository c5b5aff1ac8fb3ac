# Adds to the status line of an address that its interface has no link. Windows then takes an address for a new one,
# and NLB may converge without end, so neither counts as starting. A disabled interface is not listed.
# OperationalStatus is 2 for Down, 5 for Dormant, 6 for NotPresent and 7 for LowerLayerDown.
function Add-LinkState($line, $name) {
    $adapters = [Net.NetworkInformation.NetworkInterface]::GetAllNetworkInterfaces()
    $own = $adapters | Where-Object { $_.Name -eq $name }
    $state = $line.Split(':')[0].Replace('starting job', 'running')
    if (-not $adapters) { throw 'Windows lists no network interface' }
    if ($state -match 'unready') { return $line }
    if (-not $own) { return "$state unready: there is no interface $name" }
    if (@(2, 5, 6, 7) -contains [int]$own.OperationalStatus) { return "$state unready: the link of $name is down" }
    $line
}
