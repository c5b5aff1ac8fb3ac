# Changes the start type of a stopped service from $args[1] to $args[2]. Nobody can start a disabled service.
# Follows find.ps1.
if ($service -and ($service.State -eq 'Stopped') -and ($service.StartMode -eq $args[1])) {
    Set-Service -Name $name -StartupType $args[2]
}
