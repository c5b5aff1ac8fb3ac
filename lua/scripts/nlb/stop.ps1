# Stops this computer's NLB node. It does not list the cluster first, which can be slow while another node is off.
Import-Module NetworkLoadBalancingClusters
Stop-NlbClusterNode -HostName ([Net.Dns]::GetHostName()) -InterfaceName $args[0] | Out-Null
