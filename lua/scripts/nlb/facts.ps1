# Prints the settings of the node, the cluster and its port rules, and the computer's own addresses on the cluster's
# interface. A setting that Windows does not report is left out. Follows node.ps1.
$setting = $cluster.Setting
$shared = Get-ClusterInstance $cluster ClusterSetting
"interface $($cluster.Interface)"
"priority $($setting.HostPriority)"
if ($setting.ClusterModeOnStart) {
    'initial Started'
} elseif ($setting.ClusterModeSuspendOnStart) {
    'initial Suspended'
} elseif ($null -ne $setting.ClusterModeOnStart) {
    'initial Stopped'
}
if ($shared.MulticastSupportEnabled -and $shared.IGMPSupport) {
    'mode IgmpMulticast'
} elseif ($shared.MulticastSupportEnabled) {
    'mode Multicast'
} elseif ($null -ne $shared.MulticastSupportEnabled) {
    'mode Unicast'
}
foreach ($vip in Get-ClusterAddress $cluster) { "vip $($vip.Replace('/', ' '))" }
foreach ($own in Get-NetIPAddress | Where-Object { $_.InterfaceAlias -eq $cluster.Interface }) {
    "address $($own.IPAddress) $($own.PrefixLength)"
}
foreach ($rule in Get-ClusterInstance $cluster PortRuleEx) {
    if ($null -eq $rule.StartPort) { throw 'Windows reports no StartPort of a port rule' }
    if ($null -eq $rule.EndPort) { throw 'Windows reports no EndPort of a port rule' }
    $mode = ('', 'Single', 'Multiple', 'Disabled')[[int]$rule.FilteringMode]
    $protocolName = ('', 'Tcp', 'Udp', 'Both')[[int]$rule.Protocol]
    "rule $($rule.StartPort)-$($rule.EndPort) $mode $protocolName"
}
