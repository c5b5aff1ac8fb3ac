# Prints the HTTP bindings of the sites of the application pool $args[0].
# Other sites of the server are none of ours: IIS comes with one on all addresses.
Import-Module WebAdministration
$pool = $args[0]
foreach ($site in Get-Website) {
    if ($null -eq $site.name) { throw 'the host has no name of a web site' }
    if ($null -eq $site.applicationPool) { throw 'the host has no applicationPool of a web site' }
    if ($site.applicationPool -ne $pool) { continue }
    foreach ($one in Get-WebBinding -Name $site.name) {
        if ($null -eq $one.protocol) { throw 'the host has no protocol of a binding' }
        if ($null -eq $one.bindingInformation) { throw 'the host has no bindingInformation of a binding' }
        if ($one.protocol -like 'http*') { Write-Output "binding $($one.bindingInformation)" }
    }
}
