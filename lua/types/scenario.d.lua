---@meta
-- The functions of the scenario language, as annotations for LuaLS; see baton-scenario(7). This file is never
-- executed. Times are seconds since the scenario's start. Without `service`, a fault affects the group's own
-- services on a node, but not its disks and requirements.

-- A function marked @package serves the tests of the engine, or saved dry runs. It is not in the manual.

-- ---- Structure of a scenario --------------------------------------------------------------------

--- Defines a scenario from a list of settings, events and expectations. The list may contain lists.
---@param name string
---@return fun(items: table): Scenario
function scenario(name) end

---@class Scenario
---@class ScenarioItem
---@class ScenarioAction : ScenarioItem
---@class StepTrigger

--- The time range of an expectation. By default a state is checked at the end, and a text or row at any time.
---@class When
---@field from? Duration  throughout, from this time on
---@field to? Duration    throughout, until this time
---@field by? Duration    at least once by this time, and not before `from`
---@field at? Duration    exactly at this time

--- Overrides settings of the configuration; `fence = "hook"` or `"none"` replaces the configured fences.
---@param settings table<string, string|number|boolean>
---@return ScenarioItem
function set(settings) end

--- Names the nodes that run the service initially, or `{}` for none (default: the preferred node).
---@param nodes string[]
---@return ScenarioItem
function running(nodes) end

--- Schedules faults or commands for a time, or for a `step(…)` of a move.
---@param when Duration|StepTrigger
---@param ... ScenarioAction
---@return ScenarioItem
function at(when, ...) end

--- Gives `at` a moment in a move instead of a time; `name` is a step such as "start" or "start postfix".
---@param name string
---@param options? { on?: string, nth?: integer, ends?: boolean, after?: Duration }
---@return StepTrigger
function step(name, options) end

--- Sets the end of the scenario (default: 60 seconds after the latest time in the scenario).
---@param time Duration
---@return ScenarioItem
function ends(time) end

--- Sets the local time at which the scenario begins, as "21:30", "Sun 21:30" or "2027-07-01 21:30".
---@param time string
---@return ScenarioItem
function begins(time) end

-- ---- The past -----------------------------------------------------------------------------------

assume = {}

--- Assumes that a node has been in its state for `seconds`. All assumptions have one time. Until then the policy
--- repairs and moves nothing, and the story begins there.
---@param node string
---@param seconds Duration
---@return ScenarioAction
---@package
function assume.state_for(node, seconds) end

--- Assumes that a node's health has not changed for `seconds`.
---@param node string
---@param seconds Duration
---@return ScenarioAction
---@package
function assume.health_for(node, seconds) end

--- Assumes that a remediation, such as "restart in place", was tried `seconds` ago.
---@param node string
---@param remediation string
---@param seconds Duration
---@return ScenarioAction
---@package
function assume.attempt(node, remediation, seconds) end

--- Assumes a failover `seconds` ago. List the oldest first.
---@param seconds Duration
---@return ScenarioAction
---@package
function assume.failover(seconds) end

--- Assumes a planned move `seconds` ago. List the oldest first.
---@param seconds Duration
---@return ScenarioAction
---@package
function assume.planned_move(seconds) end

--- Assumes that an operator has forced the service onto this unhealthy node.
---@param node string
---@return ScenarioAction
---@package
function assume.forced(node) end

--- Assumes that the last start or repair on this node did not cure the service.
---@param node string
---@return ScenarioAction
---@package
function assume.unrepaired(node) end

-- ---- Your own probes ----------------------------------------------------------------------------

--- Makes a probe fail on a node.
---@param node string
---@param name string  the probe's name
---@return ScenarioAction
function fail_probe(node, name) end

--- Makes a probe pass on a node.
---@param node string
---@param name string  the probe's name
---@return ScenarioAction
function pass_probe(node, name) end

--- Makes a probe report `value` as its measurement on a node. Otherwise it measures 0.
---@param node string
---@param name string  the probe's name
---@param value number  0/0: it measures nothing
---@return ScenarioAction
function probe_value(node, name, value) end

--- Stores `value` in the policy's table `group.kept`, under `name`.
---@param name string
---@param value number|boolean|string
---@return ScenarioAction
function keep(name, value) end

--- Makes a readiness check fail on a node. All other checks pass.
---@param node string
---@param name string  the check's name
---@return ScenarioAction
function fail_check(node, name) end

