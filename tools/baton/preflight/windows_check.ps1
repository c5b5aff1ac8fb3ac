# Checks whether this server behaves as Baton expects. It changes nothing, and sends nothing anywhere. Run it in an
# elevated Windows PowerShell, once more while the other server is off, and attach its output if you report a bug:
#
#   powershell.exe -ExecutionPolicy Bypass -File THIS.ps1 [-Service NAME] [-Pool NAME] [-Port 25] [-Interface NAME]
#
# It starts a PowerShell as batond does, and sends it requests. It exits with 1 if an assumption does not hold.
param($Service = 'MailService', $Pool = 'SmarterMail', $Port = 25, $Interface = '')
$ErrorActionPreference = 'Stop'

# BATON-SCRIPTS

$LoginMs = 60000; $StatusMs = 10000  # batond's timeouts, with smartermail-nlb.lua
$utf8 = New-Object Text.UTF8Encoding $false
$failed = 0

function Get-TimeMs { [int64](1000 * ([Diagnostics.Stopwatch]::GetTimestamp() / [Diagnostics.Stopwatch]::Frequency)) }

# The block returns a Boolean, or $null if the assumption does not apply, and then what was seen.
function Test-Assumption($title, $block) {
    try {
        $holds, $seen = & $block
    } catch {
        $holds = $false
        $seen = $_.Exception.GetBaseException().Message
    }
    if ($null -eq $holds) {
        $word = 'skipped'
    } elseif ($holds) {
        $word = 'ok'
    } else {
        $script:failed += 1
        $word = 'FAILS'
    }
    ('{0,-8}{1,-54}{2}' -f $word, $title, ("$seen" -replace '\s+', ' ')).TrimEnd()
}

# Joins scripts of the library, and fills in their values.
function Join-Script($names, $values) {
    $text = ($names | ForEach-Object { $Library["$_.ps1"] }) -join "`n"
    for ($i = 0; $i -lt @($values).Count; $i++) {
        $text = $text.Replace("`$args[$i]", "'" + ("$(@($values)[$i])" -replace "['\u2018-\u201B]", '$0$0') + "'")
    }
    $text
}

# ---- A session with node.ps1 ---------------------------------------------------------------------

function Send-Text($text) {
    $bytes = $utf8.GetBytes($text)
    $session.StandardInput.BaseStream.Write($bytes, 0, $bytes.Length)
    $session.StandardInput.BaseStream.Flush()
}

function Read-Stream($stream, $response, $field, $endMs) {
    while ($true) {
        $read = $stream.ReadLineAsync()
        if (-not $read.Wait([int][Math]::Max($endMs - (Get-TimeMs), 0))) { throw 'no answer in time' }
        if ($null -eq $read.Result) { throw "PowerShell has ended: $($response[$field])" }
        $response[$field] += ($read.Result -replace '#baton:.*') + "`n"
        if ($read.Result -match '#baton:\d+ end (\S+) (-?\d+)') { break }
    }
    $response.Status = $Matches[1]
    $response.Code = [int]$Matches[2]
    $response[$field] = $response[$field].Trim()
}

function Read-Response($beganMs, $timeoutMs) {
    $response = @{ Out = ''; Err = '' }
    Read-Stream $session.StandardOutput $response 'Out' ($beganMs + $timeoutMs)
    Read-Stream $session.StandardError $response 'Err' ($beganMs + $timeoutMs)
    $response.Ms = (Get-TimeMs) - $beganMs
    $response
}

function Start-Session {
    $start = New-Object Diagnostics.ProcessStartInfo ([Diagnostics.Process]::GetCurrentProcess().MainModule.FileName)
    $start.Arguments = '-NoProfile -NonInteractive -Command -'
    $start.UseShellExecute = $false
    $start.RedirectStandardInput = $start.RedirectStandardOutput = $start.RedirectStandardError = $true
    $start.StandardOutputEncoding = $start.StandardErrorEncoding = $utf8
    $began = Get-TimeMs
    $script:session = [Diagnostics.Process]::Start($start)
    Send-Text $NodeScript
    (Read-Response $began $LoginMs).Ms
}

# Sends a request without an operation number, so that node.ps1 records nothing. See core/live/node/frame.h.
function Send-Request($text, $timeoutMs, $field) {
    if ($session.HasExited) { $null = Start-Session }
    $request = " 1 run check@local 0 0 0 $((Get-TimeMs) + $timeoutMs) $timeoutMs 0 0`n"
    if ($field) { $request += $field.Replace("`n", "`n+") + "`n" }
    $request += "script $($text.Replace("`n", "`n+"))`nend`n"
    Send-Text ($utf8.GetByteCount($request).ToString('00000000') + $request)
}

function Invoke-Request($text, $timeoutMs = $LoginMs, $field) {
    Send-Request $text $timeoutMs $field
    Read-Response (Get-TimeMs) ($timeoutMs + 5000)
}

# ---- The assumptions -----------------------------------------------------------------------------

