# Defines Invoke-Line, which runs an administrator's PowerShell and returns its exit code and output. The code is that
# of `exit`, of the last program or script, or 3 if the last output is $false. `exit` ends only the line. Errors
# are handled as in node.ps1.
function Invoke-Line($BatonLine) {
    $global:LASTEXITCODE = 0
    $batonOutput = New-Object Collections.Generic.List[psobject]
    $batonShell = [PowerShell]::Create([Management.Automation.RunspaceMode]::CurrentRunspace)
    $batonSettings = New-Object Management.Automation.PSInvocationSettings
    $batonSettings.ExposeFlowControlExceptions = $true
    try {
        $null = $batonShell.AddScript({
            param($BatonLine, $BatonOutput)
            $ErrorActionPreference = 'Continue'
            $PSDefaultParameterValues = @{ '*:ErrorAction' = 'Stop' }
            try {
                & ([ScriptBlock]::Create($BatonLine)) 2>&1 | ForEach-Object {
                    if ($_ -isnot [Management.Automation.ErrorRecord]) {
                        $BatonOutput.Add($_)
                    } elseif ($_.FullyQualifiedErrorId -like 'NativeCommandError*') {
                        $BatonOutput.Add($_.Exception.Message)
                    } else {
                        throw $_
                    }
                }
            } catch {
                throw
            }
        }.ToString(), $true).AddArgument($BatonLine).AddArgument($batonOutput).Invoke($null, $batonSettings)
        $code = $global:LASTEXITCODE
        $last = $batonOutput | Select-Object -Last 1
        if ($code -eq 0 -and $last -is [bool] -and -not $last) { $code = 3 }
    } catch {
        $reason = $_.Exception.GetBaseException()
        if ($reason -is [Management.Automation.ExitException]) {
            $code = [int]$reason.Argument
        } else {
            $code = 1
            $batonOutput.Add($reason.Message)
        }
    } finally {
        $batonShell.Dispose()
    }
    @{ Code = $code; Output = $batonOutput; Last = "$($batonOutput | Select-Object -Last 1)" -replace '\s+', ' ' }
}
