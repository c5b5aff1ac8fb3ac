# Prints the cluster's addresses. Argument: its interface.
Import-Module NetworkLoadBalancingClusters
foreach ($vip in Get-NlbClusterVip -HostName ([Net.Dns]::GetHostName()) -InterfaceName $args[0]) {
    if ($null -eq $vip.IPAddress) { throw 'the host has no IPAddress of an address of the cluster' }
    Write-Output "$($vip.IPAddress)"
}
