# Exits with 3 if the NLB node may start at boot. Follows node.ps1.
if ($null -eq $node.InitialHostState) { throw 'the host has no InitialHostState of an NLB node' }
if ("$($node.InitialHostState)" -eq 'Started') { exit 3 }
