# Baton's side of a session on a Windows node. Reads one request after the other from stdin and
# answers each on stdout and stderr; frame.h has the format. For Windows PowerShell 5.1 and later.
#
# batond drops the comments and joins the lines with semicolons. So a comment has a line of its own,
# a statement continues only after "{", "(" or ",", and else, catch and finally follow their "}".
#
# Passwords are never part of a script or a cmdlet's parameter, because Windows may log both.

$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'
$Protocol = 1

# In milliseconds. TickCount wraps after 25 days, and the date can be set.
function Get-UptimeMs {
    [int64](1000 * ([Diagnostics.Stopwatch]::GetTimestamp() / [Diagnostics.Stopwatch]::Frequency))
}

# ---- The check against late operations: see node.sh ----------------------------------------------
#
# Operations are recorded in a volatile key of the registry, which is in memory and which only
# administrators can write. An entry is "NUMBER PID START" while the request changes something, and
# else "NUMBER 0 0". Windows soon reuses a PID, but not together with its start time.

# taskkill also ends the children, but it needs WMI, which may hang.
function Stop-Session($processId, $startTime) {
    try { $older = [Diagnostics.Process]::GetProcessById($processId) } catch { return }
    if ($older.StartTime.ToFileTime() -eq $startTime) {
        try {
            $killer = Start-Process 'taskkill.exe' ('/F /T /PID ' + $processId) -PassThru
            $null = $killer.WaitForExit(1000)
        } finally {
            $older.Kill()
            $null = $older.WaitForExit(500)
        }
    }
}

