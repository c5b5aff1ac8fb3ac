--- For: two (or more) Linux servers with Postfix and Dovecot, the mail in one shared Maildir tree (NFS, SMB …), clients
--- on a floating address. Baton logs in by ssh as root, or as a user that may use sudo (set sudo="true").
---
--- Hot standby, the default: Postfix and Dovecot run on every server all the time, and only the floating address moves.
--- Cold standby: they run only on the active node.
---
--- A crashed mail service is detected at once and restarted in place; a hung one within a minute. If the restart
--- does not help, the service fails over. It fails back when the preferred server has been healthy for ten minutes.
--- With restarts=0, a crashed service fails over in well under a second.
---
--- To change a setting, put <set name="…" value="…"/> into the group's <policy>. The settings are those of every policy
--- (baton-policy(7)) and those below.
---
--- To test the policy, write a fault scenario and run it with `baton simulate`; see baton-policy-guide(7).

settings.declare {
    standby          = settings.choice { "hot", "cold" },
    smtp_port        = settings.integer(25, 1, 65535),
    imap_port        = settings.integer(143, 1, 65535), -- 993 is probed with TLS
    postfix_config   = settings.optional "string", -- a directory: use `postfix -c` instead of systemd
    dovecot_config   = settings.optional "string", -- a file: use `dovecot -c` instead of systemd
    recipient        = settings.optional "string", -- an address that every server must accept; no mail is sent

    -- The servers log each probe, so this is its interval while nothing suggests a fault. Default: 12 times `every`.
    quiet_every      = settings.optional "duration",
    tripwire         = true, -- hot standby: probe at once if the active mail service closes an idle connection
    -- With a fence: seconds between pings; 0: off. Three lost pings begin a failover.
    heartbeat        = settings.duration(1.5, 0),
    restart_deadline = settings.duration(15, 0.1), -- seconds; both programs start quickly
}
local hot = set.standby == "hot"

-- Probes: each service must greet and answer a command. -------------------------------------

local tripwire = hot and set.tripwire
local quiet_every = set.quiet_every or 12 * set.every
local smtp = postfix.instance { config = set.postfix_config, port = set.smtp_port, probes = {
    smtp   = probe.smtp { port = set.smtp_port, tripwire = tripwire, quiet_every = quiet_every,
                          recipient = set.recipient or "postmaster" },
    master = postfix.master_probe { smtp = "smtp", overdue = set.every + set.timeout, config = set.postfix_config },
} }
local imap_probe = probe.imap { port = set.imap_port, tripwire = tripwire, quiet_every = quiet_every }
if set.imap_port == 993 then -- A readiness check looks at the certificate: no restart or move would renew it.
    imap_probe = probe.imap { port = 993, tls = "tls", verify = false, quiet_every = quiet_every }
end
local imap = dovecot.instance { config = set.dovecot_config, port = set.imap_port, probes = { imap = imap_probe } }

-- The other probes, the remediation and the transitions are those of default.lua.
return policy {
    -- Postfix may deliver through Dovecot, so it starts last and stops first.
    resources = hot and { address.floating() } or { address.floating(), imap, smtp },
    requires  = hot and { smtp = smtp, imap = imap } or {},

    -- A server is ready if its configuration and accounts are those of the active one, and its mail is on the share.
    checks = mail_checks.make { postfix_config = set.postfix_config, dovecot_config = set.dovecot_config,
                                port = set.smtp_port, recipient = set.recipient },
}
