# Prints the interfaces to which NLB is bound, one on each line. Follows clusters.ps1.
foreach ($one in @(Get-LocalCluster)) { $one.Interface }
