# Prints the status line for the status command $args[0].
$result = Invoke-Line $args[0]
$state = switch ($result.Code) { 0 { 'running' } 3 { 'stopped' } default { 'unknown' } }
"${state}: the status command ends with $($result.Code) $($result.Last)"