--- Ends `fail_check`.
---@param node string
---@param name string  the check's name
---@return ScenarioAction
function pass_check(node, name) end

--- Makes each command that contains `part` print `output`; options: `on` (a node), `code` (default: 0).
---@param part string
---@param output string
---@param options? { on?: string, code?: integer }
---@return ScenarioAction
function command_prints(part, output, options) end

--- Makes each URL that contains `part` answer with `body`; options: `on` (a node), `status` (default: 200).
---@param part string
---@param body string
---@param options? { on?: string, status?: integer }
---@return ScenarioAction
function url_answers(part, body, options) end

-- ---- Faults: servers and services ---------------------------------------------------------------

--- Switches a node off at once.
---@param node string
---@return ScenarioAction
function crash(node) end

--- Freezes a node or a controller: the machine stops answering, but keeps its services and addresses.
---@param node string
---@return ScenarioAction
function hang(node) end

--- Makes a node's local disk hang. The node answers pings, but logins fail and its services do no work.
---@param node string
---@return ScenarioAction
function hang_disk(node) end

--- Makes each write to a node's local disk take `seconds`. Its services still answer.
---@param node string
---@param seconds number
---@return ScenarioAction
function slow_disk(node, seconds) end

--- Makes a node's writes to the share take `seconds`.
---@param node string
---@param seconds number
---@return ScenarioAction
function slow_share(node, seconds) end

--- Queues five mails that wait for the node's content filter. After `recover`, a flush delivers them.
---@param node string
---@return ScenarioAction
---@package
function block_mail(node) end

--- Does the same for another domain.
---@param node string
---@return ScenarioAction
---@package
function defer_mail(node) end

--- Takes a cold pair's mail queue off the share.
---@return ScenarioAction
---@package
function local_queue() end

--- Fills a node's local disk. Its services answer but do no work, and a controller there can't write its journal.
---@param node string
---@return ScenarioAction
function fill_node_disk(node) end

--- Makes a node refuse the controller's login. Everything else on the node keeps working.
---@param node string
---@return ScenarioAction
function refuse_login(node) end

--- Makes a firewall reject connections to a node's ssh or WinRM port, until `recover`.
---@param node string
---@return ScenarioAction
---@package
function block_login(node) end

--- Restarts the daemon with another machine under a node's name, until `recover`.
---@param node string  the old machine keeps running unseen
---@return ScenarioAction
---@package
function replace(node) end

--- Boots a crashed node, and ends any hang, disk fault or login fault on the node.
---@param node string
---@return ScenarioAction
function recover(node) end

--- Cuts all links of a node or the controller, as a dead switch port does.
---@param node string
---@return ScenarioAction
function unplug(node) end

--- Ends `unplug`.
---@param node string
---@return ScenarioAction
function plug_in(node) end

--- Disconnects a node from the clients' network, which has the floating addresses. The controller still reaches
--- the node. To put the controller outside that network, write `cut("controller", "client")`.
---@param node string
---@return ScenarioAction
function lose_carrier(node) end

--- Ends `lose_carrier`.
---@param node string
---@return ScenarioAction
function restore_carrier(node) end

--- Starts the service on a node by hand, like `baton-node rescue` but without its safety checks.
---@param node string
---@return ScenarioAction
function rescue(node) end

--- Crashes a service.
---@param node string
---@param service? string
---@return ScenarioAction
function crash_service(node, service) end

--- Makes a service accept connections but not answer, until it is restarted.
---@param node string
---@param service? string
---@return ScenarioAction
function hang_service(node, service) end

--- Makes a service accept connections but not answer, even after a restart.
---@param node string
---@param service? string
---@return ScenarioAction
function jam_service(node, service) end

--- Makes a service answer 10 seconds late, even after a restart.
---@param node string
---@param service? string
---@return ScenarioAction
function slow_service(node, service) end

--- Makes a service send its greeting but fail all real work, even after a restart.
---@param node string
---@param service? string
---@return ScenarioAction
function break_service(node, service) end

--- Makes a mail server refuse all mail, as with a dead milter, even after a restart.
---@param node string
---@param service? string
---@return ScenarioAction
function refuse_mail(node, service) end

--- Makes a mail server defer only the controller's mail.
---@param node string
---@param service? string
---@return ScenarioAction
function greylist(node, service) end

