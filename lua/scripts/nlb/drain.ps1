# Makes this computer's NLB node refuse new connections. The cmdlet may wait for the open ones, or return at once.
# Follows node.ps1.
Stop-NlbClusterNode @cluster -Drain | Out-Null
