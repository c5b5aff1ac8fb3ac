---@meta
-- The words of scenarios, for the LuaLS language server and for people: baton-scenario(7) explains
-- them. Nothing here runs, and a policy sees none of it. Times are seconds of the story.

--- A story: settings, what happens, what must hold. Lists may hold lists.
---@param name string
---@return fun(parts: table): Scenario
function scenario(name) end

---@class Scenario
---@class Part
---@class ScenarioAction : Part
---@class Moment

--- When it must hold; without any of these, at the end.
---@class When
---@field from? number  all the time from then on
---@field to? number    with `from`: until then
---@field by? number    at some moment until then; with `from`, not before that
---@field at? number    just then

--- Settings, which override those of the configuration.
---@param settings table<string, string|number|boolean>
---@return Part
function set(settings) end

--- The nodes that serve at the start; the preferred node if missing, {}: nobody.
---@param nodes string[]
---@return Part
function running(nodes) end

--- One action or more, at that time, or when a step of a handover begins.
---@param when number|Moment
---@param ... ScenarioAction
---@return Part
function at(when, ...) end

--- A step of a handover: "start postfix", or its kind, or its action.
---@param name string
---@param options? { on?: string, nth?: integer, ends?: boolean, after?: number }
---@return Moment
function step(name, options) end

--- When the story is over; 60 seconds after its last time if missing.
---@param time number
---@return Part
function ends(time) end

-- ---- Faults: servers and services ---------------------------------------------------------------

--- Off at once; all that it ran is gone.
---@param node string
---@return ScenarioAction
function crash(node) end

--- The node freezes: it answers nothing, but keeps its state. "controller" suspends that machine.
---@param node string
---@return ScenarioAction
function hang(node) end

--- Its own disk hangs: it answers pings, but nobody can log in, and no service does its work.
---@param node string
---@return ScenarioAction
function hang_disk(node) end

--- Its own disk is full: its services answer and do no work, and a Baton there can't write its journal.
---@param node string
---@return ScenarioAction
function fill_node_disk(node) end

--- It refuses the controller's login; all else there keeps working.
---@param node string
---@return ScenarioAction
function refuse_login(node) end

--- The daemon is restarted with another machine under this name, and the old one keeps running unseen until
--- `recover`. Among peers the old one is off, and the new one has an empty journal.
---@param node string
---@return ScenarioAction
function replace(node) end

--- Boots, or goes on where it hung; its disk and its login work.
---@param node string
---@return ScenarioAction
function recover(node) end

---@param node string
---@param service? string
---@return ScenarioAction
function crash_service(node, service) end

--- Takes connections, answers nothing.
---@param node string
---@param service? string
---@return ScenarioAction
function hang_service(node, service) end

--- Takes connections and answers nothing, also after a restart.
---@param node string
---@param service? string
---@return ScenarioAction
function jam_service(node, service) end

--- It answers 10 s late, also after a restart.
---@param node string
---@param service? string
---@return ScenarioAction
function slow_service(node, service) end

--- It answers and does no work, also after a restart: it refuses recipients, is read-only, or has stale data.
--- A probe that only waits for its greeting does not notice.
---@param node string
---@param service? string
---@return ScenarioAction
function break_service(node, service) end

--- The service runs again, or resumes if it hung.
---@param node string
---@param service? string
---@return ScenarioAction
function recover_service(node, service) end

--- It can't be stopped.
---@param node string
---@param service? string
---@return ScenarioAction
function refuse_stop(node, service) end

--- It can't be started.
---@param node string
---@param service? string
---@return ScenarioAction
function refuse_start(node, service) end

--- The node keeps its writes to the share in its cache, until a sync or until it is off.
---@param node string
---@return ScenarioAction
function delay_writes(node) end

--- The node's watcher of self-fencing hangs, if it has one. Its watchdog then resets the node; Windows has none.
---@param node string
---@return ScenarioAction
function hang_watcher(node) end

--- The node stops its resources, and is off 1 s after Baton has seen that, or after 10 s.
--- With `recover` before that, it reboots.
---@param node string
---@return ScenarioAction
function shut_down(node) end

--- The service crashes after each start, and the service manager restarts it every 3 s.
---@param node string
---@param service? string
---@return ScenarioAction
function crash_loop(node, service) end

--- The unit fails, and its processes keep running until a kill.
---@param node string
---@param service? string
---@return ScenarioAction
function fail_unit(node, service) end

--- A person starts or restarts the service outside its unit. Only its port shows that it runs.
---@param node string
---@param service? string
---@return ScenarioAction
function run_outside_unit(node, service) end

--- A person stops the service that runs outside its unit.
---@param node string
---@param service? string
---@return ScenarioAction
function end_outside_unit(node, service) end

--- Each start takes so long, and continues if its command is cancelled.
---@param node string
---@param seconds number
---@param service? string
---@return ScenarioAction
function slow_start(node, seconds, service) end

--- Each stop takes so long, unless a kill ends it.
---@param node string
---@param seconds number
---@param service? string
---@return ScenarioAction
function slow_stop(node, seconds, service) end