--- Makes a crashed or faulty service work again, and ends `crash_loop`.
---@param node string
---@param service? string
---@return ScenarioAction
function recover_service(node, service) end

--- Makes each stop of a service fail. The service keeps running.
---@param node string
---@param service? string
---@return ScenarioAction
function refuse_stop(node, service) end

--- Makes each start of a service fail.
---@param node string
---@param service? string
---@return ScenarioAction
function refuse_start(node, service) end

--- Makes a node keep its writes to the share in its cache. They stay there until a sync, or until the node is off.
---@param node string
---@return ScenarioAction
---@package
function delay_writes(node) end

--- Makes a node's self-fencing watcher hang. Its watchdog then resets the node (Windows has none).
---@param node string
---@return ScenarioAction
---@package
function hang_watcher(node) end

--- Shuts a node down cleanly. It stops its resources, and is off 1 s after Baton has seen that, or after 10 s.
---@param node string  reboots instead if `recover` comes before it is off
---@return ScenarioAction
function shut_down(node) end

--- Makes a service crash after each start, and restart itself every 3 seconds (an OCF resource stays down).
---@param node string
---@param service? string
---@return ScenarioAction
function crash_loop(node, service) end

--- Marks a service's unit as failed, while its processes keep running until they are killed.
---@param node string
---@param service? string
---@return ScenarioAction
---@package
function fail_unit(node, service) end

--- Starts or restarts a service outside its unit. Only its port shows that it runs.
---@param node string
---@param service? string
---@return ScenarioAction
---@package
function run_outside_unit(node, service) end

--- Stops a service that runs outside its unit.
---@param node string
---@param service? string
---@return ScenarioAction
---@package
function end_outside_unit(node, service) end

--- Restarts a service without Baton; the service's port stays closed for `seconds`. Its unit is active after the times
--- of `slow_stop` and `slow_start`. A node without the permit starts nothing.
---@param node string
---@param seconds Duration
---@param service? string
---@return ScenarioAction
function restart_service(node, seconds, service) end

--- Simulates a package upgrade that takes `seconds`, and leaves the service stopped.
---@param node string
---@param seconds Duration
---@param service? string
---@return ScenarioAction
function upgrade_service(node, seconds, service) end

--- Lets a package manager hold its lock without touching a service, until `recover`.
---@param node string
---@return ScenarioAction
---@package
function lock_packages(node) end

--- Sends SIGTERM to a service, which exits cleanly without a stop job.
---@param node string
---@param service? string
---@return ScenarioAction
---@package
function terminate_service(node, service) end

--- Kills the daemon of an init script, whose unit stays active.
---@param node string
---@param service? string
---@return ScenarioAction
---@package
function lose_daemon(node, service) end

--- Makes the status command or OCF monitor of a running service hang, until it stops or `recover_service`.
---@param node string
---@param service? string
---@return ScenarioAction
---@package
function hang_status(node, service) end

--- Makes the status check of a service say "stopped" whatever runs, until you call `recover_service`.
---@param node string
---@param service? string
---@return ScenarioAction
function blind_status(node, service) end

--- Makes a service answer with errors, as if its database were down. If it starts meanwhile, the errors last until its
--- next start.
---@param node string
---@param service? string
---@return ScenarioAction
function lose_backend(node, service) end

--- Makes a service answer with errors while the service `other` does not work.
---@param node string
---@param service string
---@param other string
---@return ScenarioAction
function need_service(node, service, other) end

--- Like `need_service`, but the errors last until the service restarts.
---@param node string
---@param service string
---@param other string
---@return ScenarioAction
function connect_once(node, service, other) end

--- Like `need_service`. A stop of `other` also stops the service.
---@param node string
---@param service string
---@param other string
---@return ScenarioAction
function require_unit(node, service, other) end

--- Ends `lose_backend` and `need_service`.
---@param node string
---@param service? string
---@return ScenarioAction
function restore_backend(node, service) end

--- Removes a service's unit or program, until `allow_start_stop`. A running service keeps running.
---@param node string
---@param service? string
---@return ScenarioAction
---@package
function uninstall_service(node, service) end

--- Makes a firewall block the controller from a node's service ports, until you call `recover`.
---@param node string
---@return ScenarioAction
function hide_ports(node) end

--- Like `hide_ports`, for the clients and the other nodes too.
---@param node string
---@return ScenarioAction
function close_firewall(node) end

