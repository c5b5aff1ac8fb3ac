--- For: any service that must run on exactly one server. This is the policy of a group that names none, and the base
--- that every other policy extends. It runs the group's <resources> on a node that meets its <require> elements.
---
--- `set.NAME` is a setting, which <set name="…" value="…"/> in the group's <policy> changes; see baton-policy(7).
--- For other changes, write a policy with only the difference; see examples/ and baton-policy-guide(7).

local login = remote.on_windows() and "winrm" or "ssh"

return policy {
    extends = false,

    -- Without these, a node can't take over.
    requires = {
        share = group.share ~= nil and set.share_every > 0 and probe.share { mounted = set.share_mounted },
    },

    -- Besides each resource's port and check. A probe is left out if the group lacks what it tests.
    probes = {
        [login]    = probe.login {},                                                   -- Baton can reach the node
        disk       = probe.disk { path = set.disk },                                   -- its own disk is writable
        clock      = probe.clock { max_skew = set.max_skew, every = set.clock_every, warn_only = true },
        gateway    = probe.gateway {},                                                 -- the node reaches the gateway
        uplink     = probe.uplink {},                                                  -- so does the controller
        alive      = probe.heartbeat { every = set.heartbeat },                        -- the active node answers pings
        carrier    = probe.carrier {},                                                 -- the address's link is up
        announced  = probe.announce {},                                                -- nobody else has the address
        clients    = probe.clients {},                                                 -- the service answers there
        resolver   = probe.resolver {},                                                -- a mail server has DNS
        lookups    = probe.lookups {},                                                 -- Postfix's tables answer
        queues     = probe.queues {},                                                  -- no unit hangs; only warns
        mail_queue = probe.mail_queue {},                                              -- Postfix delivers; only warns
        monitoring = set.alerts == "observe" and probe.alert {},                       -- no alarm from outside
    },

    -- A node is healthy if its requirements pass, no probe has failed, and on the active node all resources work.
    -- Whatever this function says, an active node on a silent server is unhealthy.
    health = health.default,

    -- Tried in this order, before any move. Each has the name of its function; a repair of yours precedes `restart`.
    remediation = {
        remediation.restore_addresses { within = set.restarts_within },
        remediation.mount_shares(),
        remediation.restart { attempts = set.restarts, within = set.restarts_within },
        remediation.restart_standbys(),
    },

    -- All automatic moves. `from` and `to` are states of the node that takes over.
    transitions = {
        failover    = { from = "Standby",  to = "FailingOver", when = active_unhealthy_for(set.fail_after) },
        last_resort = { from = "Degraded", to = "FailingOver", when = service_down_for(set.fail_after + 30) },
        failback    = { from = "Standby",  to = "FailingBack",
                        when = set.failback and preferred_healthy_for(set.failback_after) or all_clear() },
    },

    -- Conditions on every transition. A silent server whose service still answers another node gets 45 s to return.
    only_if = { witness = witness_delay(45) },

    -- Baton's guesses that a move or a repair would not help; see baton-holds(7). While clients are down, each ends
    -- after this time at the latest. In your policy, `false` drops one, and a guard ends it as soon as that is true.
    holds = {
        common_fault   = "45m", -- the same check has failed on the other node too
        outside_cause  = "45m", -- DNS, a lookup table, a milter, a firewall or a full disk is to blame
        shared_outage  = "45m", -- the share is full, or a requirement has just failed on all nodes
        client_path    = "45m", -- only the floating address fails
        no_link        = "45m", -- the node's link to the clients is down
        cut_off        = "45m", -- the controller may have lost its own network
        unavailable    = "45m", -- the service says that it is unavailable
        same_fault     = "45m", -- this fault has had its restart and its moves
        fresh_probe    = "10m", -- the active node may have recovered
        failed_starts  = "10m", -- a start on the target has just failed
        way_back       = "10m", -- a failed move first returns to the old node
        few_sessions   = "75s", -- open sessions are answered, but they are too few to fill the service
        -- These stand only while clients are served:
        open_sessions  = true,  -- the service is full, but answers its open sessions
        unrepaired     = true,  -- the service has failed on the target
        slow_storage   = true,  -- the target's disk or share is slow
        frequent_moves = true,  -- there were three failovers within a day
        planned_pause  = true,  -- the last planned move was not long ago
    },
}
