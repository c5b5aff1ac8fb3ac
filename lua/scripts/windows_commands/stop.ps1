# Runs the stop command $args[0]. It may fail if the status command $args[1] says that the service was stopped already.
$wasStopped = (Invoke-Line $args[1]).Code -eq 3
$result = Invoke-Line $args[0]
if ($result.Code -ne 0 -and -not $wasStopped) { throw "the stop command ends with $($result.Code) $($result.Last)" }
