# Blocks a node in the firewall of a Windows file server. file_server.lua describes the arguments.
$verb = $args[0]
$name = $args[1]
$list = $args[2]
$addresses = $list.Split(' ')
$rule = Get-NetFirewallRule -Name ($name + '*') | Where-Object { $_.Name -eq $name }
if ($verb -eq 'ask') {
    if ($rule) { exit 3 }
    exit 0
}
if ($verb -eq 'give') {
    if ($rule) { Remove-NetFirewallRule -Name $name }
    exit 0
}
foreach ($firewall in Get-NetFirewallProfile -PolicyStore ActiveStore) {
    if ("$($firewall.Enabled)" -ne 'True' -or "$($firewall.AllowLocalFirewallRules)" -eq 'False') {
        throw "firewall profile $($firewall.Name) is off or ignores local rules"
    }
}
if ($verb -ne 'cut') { exit 0 }
if ($rule) {
    Set-NetFirewallRule -Name $name -RemoteAddress $addresses -Enabled True
} else {
    New-NetFirewallRule -Name $name -DisplayName $name -Action Block -RemoteAddress $addresses | Out-Null
}
Get-NetFirewallRule -PolicyStore ActiveStore -Name $name | Out-Null
$isFromNode = { $addresses -contains ($_.ClientComputerName -replace '\[|\]|%.*') }
Get-SmbSession | Where-Object $isFromNode | Close-SmbSession -Force
if (Get-SmbSession | Where-Object $isFromNode) { throw "$list still has an SMB session" }
