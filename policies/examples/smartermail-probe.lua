--- SmarterMail on Windows, with one more probe: the virus scanner must run. The command is PowerShell.

return policy {
    extends = "smartermail-nlb",
    probes  = { scanner = probe.exec { command = "(Get-Service ClamD).Status -eq 'Running'", every = 15 } },
}
