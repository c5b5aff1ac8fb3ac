# Adds to the status line of an address that its interface has no link. Windows then takes an address for a new one,
# and NLB may converge without end, so neither counts as starting. OperationalStatus is 2 for Down, 5 for Dormant,
# 6 for NotPresent and 7 for LowerLayerDown.
function Add-LinkState($line, $name) {
    $adapters = [Net.NetworkInformation.NetworkInterface]::GetAllNetworkInterfaces()
    $down = $adapters | Where-Object { ($_.Name -eq $name) -and (@(2, 5, 6, 7) -contains [int]$_.OperationalStatus) }
    if ((-not $down) -or $line.StartsWith('failed')) { return $line }
    "$($line.Split(':')[0].Replace('starting job', 'running')) unready: the link of $name is down"
}
