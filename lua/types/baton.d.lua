---@meta
--- The globals of a policy, for the LuaLS language server and the manual. This file is never executed. Times are in
--- seconds, and may have fractions, unless a name gives another unit.
---
--- A policy can also use this subset of Lua's standard library: assert error getmetatable ipairs next pairs (sorted)
--- pcall xpcall rawequal rawlen require select setmetatable (no __gc, no __mode) tonumber tostring type, math (without
--- randomseed), string (without dump), table, utf8. There is no io, os, debug, load, coroutine, collectgarbage, print.
---
--- A function marked "Waits" suspends the calling task while other tasks run. Such functions are allowed in resource
--- commands, actions and custom probes. In `health`, guards and `when` they raise an error.

--- Seconds, or a text with a unit: 90, "90s", "10m".
---@alias Duration number|string

-- ---- Nodes and the group ---------------------------------------------------------------

--- The status of one probe on one node, such as `node.smtp`.
---@class Observed
---@field ok boolean       true if the probe passes, or does not apply to this node
---@field failed boolean   the probe ran and failed
---@field unknown boolean  the probe could not run, or has too few results yet
---@field resting boolean  the probe's option `on` keeps it from running on this node
---@field status "ok"|"failed"|"unknown"|"resting"
---@field last "ok"|"failed"|"unknown"  the latest result, even if `status` has not changed yet
---@field refused boolean  the connection was rejected, or the probe fails for refused mail
---@field reply string     what the latest result says, such as "ok", "limited" or "error"
---@field run integer      how many consecutive times the probe has returned its current result
---@field latency number   seconds that the latest probe took
---@field value number     the last measurement. A clock probe stores the offset in seconds. An smtp or http probe
---   stores the server's error code, or 0. An exec or share probe stores only exit codes above 1
---@field value_for number seconds since `value` was measured (math.huge if never)
---@field detail string    a description of the latest result
---@field since_for number seconds since `status` last changed
---@field seen_for number  seconds since the probe's latest result

--- A node of the group; read-only, and comparable with `==`. Each probe is also a field: `node.smtp.failed`.
---@class Node
---@field name string
---@field address string
---@field priority integer   unlike in keepalived, the node with the lowest number is preferred
---@field attributes table<string, string>  the node's <attribute name= value=/> elements, by name
---@field transport "local"|"ssh"|"winrm"|"ssh-powershell"  the last two are for Windows
---@field is_controller boolean  the group's only controller runs on this node
---@field runs_batond boolean  that controller or a member of a pool runs on this node
---@field login_port? integer  the ssh or WinRM port, if configured
---@field identity? string   the key file of <ssh>
---@field index integer      the position in the group's order of preference, from 1
---@field state "unknown"|"Standby"|"Active"|"Degraded"|"FailingOver"|"FailingBack"
---@field state_why string   the reason for `state`
---@field state_for number   seconds since `state` last changed
---@field healthy boolean?   the result of the policy's function `health` (nil if unknown)
---@field health_why string  the reason for `healthy`
---@field health_for number  seconds since `healthy` last changed
---@field owns_group boolean true for the active node
---@field running boolean?   whether Baton's last check found any resource running here (nil if unknown)
---@field status_why string  the detail of the last status check
---@field silent boolean?  true if the node answers Baton on neither ssh, WinRM nor any managed service (nil if unknown)
---@field shutting_down boolean  the node is shutting down or rebooting, and has stopped its resources
---@field witnessed_for number?  seconds since the active node stopped answering the controller, if another node still
---   reaches the service; otherwise nil
---@field clear boolean      true if Baton has confirmed that the service is stopped here, or has fenced this node.
---   Starting any resource here makes it false
---@field requested_move "failover"|"failback"|nil  an external alarm, or its all-clear, requests a move to this node
---@field request_reason string  the source and text of the alarm in `requested_move`
---@field probes string[]    names of the policy's probes
---@field failed_probes string[]  names of the probes that have failed on this node
---@field [string] Observed
local Node = {}

--- Runs a command on this node. Waits.
---@param request ExecRequest
---@return Result
function Node:exec(request) end

--- Returns the condition of a resource or required service, such as "working" or "failed", and the reason.
---@param name string
---@return string condition, string reason
function Node:condition_of(name) end

--- A floating address.
---@class Address
---@field cidr string        such as "10.9.0.100/24"
---@field ip string          such as "10.9.0.100"
---@field interface string?  the network interface on the nodes

--- A child of <resources>, or a <require>. An <address> with several IP addresses yields one Element for each.
---@class Element
---@field tag string                        such as "unit"
---@field attributes table<string, string>
---@field settings table<string, string>    the values of the <set> children, by name
---@field hosts table<string, string>       the address of each <host> of a <fence>, by name
---@field where string                      "FILE:LINE", for error messages

