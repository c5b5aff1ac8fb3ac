# Prints the settings of the node, the cluster and its port rules, and the addresses of the cluster's interface. It uses
# the objects' property names, which differ from the headings that the cmdlets print.
# Follows node.ps1.
"computer $($node.Name)"
"initial $($node.InitialHostState)"
"priority $($node.HostPriority)"
"mode $((Get-NlbCluster @cluster).OperationMode)"
foreach ($vip in Get-NlbClusterVip @cluster) {
    if ($null -eq $vip.IPAddress) { throw 'Windows reports no IPAddress of an address of the cluster' }
    "vip $($vip.IPAddress) $($vip.SubnetMask)"
}
foreach ($own in Get-NetIPAddress | Where-Object { $_.InterfaceAlias -eq $node.InterfaceName }) {
    "address $($own.IPAddress) $($own.PrefixLength)"
}
foreach ($rule in Get-NlbClusterPortRule @cluster -NodeName $node.Name) {
    if ($null -eq $rule.StartPort) { throw 'Windows reports no StartPort of a port rule' }
    if ($null -eq $rule.EndPort) { throw 'Windows reports no EndPort of a port rule' }
    "rule $($rule.StartPort)-$($rule.EndPort) $($rule.FilteringMode) $($rule.Protocol)"
}
