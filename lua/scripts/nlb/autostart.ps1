# Exits with 3 if the NLB node may start at boot. Follows node.ps1.
if ($null -eq $node.InitialHostState) { throw 'Windows reports no InitialHostState of an NLB node' }
if ("$($node.InitialHostState)" -eq 'Started') { exit 3 }