--- The global variable `group`. While your policy file is loading, only the fields from `baton.xml` are available.
---@class Group
---@field name string
---@field nodes Node[]        all nodes, in order of preference
---@field active_node Node?  the active node, or nil
---@field last_active Node?  the node that is or last was active
---@field down_for number?   seconds since the service went down (nil while it is up)
---@field epoch integer  a counter that grows whenever Baton makes a node active
---@field paused boolean
---@field stopped boolean  true after `baton stop`; the field `paused` is then false
---@field moves number[]  the ages, in seconds, of the last 32 unplanned moves. When batond restarts, it forgets moves
---   older than a day
---@field planned_moves number[]  the ages, in seconds, of the last 32 planned moves and failbacks, oldest first
---@field kept table<string, number|boolean|string>  your policy can store up to 32 values here, which survive reloads
---   and restarts. A string may have up to 100 bytes
---@field floating string?    the first floating address, such as "10.9.0.100/24"
---@field interface string?   the first floating address's network interface
---@field addresses Address[]  all floating addresses
---@field share string?       the path of the shared storage on the nodes
---@field gateway string?     the address that the controller pings to test its own network
---@field resources Element[] the children of <resources>, in start order
---@field requires Element[]  the <require> elements
---@field fences FenceElement[]  the <fence> elements
---@field ping_hosts string[]  the ping hosts, each as "address:port"
group = {}

--- The settings of baton-policy(7) and `settings.declare`, with their defaults. Reading any other name is an error.
---@type table<string, any>
set = {}

--- The values of the <set> elements by name, or nil if unset. Numbers, "true" and "false" are converted from strings.
---@type table<string, string|number|boolean>
param = {}

-- ---- The policy ------------------------------------------------------------------------

--- A result of false becomes nil if only unknown probes caused it, unless the function has read their field `unknown`.
---@alias Health fun(node: Node): boolean?, string?
--- Returns a result and a detail. A third value of true means that the node is unreachable, which ends an action.
---@alias StatusCheck fun(node: Node): boolean|Result|nil, string?, boolean?
---@alias Guard fun(node: Node, group: Group): boolean, string?, number?

--- A rule for an automatic move, in the policy's table `transitions`.
---@class Transition
---@field from "Standby"|"Degraded"|"Active"  the present state of the node that takes or hands over the service. A
---   "Degraded" node takes over only while the service is down. To move a healthy service, write
---   `from = "Active", to = "Standby"`
---@field to "FailingOver"|"FailingBack"|"Standby"  the node's next state
---@field when? Guard  a function(node, group) that returns whether to move, and why. It may also return the seconds
---   after which Baton should call it again
---@field only_if? Guard|table<string|integer, Guard|false>  an extra condition, added to the inherited ones
---@field name? string  the rule's name, if `transitions` is a list. By default, it is the name of default.lua's rule
---   with the same `from` and `to`

--- A repair that Baton tries before moving the service.
---@class Remediation
---@field name? string           the name in `baton history` (default: the repair's key, or the name of its function)
---@field when? fun(node: Node): boolean, string?  a function(node) that returns whether to repair, and why (default:
---   repair if the node is unhealthy)
---@field only_if? Guard|table<string|integer, Guard|false>  an extra condition, added to the inherited ones
---@field run? "restart"|Action|fun(node: Node): boolean?, string?  a function(node) that does the repair, and may run
---   commands. If the repair fails, return false or a failed `Result`. For the built-in restart, write
---   `run = "restart"`
---@field deadline? Duration  the timeout of one attempt (default: 10 s). With `run = "restart"`, the timeout applies
---   to each resource's start (default: the resource's timeout)
---@field requirement? boolean  if true, the repair runs even while a probe or service in the policy's `requires` fails.
---   Such a repair must not start a resource
---@field attempts? integer  how many times Baton tries the repair before it fails over (default: 2)
---@field within? Duration  Baton counts only the attempts of the last `within` seconds (default: 60)
---@field on? "active"|"any"     with "any", Baton also repairs standbys (default: "active")

--- The keys of `policy`.
---@class PolicySpec
---@field extends? string|false  the base policy: a shipped one, a file beside yours, or false (default: "default")
---@field resources? (Resource|Resource[])[]  more resources, or more options for the resources in `baton.xml`
---@field requires? table<string, Probe|Resource|false>  probes and services that must work before a node may take over
---@field probes? table<string, Probe|false>  the probes of each node. Don't name a probe after a field of `Node`
---@field health? Health                a function(node) that returns whether the node may serve (nil: unknown), and why
---@field transitions? table<string|integer, Transition|Transition[]|false>|false  the automatic moves
---@field only_if? Guard|table<string|integer, Guard|false>  one or more extra conditions for every automatic move
---@field remediation? table<string|integer, Remediation|Remediation[]|false>|false  the repairs to try before a move
---@field holds? table<string, Duration|Guard|boolean>  changes to the judgement holds; see baton-holds(7)
---@field checks? table<string|integer, Check|false>  checks that must pass before Baton reports a standby as ready
---@field cluster? Check[]              the columns of `baton status --servers`
---@field init? Step[]                  the steps of `baton init`, which sets up a fresh installation
---@field migrate? Step[]               the steps of `baton migrate`, which converts an existing installation
---@field clean? Step[]                 the steps of `baton migrate --clean`, which removes what a migration moved aside

