# Sets $code, as the script ends. The text of State may be translated, its NodeStatusCode is not. That counts by its
# number, if it is one of MicrosoftNLB_Node's ("Standard Return Values" of the NLB provider), and else by its name.
# Follows node.ps1.
if ($null -eq $node.State) { throw 'the host has no State of an NLB node' }
$state = $node.State.NodeStatusCode; $number = 0; $code = 8
if ($null -eq $state) { $state = $node.State } else { $number = [int]$state }
if (@(1007, 1008) -contains $number) { $code = 0 }
elseif ($number -eq 1005) { $code = 3 }
elseif ($number -eq 1013) { $code = 4 }
elseif ($number -eq 1006) { $code = 5 }
elseif ($number -eq 1009) { $code = 6 }
elseif (@('Started', 'Default') -contains "$state" -or "$state" -like 'Converged*') { $code = 0 }
elseif ("$state" -eq 'Stopped') { $code = 3 }
elseif ("$state" -eq 'Suspended') { $code = 4 }
elseif ("$state" -eq 'Converging') { $code = 5 }
elseif ("$state" -eq 'Draining') { $code = 6 }
elseif ("$state" -eq 'Misconfigured') { $code = 7 }
