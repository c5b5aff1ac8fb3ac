# Prints the identity and the runtime of the application pool $args[0].
Import-Module WebAdministration
$item = Get-Item -LiteralPath ('IIS:\AppPools\' + $args[0])
if ($null -eq $item.processModel) { throw 'Windows reports no processModel of an application pool' }
"computer $env:COMPUTERNAME"
if ("$($item.processModel.identityType)" -eq 'SpecificUser') {
    "account $($item.processModel.userName)"
} else {
    "account $($item.processModel.identityType)"
}
"runtime .NET CLR '$($item.managedRuntimeVersion)', $($item.managedPipelineMode), 32-bit: $($item.enable32BitAppOnWin64)"
