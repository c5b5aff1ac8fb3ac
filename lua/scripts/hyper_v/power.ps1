# Runs on a Hyper-V host. The verb is status, off or on. status exits with 3 only if the virtual machine is Off: one that
# is saved, paused or hibernated could resume and write. off exits with 0 only if this script has brought it to Off, and
# with 3 if it was Off already.
$verb = $args[0]
$name = $args[1]

# Get-VM -Name would expand wildcards. In the state OffCritical the host can't read the machine's files, so it knows
# neither of a saved state, nor of another host that runs the machine.
function Find-Machine {
    $found = @(Get-VM | Where-Object { $_.Name -eq $name })
    if ($found.Count -eq 0) { throw "this Hyper-V host has no virtual machine named '$name'" }
    if ($found.Count -gt 1) { throw "this Hyper-V host has several virtual machines named '$name'" }
    if ("$($found[0].ReplicationMode)" -like '*Replica') { throw "'$name' is only a replica on this Hyper-V host" }
    if ($null -eq $found[0].State) { throw 'Windows reports no State of a virtual machine' }
    if ("$($found[0].State)" -eq 'OffCritical') { throw "'$name' is OffCritical: the Hyper-V host can't read its files" }
    if ("$($found[0].State)" -eq 'Off' -and "$($found[0].OperationalStatus)" -like '*MigratingVirtualMachine*') {
        throw "'$name' is being migrated, and may run on another Hyper-V host"
    }
    $found[0]
}

# The module caches states in this PowerShell, which stays for later requests.
Disable-VMEventing -Force

$vm = Find-Machine
$state = "$($vm.State)"
if ($verb -eq 'on') {
    if ($state -eq 'Off') { Start-VM -VM $vm }
    exit 0
}
if ($state -eq 'Off') { exit 3 }
if ($verb -eq 'status') { exit 0 }

if ($state -eq 'Hibernated') {
    throw "'$name' is hibernated, and would resume from its own disk even after a power-off"
} elseif ($state -like '*Saved*') {
    Remove-VMSavedState -VM $vm -Confirm:$false
} else {
    Stop-VM -VM $vm -TurnOff -Force -Confirm:$false
}
$state = "$((Find-Machine).State)"
if ($state -ne 'Off') { throw "'$name' is $state after the power-off" }
exit 0
