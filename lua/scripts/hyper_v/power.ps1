# Runs on a Hyper-V host. The verb is status, off or on. status exits with 3 only if the virtual machine is Off:
# one that is saved or paused could resume and write.
$verb = $args[0]
$name = $args[1]

# The module caches states in this PowerShell, which stays for later requests.
Disable-VMEventing -Force

# Get-VM -Name would expand wildcards.
$found = @(Get-VM | Where-Object { $_.Name -eq $name })
if ($found.Count -eq 0) { throw "this Hyper-V host has no virtual machine named '$name'" }
if ($found.Count -gt 1) { throw "this Hyper-V host has several virtual machines named '$name'" }
$vm = $found[0]
if ("$($vm.ReplicationMode)" -like '*Replica') { throw "'$name' is only a replica on this Hyper-V host" }

$state = "$($vm.State)"
if ($verb -eq 'status') {
    if ($state -eq 'Off') { exit 3 }
} elseif ($verb -eq 'on') {
    if ($state -eq 'Off') { Start-VM -VM $vm }
} elseif ($state -like '*Saved*') {
    Remove-VMSavedState -VM $vm -Confirm:$false
} elseif ($state -ne 'Off') {
    Stop-VM -VM $vm -TurnOff -Force -Confirm:$false
}
exit 0
