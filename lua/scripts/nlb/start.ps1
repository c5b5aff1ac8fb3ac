# Starts this computer's NLB node. A suspended node ignores a start, and is stopped after Resume. Follows node.ps1.
if ($node.StatusCode -eq 1013) { Invoke-CimMethod -InputObject $node -MethodName Resume | Assert-Done }
Invoke-CimMethod -InputObject $node -MethodName Start | Assert-Done
