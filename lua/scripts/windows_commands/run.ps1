# Runs the line $args[0], and exits with its code.
$result = Invoke-Line $args[0]
$result.Output
if ($result.Code -ne 0) {
    [Console]::Error.WriteLine($result.Last)
    exit $result.Code
}