# Records the request, ends what older operations still run, and sets Newest.
function Register-Operation {
    $number = $request.Operation
    $request.Records = [Microsoft.Win32.Registry]::LocalMachine.CreateSubKey(
        ('SOFTWARE\BatonOperations\' + $request.Scope),
        [Microsoft.Win32.RegistryKeyPermissionCheck]::ReadWriteSubTree,
        [Microsoft.Win32.RegistryOptions]::Volatile)
    $request.Records.SetValue("$number 0 0", '')
    if ($request.Changes) { $request.Records.SetValue("$number $session", '') }
    foreach ($entry in $request.Records.GetValueNames()) {
        $parts = $entry.Split(' ')
        $other = [int64]$parts[0]
        if ($other -gt $request.Newest) { $request.Newest = $other }
        if ($other -lt $number) {
            if (($parts[1] -ne '0') -and ($parts[1] -ne "$PID")) {
                try { Stop-Session ($parts[1]) ($parts[2]) } catch { }
            }
            $request.Records.DeleteValue($entry, $false)
        }
    }
}

function Get-TimeLeft {
    $left = $request.Deadline - (Get-UptimeMs)
    if ($left -gt 0) { [int]$left } else { 0 }
}

# True if the watcher of self-fencing has stopped the group since this request was sent, or the
# controller does not know of that stop yet. See lua/scripts/windows_watcher/state.ps1.
function Test-Barred {
    $key = 'HKEY_LOCAL_MACHINE\SOFTWARE\BatonWatcher.' + $request.Scope.Split('@')[0]
    if ([Microsoft.Win32.Registry]::GetValue($key, 'stopping', $null)) { return $true }
    $barred = [Microsoft.Win32.Registry]::GetValue($key, 'barred', $null)
    $barred -and (($request.Deadline - $request.Timeout) -le [int64]$barred)
}

# Sets Status if the request must not run.
function Approve-Request {
    if ($request.Operation -ne 0) {
        try { Register-Operation } catch { }
    }
    if ($request.Changes -and $request.Starts) {
        try { if (Test-Barred) { $request.Status = 'late' } } catch { }
    }
    $latest = (Get-UptimeMs) + $request.Timeout
    if ($latest -lt $request.Deadline) { $request.Deadline = $latest }
    if ((Get-TimeLeft) -eq 0) { $request.Status = 'late' }
    if ($request.Starts -and ($request.Newest -gt $request.Operation)) { $request.Status = 'superseded' }
}

# ---- Commands ------------------------------------------------------------------------------------

# Sets Status if the share can't be used. The errors are 5: access denied; 86 and 1326: wrong
# password; 1327 to 1331 and 1909: the account may not log in; 1219: it has logged in already. The
# drive ends with the scope, so this function is dot-sourced. A script finds the login in
# $BatonShareLogin.
function Connect-Share {
    if (-not $request.User) {
        try { $null = [IO.File]::GetAttributes($request.Share) } catch {
            $number = $_.Exception.GetBaseException().HResult -band 65535
            if (@(5, 1326) -contains $number) { $request.Status = 'share-denied' }
        }
        return
    }
    $user = $request.User
    $login = New-Object Net.NetworkCredential
    $login.Password = $request.Password
    $login = New-Object Management.Automation.PSCredential $user, $login.SecurePassword
    $request.Login = $login
    try { $null = New-PSDrive -Name BatonShare -PSProvider FileSystem -Root $request.Share -Credential $login } catch {
        $number = $_.Exception.GetBaseException().NativeErrorCode
        if (@(86, 1326, 1327, 1328, 1329, 1330, 1331, 1909) -contains $number) {
            $request.Status = 'share-refused'
        } elseif ($number -ne 1219) {
            throw
        }
    }
}

# Runs in a second runspace, where `exit` ends the script and not the process, and where modules
# stay loaded. Out-String would break a long text into lines.
$scriptRunner = {
    param($BatonScript, $BatonShareLogin)
    $ErrorActionPreference = 'Stop'
    $ProgressPreference = 'SilentlyContinue'
    try {
        & ([ScriptBlock]::Create($BatonScript)) | ForEach-Object {
            if ($_ -is [string]) { [Console]::Out.WriteLine($_) } else { [Console]::Out.Write(($_ | Out-String)) }
        }
        exit 0
    } catch {
        [Console]::Error.WriteLine($_.Exception.GetBaseException().Message)
        exit 1
    }
}

function Invoke-Script {
    [Console]::SetIn((New-Object IO.StringReader ($utf8.GetString($request.Input))))
    $job.Commands.Clear()
    $job.Streams.ClearStreams()
    $null = $job.AddScript($scriptRunner.ToString(), $true).AddArgument($request.Script).AddArgument($request.Login)
    try { $null = $job.Invoke($null, $jobSettings) } catch {
        $reason = $_.Exception.GetBaseException()
        if ($reason -isnot [Management.Automation.ExitException]) { throw }
        $request.Code = [int]$reason.Argument
    }
}

# cmd.exe gets the line as it would from WinRM, and writes to the session's own streams.
function Invoke-Program {
    $start = New-Object Diagnostics.ProcessStartInfo
    $start.FileName = 'cmd.exe'
    $start.Arguments = '/s /c "' + $request.Line + '"'
    $start.UseShellExecute = $false
    $start.RedirectStandardInput = $true
    $program = [Diagnostics.Process]::Start($start)
    $pipe = $program.StandardInput.BaseStream
    try {
        if ($pipe.WriteAsync($request.Input, 0, $request.Input.Length).Wait((Get-TimeLeft))) { $pipe.Close() }
    } catch { }
    if (-not $program.WaitForExit((Get-TimeLeft))) {
        $request.Status = 'timeout'
        try { Stop-Session ($program.Id) ($program.StartTime.ToFileTime()) } catch { }
        return
    }
    $request.Code = $program.ExitCode
}

# The variables are set for this command only.
function Invoke-Run {
    if ($request.Share) { . Connect-Share }
    if ($request.Status -ne 'exited') { return }
    $saved = @{}
    try {
        foreach ($assignment in $request.Variables) {
            $name = $assignment.Substring(0, $assignment.IndexOf('='))
            if (-not $saved.ContainsKey($name)) { $saved[$name] = [Environment]::GetEnvironmentVariable($name) }
            [Environment]::SetEnvironmentVariable($name, $assignment.Substring($name.Length + 1))
        }
        if ($request.Line) { Invoke-Program } else { Invoke-Script }
    } finally {
        foreach ($name in $saved.Keys) { [Environment]::SetEnvironmentVariable($name, $saved[$name]) }
    }
}

# ---- The fencing token ---------------------------------------------------------------------------

# The lock is a file that nobody else may open.
function Lock-File($path) {
    $attempts = 0
    while ($true) {
        try { return [IO.File]::Open($path, 'OpenOrCreate', 'ReadWrite', 'None') } catch {
            $attempts += 1
            if ($attempts -gt 20) { throw }
            Start-Sleep -Milliseconds 100
        }
    }
}

# ReplaceFile can fail between its two renames. Then only the new file exists, and counts if it is
# whole. If it is not, its writer has died before it could answer.
function Read-Token($path) {
    foreach ($file in @($path, "$path.new")) {
        if ([IO.File]::Exists($file)) {
            $text = [IO.File]::ReadAllText($file).Trim()
            if ($text -cmatch '^[0-9]{1,18} [0-9a-f]{16}$') { return $text }
            if ($file -eq $path) { throw "$path holds no fencing token" }
        }
    }
    '0 0'
}

# The second flush makes the name durable too.
function Write-Token($path, $text) {
    $bytes = $utf8.GetBytes($text)
    $file = [IO.File]::Open("$path.new", 'Create', 'Write', 'None')
    try {
        $file.Write($bytes, 0, $bytes.Length)
        $file.Flush($true)
    } finally {
        $file.Dispose()
    }
    if ([IO.File]::Exists($path)) {
        [IO.File]::Replace("$path.new", $path, [NullString]::Value)
    } else {
        [IO.File]::Move("$path.new", $path)
    }
    $file = [IO.File]::Open($path, 'Open', 'ReadWrite', 'None')
    try { $file.Flush($true) } finally { $file.Dispose() }
}

# Returns the token, after it has replaced an older one. All users may create files below
# C:\ProgramData, so the directory is only for SYSTEM, administrators and its owner.
function Update-Token($directory, $name, $token) {
    $path = $directory + '\' + $name
    if (-not [IO.Directory]::Exists($directory)) {
        if (-not $token) { return '0 0' }
        $acl = New-Object Security.AccessControl.DirectorySecurity
        $acl.SetSecurityDescriptorSddlForm('D:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)(A;OICI;FA;;;OW)')
        $null = [IO.Directory]::CreateDirectory($directory, $acl)
    }
    $lock = Lock-File "$path.lock"
    try {
        $found = Read-Token $path
        if (-not $token) { return $found }
        $isNewer = ([int64]$token.Split(' ')[0]) -gt ([int64]$found.Split(' ')[0])
        if ($isNewer -or (($found -ceq $token) -and (-not [IO.File]::Exists($path)))) {
            Write-Token $path $token
            return $token
        }
        $found
    } finally {
        $lock.Dispose()
    }
}

# ---- Requests ------------------------------------------------------------------------------------

# Returns nothing at the end of stdin. A request that is cut off never runs.
function Read-Request {
    $digits = $utf8.GetString($stdin.ReadBytes(8))
    if ($digits -cnotmatch '^[0-9]{8}$') { return }
    $bytes = $stdin.ReadBytes([int]$digits)
    if ($bytes.Length -ne [int]$digits) { return }
    $lines = $utf8.GetString($bytes).Replace("`n+", "`0").Split("`n")
    $head = $lines[0].Split(' ')
    $new = @{ Id = $head[1]; Verb = $head[2]; Scope = $head[3]; Operation = [int64]$head[4] }
    $new += @{ Changes = ($head[5] -eq '1'); Starts = ($head[6] -eq '1') }
    $new += @{ Deadline = [int64]$head[7]; Timeout = [int64]$head[8] }
    $new += @{ Status = 'exited'; Code = 1; Newest = 0; Words = @(); Variables = @() }
    $inputLength = [int]$head[10]
    $new.Input = [Convert]::FromBase64String($utf8.GetString($bytes, $bytes.Length - $inputLength, $inputLength))
    foreach ($line in $lines) {
        $key = $line.Split(' ')[0]
        if ($key -and ($key.Length -lt $line.Length)) {
            $value = $line.Substring($key.Length + 1).Replace("`0", "`n")
            if ($key -eq 'arg') {
                $new.Words += $value
            } elseif (@('env', 'secret') -contains $key) {
                $new.Variables += $value
            } else {
                $new[$key] = $value
            }
        }
    }
    $new
}

# A timer kills this process, because nothing else interrupts a cmdlet that blocks. A script that
# starts something gets no extra time. For a program, Invoke-Program enforces the deadline.
function Invoke-Request {
    Approve-Request
    if ($request.Status -ne 'exited') { return }
    $limit = Get-TimeLeft
    if ($request.Line -or (-not $request.Starts)) { $limit += 2000 }
    $timer = New-Object Threading.CancellationTokenSource
    $null = $timer.Token.Register($killSelf)
    $timer.CancelAfter($limit)
    try {
        if ($request.Verb -eq 'token') {
            $found = Update-Token ($request.Words[0]) ($request.Words[1]) ($request.Token)
            $stdout.Write($found)
            $request.Code = 0
            if ($request.Token -and ($found -cne $request.Token)) { $request.Code = 3 }
        } else {
            Invoke-Run
        }
    } finally {
        $timer.Dispose()
    }
}

function Send-Mark($onStdout, $onStderr) {
    $stdout.Write('#baton:' + $request.Id + " $onStdout`n")
    $stderr.Write('#baton:' + $request.Id + " $onStderr`n")
}

function Complete-Request {
    if ($request.Records) {
        try {
            $request.Records.DeleteValue(('' + $request.Operation + " $session"), $false)
            $request.Records.Close()
        } catch { }
    }
    $mark = 'end ' + $request.Status + ' ' + $request.Code + ' ' + (Get-UptimeMs) + ' ' + $request.Newest
    Send-Mark $mark $mark
}

# In constrained language mode no method can be called, not even to print an error.
if ($ExecutionContext.SessionState.LanguageMode -ne 'FullLanguage') { exit 75 }
if ($PSVersionTable.PSVersion -lt [Version]'5.1') { exit 76 }

try {
    # The streams are opened anew, so that no code page matters.
    $utf8 = New-Object Text.UTF8Encoding $false
    try {
        [Console]::OutputEncoding = $utf8
        [Console]::InputEncoding = $utf8
    } catch { }
    $stdin = New-Object IO.BinaryReader ([Console]::OpenStandardInput())
    $stdout = New-Object IO.StreamWriter ([Console]::OpenStandardOutput()), $utf8
    $stderr = New-Object IO.StreamWriter ([Console]::OpenStandardError()), $utf8
    $stdout.AutoFlush = $true
    $stderr.AutoFlush = $true
    [Console]::SetOut($stdout)
    [Console]::SetError($stderr)

    $process = [Diagnostics.Process]::GetCurrentProcess()
    $session = "$PID " + $process.StartTime.ToFileTime()
    $killSelf = [Delegate]::CreateDelegate(([Action]), $process, 'Kill')
    $job = [PowerShell]::Create()
    $jobSettings = New-Object Management.Automation.PSInvocationSettings
    $jobSettings.ExposeFlowControlExceptions = $true

    $request = @{ Id = 0; Status = 'exited'; Code = $Protocol; Newest = 0 }
    while ($true) {
        Complete-Request
        $request = Read-Request
        if (-not $request) { exit 0 }
        Send-Mark 'out' 'err'
        try { Invoke-Request } catch { $stderr.WriteLine($_.Exception.GetBaseException().Message) }
    }
} catch {
    [Console]::Error.WriteLine($_.Exception.GetBaseException().Message)
    exit 1
}
