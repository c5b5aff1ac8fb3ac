# Prints the access rules of the folder $args[0], with SIDs, because Windows translates the names of built-in accounts.
$acl = Get-Acl -LiteralPath $args[0]
if ($null -eq $acl.Access) { throw 'Windows reports no Access of a folder''s ACL' }
foreach ($rule in $acl.Access) {
    if ($null -eq $rule.IdentityReference) { throw 'Windows reports no IdentityReference of an access rule' }
    if ($null -eq $rule.AccessControlType) { throw 'Windows reports no AccessControlType of an access rule' }
    if ($null -eq $rule.FileSystemRights) { throw 'Windows reports no FileSystemRights of an access rule' }
    $who = $rule.IdentityReference
    try { $sid = $who.Translate([Security.Principal.SecurityIdentifier]).Value } catch { $sid = '' }
    Write-Output "$([int]$rule.AccessControlType)|$sid|$who|$([int]$rule.FileSystemRights)"
}