--- Like `hide_ports`, but fail2ban rejects the controller and the other nodes.
---@param node string
---@return ScenarioAction
function ban(node) end

--- Like `hide_ports`, for all but the clients.
---@param node string
---@return ScenarioAction
function filter_baton(node) end

--- Makes a node's DNS resolver fail, until `recover`.
---@param node string
---@return ScenarioAction
function lose_resolver(node) end

--- Makes a node's mail lookups fail, until `recover`.
---@param node string
---@return ScenarioAction
function lose_tables(node) end

--- Deletes the SMTP probe's recipient on a node, until `recover`.
---@param node string
---@return ScenarioAction
function delete_mailbox(node) end

--- Leaves a node no free port for its own connections, until `recover`.
---@param node string
---@return ScenarioAction
---@package
function exhaust_ports(node) end

--- Loses the request that waits for a node's events, until `recover`. Only the regular checks see a fault then.
---@param node string
---@return ScenarioAction
---@package
function lose_events(node) end

--- Makes another program listen on the ports of the node's stopped services, until `recover`.
---@param node string
---@return ScenarioAction
---@package
function occupy_ports(node) end

--- Makes the shared storage full, until you call `restore_share`.
---@param node? string  default: all nodes
---@return ScenarioAction
function fill_share(node) end

--- Makes each start of a service take `seconds`. The start continues if its command is cancelled.
---@param node string
---@param seconds Duration
---@param service? string
---@return ScenarioAction
function slow_start(node, seconds, service) end

--- Makes a service accept connections but answer with errors, for `seconds` after each start.
---@param node string
---@param seconds Duration
---@param service? string
---@return ScenarioAction
function slow_warm_up(node, seconds, service) end

--- Makes each stop of a service take `seconds`, unless the service is killed first.
---@param node string
---@param seconds Duration
---@param service? string
---@return ScenarioAction
function slow_stop(node, seconds, service) end

--- Makes each start of a service wait `seconds` in the job queue, unless a stop cancels it.
---@param node string
---@param seconds Duration
---@param service? string
---@return ScenarioAction
---@package
function queue_start(node, seconds, service) end

--- Makes each stop of a service report success, while its processes keep running until they are killed.
---@param node string
---@param service? string
---@return ScenarioAction
---@package
function survive_stop(node, service) end

--- Makes the processes of a service survive both a stop and a kill.
---@param node string
---@param service? string
---@return ScenarioAction
---@package
function survive_kill(node, service) end

--- Lets a service start and stop normally again.
---@param node string
---@param service? string
---@return ScenarioAction
function allow_start_stop(node, service) end

--- Starts a resource on a node by hand, without Baton.
---@param node string
---@param resource string  such as "address" or "service:postfix"
---@return ScenarioAction
function bring_up(node, resource) end

--- Stops a resource on a node by hand, without Baton.
---@param node string
---@param resource string  such as "address" or "service:postfix"
---@return ScenarioAction
function bring_down(node, resource) end

-- ---- Faults: network, share, clocks, disks --------------------------------------------------------

--- Cuts the link between two places: nodes, "controller", "controller2", "client", "gateway", "share", "store" (etcd).
---@param one string
---@param other string
---@param options? { one_way?: boolean }  one_way: only from the first place to the second
---@return ScenarioAction
function cut(one, other, options) end

--- Makes the link between two places lose a fraction of its packets. They are resent a second later.
---@param one string
---@param other string
---@param fraction number  from 0 to 1
---@param options? { one_way?: boolean }  one_way: only from the first place to the second
---@return ScenarioAction
function lossy(one, other, fraction, options) end

--- Delays the link between two places by `seconds`.
---@param one string
---@param other string
---@param seconds Duration
---@param options? { one_way?: boolean }  one_way: only from the first place to the second
---@return ScenarioAction
function slow(one, other, seconds, options) end

--- Ends a cut, packet loss or delay on the link between two places.
---@param one string
---@param other string
---@param options? { one_way?: boolean }  one_way: only from the first place to the second
---@return ScenarioAction
function restore_link(one, other, options) end

--- Makes the share unavailable on `node` (default: all nodes).
---@param node? string
---@return ScenarioAction
function lose_share(node) end

--- Makes the share read-only on `node` (default: all nodes).
---@param node? string
---@return ScenarioAction
function read_only_share(node) end

