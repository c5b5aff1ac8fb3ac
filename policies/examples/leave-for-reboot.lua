--- Leave a server that wants a reboot, on Sunday night. The service fails back only after that reboot.

return policy {
    probes = {
        reboot = probe.exec { command = "test ! -e /run/reboot-required", every = 60, warn_only = true },
    },
    transitions = {
        reboot = { from = "Active", to = "Standby",
                   when = function(node) return node.reboot.failed end,
                   only_if = within_hours { days = { "sun" }, from = "22:00", to = "05:00" } },
    },
}
