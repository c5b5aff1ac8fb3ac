# Sets $hostName, and $node: the NLB node of the computer $args[1], or of this computer if $args[1] is empty.
# The cluster lists its nodes by short names or by full ones, as they were added to it. An error about another node,
# such as one that is off, is ignored.
Import-Module NetworkLoadBalancingClusters
$hostName = [Net.Dns]::GetHostName(); $short = $args[1]; $node = $null
if (-not $short) { $short = $hostName.Split('.')[0] }
$all = Get-NlbClusterNode -HostName $hostName -InterfaceName $args[0] -ErrorAction SilentlyContinue -ErrorVariable trouble
foreach ($one in $all) {
    if ($null -eq $one.Name) { throw 'the host has no Name of an NLB node' }
    if ("$($one.Name)".Split('.')[0] -eq $short) { $node = $one }
}
if (-not $node -and $trouble) { throw "$($trouble[0])" }
if (-not $node) { throw "the cluster has no node $short; it has: $($all.Name)" }
