# Prints the path, a tab and the hash of each of the files $args that exists.
foreach ($path in $args) {
    if ([IO.File]::Exists($path)) {
        $sum = Get-FileHash -LiteralPath $path -Algorithm SHA256
        if ($null -eq $sum.Hash) { throw 'Windows reports no Hash of a file' }
        Write-Output ($path + [char]9 + $sum.Hash)
    }
}
