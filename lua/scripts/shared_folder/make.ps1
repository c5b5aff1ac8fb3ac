# Creates the folder $args[0], and lets the accounts in $args[1] modify it.
$folder = $args[0]
[IO.Directory]::CreateDirectory($folder) | Out-Null
foreach ($account in ($args[1]).Split(',')) {
    if ($account.Trim() -ne '') {
        $printed = @(icacls.exe $folder /grant ($account.Trim() + ':(OI)(CI)M') 2>&1)
        if ($LASTEXITCODE -ne 0) { throw "icacls ended with $LASTEXITCODE for ${account}: $($printed[0])" }
    }
}
