# Sets $node. The cluster lists its nodes by short names or by full ones, as they were added to it. What it
# has against another node, such as one that is off, is no matter here.
Import-Module NetworkLoadBalancingClusters
$all = Get-NlbClusterNode -HostName $args[0] -InterfaceName $args[1] -ErrorAction SilentlyContinue -ErrorVariable trouble
$short = $args[2]; $node = $null
foreach ($one in $all) {
    if ($null -eq $one.Name) { throw 'the host has no Name of an NLB node' }
    if ("$($one.Name)".Split('.')[0] -eq $short) { $node = $one }
}
if (-not $node -and $trouble) { throw "$($trouble[0])" }
if (-not $node) { throw "the cluster has no such node; it has: $($all.Name)" }
