# Makes this computer's NLB node refuse new connections. The method may wait for the open ones, or return at once.
# Follows node.ps1.
Invoke-CimMethod -InputObject $node -MethodName DrainStop | Assert-Done
