# Sets $name and $service. $service is $null if the host has no service of the name $args[0].
$name = $args[0]
$service = Get-CimInstance -ClassName Win32_Service -Filter ("Name='" + $name.Replace("'", "\'") + "'")
