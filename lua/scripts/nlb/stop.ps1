# Stops this computer's NLB node. Follows node.ps1.
Invoke-CimMethod -InputObject $node -MethodName Stop | Assert-Done