--- The parts of another policy that you can reuse, such as `default.transitions`.
---@class Policy
---@field health Health
---@field transitions Transition[]   the list of moves, which you can also index by name, such as `failover`
---@field remediation Remediation[]  the list of repairs, which you can also index by name, such as `restart`

--- Merges a policy with the one it extends. Raises an error with file and line for an unknown key or a wrong type.
---@param spec PolicySpec
---@return Policy
function policy(spec) end

-- ---- Probes ------------------------------------------------------------------------------

---@class Probe

--- The keys that all periodic probes accept.
---@class ProbeOptions
---@field every? Duration    the interval in seconds (default: 2)
---@field timeout? Duration  seconds (default: 1, or 10 for exec and custom probes)
---@field warn_only? boolean  Baton reports a failure, but the default `health` function ignores it (default: false)
---@field response_timeout? Duration seconds to wait for a response once connected (default: 30). The first such timeout
---   already makes the status `failed`. This key applies to smtp, imap, pop3, http, and tcp with `expect`
---@field fall? integer    how many results in a row make the status `failed` or `unknown` (default: 3)
---@field rise? integer    how many successes in a row make the status `ok` (default: 2)
---@field start_period? Duration  after starting the service, Baton waits this long for a probe in the table `probes` to
---   pass. For a probe of the service, the default is 60 seconds, or twice `every` if that is longer
---@field on? "all"|"active"|"others"  the nodes to probe (default: "all"; for a resource's probe, "active")
---@field via? "node"|"floating"  probe the node's own address, or the first floating address (default: "node")
---@field replies? table<integer|string, string>  the meaning of an http, mail or exec probe's codes; see baton-policy(7)

probe = {}

--- The keys of `probe.tcp`.
---@class TcpProbe : ProbeOptions
---@field port integer    the TCP port
---@field send? string    bytes to send after connecting. The probe then fails unless the server responds
---@field expect? string  the required prefix of the server's first line
---@field host? string    the host to probe (default: the node's address)
---@field tripwire? boolean  stay connected to the active node, to notice a crash at once (default: false)
---@field quiet_every? Duration  a longer probe interval, to reduce the service's logging (default: 0, off). It applies
---   while nothing fails on either the probed or the active node

--- Returns a probe that opens a TCP connection.
---@param spec TcpProbe
---@return Probe
function probe.tcp(spec) end

--- Returns a probe that sends a keepalive on Baton's ssh connection. The probe passes even if the node refuses the
--- login. Never probe sshd with `probe.tcp`: sshd locks out clients that don't log in.
---@param spec ProbeOptions
---@return Probe
function probe.ssh(spec) end

--- The keys of `probe.ping`.
---@class PingProbe : ProbeOptions
---@field every? Duration    seconds between two pings (default: 0.1)
---@field timeout? Duration  seconds; must exceed the round-trip time (default: half of `every`)
---@field host? string     the IP address to ping (default: the node's address)

--- Returns a probe that pings a node. If the active node fails this probe, Baton fences the node. Lost pings don't
--- count as failures if the node still answers a TCP probe, or has never answered a ping. For a virtual server, set
--- `every` to 0.5 or more, because a migration or snapshot may freeze the server for over 0.3 s.
---@param spec PingProbe
---@return Probe
function probe.ping(spec) end

--- The keys of `probe.smtp`, `probe.imap` and `probe.pop3`.
---@class MailProbe : ProbeOptions
---@field port? integer     the TCP port (default: the protocol's standard port)
---@field tls? "none"|"starttls"|"tls"  the encryption (default: "none")
---@field verify? boolean   verify the server's certificate (default: false)
---@field ca_file? string   a file of CA certificates (default: the system's)
---@field host? string      the host to probe (default: the node's address)
---@field tripwire? boolean  stay connected to the active node, to notice a crash at once (default: false)
---@field quiet_every? Duration  a longer probe interval, to reduce the service's logging (default: 0, off). It applies
---   while nothing fails on either the probed or the active node
---@field recipient? string  SMTP only: the address for RCPT TO. If it lacks a domain, Baton appends the probed host's
---   address

--- Returns a probe that reads the SMTP banner and sends EHLO. No mail is sent.
---@param spec MailProbe
---@return Probe
function probe.smtp(spec) end

--- Returns a probe that reads the IMAP banner and sends CAPABILITY.
---@param spec MailProbe
---@return Probe
function probe.imap(spec) end

--- Returns a probe that reads the POP3 banner and sends CAPA.
---@param spec MailProbe
---@return Probe
function probe.pop3(spec) end

--- The keys of `probe.http`.
---@class HttpProbe : ProbeOptions
---@field path? string     the URL path (default: "/")
---@field port? integer    the TCP port (default: the scheme's standard port)
---@field scheme? "http"|"https"  the URL scheme (default: "http")
---@field url? string  a full URL instead of `path`, `port` and `scheme`. Baton connects to the node, not the URL's host
---@field host? string     the host to probe (default: the node's address)
---@field method? string   the HTTP method (default: "GET")
---@field expect? integer  the expected HTTP status (default: any below 400)
---@field match? string    text that the response body must contain
---@field verify? boolean  verify the server's certificate (default: true)
---@field ca_file? string  a file of CA certificates (default: the system's)
---@field headers? table<string, string>
---@field secret? string   the name of a <secret> to send as a bearer token
---@field site? boolean  follow redirects within the site, and treat a 4xx status as a warning (default: false). It
---   requires the path "/" and `verify = false`, and excludes `method`, `expect`, `match`, `headers` and `secret`

--- Returns a probe that sends an HTTP request, and checks the status and the body.
---@param spec HttpProbe
---@return Probe
function probe.http(spec) end

--- The keys of `probe.exec`.
---@class ExecProbe : ProbeOptions
---@field command string|string[]|fun(node: Node): string|string[]  a shell command line, or a list with a program and
---   its arguments. You may also give a function(node) that returns the command
---@field where? "node"|"controller"  where the command runs (default: "node")
---@field input? string    the command's standard input
---@field env? table<string, string>      environment variables
---@field secrets? table<string, string>  environment variables set from named secrets, which are masked in output
---@field query? string     tells the simulator what the command tests, such as "service:postfix.running". With
---   "service:postfix.works", a hung service also makes the simulated command fail
---@field per_server? boolean  if several groups run this probe or check on a server at the same time, run the command
---   only once (default: false)

--- Returns a probe that runs a command. The result is `ok` for exit code 0. It is `unknown` after an ssh error, a
--- timeout, or exit code 126 or 127 (can't run). Otherwise it is `failed`. If a hanging command should count as
--- `failed`, write `timeout 3 COMMAND`.
---@param spec ExecProbe
---@return Probe
function probe.exec(spec) end

--- The keys of `probe.address`.
---@class AddressProbe : ProbeOptions
---@field address? string    an address such as "10.9.0.100/24" (default: all the group's floating addresses)
---@field interface? string  the network interface on the node (default: the group's)

--- Returns a probe that checks that the node has the floating addresses.
---@param spec? AddressProbe
---@return Probe
function probe.address(spec) end

--- The keys of `probe.share`.
---@class ShareProbe : ProbeOptions
---@field path? string      the directory to test (default: the group's share)
---@field mounted? boolean  the directory must be a mount point (default: true)

--- Returns a probe that checks that the share is mounted and writable.
---@param spec? ShareProbe
---@return Probe
function probe.share(spec) end

--- The keys of `probe.clock`.
---@class ClockProbe : ProbeOptions
---@field max_skew? Duration  the largest allowed clock offset (default: 2 s)

--- Returns a probe that compares the node's clock with those of the controller and another node.
---@param spec? ClockProbe
---@return Probe
function probe.clock(spec) end

--- The keys of `probe.custom`.
---@class CustomProbe : ProbeOptions
---@field run fun(node: Node): boolean|Result|nil, string?, number?  a function(node) that may run commands. It returns
---   a `Result`, or three values: whether the probe passed (nil if unknown), a description, and a measurement
---@field pure? boolean  `run` changes no outside variable, so `health` and the guards need no rerun (default: false)
---@field quiet_every? Duration  as for `probe.tcp`

--- Returns a probe that calls a Lua function.
---@param spec CustomProbe
---@return Probe
function probe.custom(spec) end

--- Returns a probe that checks Baton's ssh or WinRM login.
---@param spec ProbeOptions
---@return Probe
function probe.login(spec) end

--- The keys of `probe.disk`.
---@class DiskProbe : ProbeOptions
---@field path? string  the directory (default: the setting `disk`)

--- Returns a probe that writes a file on the node's own disk.
---@param spec DiskProbe
---@return Probe
function probe.disk(spec) end

--- Returns a probe that pings the group's gateway from the node.
---@param spec ProbeOptions
---@return Probe
function probe.gateway(spec) end

--- Returns a probe that fails if a node has no carrier on the interface of a floating address.
---@param spec ProbeOptions
---@return Probe
function probe.carrier(spec) end

--- Returns a probe that checks the controller's own network. While this probe fails, Baton begins no move.
---@param spec ProbeOptions
---@return Probe
function probe.uplink(spec) end

--- Returns a probe that pings the active node. The probe needs a fence, and also a <gateway> or ping host.
---@param spec ProbeOptions
---@return Probe
function probe.heartbeat(spec) end

--- Returns a probe that announces the floating addresses, and fails if another machine uses one of them.
---@param spec ProbeOptions
---@return Probe
function probe.announce(spec) end

--- Returns a probe that fails if another machine uses the address of a Windows NLB cluster. The probe also connects
--- to `port` at each of the group's other floating addresses.
---@param spec ProbeOptions|{ port?: integer }
---@return Probe
function probe.neighbour(spec) end

--- Returns a probe that connects to the service at the floating address, as clients do.
---@param spec ProbeOptions
---@return Probe
function probe.clients(spec) end

--- Returns a probe of a mail server's DNS resolver.
---@param spec ProbeOptions
---@return Probe
function probe.resolver(spec) end

--- Returns a probe that tries Postfix's tables after a failed lookup.
---@param spec ProbeOptions
---@return Probe
function probe.lookups(spec) end

--- Returns a probe that warns if the queue of a listener of the group's units has not moved for 30 seconds.
---@param spec ProbeOptions
---@return Probe
function probe.queues(spec) end

--- Returns a probe that watches the queue of the group's Postfix.
---@param spec ProbeOptions
---@return Probe
function probe.mail_queue(spec) end

---@class AlertProbe
---@field expires? Duration  seconds after which the status becomes unknown again (default: 86400)
---@field on? "all"|"active"|"others"  the nodes to which the probe applies (default: "all")

--- Returns a probe whose status a monitoring system sets with `baton alert` or the API. The status is `unknown` at
--- first, `failed` after an alarm ("down"), and `ok` after an all-clear ("clear").
---@param spec AlertProbe
---@return Probe
function probe.alert(spec) end

-- ---- Actions -----------------------------------------------------------------------------

---@class Action

--- The keys of `action`. The function `run` reports success by returning nothing or true. To report a failure, it
--- raises an error, or returns false and a reason. If the node is unreachable, `run` should return nil and a reason.
---@class ActionSpec
---@field name string         the name in `baton history`
---@field run? fun(node: Node): boolean|Result|nil, string?  a function(node) that does the work
---@field status? StatusCheck  a function that returns whether the action has reached its goal. If the goal is already
---   reached, Baton skips `run`. Otherwise the action fails unless `status` returns true before the deadline
---@field is_off? StatusCheck  for a fence: a read-only test of whether the node is off (default: `status`). Its true
---   counts only after it has returned false while the node answered
---@field effect? string      tells the simulator what the action does, as in `ExecRequest`
---@field deadline? Duration    the timeout of one attempt (default: 10 s)
---@field attempts? integer   the maximum number of attempts (default: 1)
---@field retry? Duration       seconds between attempts (default: 1)
---@field powers_off? boolean  true if this fence switches the server off, which stops all groups on that server
---@field follows_machine? boolean  true if the fence's status would know that a virtual machine runs on another host.
---   Only then can its "off" shorten the wait

--- Creates an action: your own code for a fence or a repair.
---@param spec ActionSpec
---@return Action
function action(spec) end

--- Returns an action that runs the programs in hooks/EVENT.d on the controller. Variables describe the node.
---@param event string
---@return Action
function hook(event) end

-- ---- Preflight checks ------------------------------------------------------------------------

---@class Check

--- The keys of `check`. A check must have no side effects, and never causes a failover. A check in the policy's list
--- `cluster` becomes a column of `baton status --servers`.
---@class CheckSpec
---@field name string
---@field title? string    what the check confirms, such as "the clocks are in step" (default: the name)
---@field run fun(node?: Node): boolean|Result|"skipped"|"local"|"question"|nil, string?, (string|table)?  returns
---   whether the check passed (nil if unknown), a description, and advice. It may run commands. "skipped" shows as
---   "not checked". "local" is a failure that forbids automatic moves until the check passes: data would stay behind.
---   "question" passes with a warning. Write advice with a server's text as `{ "run: rm %s", name }`: a value with
---   special characters then becomes a placeholder
---@field advice? string   the default advice for a failed check
---@field on? "each"|"group"  run the check for each node, or once for the group (default: "each")
---@field timeout? Duration  seconds (default: 30)
---@field per_server? boolean  if true, Baton runs the check once on each server. If it passes, groups with the
---   same ssh or WinRM account and `<fence>` elements reuse the result
---@field preflight_only? boolean  batond does not repeat the check for the standby's readiness

--- Creates a check of whether a failover would work, for the policy's table `checks` or `cluster`.
---@param spec CheckSpec
---@return Check
function check(spec) end

-- ---- Set-up steps ----------------------------------------------------------------------------

-- What is marked @package serves the library and its migrations. It is not in the manual.

---@class Step

--- One step of `baton init`, `baton migrate` or `baton migrate --clean`. A step must be idempotent: it is skipped if
--- `status` returns true. `plan` lists the exact changes without making them.
---@package
---@class StepSpec
---@field name string
---@field title? string     the text shown for the step (default: the name)
---@field on? "group"|"each"|"primary"|"standbys"  the nodes to run on (default: "group", which is once, without a node)
---@field status? fun(node?: Node, memo?: string): boolean|Result|nil, string?, string?  returns whether the step is
---   done, a detail, and a memo for `undo`, which is saved before `run` begins. Called even if done in an earlier run
---@field plan? fun(node?: Node): string[]  returns one line for each change that `run` would make
---@field run? fun(node?: Node, memo?: string): boolean|Result|nil, string?, string?  returns success, a detail, and a
---   memo for `undo`. The argument `memo` is from an earlier run that did not finish, or was not undone
---@field undo? fun(node?: Node, memo?: string): boolean|Result|nil, string?, "stays"?  "stays": the undo is put off
---@field instructions? string  for a manual step, without `run`. Once the operator confirms, `status` verifies it
---@field question? boolean `instructions` is a question to confirm, and `status` only returns whether it can be skipped
---@field deadline? Duration  timeout in seconds of `run` or `undo` (default: 60)
---@field after? string     the name of an earlier step that affects this step's `status`. If the earlier step would
---   run, a dry run calls `plan` instead of `status`. Once this step has begun, the earlier one is not checked again
---@field undo_until? string     the name of a later step: if the run ends before that step is done, this step is undone
---   at once, so that a service is not left stopped. A `question` is then asked again
---@field uninterruptible? boolean  adjacent steps with this flag are not interrupted: once the first has begun, all are
---   finished even if the operator cancels. Use it for a stop and a start, between which no node serves

--- Creates a step, for the policy keys `init`, `migrate` and `clean`.
---@param spec StepSpec
---@return Step
---@package
function step(spec) end

-- ---- Files and encodings ---------------------------------------------------------------------

--- True in baton-migrate, the only program that runs `init`, `migrate` and `clean`, and has `rewriter` and
--- `failover_config`. Build the steps only if this is true, so that batond does not load their modules.
---@type boolean
migrating = false

--- The statistics of a finished Rewriter.
---@package
---@class Rewritten
---@field replaced integer   the number of path prefixes replaced
---@field bytes_in integer
---@field bytes_out integer
---@field sha256_in string   the SHA-256 of the input, in hex
---@field sha256_out string
---@field drives string[]    if requested: the first 100 absolute paths ("D:\\Mail", "/srv/mail") that no rule matched

---@package
---@class Rewriter
---@field feed fun(self: Rewriter, bytes: string): string?, string?  adds input, up to 16 MiB; returns "" or nil and why
---@field finish fun(self: Rewriter, size: integer?): string?, Rewritten|string|nil  returns the output, or nil and why.
---   With `size`, each call returns so many bytes. The statistics come with the last bytes

---@package
---@class RewriterSpec
---@field rules { from: string, to: string }[]
---@field format? "auto"|"xml"|"json"  the file format (default: "auto")
---@field drives? "no"|"windows"|"linux"  which kind of unmatched absolute paths to report (default: "no")

--- Returns a rewriter of path prefixes in XML text and attribute values, or in JSON strings. A rule matches
--- whole path components, with either slash and in any case. With `drives` the rewriter also reports the absolute paths
--- that match no rule; a rule from a path to itself allows that path.
---@param spec RewriterSpec
---@return Rewriter
---@package
function rewriter(spec) end

---@package
---@class FailoverSettings
---@field SharedSystemFilesPath? string
---@field FailoverIPAddress? string
---@field IsEnabled? boolean

--- Parses the three settings of SmarterMail's failoverConfig.xml. They are found by local name at any depth.
---@param text string
---@return FailoverSettings?, string?  nil and an error if the text is invalid, or has a setting twice
---@package
function failover_settings(text) end

--- Returns the text of a failoverConfig.xml with these settings changed. All other bytes are preserved. A missing
--- setting is appended to the root element.
---@param text string  "" creates a new file
---@param settings FailoverSettings
---@return string?, string?  nil and an error on failure
---@package
function failover_config(text, settings) end

--- Encodes bytes as base64 with padding (RFC 4648, section 4).
---@param bytes string
---@return string
---@package
function to_base64(bytes) end

--- Returns the text of a file in the library's directory "scripts". Its header comment and final newline are removed.
--- A shell script loses each line that begins with "# ", also in a string.
--- Available only while the policy is loaded. Raises an error if the file does not exist.
---@param name string  such as "dovecot/status.sh", "iis/status.ps1" or "watcher/timer.pl"
---@return string
---@package
function script_file(name) end

--- Decodes base64.
---@param text string
---@return string?, string?  the bytes, or nil and an error if the text is not base64
---@package
function from_base64(text) end

-- ---- Calls that wait ---------------------------------------------------------------------

--- What a call such as `exec` or `http` returns. The field `ok` is true after a success, and `failed` after a negative
--- answer. `unknown` is true if there was no network route, ssh failed, or a script timed out.
---@class Result
---@field ok boolean
---@field failed boolean
---@field unknown boolean
---@field code integer    the exit code, HTTP status or mail reply code (-1 if none)
---@field latency number  seconds
---@field detail string   a description of the result
---@field out string      standard output, or the HTTP response body
---@field err string      standard error
---@field truncated boolean  the output was truncated
---@field denied boolean  the node has answered, but refused the login or the command
---@field terminated boolean  the node terminated the command, up to a second before its timeout
---@field refused boolean the host is reachable, but refused the connection; with `ok`, an SMTP server refused the mail
---@field unreachable boolean  the connection has failed with an ICMP error, as some firewalls send

--- The keys of `exec`.
---@class ExecRequest
---@field command string|string[]  a line for the shell (on Windows: PowerShell), or a program and its arguments
---@field node? Node          where the command runs (default: the controller)
---@field host? string        where a fence's command runs: the name of one of the fence's `<host>` elements
---@field input? string       the command's standard input
---@field env? table<string, string>      environment variables
---@field secrets? table<string, string>  environment variables set from named secrets, which are masked in output
---@field timeout? Duration     seconds (default: 10)
---@field output_max? integer bytes to keep of each stream: on a node, the start of stdout and the end of stderr
---@field effect? string  tells the simulator what the command does, as RESOURCE.VERB, such as "address.add". The verbs
---   "stop", "down", "delete", "remove" and "off" stop the resource; all other verbs start it. "service:postfix.stop"
---   stops Postfix, and "service.stop" stops all services. If the command affects another node, put that node's name
---   first: "server02.service.stop"
---@field query? string       as for `probe.exec`. Queries ending in "stopped", "down" or "gone" test that a resource is
---   stopped; all others test that it runs
---@field summary? string     what a dry run shows instead of a long script, such as "systemctl stop db"
---@field fresh? boolean      log in again even if a connection is open (default: false)
---@field per_server? boolean  if several groups run this probe or check on a server at the same time, run the command
---   only once (default: false)
---@field max_age? Duration  with `per_server`: seconds for which another group's successful result will do (default: 0)
---@field urgent? boolean     the command gets a session on the node before probes do, like a step (default: false)
---@field share? boolean      on Windows: log in to the group's share first (default: false); `powershell.run` sets this
---@field housekeeping? boolean  the command changes no resource, so scenarios do not count it (default: false)
---@field confidential? boolean  input and output are file contents, which a preflight report omits (default: false)
---@field progress? "rsync"|"robocopy"  the format of the command's progress output, for `baton migrate`

--- Runs a program. Waits until it has exited and its output is closed, so a process that it leaves running on a node
--- must redirect its output, or the request times out.
---@param request ExecRequest
---@return Result
function exec(request) end

---@class HttpRequest
---@field url string
---@field method? string      the HTTP method (default: "GET")
---@field body? string
---@field headers? table<string, string>
---@field expect? integer     the expected HTTP status (default: any below 400)
---@field match? string       text that the response body must contain
---@field connect_to? string  the host to connect to instead of the URL's
---@field verify? boolean     verify the server's certificate (default: true)
---@field ca_file? string
---@field secret? string      the name of a <secret> to send as a bearer token
---@field body_secret? string the name of a <secret>, whose JSON-escaped value replaces each {{secret}} in the body
---@field body_max? integer   bytes to keep of the response body
---@field timeout? Duration     seconds (default: 10)
---@field effect? string      as in `ExecRequest`
---@field query? string       as in `ExecRequest`

--- Sends an HTTP request. Waits.
---@param request HttpRequest
---@return Result
function http(request) end

---@class TcpRequest
---@field host string
---@field port integer
---@field expect? string   the required prefix of the server's first line
---@field timeout? Duration  seconds (default: 10)

--- Opens a TCP connection, and reads the first line if `expect` is given. Waits.
---@param request TcpRequest
---@return Result
function tcp(request) end

---@class SshRequest
---@field node Node|string
---@field timeout? Duration   seconds (default: 1)
---@field response_timeout? Duration  seconds for a login, once the node has accepted the connection (default: 0)

--- Checks whether a node's sshd answers, as probe.ssh does. Waits.
---@param request SshRequest
---@return Result
function ssh(request) end

---@class MailRequest
---@field proto "smtp"|"imap"|"pop3"
---@field recipient? string  the address for RCPT TO. If the request passes, `out` is the server's reply
---@field host string
---@field port? integer
---@field tls? "none"|"starttls"|"tls"  the encryption (default: "none")
---@field verify? boolean
---@field ca_file? string
---@field timeout? Duration  seconds (default: 10)

--- Sends an ICMP echo request. Waits.
---@param request { host: string, timeout?: Duration }  timeout: seconds (default: 1)
---@return Result
function ping(request) end

--- Connects to a mail server, reads its banner and sends the protocol's greeting. Waits.
---@param request MailRequest
---@return Result
function mail(request) end

---@class AddressRequest
---@field op "add"|"delete"|"present"|"announce"|"unique"  "unique" fails if another machine answers for the address;
---   `out` is then that machine's MAC address
---@field node Node          must not be a Windows node
---@field interface? string  the network interface (default: the group's)
---@field address? string    the address with its prefix length (default: the group's first floating address)
---@field per_server? boolean  in a probe: one request may carry the addresses of all groups (default: false)
---@field label? string      the label of an added IPv4 address, such as "eth0:mail"
---@field timeout? Duration    seconds (default: 10)

--- Adds, removes, checks or announces a floating address on a node. Waits.
---@param request AddressRequest
---@return Result
function address(request) end

--- Pauses the caller for `seconds`. Waits.
---@param seconds Duration
function sleep(seconds) end

--- Runs the functions concurrently, and waits for all. Waits.
---@param ... fun()
function parallel(...) end

---@class RetrySpec
---@field attempts? integer  the maximum number of attempts (default: 3)
---@field pause? Duration      seconds between attempts (default: 1)
---@field run fun(): any, string?

--- Calls `run` until it succeeds. An error, false, nil with a reason, and a Result that is not ok are failures. Waits.
---@param spec RetrySpec
---@return any ...  the results of the last attempt; an error of that attempt is raised again
function retry(spec) end

--- Calls f(…), and cancels the call if it exceeds `seconds`. Waits.
---@param seconds Duration
---@param f function
---@param ... any  arguments for f
---@return any ...  the results of f, or nil and "timed out after N s"
function deadline(seconds, f, ...) end

-- ---- Time, random numbers, logging and secrets -------------------------------------------

--- Returns a monotonic time, in seconds.
---@return number
function now() end

--- Returns the wall-clock time in seconds since 1970 (UTC). Use it for display and for times of day.
---@return number
function wall() end

--- Returns the time in batond's time zone as a table: year, month, day, hour, min, sec, weekday ("mon" … "sun"), and
--- utc_offset in seconds.
---@param seconds? number  since 1970 (default: now)
---@return table
function local_time(seconds) end

--- Works like math.random, but a repeated simulation gets the same numbers.
---@param m? integer
---@param n? integer
---@return number
function random(m, n) end

--- Writes a line to the log; `level` may be omitted.
---@param level "debug"|"info"|"warning"|"alert"|string  the level, or the text to log at level "info"
---@param text? string
function log(level, text) end

--- Raises an error if `baton.xml` has no <secret> of this name. A policy never sees a secret's value.
---@param name string
---@return string name  for the fields `secret` and `secrets` of requests and probes
function secret(name) end

-- ---- Guards ------------------------------------------------------------------------------

--- Returns a guard that is true if the service has been down for `s` seconds.
---@param s Duration
---@return Guard
function service_down_for(s) end

--- Returns a guard that is true if, for `s` seconds, the active node has been unhealthy or no node has been active. A
--- node also counts as unhealthy if it is shutting down or can't start the service.
---@param s Duration
---@return Guard
function active_unhealthy_for(s) end

--- Returns a guard that delays a move by `s` seconds if the controller can't reach the active node, but another node
--- still reaches the service.
---@param s Duration  seconds
---@return Guard
function witness_delay(s) end

--- Returns a guard that is true if the node has been a healthy standby for `s` seconds, and has a lower `priority`
--- number than the active node.
---@param s Duration
---@return Guard
function preferred_healthy_for(s) end

--- Returns a guard that is true if the node is healthy, and a monitoring system's all-clear has requested a failback.
---@return Guard
function all_clear() end

--- Returns a guard that is true if all given guards are.
---@param ... Guard
---@return Guard
function all(...) end

--- Returns a guard that is true if any given guard is.
---@param ... Guard
---@return Guard
function any(...) end

--- Returns a guard that is true if `guard` is false.
---@param guard Guard
---@return Guard
function negate(guard) end

--- Returns a guard that is true within a time window, such as `{ from = "22:00", to = "04:00", days = { "sat" } }`.
--- That window lasts from Saturday 22:00 to Sunday 04:00. `utc_offset` is in hours (default: batond's time zone).
---@param spec { from: string, to: string, days?: string[], utc_offset?: Duration }
---@return Guard
function within_hours(spec) end
