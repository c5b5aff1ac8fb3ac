# Prints the first file in the queue $args[1] of the share $args[0] that predates the first copy, and exits with 3.
$share = $args[0]
$below = '\' + $args[1] + '\?*'
$others = [IO.Path]::Combine($share, '.baton-others')
if (-not [IO.File]::Exists($others)) { exit 0 }
foreach ($path in [IO.File]::ReadAllLines($others)) {
    if ($path -notlike $below) { continue }
    if ([IO.File]::Exists("$share$path") -or [IO.Directory]::Exists("$share$path")) {
        Write-Output $path
        exit 3
    }
}
