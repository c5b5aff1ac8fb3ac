# Prints the account and the versions. Exits with 3 if the account is not an administrator, and with 4 if it may be one
# whose rights UAC has removed, as it does for local accounts at a remote login (Microsoft KB 951016).
# 544 is the group of administrators, whatever it is called.
$me = [Security.Principal.WindowsIdentity]::GetCurrent()
$me.Name
"$($PSVersionTable.PSVersion) on Windows $([Environment]::OSVersion.Version)"
if ((New-Object Security.Principal.WindowsPrincipal $me).IsInRole(544)) { exit 0 }
$key = 'HKEY_LOCAL_MACHINE\SOFTWARE\Microsoft\Windows\CurrentVersion\Policies\System'
$isFiltered = [Microsoft.Win32.Registry]::GetValue($key, 'LocalAccountTokenFilterPolicy', 0) -ne 1
if ($isFiltered -and ($me.Name.Split('\')[0] -eq $env:COMPUTERNAME)) { exit 4 }
exit 3
