# Prints the status line of an address. Windows uses an address only after its duplicate address detection.
# AddressState is 1 for Tentative, 2 for Duplicate, 3 for Deprecated and 4 for Preferred.
# Follows find.ps1 and windows/link.ps1.
if (-not $found) { return Add-LinkState "stopped: $ip is absent" $interface }
$state = [int]$found[0].AddressState
$line = if ($found[0].InterfaceAlias -ne $interface) {
    "failed: $ip is on $($found[0].InterfaceAlias), not on $interface"
} elseif ($state -ge 3) {
    "running: $ip is up"
} elseif ($state -eq 1) {
    "starting job: Windows checks that no other machine has $ip"
} elseif ($state -eq 2) {
    "failed: another machine has $ip"
} else {
    "failed: $ip is invalid"
}
Add-LinkState $line $interface
