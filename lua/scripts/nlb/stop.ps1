# Stops the NLB node. Follows node.ps1.
if ($args[1]) { $cluster = @{ HostName = $node.Name; InterfaceName = $node.InterfaceName } }
Stop-NlbClusterNode @cluster | Out-Null
