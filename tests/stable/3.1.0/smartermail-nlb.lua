--- For: SmarterMail on two (or more) Windows servers behind a Network Load Balancing cluster, its mail and system files
--- on an SMB share, as described in "Configuring SmarterMail for Failover". Baton logs in by <winrm> or <ssh
--- shell="powershell"/>; the servers need no agent.
---
--- This policy replaces that document's four PowerShell scripts, and the monitoring software that runs them:
---
---   $StopPrimary, then $StartSecondary    the transitions to FailingOver
---   $StopSecondary, then $StartPrimary    the transition to FailingBack
---
--- On every server the initial host state of the NLB node must be Stopped, the port rules must be Single Host, and
--- MailService must not start at boot. baton-policy(7) lists the settings, which <set> in the group's <policy> changes.

smartermail.declare_settings {
    interface        = settings.optional "string", -- the NLB interface, if a server is in several clusters
    service          = "MailService",
    pool             = "SmarterMail", -- the IIS application pool; "": web mail does not use IIS
    winrm_port       = settings.optional "number", -- port to probe; default: that of <winrm>
    order            = settings.choice { "nlb-first", "service-first" }, -- which of the two is started first
    nlb_deadline     = settings.duration(30, 0.1), -- seconds for a start or stop of the NLB node
    drain            = settings.duration_in("m", 0), -- time for open connections to end in a planned move

    -- Longer times in seconds, because Windows responds more slowly than the defaults assume.
    every            = settings.duration(5, 0.05),
    timeout          = settings.duration(3, 0.05),
    status_deadline  = settings.duration(10, 0.1),
    share_every      = settings.duration(30, 0), -- 0: no probe, for sites where Baton can't log in to the share
    settle           = settings.duration(15, 0),
}

local api, port = smartermail.api_probes(set), smartermail.mail_ports(set)[1]

-- Start-NlbClusterNode, Stop-NlbClusterNode; by WMI, which needs no other server
local cluster = nlb.node { interface = set.interface, drain = set.drain,
    start_timeout = set.nlb_deadline, stop_timeout = set.nlb_deadline }

-- Set-Service MailService -Status Running, -Status Stopped. The probes connect to the cluster's address, as clients do.
local mail = windows.service { set.service, port = port, shared_port = set.shared_port, probes = {
    smtp       = smartermail.port_probe("smtp", set.smtp_port),
    submission = smartermail.port_probe("smtp", set.submission_port),
    imap       = smartermail.port_probe("imap", set.imap_port),
    pop3       = smartermail.port_probe("pop3", set.pop3_port),
    web        = set.pool == "" and smartermail.web_probe(set) or nil,
    api        = api.api, -- SmarterMail's API reports no stopped service
} }

-- Start-WebAppPool, Stop-WebAppPool
local web
if set.pool ~= "" then
    web = iis.pool { set.pool, probes = { web = smartermail.web_probe(set) } }
end

-- $StartPrimary and $StartSecondary: the NLB node, the service, the pool.
-- $StopPrimary and $StopSecondary:   the NLB node, the pool, the service. Baton proves each stop before any start.
local resources = { mail, web }
local position = set.order == "nlb-first" and 1 or #resources + 1
table.insert(resources, position, cluster)

return policy(smartermail.with_tools {
    resources = resources,

    -- Besides the share, login, disk, clock and network, which default.lua probes.
    probes = {
        neighbour = probe.neighbour { port = port }, -- no other machine answers for the cluster's address
        spool     = api.spool,                       -- only warns: the next server would have the same problem
    },

    -- The other repairs of default.lua stay: they start a stopped NLB node again, and restart the service.
    remediation = { mount_shares = false, restart_standbys = false },

    transitions = {
        -- $StopPrimary, $StartSecondary
        failover    = { from = "Standby",  to = "FailingOver", when = active_unhealthy_for(set.fail_after) },
        last_resort = { from = "Degraded", to = "FailingOver", when = service_down_for(set.fail_after + 30) },
        -- $StopSecondary, $StartPrimary
        failback    = { from = "Standby",  to = "FailingBack",
                        when = set.failback and preferred_healthy_for(set.failback_after) or all_clear() },
    },
})
