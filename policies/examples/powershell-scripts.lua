--- Start and stop with your existing PowerShell scripts, which are on each server and act on that server only.

return policy {
    resources = {
        commands.new {
            name   = "mail",
            start  = [[& 'C:\Scripts\Start-Mail.ps1']],
            stop   = [[& 'C:\Scripts\Stop-Mail.ps1']],
            -- $false must mean that nothing is left: Baton then starts the service on the other server.
            status = [[(Get-Service MailService).Status -ne 'Stopped']],
            port   = 25,
        },
    },
}
