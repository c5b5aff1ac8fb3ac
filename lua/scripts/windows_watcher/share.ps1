# Defines Start-Renewal, which renews the lease on the share until the watcher ends. It runs in a process of its own,
# because a call to a file server that is gone hangs for a minute.
# Follows common.ps1.

# Logs in to the share with the user of <share>; without one, the task uses the computer's account. The error codes are
# as in node.ps1. A refused password is not retried, so that the account is not locked.
function Connect-Share {
    $user = Read-State 'user'
    if ((-not $user) -or $script:isLoginDone) { return }
    $login = New-Object Net.NetworkCredential
    $login.Password = Read-State 'password'
    $login = New-Object Management.Automation.PSCredential $user, $login.SecurePassword
    try {
        $null = New-PSDrive -Name BatonShare -PSProvider FileSystem -Root (Read-State 'root') -Credential $login -Scope Global
        $script:isLoginDone = $true
    } catch {
        $number = $_.Exception.GetBaseException().NativeErrorCode
        $script:isLoginDone = @(86, 1219, 1326, 1327, 1328, 1329, 1330, 1331, 1909) -contains $number
        if ($number -ne 1219) { throw }
    }
}

# Renews the lease by creating a directory with a new name, which only the file server can confirm. A file would not do:
# the SMB client keeps a closed file open, so a standby could not remove it.
function Start-Renewal {
    $watcher = Read-State 'watcher'
    $last = $null
    while (($held = Read-State 'grant') -and (Find-Process $watcher)) {
        $alive = [IO.Path]::Combine((Read-State 'directory'), $held, 'alive')
        $new = [IO.Path]::Combine($alive, "$([Guid]::NewGuid())")
        try {
            Connect-Share
            $asked = Get-UptimeMs
            $null = [IO.Directory]::CreateDirectory($new)
            Write-State 'share' $asked
            if ($last) {
                try { [IO.Directory]::Delete($last) } catch { }
            }
            $last = $new
        } catch {
            Write-State 'error' ($_.Exception.GetBaseException().Message)
            if ([IO.File]::Exists($alive)) { Write-State 'revoked' $held }
        }
        Start-Sleep -Milliseconds (100 * [int](Read-State 'lease'))
    }
}