--- Mounts a volume with other data as the share of `node` (default: all nodes).
---@param node? string
---@return ScenarioAction
function replace_share(node) end

--- Makes the share available and writable again on `node` (default: all nodes).
---@param node? string
---@return ScenarioAction
function restore_share(node) end

--- Moves the wall clock of a node or of "controller" by `seconds`.
---@param node string
---@param seconds Duration  -3600 sets the clock back one hour
---@return ScenarioAction
function jump_clock(node, seconds) end

--- Makes the clock of a node or of "controller" run fast by `ppm` parts per million.
---@param node string
---@param ppm number  negative for a slow clock
---@return ScenarioAction
---@package
function drift_clock(node, ppm) end

--- Makes another machine answer for a floating address (default: all of them).
---@param address? string
---@return ScenarioAction
function steal_address(address) end

--- Ends `steal_address`.
---@param address? string
---@return ScenarioAction
function release_address(address) end

--- Makes the network miss the next move of a floating address, until the address is announced again.
---@param address? string
---@return ScenarioAction
---@package
function miss_address(address) end

--- Fills the disk of the journal, so that no record can be written.
---@return ScenarioAction
---@package
function fill_disk() end

--- Ends `fill_disk`.
---@return ScenarioAction
---@package
function free_disk() end

--- Delays the next response that is due by `seconds`.
---@param seconds Duration
---@return ScenarioAction
---@package
function postpone(seconds) end

-- ---- Faults: actions, fences, hooks -----------------------------------------------------------------

---@class EffectOptions
---@field on? string      the affected node; the default is all nodes
---@field times? integer  number of affected requests; the default is all

--- Makes every command with this `effect` fail, such as "address.add" (adding an address). The commands do nothing.
---@param effect string
---@param options? EffectOptions
---@return ScenarioAction
function action_fails(effect, options) end

--- Makes every command with this `effect` take `seconds` longer.
---@param effect string
---@param seconds Duration
---@param options? EffectOptions
---@return ScenarioAction
function action_slow(effect, seconds, options) end

--- Makes requests with an effect arrive `seconds` late, even if they were cancelled meanwhile.
---@param effect string
---@param seconds Duration
---@param options? EffectOptions
---@return ScenarioAction
---@package
function action_late(effect, seconds, options) end

--- Delivers requests with an effect again after `seconds`. The daemon's own machine is not affected.
---@param effect string
---@param seconds Duration
---@param options? EffectOptions
---@return ScenarioAction
---@package
function action_twice(effect, seconds, options) end

--- Makes requests with an effect report success but change nothing.
---@param effect string
---@param options? EffectOptions
---@return ScenarioAction
---@package
function action_lies(effect, options) end

--- Makes requests with an effect do their work but report failure.
---@param effect string
---@param options? EffectOptions
---@return ScenarioAction
---@package
function action_denies(effect, options) end

--- Ends `action_fails` and `action_slow` for this `effect`.
---@param effect string
---@param options? EffectOptions
---@return ScenarioAction
function action_works(effect, options) end

--- Makes fencing fail, so that the node keeps running.
---@return ScenarioAction
function fence_fails() end

--- Makes fencing report success, while the node keeps running.
---@return ScenarioAction
---@package
function fence_lies() end

--- Makes the fence's status say "off" for every node. A power-off still works, unless you add `fence_fails`.
---@return ScenarioAction
function blind_fence() end

--- Points a node's fence at another machine, which goes off after `seconds`.
---@param node string
---@param seconds Duration
---@return ScenarioAction
---@package
function misdirect_fence(node, seconds) end

--- Makes the answers of the fence's status about a node arrive `seconds` late.
---@param node string
---@param seconds Duration
---@return ScenarioAction
---@package
function delay_fence(node, seconds) end

--- Migrates a node's virtual machine live: it pauses for `seconds`, and then runs on. A fence at the old host can no
--- longer switch it off. Its status fails if it knows the reason, and otherwise says "off". `fence_works` ends that.
---@param node string
---@param seconds Duration
---@return ScenarioAction
function migrate(node, seconds) end

--- Makes fencing work again.
---@return ScenarioAction
function fence_works() end

--- Makes the service keep its data on its server, where the check `local-data` finds it.
---@return ScenarioAction
function local_data() end

--- Lets the service's data move with it again.
---@return ScenarioAction
function shared_data() end

