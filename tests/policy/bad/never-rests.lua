--- Bad: the group never settles. The remediation is always due, and its limit of 1000 attempts a second
--- is never reached.


return policy {
    extends = false,
    resources = { require("address").floating() },
    probes = {
        smtp = probe.smtp { port = 25, every = 2, timeout = 1 },
    },
    health = function(node) return node.smtp.ok end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(6) },
    },
    remediation = {
        {
            when = function() return true, "always" end,
            run = function(node) return address { op = "announce", node = node } end,
            attempts = 1000,
            within = 1,
        },
    },
}
