# Adds the address with the prefix length $args[2]. An address of the ActiveStore is gone after a reboot.
# SkipAsSource keeps it out of DNS and out of the server's own connections.
# Follows find.ps1 and ready.ps1.
if ($found) { exit 0 }
$length = [int]$args[2]
$null = New-NetIPAddress -IPAddress $ip -InterfaceAlias $interface -PrefixLength $length -PolicyStore ActiveStore -SkipAsSource $true