function Test-Session {
    Test-Assumption 'exit ends the script, not the session' {
        $reply = Invoke-Request 'exit 3'
        $reply.Code -eq 3
        "exit code $($reply.Code)"
    }
    Test-Assumption 'an exception arrives with its message' {
        $reply = Invoke-Request 'throw "expected"'
        $reply.Err -eq 'expected'
        $reply.Err
    }
    Test-Assumption 'the error of a cmdlet ends a script' {
        $reply = Invoke-Request 'Write-Error expected; "went on"'
        ($reply.Code -eq 1) -and (-not $reply.Out)
        $reply.Out
    }
    Test-Assumption "a program's stderr does not" {
        $reply = Invoke-Request 'whoami --invalid; "went on"'
        $reply.Out -like '*went on'
        $reply.Out -replace '(?s).*went on'
    }
    Test-Assumption 'text is passed as UTF-8' {
        $text = -join [char[]](0xFC, 0x20AC, 0xD83D, 0xDCE7)
        (Invoke-Request "'$text'").Out -ceq $text
    }
    Test-Assumption 'a start command runs outside of the session' {
        $reply = Invoke-Request '"ran"' $LoginMs "detach $DetachedScript"
        # Unlike WinRM and OpenSSH, a terminal may forbid that.
        if ($reply.Err -like '*: CreateProcess: *') { return $null, $reply.Err }
        ($reply.Code -eq 0) -and ($reply.Out -eq 'ran')
        "$($reply.Ms) ms $($reply.Err)"
    }
    Test-Assumption 'a request after its deadline does not run' {
        $reply = Invoke-Request '"ran"' 0
        $reply.Status -eq 'late'
        $reply.Out
    }
    Test-Assumption 'a script is killed at its deadline' {
        Send-Request 'Start-Sleep 60' 1000
        $session.WaitForExit(8000)
    }
}

# Runs a script twice, as one of batond's status checks. The first run in a session is the cold one.
function Test-Status($title, $names, $values, $absent = '^$') {
    Test-Assumption "the status of $title" {
        $text = "`$checks = @('" + (Join-Script $names $values).Replace("'", "''") + "')`n" + $Library['windows/status.ps1']
        $cold = Invoke-Request $text
        $warm = Invoke-Request $text
        $line = "$($warm.Out) $($warm.Err)" -replace '^1 '
        if ($line -match $absent) { return $null, ($line -replace '^unknown: ') }
        ($line -match '^(running|stopped|starting|stopping|failed)\b') -and ($cold.Ms -lt $StatusMs)
        "cold $($cold.Ms) ms, warm $($warm.Ms) ms; $line"
    }
}

# Runs a script of the preflight, which must print a value for each key.
function Test-Facts($title, $names, $values, $keys, $absent) {
    Test-Assumption "Windows reports the settings of $title" {
        $reply = Invoke-Request (Join-Script $names $values)
        if ("$($reply.Out)$($reply.Err)" -match $absent) { return $null }
        $missing = @($keys | Where-Object { $reply.Out -notmatch "(?m)^$_ \S" })
        ($reply.Code -eq 0) -and (-not $missing)
        if ($reply.Code -ne 0) {
            $reply.Err
        } elseif ($missing) {
            "missing: $missing"
        } else {
            "$($reply.Ms) ms"
        }
    }
}

function Test-Library {
    $nlb = 'nlb/clusters', 'nlb/node'
    $noNlb = 'NLB (does not answer|is not bound)'
    $noIis = 'WebAdministration'
    Test-Status 'the server' 'windows_watcher/state', 'windows/boot' 'check'
    Test-Status "the service $Service" 'windows_service/find', 'windows_service/leftovers', 'windows_service/status' $Service
    Test-Status "port $Port" 'windows/listener' $Port
    Test-Status 'the NLB node' ($nlb + 'windows/link' + 'nlb/status') $Interface $noNlb
    Test-Status "the pool $Pool" 'iis/pool', 'iis/status' $Pool $noIis
    Test-Status 'a floating address' 'windows_address/find', 'windows/link', 'windows_address/status' '192.0.2.1', $Interface
    Test-Status 'a <commands> resource' 'windows_commands/line', 'windows_commands/status' 'exit 3'
    Test-Facts 'the service' 'windows_service/find', 'windows_service/facts' $Service 'start', 'account', 'version' '^$'
    Test-Facts 'the NLB node' ($nlb + 'nlb/facts') $Interface 'priority', 'initial', 'mode', 'vip', 'rule' $noNlb
    Test-Facts 'the pool' 'iis/facts' $Pool 'account', 'runtime' $noIis
    Test-Facts 'its sites' 'iis/bindings' $Pool 'binding' $noIis
    Test-Assumption "WMI and NLB's driver agree about this node" {
        $driver = Invoke-Request '(Get-NlbClusterDriverInfo).CurrentHostState'
        if ($driver.Code -ne 0) { return $null, $driver.Err }
        $reply = Invoke-Request ((Join-Script $nlb $Interface) +
            "`n" + '"$($node.StatusCode) $((Get-NlbClusterDriverInfo -InterfaceName $cluster.Interface).CurrentHostState)"')
        $reply.Out -match '^(1005 Stopped|1013 Suspended|100[6-9] Started)$'
        "$($reply.Out)$($reply.Err)"
    }
}

"Baton $Version, PowerShell $($PSVersionTable.PSVersion) on $([Environment]::OSVersion.VersionString)"
Test-Assumption 'PowerShell is 5.1 or newer' { $PSVersionTable.PSVersion -ge [Version]'5.1' }
Test-Assumption "all $($Library.Count) scripts of the library can be parsed" {
    $wrong = @($Library.Keys | Where-Object { try { -not [ScriptBlock]::Create($Library[$_]) } catch { $true } })
    -not $wrong
    $wrong
}
$before = $failed
Test-Assumption "node.ps1 starts and loads its modules within $($LoginMs / 1000) s" {
    $ms = Start-Session
    $true
    "$ms ms"
}
if ($failed -eq $before) {
    Test-Library
    Test-Session
}
if ($session -and (-not $session.HasExited)) { $session.Kill() }
if ($failed -gt 0) {
    "Assumptions that do not hold: $failed. Don't rely on Baton here, and please report this output."
    exit 1
}
'All assumptions that were tried hold. Not tried: starts, stops, WinRM and the share; see baton preflight and baton drill.'
