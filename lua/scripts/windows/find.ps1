# Sets $service, which is $null if there is none of that name.
$name = $args[0]; $service = $null
foreach ($one in Get-CimInstance -ClassName Win32_Service) {
    if ($null -eq $one.Name) { throw 'the host has no Name of a service' }
    if ($one.Name -eq $name) { $service = $one }
}
