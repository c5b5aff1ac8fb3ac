# Throws unless the interface exists and can take a static address: New-NetIPAddress would turn DHCP off, and the
# server would lose its own address. Dhcp is 1 for Enabled.
# Follows find.ps1.
$family = 'IPv4'
if ($ip.Contains(':')) { $family = 'IPv6' }
$settings = Get-NetIPInterface -InterfaceAlias $interface -AddressFamily $family
if (($family -eq 'IPv4') -and (([int]$settings.Dhcp) -eq 1)) {
    throw "$interface uses DHCP, which adding $ip would turn off: give the server a static address"
}
