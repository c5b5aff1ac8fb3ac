# What `baton new` does on a Windows server. $env:BATON_FUNCTION is the name of a function of new_server.sh, and
# $env:BATON_FIRST and $env:BATON_SECOND are its arguments. A report is lines of "KIND TEXT".

function Test-Module($name) { try { Import-Module $name; $true } catch { $false } }

function Get-Program($service) { if ($service.PathName -match '^"?(.*?\.exe)') { $Matches[1] } }

function Test-SmarterMail($service) { (Get-Program $service) -like '*\MailService.exe' }

function Read-Text($path) { if ([IO.File]::Exists($path)) { [IO.File]::ReadAllText($path) } else { '' } }

# "cluster ADDRESS/PREFIX INTERFACE" for each address of an NLB cluster, and "started ADDRESS" if this node answers for it.
# The states are those of lua/scripts/nlb/state.ps1.
function Find-Cluster($computer) {
    if (-not (Test-Module NetworkLoadBalancingClusters)) { return }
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

# Worth suggesting: SmarterMail, then the other services that are no part of Windows.
function Write-Server {
    $computer = [Net.Dns]::GetHostName().Split('.')[0]
    "name $($computer.ToLower())"
    $guest = 'HKEY_LOCAL_MACHINE\SOFTWARE\Microsoft\Virtual Machine\Guest\Parameters'
    if ([Microsoft.Win32.Registry]::GetValue($guest, 'HostName', $null)) { 'hypervisor microsoft' }
    $services = @(Get-CimInstance -ClassName Win32_Service | Where-Object { $_.PathName -and $_.PathName -notlike '*:\Windows\*' })
    foreach ($service in $services | Where-Object { Test-SmarterMail $_ }) { "smartermail $($service.Name)"; "unit $($service.Name)" }
    $listeners = @(Get-NetTCPConnection -State Listen | Where-Object { $_.LocalAddress -notin '127.0.0.1', '::1' } |
            Sort-Object LocalPort)
    foreach ($service in $services) {
        "unit $($service.Name)"
        foreach ($one in $listeners | Where-Object { $_.OwningProcess -eq $service.ProcessId }) {
            "listens $($service.Name) $($one.LocalPort)"
        }
    }
    $clusters = @(Find-Cluster $computer)
    $clusters
    foreach ($one in Get-NetIPAddress) {
        if ($one.IPAddress -match '^(127\.0\.0\.1$|::1$|fe80:|169\.254\.)' -or $clusters -like "cluster $($one.IPAddress)/*") { continue }
        "address $($one.IPAddress)/$($one.PrefixLength) $($one.InterfaceAlias)"
    }
}

# SmarterMail's site is in the folder MRS beside Service, or below Service in newer versions.
function Write-Site($folder) {
    if (-not (Test-Module WebAdministration)) { return }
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

# The files are searched as text, because their formats are only partly known.
function Write-SmarterMail($folder) {
    "service_folder $folder"
    $failover = (Read-Text "$folder\Settings\failoverConfig.json").Replace('\\', '\') + (Read-Text "$folder\failoverConfig.xml")
    if ($failover -match 'SharedSystemFilesPath"?\s*[>:]\s*"?(\\\\[^<"]*?)(\\Service(\\Settings)?)?\\?\s*[<"]') {
        "share $([Net.WebUtility]::HtmlDecode($Matches[1]))"
    }
    $domains = (Read-Text "$folder\Settings\domains.json").Replace('\\', '\') + (Read-Text "$folder\domainlist.xml")
    if ($domains -match '[">]([A-Za-z]:[^<"]*?)\\Domains\\' -or $domains -match '[">]([A-Za-z]:[^<"]*)\\[^\\<"]+\\?[<"]') {
        "mail_folder $([Net.WebUtility]::HtmlDecode($Matches[1]) -replace ':$', ':\')"
    }
    Write-Site $folder
}

# In the words of systemctl show.
function Write-Service($name) {
    $service = Get-CimInstance -ClassName Win32_Service | Where-Object { $_.Name -eq $name -or $_.DisplayName -eq $name } |
        Select-Object -First 1
    if (-not $service) { return 'LoadState not-found' }
    "Id $($service.Name)"
    'LoadState loaded'
    if ($service.State -eq 'Stopped') { 'ActiveState inactive' } else { 'ActiveState active' }
    if ($service.StartMode -eq 'Auto') { 'UnitFileState enabled' } else { 'UnitFileState disabled' }
    if (Test-SmarterMail $service) { Write-SmarterMail ((Get-Program $service) -replace '\\[^\\]*$') }
}

$first = $env:BATON_FIRST; $second = $env:BATON_SECOND
switch ($env:BATON_FUNCTION) {
    'report_server' { Write-Server }
    'report_unit' { Write-Service $first }
    'report_address' { if (Test-Connection -ComputerName $first -Count 1 -Quiet) { 'answers yes' } }
    'control_unit' {
        if ($first -eq 'stop') { Stop-Service -Name $second -WarningAction SilentlyContinue }
        elseif ($first -eq 'enable') { Set-Service -Name $second -StartupType Automatic }
        else { Set-Service -Name $second -StartupType Manual }
    }
}
