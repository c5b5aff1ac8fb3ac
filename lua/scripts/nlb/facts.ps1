# Prints the settings of the node, the cluster and its port rules.
# By the properties of the objects: the tables that the cmdlets print have other headings.
# Follows node.ps1.
Write-Output "name $($node.Name)"
Write-Output "initial $($node.InitialHostState)"
Write-Output "priority $($node.HostPriority)"
$cluster = Get-NlbCluster -HostName $hostName -InterfaceName $args[0]
Write-Output "mode $($cluster.OperationMode)"
Write-Output "address $($cluster.IPAddress)"
foreach ($rule in Get-NlbClusterPortRule -HostName $hostName -InterfaceName $args[0]) {
    if ($null -eq $rule.StartPort) { throw 'the host has no StartPort of a port rule' }
    if ($null -eq $rule.EndPort) { throw 'the host has no EndPort of a port rule' }
    Write-Output "rule $($rule.StartPort)-$($rule.EndPort) $($rule.FilteringMode)"
}
