# Prints the hash and the size of the file $args[0].
$path = $args[0]
$sum = Get-FileHash -LiteralPath $path -Algorithm SHA256
$file = Get-Item -LiteralPath $path
if ($null -eq $sum.Hash) { throw 'Windows reports no Hash of a file' }
if ($null -eq $file.Length) { throw 'Windows reports no Length of a file' }
Write-Output $sum.Hash $file.Length
