--- For: SmarterMail on two (or more) Linux servers, its mail and settings on one share that is mounted on each (NFS,
--- SMB …), clients on a floating address. Baton logs in by ssh as root, or as a user that may use sudo (set
--- sudo="true").
---
--- SmarterMail runs only on the active node, so its unit must not start at boot (systemctl disable smartermail).
---
--- To change a setting, put <set name="…" value="…"/> into the group's <policy>. The settings are those of every policy
--- (lua/policy/defaults.lua), those of SmarterMail (lua/smartermail/smartermail.lua), and those below.
---
--- To test the policy, write a fault scenario and run it with `baton simulate`; see baton-policy-guide(7).

local address     = require "address"
local settings    = require "settings"
local smartermail = require "smartermail"
local smartermail_checks = require "smartermail_checks"
local systemd     = require "systemd"

local set = smartermail.read_settings {
    unit           = "smartermail.service",
    order          = settings.choice { "address-first", "service-first" }, -- which of the two is started first
    service_folder = settings.path "/etc/smartermail", -- system files before the migration to the share
    mail_folder    = settings.path "/var/lib/smartermail", -- mail data before the migration to the share
}

-- Resources. ------------------------------------------------------------------------------

-- SmarterMail is healthy when its ports answer at the floating address, and its API reports no stopped service.
local ports, api, probes = smartermail.mail_ports(set), smartermail.api_probes(set), smartermail.client_probes(set)
probes.api = api.api

local mail = systemd.unit { set.unit, port = ports[1], shared_port = set.shared_port, probes = probes }

-- A service that is bound to the floating address can't start without it, unless the sysctl
-- net.ipv4.ip_nonlocal_bind allows that.
local resources = address.floating()
local first_address = resources[1]
table.insert(resources, set.order == "address-first" and #resources + 1 or 1, mail)

-- Preflight, `baton cluster`, and the migration to the share. -----------------------------

local installation = {
    start = resources, mail = mail, address = first_address, early = set.order == "service-first", ports = ports,
    service_folder = set.service_folder, mail_folder = set.mail_folder,
    failover_file = set.failover_file,
    old_paths = { set.mail_folder, table.unpack(set.old_paths) }, local_paths = set.local_paths,
    licence_days = set.licence_days, licence_until = set.licence_until, api = set, copy_deadline = set.copy_deadline,
}
local steps = migrating and require("smartermail_setup").steps(installation) or {}

return policy {
    settings  = set,
    resources = resources,

    -- A growing spool or an expiring licence causes no move: the next server would have the same problem.
    probes    = { spool = api.spool, licence = api.licence },
    warn_only = { "spool", "licence" },

    checks    = smartermail_checks.checks(installation),
    cluster   = smartermail_checks.columns(installation),
    init      = steps.init,
    migrate   = steps.migrate,
    clean     = steps.clean,
}
