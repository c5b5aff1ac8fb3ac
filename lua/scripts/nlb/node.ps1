# Sets $node: the NLB node of the computer $args[1], or of this computer if $args[1] is empty. $args[0] is the cluster's
# interface; it may be empty if the computer is in one cluster. Sets $cluster to the parameters that select that cluster.
#
# Without -NodeName the cmdlet asks every node, and waits for one that is off. A node has the name under which it was
# added: short, full, or rarely with another domain.
Import-Module NetworkLoadBalancingClusters
$cluster = @{ HostName = [Net.Dns]::GetHostName() }; $interface = $args[0]; $short = $args[1]
if (-not $short) { $short = $cluster.HostName.Split('.')[0] }
if ($interface) { $cluster.InterfaceName = $interface }
$domain = [Net.NetworkInformation.IPGlobalProperties]::GetIPGlobalProperties().DomainName
foreach ($which in @{ NodeName = $short }, @{ NodeName = "$short.$domain" }, @{}) {
    try {
        $found = @(Get-NlbClusterNode @cluster @which -ErrorAction SilentlyContinue -ErrorVariable trouble |
                Where-Object { "$($_.Name)".Split('.')[0] -eq $short })
    } catch { $found = @(); $trouble = @($_) }
    if ($found) { break }
}
if (-not $found -and $interface) {
    $bound = try { @(Get-NlbClusterNode -HostName $cluster.HostName -ErrorAction SilentlyContinue).InterfaceName } catch { $null }
    if ($bound -and $bound -notcontains $interface) { throw "NLB is bound to the interface '$(@($bound)[0])', not to '$interface'" }
}
if (-not $found -and $trouble) { throw "$($trouble[0])" }
if (-not $found) { throw "the cluster has no node for the computer $short" }
if ($found.Count -gt 1) { throw "NLB is bound to several interfaces: '$($found.InterfaceName -join "', '")'" }
$node = $found[0]
