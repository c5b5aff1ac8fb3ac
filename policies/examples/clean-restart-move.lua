--- When the disk is nearly full: delete old logs; if that does not help, restart the service; then fail over.

return policy {
    probes = {
        space = probe.exec { command = "test $(df --output=pcent /var | tr -dc 0-9) -lt 90", every = 10 },
    },
    remediation = { -- A new repair precedes the restart.
        { name = "delete old logs", attempts = 1, within = 3600,
          when = function(node) return node.space.failed, "the disk is nearly full" end,
          run  = function(node) return node:exec { command = "find /var/log -name '*.gz' -delete" } end },
    },
}
