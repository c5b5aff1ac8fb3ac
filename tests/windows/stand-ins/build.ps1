# Compiles the stand-ins to the file $args[0], with the compiler that is part of PowerShell. Beside it goes the profile
# that loads their cmdlets.
$ErrorActionPreference = 'Stop'
Remove-Item $args[0] -ErrorAction Ignore
Add-Type -Path (Get-ChildItem "$PSScriptRoot/*.cs").FullName -OutputAssembly $args[0]
$null = New-Item -Force "$HOME/.config/powershell/profile.ps1" -Value @'
Microsoft.PowerShell.Core\Import-Module $env:DOTNET_STARTUP_HOOKS
if ($env:PS_VERSION) { $PSVersionTable.PSVersion = [Version]$env:PS_VERSION }
if ($env:LANGUAGE_MODE) { $ExecutionContext.SessionState.LanguageMode = $env:LANGUAGE_MODE }
'@
