--- For: SmarterMail on two (or more) Linux servers, its mail and settings on one share that is mounted on each (NFS,
--- SMB …), clients on a floating address. Baton logs in by ssh as root, or as a user that may use sudo (set
--- sudo="true").
---
--- SmarterMail runs only on the active node.
---
--- To change a setting, put <set name="…" value="…"/> into the group's <policy>. They are listed in baton-policy(7).
---
--- To test the policy, write a fault scenario and run it with `baton simulate`; see baton-policy-guide(7).

smartermail.declare_settings {
    unit  = "smartermail.service",
    order = settings.choice { "address-first", "service-first" }, -- which of the two is started first
}

-- SmarterMail works if its ports answer at the floating address, and its API reports no stopped service.
local api = smartermail.api_probes(set)
local mail = systemd.unit { set.unit, port = smartermail.mail_ports(set)[1], shared_port = set.shared_port, probes = {
    smtp       = smartermail.port_probe("smtp", set.smtp_port),
    submission = smartermail.port_probe("smtp", set.submission_port),
    imap       = smartermail.port_probe("imap", set.imap_port),
    pop3       = smartermail.port_probe("pop3", set.pop3_port),
    web        = smartermail.web_probe(set),
    api        = api.api,
} }

-- A service that is bound to the floating address can't start without it, unless the sysctl
-- net.ipv4.ip_nonlocal_bind allows that.
local resources = address.floating()
local position = set.order == "address-first" and #resources + 1 or 1
table.insert(resources, position, mail)

-- The other probes, the remediation and the transitions are those of default.lua.
return policy(smartermail.with_tools {
    resources = resources,
    -- A growing spool only warns: the next server would have the same problem.
    probes    = { spool = api.spool },
})
