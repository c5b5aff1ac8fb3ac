# Sets $ip, $interface, and $found: the entries of that address on all interfaces. A query by address would report
# "not found" as an error, and to ignore that error would hide all others.
$ip = $args[0]
$interface = $args[1]
$found = @(Get-NetIPAddress | Where-Object { $_.IPAddress -eq $ip })