--- Makes clients work in open sessions, which follow the address.
---@return ScenarioAction
function open_sessions() end

--- Makes them only wait there, as in IMAP's IDLE.
---@return ScenarioAction
function idle_sessions() end

--- Makes them slow the service down, so that new connections wait ten seconds.
---@return ScenarioAction
---@package
function busy_sessions() end

--- Makes them download slowly, so that the service writes to the kernel's buffers only every 80 seconds.
---@return ScenarioAction
---@package
function download_sessions() end

--- Makes them work with processes of their own, which go on while the service hangs.
---@return ScenarioAction
---@package
function forked_sessions() end

--- Makes an SMTP server greet with 421 while they fill it.
---@return ScenarioAction
---@package
function refuse_sessions() end

--- Makes them fill the service, so that new connections get no answer.
---@return ScenarioAction
function overload() end

--- Ends the sessions and the overload.
---@return ScenarioAction
function close_sessions() end

--- Makes a hook print `output` and fail; `name` is an event, one program ("EVENT.d/PROGRAM"), or one of "on_gain",
--- "on_loss", "on_standby" and "before_start".
---@param name string
---@param output? string
---@param code? integer  the exit code (default: 1)
---@return ScenarioAction
function fail_hook(name, output, code) end

--- Ends `fail_hook`.
---@param name string
---@return ScenarioAction
function pass_hook(name) end

--- Makes the hooks of an event take `seconds`. Their deadline is not simulated.
---@param event string
---@param seconds Duration
---@return ScenarioAction
function slow_hook(event, seconds) end

--- Makes a `before-move` hook refuse planned moves.
---@return ScenarioAction
function veto() end

--- Ends `veto`.
---@return ScenarioAction
function no_veto() end

-- ---- Faults: etcd of a pool --- ---------------------------------------------------------------

--- Makes etcd stop answering; etcd keeps its data, and no etcd lease expires.
---@return ScenarioAction
function lose_store() end

--- Makes etcd answer again, and renews every etcd lease.
---@return ScenarioAction
function restore_store() end

--- Makes etcd answer again, without the leases whose ttl passed meanwhile.
---@return ScenarioAction
---@package
function restore_store_late() end

--- Resets etcd to its state before the last grant, as a restored backup would.
---@return ScenarioAction
---@package
function roll_back_store() end

-- ---- The daemon, commands and alerts --------------------------------------------------------------------

---@class KillOptions: EditOptions
---@field restart? Duration        seconds until batond starts again; the default is never
---@field records? "kept"|"lost" fate of journal records not yet confirmed as durable; the default is "lost"
---@field journal? "saved"|"restored" backs the journal up, or replaces it by that backup

--- Kills batond at once; in a pool, the group's or the named one: `kill_daemon("controller2", { restart = 2 })`.
---@param controller? string|KillOptions
---@param options? KillOptions
---@return ScenarioAction
function kill_daemon(controller, options) end

--- Starts batond after `kill_daemon`.
---@param controller? string  one of two controllers
---@return ScenarioAction
function start_daemon(controller) end

--- An edit of the configuration, applied before a reload or a kill.
---@class EditOptions
---@field edit? "commands"|"names"|"add"  gives all resources except addresses new commands, or new names too; or
---   appends the resource added.service
---@field set? table<string, string|number|boolean>  new values of policy settings

--- Reloads the configuration on all controllers, or on the named one: `reload("server01", { edit = "names" })`.
---@param node? string|EditOptions
---@param options? EditOptions
---@return ScenarioAction
function reload(node, options) end

--- Starts a second group with the same policy on a node, or applies an action to that group only.
---@param what string|ScenarioAction
---@return ScenarioAction
---@package
function second_group(what) end

--- Runs `baton failover`.
---@param options? { to?: string, force?: boolean, reason?: string }
---@return ScenarioAction
function failover(options) end

--- Runs `baton failback`.
---@param options? { reason?: string }
---@return ScenarioAction
function failback(options) end

--- Runs `baton drill`. That command moves the group to another node and back.
---@param options? { reason?: string }
---@return ScenarioAction
function drill(options) end

--- Runs `baton drill --fence --yes`. That command fences the active node and then moves the group back to it.
---@param options? { reason?: string }
---@return ScenarioAction
function fence_drill(options) end

