# Defines Get-Leftover, which returns the ids of the processes that have outlived the service.
# A service reports "Stopped" before its process exits, and Windows then forgets the process id. Such a process has
# the service's command line. Services can share a command line, so a process of another service does not count.
# Follows find.ps1.
function Get-Leftover {
    if ($null -eq $service.PathName) { throw 'Windows reports no PathName of a service' }
    $line = $service.PathName.Replace('"', '').Trim()
    $program = $line.Substring(0, $line.ToLower().IndexOf('.exe') + 4)
    $program = $program.Substring($program.LastIndexOf('\') + 1).Replace("'", "\'")
    foreach ($process in Get-CimInstance -ClassName Win32_Process -Filter "Name='$program'") {
        $id = $process.ProcessId
        if ("$($process.CommandLine)".Replace('"', '').Trim() -ne $line) { continue }
        if (-not (Get-CimInstance -ClassName Win32_Service -Filter "ProcessId=$id")) { $id }
    }
}
