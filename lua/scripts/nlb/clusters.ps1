# Defines the functions that read this computer's NLB settings. They use the WMI provider, which answers from the local
# driver. The NLB cmdlets may contact the other nodes: they would wait for one that is off, and a remote login has no
# credentials for that second hop. See https://learn.microsoft.com/previous-versions/windows/desktop/wlbsprov/
function Get-NlbInstance($class) { Get-CimInstance -Namespace 'root\MicrosoftNLB' -ClassName "MicrosoftNLB_$class" }

# Returns Interface, Setting and Node for each cluster that this computer is in. A remote node has the StatusCode 0.
function Get-LocalCluster {
    $adapters = [Net.NetworkInformation.NetworkInterface]::GetAllNetworkInterfaces()
    $nodes = @(Get-NlbInstance Node)
    foreach ($setting in Get-NlbInstance NodeSetting) {
        $adapter = $adapters | Where-Object { $_.Id.Trim('{}') -eq "$($setting.AdapterGuid)".Trim('{}') }
        $own = $nodes | Where-Object { ($_.Name -eq $setting.Name) -and ($_.StatusCode -ne 0) }
        if ($adapter -and $own) { @{ Interface = $adapter.Name; Setting = $setting; Node = $own } }
    }
}

function Get-ClusterInstance($cluster, $class) {
    Get-NlbInstance $class | Where-Object { $_.AdapterGuid -eq $cluster.Setting.AdapterGuid }
}

# Returns the cluster's addresses as "10.9.0.100/24": the primary one, and the interface's other static addresses that
# are not dedicated to this computer. PrefixOrigin is 1 for Manual.
function Get-ClusterAddress($cluster) {
    $shared = Get-ClusterInstance $cluster ClusterSetting
    $primary = $shared.ClusterIPAddress
    $prefix = 64
    if ($null -eq $primary) { throw 'Windows reports no ClusterIPAddress of an NLB cluster' }
    if (-not $primary.Contains(':')) {
        if ($null -eq $shared.ClusterNetworkMask) { throw 'Windows reports no ClusterNetworkMask of an NLB cluster' }
        $bits = -join ($shared.ClusterNetworkMask.Split('.') | ForEach-Object { [Convert]::ToString([int]$_, 2) })
        $prefix = $bits.Replace('0', '').Length
    }
    "$primary/$prefix"
    $known = @($primary) + $cluster.Setting.DedicatedIPAddresses
    foreach ($one in Get-NetIPAddress | Where-Object { $_.InterfaceAlias -eq $cluster.Interface }) {
        if (([int]$one.PrefixOrigin -eq 1) -and ($known -notcontains $one.IPAddress)) {
            "$($one.IPAddress)/$($one.PrefixLength)"
        }
    }
}