--- Runs `baton pause`.
---@param options? { reason?: string }
---@return ScenarioAction
function pause(options) end

--- Runs `baton resume`.
---@param options? { reason?: string }
---@return ScenarioAction
function resume(options) end

--- Runs `baton stop`.
---@param options? { reason?: string }
---@return ScenarioAction
function stop(options) end

--- Runs `baton start`.
---@param options? { reason?: string }
---@return ScenarioAction
function start(options) end

--- Runs `baton restart`.
---@param options? { reason?: string }
---@return ScenarioAction
function restart(options) end

--- Runs `baton confirm-stopped` for a node.
---@param node string
---@param options? { reason?: string }
---@return ScenarioAction
function confirm_stopped(node, options) end

--- Runs `baton confirm-stopped --reset` for a node.
---@param node string
---@param options? { reason?: string }
---@return ScenarioAction
function confirm_reset(node, options) end

--- Runs `baton maintenance` for a node; the option `ends` sets the end time.
---@param node string
---@param options? { reason?: string, ends?: Duration }
---@return ScenarioAction
function maintenance(node, options) end

--- Runs `baton maintenance --end` for a node.
---@param node string
---@param options? { reason?: string }
---@return ScenarioAction
function end_maintenance(node, options) end

alert = {}

--- Sends a monitoring system's alarm for `node` (default: for the service).
---@param node? string|{ name?: string, text?: string, since?: Duration }
---@param options? { name?: string, text?: string, since?: Duration }  `since`: when the alarm began
---@return ScenarioAction
function alert.down(node, options) end

--- Sends a monitoring system's all-clear for `node` (default: for the service).
---@param node? string|{ name?: string, text?: string, since?: Duration }
---@param options? { name?: string, text?: string, since?: Duration }
---@return ScenarioAction
function alert.clear(node, options) end

-- ---- Expectations -----------------------------------------------------------------------------------------

expect = {}

--- Expects the node's state to be `Active`.
---@param node string
---@param when? When
---@return ScenarioItem
function expect.active(node, when) end

--- Expects the node's state to be `Standby`.
---@param node string
---@param when? When
---@return ScenarioItem
function expect.standby(node, when) end

--- Expects the node's state to be `Degraded`.
---@param node string
---@param when? When
---@return ScenarioItem
function expect.degraded(node, when) end

--- Expects the node's state to be `FailingOver`.
---@param node string
---@param when? When
---@return ScenarioItem
function expect.failing_over(node, when) end

--- Expects the node's state to be `FailingBack`.
---@param node string
---@param when? When
---@return ScenarioItem
function expect.failing_back(node, when) end

--- Expects Baton to have assigned the service to this node, or to "nobody".
---@param node string
---@param when? When
---@return ScenarioItem
function expect.owner(node, when) end

--- Expects the service to run on this node only, or on "nobody".
---@param node string
---@param when? When
---@return ScenarioItem
function expect.serves(node, when) end

--- Expects `baton status` to show BLOCKED for the reason `kind`, where "none" means not blocked.
---@param kind "split-brain"|"unconfirmed"|"journal"|"frozen"|"epoch"|"ask"|"none"|"any"
---@param when? When
---@return ScenarioItem
function expect.blocked(kind, when) end

--- Expects each outage, as clients see it, to last no longer than `at_most` seconds.
---@param bound { at_most: Duration, from?: Duration, to?: Duration }
---@return ScenarioItem
function expect.outage(bound) end

--- Expects the group to move this many times.
---@param count { exactly?: integer, at_most?: integer, at_least?: integer }
---@return ScenarioItem
function expect.moves(count) end

--- Expects that an event never happens.
---@param what "two nodes serve"|"nobody serves"|"a move"|"a failover"|"a failback"|"a failed move"|"a fence"|"a block"|"a command"|"a broken promise"
---@return ScenarioItem
function expect.never(what) end

--- Expects the simulation's output to contain a text, or several texts in order.
---@param text string|string[]
---@param when? When
---@return ScenarioItem
function expect.logged(text, when) end

--- Expects the simulation's output not to contain `text`.
---@param text string
---@param when? When
---@return ScenarioItem
function expect.not_logged(text, when) end

--- Expects a row of the decision table (`baton fsm --decisions`) to apply at some time.
---@param number integer
---@param when? When
---@return ScenarioItem
---@package
function expect.row(number, when) end
