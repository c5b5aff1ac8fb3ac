# Prints the cluster's addresses. Arguments: a node and its interface.
Import-Module NetworkLoadBalancingClusters
foreach ($vip in Get-NlbClusterVip -HostName $args[0] -InterfaceName $args[1]) {
    if ($null -eq $vip.IPAddress) { throw 'the host has no IPAddress of an address of the cluster' }
    Write-Output "$($vip.IPAddress)"
}
