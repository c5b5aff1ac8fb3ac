# Sets $state to the English name of the node's state. The text of State may be translated, but its NodeStatusCode is
# not. The code is matched by number if MicrosoftNLB_Node documents it ("Standard Return Values" of the NLB provider),
# and otherwise by name.
# Follows node.ps1.
if ($null -eq $node.State) { throw 'Windows reports no State of an NLB node' }
$state = $node.State.NodeStatusCode; $number = 0
if ($null -eq $state) { $state = $node.State } else { $number = [int]$state }
$state = "$state"
if (@(1007, 1008) -contains $number) { $state = 'Converged' }
elseif ($number -eq 1005) { $state = 'Stopped' }
elseif ($number -eq 1013) { $state = 'Suspended' }
elseif ($number -eq 1006) { $state = 'Converging' }
elseif ($number -eq 1009) { $state = 'Draining' }
elseif (@('Started', 'Default') -contains $state -or $state -like 'Converged*') { $state = 'Converged' }
