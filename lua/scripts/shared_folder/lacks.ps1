# Prints the first entry of the folder $args[1], up to two levels deep, that is missing on the share $args[0].
$share = $args[0]
$other = $args[1]
try { $all = @([IO.Directory]::GetFileSystemEntries($other)) } catch [IO.DirectoryNotFoundException] { exit 0 }
foreach ($one in $all) {
    $inside = @($one)
    if ([IO.Directory]::Exists($one)) { $inside = @($one) + @([IO.Directory]::GetFileSystemEntries($one)) }
    foreach ($path in $inside) {
        $name = $path.Substring($other.Length).TrimStart('\')
        $there = [IO.Path]::Combine($share, $name)
        if (-not [IO.File]::Exists($there) -and -not [IO.Directory]::Exists($there)) {
            Write-Output $name
            exit 0
        }
    }
}
