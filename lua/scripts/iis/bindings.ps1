# Prints the HTTP bindings of the sites of the application pool $args[0], each with its certificate's thumbprint.
Import-Module WebAdministration
$pool = $args[0]
foreach ($site in Get-Website) {
    if ($null -eq $site.name) { throw 'Windows reports no name of a web site' }
    if ($null -eq $site.applicationPool) { throw 'Windows reports no applicationPool of a web site' }
    if ($site.applicationPool -ne $pool) { continue }
    foreach ($one in Get-WebBinding -Name $site.name) {
        if ($null -eq $one.protocol) { throw 'Windows reports no protocol of a binding' }
        if ($null -eq $one.bindingInformation) { throw 'Windows reports no bindingInformation of a binding' }
        if ($one.protocol -like 'http*') { Write-Output "binding $($one.bindingInformation) $($one.certificateHash)" }
    }
}
