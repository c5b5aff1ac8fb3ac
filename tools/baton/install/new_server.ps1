# The functions that `baton new` runs on a Windows server. $env:BATON_FUNCTION names a function of new_server.sh, and
# $env:BATON_FIRST and $env:BATON_SECOND are its arguments. A report consists of lines of "KIND TEXT".

function Import-OptionalModule($name) { try { Import-Module $name; $true } catch { $false } }

function Get-ServiceExecutable($service) { if ($service.PathName -match '^"?(.*?\.exe)') { $Matches[1] } }

function Test-SmarterMailService($service) { (Get-ServiceExecutable $service) -like '*\MailService.exe' }

function Read-OptionalFile($path) { if ([IO.File]::Exists($path)) { [IO.File]::ReadAllText($path) } else { '' } }

# Prints "cluster ADDRESS/PREFIX INTERFACE" for each NLB cluster address, and "started ADDRESS" if this node serves it.
# The state codes are those of lua/scripts/nlb/state.ps1.
function Write-NlbAddresses($computer) {
    if (-not (Import-OptionalModule NetworkLoadBalancingClusters)) { return }
    $nodes = try { Get-NlbClusterNode -HostName $computer -ErrorAction SilentlyContinue } catch { }
    foreach ($node in $nodes) {
        if ("$($node.Name)".Split('.')[0] -ne $computer) { continue }
        $code = $node.State.NodeStatusCode
        foreach ($vip in Get-NlbClusterVip -HostName $computer -InterfaceName $node.InterfaceName) {
            $prefix = 64
            if ("$($vip.IPAddress)" -notlike '*:*') {
                $bits = -join ("$($vip.SubnetMask)".Split('.') | ForEach-Object { [Convert]::ToString([int]$_, 2) })
                $prefix = $bits.Replace('0', '').Length
            }
            "cluster $($vip.IPAddress)/$prefix $($node.InterfaceName)"
            if ((@(1005, 1013) -notcontains [int]$code) -and (@('Stopped', 'Suspended') -notcontains "$code")) {
                "started $($vip.IPAddress)"
            }
        }
    }
}

# Reports the host name, the addresses, and the services to suggest: SmarterMail, then other third-party services.
function Write-ServerFacts {
    $computer = [Net.Dns]::GetHostName().Split('.')[0]
    "name $($computer.ToLower())"
    $guest = 'HKEY_LOCAL_MACHINE\SOFTWARE\Microsoft\Virtual Machine\Guest\Parameters'
    if ([Microsoft.Win32.Registry]::GetValue($guest, 'HostName', $null)) { 'hypervisor microsoft' }
    $services = @(Get-CimInstance -ClassName Win32_Service | Where-Object { $_.PathName -and $_.PathName -notlike '*:\Windows\*' })
    foreach ($service in $services | Where-Object { Test-SmarterMailService $_ }) { "smartermail $($service.Name)"; "unit $($service.Name)" }
    $listeners = @(Get-NetTCPConnection -State Listen | Where-Object { $_.LocalAddress -notin '127.0.0.1', '::1' } |
            Sort-Object LocalPort)
    foreach ($service in $services) {
        "unit $($service.Name)"
        foreach ($one in $listeners | Where-Object { $_.OwningProcess -eq $service.ProcessId }) {
            "listens $($service.Name) $($one.LocalPort)"
        }
    }
    $clusters = @(Write-NlbAddresses $computer)
    $clusters
    foreach ($one in Get-NetIPAddress) {
        if ($one.IPAddress -match '^(127\.0\.0\.1$|::1$|fe80:|169\.254\.)' -or $clusters -like "cluster $($one.IPAddress)/*") { continue }
        "address $($one.IPAddress)/$($one.PrefixLength) $($one.InterfaceAlias)"
    }
}

# Reports SmarterMail's IIS site, which is in the folder MRS beside Service, or below Service in newer versions.
function Write-IisSiteFacts($folder) {
    if (-not (Import-OptionalModule WebAdministration)) { return }
    $top = $folder.Substring(0, $folder.LastIndexOf('\') + 1)
    $site = Get-Website | Where-Object { "$($_.physicalPath)\".StartsWith($top, 'OrdinalIgnoreCase') -or $_.name -eq 'SmarterMail' } |
        Select-Object -First 1
    if (-not $site) { return }
    "site $($site.name)"
    "pool $($site.applicationPool)"
    $binding = Get-WebBinding -Name $site.name | Where-Object { $_.protocol -like 'http*' } |
        Sort-Object protocol | Select-Object -First 1
    if ($binding.bindingInformation -match ':(\d+):([^:]*)$') {
        "web_port $($Matches[1])"
        if ($Matches[2]) { "web_host $($Matches[2])" }
    }
}

# Reports SmarterMail's folders and share. Its files are searched as text, because their formats are only partly known.
function Write-SmarterMailFacts($folder) {
    "service_folder $folder"
    $failover = (Read-OptionalFile "$folder\Settings\failoverConfig.json").Replace('\\', '\') + (Read-OptionalFile "$folder\failoverConfig.xml")
    if ($failover -match 'SharedSystemFilesPath"?\s*[>:]\s*"?(\\\\[^<"]*?)(\\Service(\\Settings)?)?\\?\s*[<"]') {
        "share $([Net.WebUtility]::HtmlDecode($Matches[1]))"
    }
    $domains = (Read-OptionalFile "$folder\Settings\domains.json").Replace('\\', '\') + (Read-OptionalFile "$folder\domainlist.xml")
    if ($domains -match '[">]([A-Za-z]:[^<"]*?)\\Domains\\' -or $domains -match '[">]([A-Za-z]:[^<"]*)\\[^\\<"]+\\?[<"]') {
        "mail_folder $([Net.WebUtility]::HtmlDecode($Matches[1]) -replace ':$', ':\')"
    }
    Write-IisSiteFacts $folder
}

# Reports a service's state with the property names of `systemctl show`.
function Write-ServiceFacts($name) {
    $service = Get-CimInstance -ClassName Win32_Service | Where-Object { $_.Name -eq $name -or $_.DisplayName -eq $name } |
        Select-Object -First 1
    if (-not $service) { return 'LoadState not-found' }
    "Id $($service.Name)"
    'LoadState loaded'
    if ($service.State -eq 'Stopped') { 'ActiveState inactive' } else { 'ActiveState active' }
    if ($service.StartMode -eq 'Auto') { 'UnitFileState enabled' } else { 'UnitFileState disabled' }
    if (Test-SmarterMailService $service) { Write-SmarterMailFacts ((Get-ServiceExecutable $service) -replace '\\[^\\]*$') }
}

$first = $env:BATON_FIRST; $second = $env:BATON_SECOND
switch ($env:BATON_FUNCTION) {
    'print_server_facts' { Write-ServerFacts }
    'print_unit_state' { Write-ServiceFacts $first }
    'print_address_use' { if (Test-Connection -ComputerName $first -Count 1 -Quiet) { 'answers yes' } }
    'control_unit' {
        if ($first -eq 'stop') { Stop-Service -Name $second -WarningAction SilentlyContinue }
        elseif ($first -eq 'enable') { Set-Service -Name $second -StartupType Automatic }
        else { Set-Service -Name $second -StartupType Manual }
    }
}
