# Exits with 3 if the NLB node starts at boot. Follows node.ps1.
if ($null -eq $cluster.Setting.ClusterModeOnStart) { throw 'Windows reports no ClusterModeOnStart of an NLB node' }
if ($cluster.Setting.ClusterModeOnStart) { exit 3 }
