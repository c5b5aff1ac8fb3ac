# Prints the access rules of the folder $args[0].
# Windows translates the names of its own accounts, but no SID.
$acl = Get-Acl -LiteralPath $args[0]
if ($null -eq $acl.Access) { throw 'the host has no Access of a folder''s rights' }
foreach ($rule in $acl.Access) {
    if ($null -eq $rule.IdentityReference) { throw 'the host has no IdentityReference of an access rule' }
    if ($null -eq $rule.AccessControlType) { throw 'the host has no AccessControlType of an access rule' }
    if ($null -eq $rule.FileSystemRights) { throw 'the host has no FileSystemRights of an access rule' }
    $who = $rule.IdentityReference
    try { $sid = $who.Translate([Security.Principal.SecurityIdentifier]).Value } catch { $sid = '' }
    Write-Output "$([int]$rule.AccessControlType)|$sid|$who|$([int]$rule.FileSystemRights)"
}
