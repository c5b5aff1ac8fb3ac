# Runs all status checks of a group. $checks has one script for each. What the script number N prints is printed as
# "N LINE"; a script that throws is reported as unknown, and does not keep the others from running.
$item = 0
foreach ($check in $checks) {
    $item += 1
    try {
        foreach ($printed in @(& ([ScriptBlock]::Create($check)))) { "$item $printed" }
    } catch {
        "$item unknown: $($_.Exception.GetBaseException().Message)"
    }
}
