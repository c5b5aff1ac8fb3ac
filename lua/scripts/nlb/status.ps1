# Prints the status line of an NLB node. Follows node.ps1 and windows/link.ps1.
$line = switch ($node.StatusCode) {
    $null { throw 'Windows reports no StatusCode of an NLB node' }
    1005 { 'stopped: Stopped' }
    1006 { 'starting job: Converging' }
    { @(1007, 1008) -contains $_ } { 'running: Converged' }
    1009 { 'stopping job: Draining' }
    1013 { 'stopped: Suspended' }
    1014 { "running unready: the link of $($cluster.Interface) is down" } # It may serve again when that is back.
    default { "failed: NLB reports the status code $_" }
}
Add-LinkState $line $cluster.Interface
