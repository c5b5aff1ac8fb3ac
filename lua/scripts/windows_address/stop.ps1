# Removes the address from every interface that has it.
# Follows find.ps1.
if ($found) { Remove-NetIPAddress -IPAddress $ip -Confirm:$false }
