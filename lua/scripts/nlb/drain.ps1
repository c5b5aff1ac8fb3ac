# Makes this computer's NLB node refuse new connections. The cmdlet may wait for the open ones, or return at once.
Import-Module NetworkLoadBalancingClusters
Stop-NlbClusterNode -HostName ([Net.Dns]::GetHostName()) -InterfaceName $args[0] -Drain | Out-Null
