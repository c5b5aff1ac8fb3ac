--- For: SmarterMail on two (or more) Windows servers behind a Network Load Balancing cluster, its mail and system files
--- on an SMB share, as described in "Configuring SmarterMail for Failover". Baton logs in by <winrm> or <ssh
--- shell="powershell"/>; nothing is installed on the servers.
---
--- The NLB node, the service and the application pool run only on the active node, and start and stop in the order of
--- that document's four scripts. On every server the initial host state of the NLB node must be Stopped, the port rules
--- must be Single Host, and MailService must not start at boot.
---
--- To change a setting, put <set name="…" value="…"/> into the group's <policy>. The settings are those of every policy
--- (lua/policy/defaults.lua), those of SmarterMail (lua/smartermail/smartermail.lua), and those below.
---
--- To test the policy, write a fault scenario and run it with `baton simulate`; see baton-policy-guide(7).

local fence       = require "fence"
local fence_levels = require "fence_levels"
local floating_ip = require "floating_ip"
local iis         = require "iis"
local nlb         = require "nlb"
local remediation = require "remediation"
local settings    = require "settings"
local smartermail = require "smartermail"
local smartermail_checks = require "smartermail_checks"
local windows     = require "windows"

local set = smartermail.read_settings {
    -- Names and paths on the servers.
    interface        = settings.optional "string", -- the NLB interface, if a server is in several clusters
    service          = "MailService",
    pool             = "SmarterMail", -- the IIS application pool; "": web mail does not use IIS
    service_folder   = -- system files before the migration to the share
        settings.path "C:\\Program Files (x86)\\SmarterTools\\SmarterMail\\Service",
    mail_folder      = settings.path "C:\\SmarterMail", -- mail data before the migration to the share
    grant            = settings.optional "string", -- accounts that may write the shared Service folder: "DOM\\mail$, …"
    winrm_port       = settings.optional "number", -- port to probe; default: that of <winrm>

    order            = settings.choice { "nlb-first", "service-first" }, -- which of the two is started first
    nlb_deadline     = settings.number(30, 0.1), -- seconds for a start or stop of the NLB node
    drain            = settings.number(0, 0), -- minutes for open connections to end in a planned move

    -- Longer times in seconds, because Windows responds more slowly than the defaults assume.
    every            = settings.number(5, 0.05),
    timeout          = settings.number(3, 0.05),
    status_deadline  = settings.number(10, 0.1),
    share_every      = settings.number(30, 0), -- 0: no probe, for sites where Baton can't log in to the share
    settle           = settings.number(15, 0),
}

-- Resources. ------------------------------------------------------------------------------------

-- SmarterMail is healthy when its ports answer at the cluster's address, and its API reports no stopped service.
local ports, api, clients = smartermail.mail_ports(set), smartermail.api_probes(set), smartermail.client_probes(set)
clients.api = api.api

local web
if set.pool ~= "" then
    web, clients.web = iis.pool { set.pool, probes = { web = clients.web } }, nil
end
local mail = windows.service { set.service, port = ports[1], shared_port = set.shared_port, probes = clients }
local cluster = nlb.node { interface = set.interface, drain = set.drain, start_timeout = set.nlb_deadline,
    stop_timeout = set.nlb_deadline }

-- The NLB node is always stopped first, regardless of its position in the list.
local resources = { mail, web }
table.insert(resources, set.order == "nlb-first" and 1 or #resources + 1, cluster)

-- Additional probes. ----------------------------------------------------------------------------

-- A growing spool or an expiring licence causes no move: the next server would have the same problem.
local probes = { spool = api.spool, licence = api.licence }

-- Detect another machine that answers for a cluster address. A move would not fix such a conflict.
probes.neighbour = group.floating and nlb.address_probe { every = set.every }
floating_ip.add_address_probes(probes, { every = set.every, timeout = set.timeout, port = ports[1],
    find_conflict = nlb.find_conflict })

-- Remediation, and the fence levels. -------------------------------------------------------------

local repairs = {}
if set.restarts > 0 then
    repairs[1] = remediation.restart { attempts = set.restarts, within = set.restarts_within }
end

-- If only the NLB node failed to stop, another server stops it. The group's <fence> elements are tried next.
local levels = { fence.nlb { interface = set.interface, deadline = set.nlb_deadline } }

-- Preflight, `baton cluster`, and the migration to the share. -----------------------------------

local installation = {
    start = resources, mail = mail, web = web, cluster = cluster, interface = set.interface, ports = ports,
    service_folder = set.service_folder, mail_folder = set.mail_folder, grant = set.grant,
    failover_file = set.failover_file,
    old_paths = { set.mail_folder, table.unpack(set.old_paths) }, local_paths = set.local_paths,
    licence_days = set.licence_days, licence_until = set.licence_until, api = set, apart = set.share_every == 0,
    copy_deadline = set.copy_deadline,
}
local checks = smartermail_checks.checks(installation)
local steps = migrating and require("smartermail_setup").steps(installation) or {}

return policy {
    settings    = set,
    resources   = resources,
    probes      = probes,
    warn_only   = { "spool", "licence" },
    remediation = repairs,
    fence       = fence_levels.list_elements()[1] and levels or nil,

    checks      = checks,
    cluster     = smartermail_checks.columns(installation),
    init        = steps.init,
    migrate     = steps.migrate,
    clean       = steps.clean,
}