--- Each start waits so long in the job queue, unless a stop cancels it.
---@param node string
---@param seconds number
---@param service? string
---@return ScenarioAction
function queue_start(node, seconds, service) end

--- The stop succeeds, but the processes keep running until a kill.
---@param node string
---@param service? string
---@return ScenarioAction
function survive_stop(node, service) end

--- The processes survive both a stop and a kill.
---@param node string
---@param service? string
---@return ScenarioAction
function survive_kill(node, service) end

--- It can be stopped and started again, without delay.
---@param node string
---@param service? string
---@return ScenarioAction
function obey(node, service) end

--- Somebody starts it by hand: "address", "service:postfix".
---@param node string
---@param thing string
---@return ScenarioAction
function bring_up(node, thing) end

--- Somebody stops it by hand.
---@param node string
---@param thing string
---@return ScenarioAction
function bring_down(node, thing) end

-- ---- Faults: network, share, clocks, disks --------------------------------------------------------

--- Nothing comes through between two places: nodes, "controller", "client", "gateway" …
---@param one string
---@param other string
---@param options? { one_way?: boolean }  from the first to the second only
---@return ScenarioAction
function cut(one, other, options) end

---@param one string
---@param other string
---@param part number  of the packets that are lost: 0.3
---@param options? { one_way?: boolean }  from the first to the second only
---@return ScenarioAction
function lossy(one, other, part, options) end

---@param one string
---@param other string
---@param seconds number
---@param options? { one_way?: boolean }  from the first to the second only
---@return ScenarioAction
function slow(one, other, seconds, options) end

--- The link works normally again.
---@param one string
---@param other string
---@param options? { one_way?: boolean }  from the first to the second only
---@return ScenarioAction
function restore_link(one, other, options) end

--- The share is gone, on one node or everywhere.
---@param node? string
---@return ScenarioAction
function lose_share(node) end

---@param node? string
---@return ScenarioAction
function read_only_share(node) end

---@param node? string
---@return ScenarioAction
function restore_share(node) end

---@param node string
---@param seconds number  -3600: an hour back
---@return ScenarioAction
function jump_clock(node, seconds) end

---@param node string
---@param ppm number  so many parts per million ahead
---@return ScenarioAction
function drift_clock(node, ppm) end

--- Another machine on the network answers for the floating address.
---@return ScenarioAction
function steal_address() end

---@return ScenarioAction
function give_address_back() end

--- The network misses it when the address moves next, until it is announced again.
---@return ScenarioAction
function miss_address() end

--- The journal's disk is full.
---@param node? string
---@return ScenarioAction
function fill_disk(node) end

---@param node? string
---@return ScenarioAction
function free_disk(node) end

--- The answer that is due next comes later.
---@param seconds number
---@return ScenarioAction
function postpone(seconds) end

-- ---- Faults: actions, fences, hooks -----------------------------------------------------------------

---@class EffectOptions
---@field on? string      one node's; else every node's
---@field times? integer  how many times; else always from now on

--- The effect does nothing, and fails. Effects are those of the policy: "address.add".
---@param effect string
---@param options? EffectOptions
---@return ScenarioAction
function action_fails(effect, options) end

---@param effect string
---@param seconds number  longer than it should take
---@param options? EffectOptions
---@return ScenarioAction
function action_slow(effect, seconds, options) end

--- The order arrives late, even if it was cancelled meanwhile.
---@param effect string
---@param seconds number
---@param options? EffectOptions
---@return ScenarioAction
function action_late(effect, seconds, options) end

--- The order arrives in time, and once more later. Orders to the daemon's own machine arrive once.
---@param effect string
---@param seconds number  between the two
---@param options? EffectOptions
---@return ScenarioAction
function action_twice(effect, seconds, options) end

--- The effect does nothing, and reports success.
---@param effect string
---@param options? EffectOptions
---@return ScenarioAction
function action_lies(effect, options) end

--- The effect happens, but reports failure.
---@param effect string
---@param options? EffectOptions
---@return ScenarioAction
function action_denies(effect, options) end

--- The effect works normally again.
---@param effect string
---@param options? EffectOptions
---@return ScenarioAction
function action_works(effect, options) end

--- The fence fails, and the node keeps running.
---@return ScenarioAction
function fence_fails() end

--- The fence reports success, but the node keeps running.
---@return ScenarioAction
function fence_lies() end

---@return ScenarioAction
function fence_works() end

--- A before-move hook says no.
---@return ScenarioAction
function veto() end

---@return ScenarioAction
function no_veto() end

-- ---- Faults: with a Baton on every node ---------------------------------------------------------------

--- Its daemon alone is stopped.
---@param node string
---@return ScenarioAction
function hang_baton(node) end

---@param node string
---@return ScenarioAction
function recover_baton(node) end

---@param node string
---@return ScenarioAction
function kill_guardian(node) end

--- The lease store answers nobody.
---@return ScenarioAction
function lose_store() end

--- The store answers again, and leases get their full time again.
---@return ScenarioAction
function restore_store() end

