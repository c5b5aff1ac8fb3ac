# Runs the start command $args[0], unless the status command $args[1] says that the service runs.
if ((Invoke-Line $args[1]).Code -ne 0) {
    $result = Invoke-Line $args[0]
    if ($result.Code -ne 0) { throw "the start command ends with $($result.Code) $($result.Last)" }
}
