# Takes what Baton has put there for a group off this server, and leaves the service alone.
if ($env:BATON_TOKENS -and [IO.Directory]::Exists($env:BATON_TOKENS)) {
    foreach ($file in [IO.Directory]::GetFiles($env:BATON_TOKENS, $env:BATON_GROUP + '@*')) { [IO.File]::Delete($file) }
}
foreach ($service in Get-CimInstance -ClassName Win32_Service) {
    if (($env:BATON_SERVICES -split ', ') -contains $service.Name -and $service.StartMode -eq 'Disabled') {
        Set-Service -Name $service.Name -StartupType Manual
    }
}