--- The store answers again, and leases that expired meanwhile are gone.
---@return ScenarioAction
function restore_store_late() end

--- The store is reset to its state before a grant.
---@return ScenarioAction
function roll_back_store() end

--- The node's fencing token is lost.
---@param node string
---@return ScenarioAction
function lose_fencing_token(node) end

-- ---- The daemon, and who commands it --------------------------------------------------------------------

---@class KillOptions: EditOptions
---@field restart? number        it starts again after so many seconds
---@field records? "kept"|"lost" records written but not yet confirmed as durable ("lost")

--- Killed at once. Among peers the node comes first: kill_daemon("server01", { restart = 2 }).
---@param node? string|KillOptions
---@param options? KillOptions
---@return ScenarioAction
function kill_daemon(node, options) end

---@param node? string  among peers
---@return ScenarioAction
function start_daemon(node) end

--- How the configuration is edited before a reload or a kill.
---@class EditOptions
---@field edit? "commands"|"names"  all resources but the addresses get other commands, or other names too
---@field set? table<string, string|number|boolean>  settings of the policy

--- All daemons reload, or the one that is named first: reload("server01", { edit = "commands" }).
---@param node? string|EditOptions
---@param options? EditOptions
---@return ScenarioAction
function reload(node, options) end

--- A second group with the same policy runs on this node; or an action concerns only that group.
---@param what string|ScenarioAction
---@return ScenarioAction
function second_group(what) end

--- As `baton failover`.
---@param options? { to?: string, force?: boolean, reason?: string, at?: string }
---@return ScenarioAction
function failover(options) end

--- As `baton failback`.
---@param options? { at?: string }
---@return ScenarioAction
function failback(options) end

--- As `baton drill`: there and back.
---@param options? { reason?: string, at?: string }
---@return ScenarioAction
function drill(options) end

--- As `baton drill --fence --yes`: the active node is fenced, and gets the service back.
---@param options? { reason?: string, at?: string }
---@return ScenarioAction
function fence_drill(options) end

---@param options? { reason?: string, at?: string }
---@return ScenarioAction
function pause(options) end

---@param options? { at?: string }
---@return ScenarioAction
function resume(options) end

--- As `baton confirm-stopped`.
---@param node string
---@param options? { reason?: string, at?: string }
---@return ScenarioAction
function confirm_stopped(node, options) end

--- As `baton maintenance`: somebody works on that server. `ends`: as `--until`, a time of the scenario.
---@param node string
---@param options? { reason?: string, ends?: number, at?: string }
---@return ScenarioAction
function maintenance(node, options) end

--- As `baton maintenance --end`.
---@param node string
---@param options? { reason?: string, at?: string }
---@return ScenarioAction
function maintenance_over(node, options) end

alert = {}

--- A monitoring system outside says that a node is down; without one, that the service is.
--- `name`: which of its alarms; `since`: the time at which it began.
---@param node? string|{ name?: string, text?: string, since?: number, at?: string }
---@param options? { name?: string, text?: string, since?: number, at?: string }
---@return ScenarioAction
function alert.down(node, options) end

--- A monitoring system outside says that all is clear.
---@param node? string|{ name?: string, text?: string, since?: number, at?: string }
---@param options? { name?: string, text?: string, since?: number, at?: string }
---@return ScenarioAction
function alert.clear(node, options) end

-- ---- What must hold -----------------------------------------------------------------------------------------

expect = {}

---@param node string
---@param when? When
---@return Part
function expect.active(node, when) end

---@param node string
---@param when? When
---@return Part
function expect.standby(node, when) end

---@param node string
---@param when? When
---@return Part
function expect.degraded(node, when) end

---@param node string
---@param when? When
---@return Part
function expect.failing_over(node, when) end

---@param node string
---@param when? When
---@return Part
function expect.failing_back(node, when) end

--- The node owns the group; or "nobody".
---@param node string
---@param when? When
---@return Part
function expect.owner(node, when) end

--- The node really serves, and no other does; or "nobody".
---@param node string
---@param when? When
---@return Part
function expect.serves(node, when) end

---@param kind "split-brain"|"unconfirmed"|"moves"|"policy"|"journal"|"frozen"|"epoch"|"ask"|"none"|"any"
---@param when? When
---@return Part
function expect.blocked(kind, when) end

--- No outage of the client was longer than this.
---@param bound { at_most: number, from?: number, to?: number }
---@return Part
function expect.outage(bound) end

--- The number of moves to another node.
---@param count { exactly?: integer, at_most?: integer, at_least?: integer }
---@return Part
function expect.moves(count) end

---@param what "two nodes serve"|"nobody serves"|"a move"|"a failover"|"a failback"|"a failed move"|"a fence"|"a block"|"a command"
---@return Part
function expect.never(what) end

--- The text appears in a line of the timeline; several texts must appear in this order.
---@param text string|string[]
---@param when? When
---@return Part
function expect.logged(text, when) end

---@param text string
---@param when? When
---@return Part
function expect.not_logged(text, when) end

--- That row of the decision table applies at some time.
---@param number integer
---@param when? When
---@return Part
function expect.row(number, when) end
