# Prints whether this node could still renew the trial grant $args[1] in the directory $args[0], and removes the grant.
$path = [IO.Path]::Combine($args[0], $args[1])
try {
    $null = [IO.Directory]::CreateDirectory([IO.Path]::Combine($path, 'alive', "$([Guid]::NewGuid())"))
    'renewed'
} catch {
    'revoked'
}
try { [IO.Directory]::Delete($path, $true) } catch { }
