---@meta
-- Everything that a policy sees, for the LuaLS language server and for people. Nothing here
-- runs. All times are seconds (numbers, fractions allowed) unless a name says otherwise.
--
-- Besides these a policy has a closed part of Lua's own library: assert error getmetatable
-- ipairs next pairs (sorted) pcall xpcall rawequal rawlen require select setmetatable (no
-- __gc, no __mode) tonumber tostring type, math (without randomseed), string (without dump),
-- table, utf8. There is no io, os, debug, load, coroutine, collectgarbage, print.
--
-- Calls marked "waits" give way to everything else while they wait. They may be made in
-- commands of resources, actions and scripted probes; in health, guards and when they are an
-- error, because a verdict must be there at once.

-- ---- What is observed ------------------------------------------------------------------

--- One probe on one node, as the group sees it after `rise` and `fall`. Another peer reports only
--- changes: its `run`, `latency`, `value`, `detail` and `seen_for` are those of its last report.
---@class Observed
---@field ok boolean       also true while the probe is resting
---@field failed boolean   the probe ran and failed
---@field unknown boolean  the probe could not run, or not often enough yet. Unknown is not failed:
---   a false `health` that depends on unknown probes only is taken as "can't say". Reading this
---   field does not count as such a dependency.
---@field resting boolean  not run on this node now (see `on`); does not count against the node
---@field status "ok"|"failed"|"unknown"|"resting"
---@field last "ok"|"failed"|"unknown"  the last observation, before rise and fall
---@field run integer      how many observations in a row ended like the last one
---@field latency number   seconds, of the last observation
---@field value number     what it measured, if it measures (clock: the offset in seconds; smtp and http:
---   the code with which the server refused, else 0; imap and pop3: 421 if it greets with a refusal;
---   exec and share: an exit code above 1)
---@field detail string    the last observation in words
---@field since_for number seconds since `status` last changed
---@field seen_for number  seconds since the last observation

--- A node of the group. Read-only. Two views of one node are equal; tostring gives the name.
--- Each probe of the policy is a field of its own: node.smtp.failed.
---@class Node
---@field name string
---@field address string
---@field priority integer   1 is the preferred primary
---@field transport "local"|"peer"|"ssh"|"winrm"|"ssh-powershell"  the last two: a Windows server
---@field is_controller boolean  the only controller runs on this node
---@field login_port? integer  of ssh or WinRM, if the configuration says which
---@field identity? string   the key file that <ssh> names
---@field index integer      in the group's order of preference, from 1
---@field state "unknown"|"Standby"|"Active"|"Degraded"|"FailingOver"|"FailingBack"
---@field state_why string
---@field state_for number   seconds in this state
---@field healthy boolean?       the policy's verdict; nil: can't say
---@field health_why string
---@field health_for number     seconds since the verdict last changed
---@field owns_group boolean      it owns the group
---@field running boolean?   result of the last status check; nil: can't say
---@field status_why string
---@field clear boolean        confirmed stopped: it does not serve, and nobody started anything there
---@field wanted "failover"|"failback"|nil  an alarm from outside, or its all-clear, wants this node to
---   take over; see `alerts` of the policy
---@field wanted_why string  the source and text of that alarm
---@field probes string[]    names of the policy's probes
---@field failed_probes string[]  names of those that have failed on this node; read-only
---@field [string] Observed
local Node = {}

--- Run a command on this node, through its transport. Waits. If the transport is "peer", the
--- node has its own Baton: nothing is run, and the result is unknown.
---@param request ExecRequest
---@return Result
function Node:exec(request) end

--- A floating address.
---@class Address
---@field cidr string        "10.9.0.100/24"
---@field ip string          "10.9.0.100"
---@field interface string?  on the nodes

--- A child of <resources>, or a <require>. An <address> with several ips is one element for each.
---@class Element
---@field tag string                        "unit"
---@field attributes table<string, string>
---@field settings table<string, string>    its <set> children
---@field hosts table<string, string>       the address of each <host> of a <fence>, by its name
---@field where string                      "FILE:LINE", for error messages

--- The group. Name, floating … ping hosts are known while the policy is loaded; the rest only
--- in verdicts, probes and actions.
---@class Group
---@field name string
---@field nodes Node[]        in order of preference
---@field active_node Node?        nil: nobody owns the group
---@field epoch integer       of the last grant
---@field paused boolean
---@field moves number[]      age in seconds of each recent unplanned move
---@field floating string?    the first floating address: "10.9.0.100/24"
---@field interface string?   for the first floating address, on the nodes
---@field addresses Address[]  all floating addresses
---@field share string?       path on the nodes
---@field gateway string?     pinged to find out if the controller is cut off
---@field peers boolean       there is a Baton on every node, and each looks after its own
---@field resources Element[] the children of <resources>, in start order
---@field requires Element[]  the <require> elements
---@field fences FenceElement[]  the <fence> elements
---@field ping_hosts string[]  "address:port" each
group = {}

--- The <set name= value=/> of the configuration. Values that look like a number or true/false are
--- converted; a name that is not set is nil.
---@type table<string, string|number|boolean>
param = {}

-- ---- The policy ------------------------------------------------------------------------

---@alias Health fun(node: Node): boolean?, string?
--- Third result: true if the node is unreachable (ssh failed); an action then ends at once.
---@alias StatusCheck fun(node: Node): boolean|Result|nil, string?, boolean?
---@alias Guard fun(node: Node, group: Group): boolean, string?, number?

--- One edge that the policy may propose. `when` returns true or false, the reason, and the seconds after
--- which it should be asked again although nothing was observed. An edge that the machine
--- does not have is refused when the policy is loaded.
---@class Transition
---@field from "Standby"
---@field to "FailingOver"|"FailingBack"
---@field when Guard

--- What is tried on a node before anything moves.
---@class Remediation
---@field name? string           name in the journal; the name of `run` if missing
---@field when fun(node: Node): boolean, string?
---@field run "restart"|Action|fun(node: Node): boolean?, string?  "restart", on the active node only: Baton stops
---   the resources back to the first broken one, and starts them again
---@field deadline? number       of "restart": seconds for each start (the resource's timeout)
---@field requirement? boolean   it repairs a requirement and starts no resource, so it also runs while one fails
---@field attempts? integer      within `within`; then the active node may be given up (2)
---@field within? number         seconds (60)
---@field on? "active"|"any"     "any": on the other nodes too ("active")

--- What an external monitoring system may trigger by reporting "down" or "all clear". An alarm skips the
--- waiting time of `active_unhealthy_for` and `preferred_healthy_for`; all other guards still apply,
--- and so do a pause and a hold.
---@class Alerts
---@field down? "nothing"|"failover"   away from the node that is reported down, if it is the active node;
---   an alarm that names no node refers to the active node ("nothing")
---@field clear? "nothing"|"failback"  to the preferred node, once it is healthy ("nothing")

---@class PolicySpec
---@field resources (Resource|Resource[])[]  started first to last, stopped last to first
---@field requires? table<string, Probe|Resource|false>  what a node needs before a start; a move does not touch it
---@field probes? table<string, Probe|false>  added to the default ones; false removes one. A name may not be that of
---   a field of Node
---@field warn_only? string[]           probes that the default health ignores
---@field health? Health                may this node serve? With a reason
---@field transitions? Transition[]     {}: the service never moves by itself
---@field remediation? (Remediation|function)[]  tried before a move; the module remediation makes the usual ones
---@field fence? Action[]               levels, mildest first, for a node that can't be confirmed stopped
---   They come before those of <fence>
---@field settings? table               the result of defaults.read, if the policy has settings of its own
---@field defaults? boolean             false: no default probes, remediation, transitions or fence, and a node is
---   healthy if all probes are ok (true)
---@field status_every? number          seconds between two status checks (the setting `every`)
---@field settle? number                seconds after start-up before anything is started (10)
---@field status_deadline? number         seconds for one look (5)
---@field status_fall? integer            failed looks in a row until an active node counts as not serving (3)
---@field alerts? Alerts                what an external alarm may trigger; if missing it is logged, and
---   moves nothing
---@field checks? Check[]               what must pass for the group to be ready
---@field cluster? Check[]              columns of `baton cluster`
---@field init? Step[]                  `baton init`: a fresh installation
---@field migrate? Step[]               `baton migrate`: an existing one
---@field clean? Step[]                 `baton migrate --clean`: remove what a migration has moved aside

--- Check the table. An unknown key or a wrong type is an error with file and line.
---@param spec PolicySpec
---@return PolicySpec
function policy(spec) end

-- ---- Probes ------------------------------------------------------------------------------

---@class Probe

---@class ProbeOptions
---@field every? number    seconds between two probes (2)
---@field timeout? number  seconds (1)
---@field patience? number seconds to wait for an answer once connected: tcp with `expect`, smtp, imap,
---   pop3, http. After that the probe fails at once, whatever `fall` is (30)
---@field fall? integer    failures (or unknowns) in a row that change the status (3)
---@field rise? integer    successes in a row that change the status (2)
---@field on? "all"|"active"|"others"  on which nodes; elsewhere it is "resting" ("all")
---@field via? "node"|"floating"  ask the first floating address, not the node's own ("node")

probe = {}

---@class TcpProbe : ProbeOptions
---@field port integer
---@field send? string    bytes to send first. The server must answer; without `expect`, any answer passes
---@field expect? string  what the server's first line must start with
---@field host? string    instead of the node's address
---@field tripwire? boolean|string  as in MailProbe

--- Connect, and read the first line if `expect` is given.
---@param spec TcpProbe
---@return Probe
function probe.tcp(spec) end

--- Does the node's sshd answer? The probe is a keepalive message on the connection that commands use, so
--- it needs no login and no process. Never probe sshd with probe.tcp: sshd locks out clients that don't log in.
--- A node that refuses the login passes, because it is alive. So does the controller's own machine.
---@param spec ProbeOptions
---@return Probe
function probe.ssh(spec) end

---@class PingProbe : ProbeOptions
---@field every? number    seconds between two pings (0.1)
---@field timeout? number  seconds, longer than the round trip (half of every)
---@field host? string     an address, instead of the node's

--- A heartbeat: an ICMP echo. If one is missed all other probes of the node run at once. A
--- active node that fails it answers nothing at all, so if there are fences it is fenced first, and
--- only asked to stop if they fail. A node that has never answered is unknown, not failed: a firewall
--- may drop pings. So is one that fails while the node answers another probe by TCP. A virtual server
--- may freeze for longer than 0.3 s while it is moved or snapshotted: take 0.5 or more there.
---@param spec PingProbe
---@return Probe
function probe.ping(spec) end

---@class MailProbe : ProbeOptions
---@field port? integer     the protocol's standard port if missing
---@field tls? "none"|"starttls"|"tls"  ("none")
---@field verify? boolean   check the certificate (false)
---@field ca_file? string   instead of the system's
---@field host? string      instead of the node's address
---@field tripwire? boolean|string  true: hold a connection to the active node open; when it ends, ask at
---   once, and every 2 ms, until `fall` failures in a row or one ok have settled it. A pid file
---   ("/run/x.pid"): if the node is this machine, as with a Baton on every node, do so when that
---   process ends (false)

--- Banner and EHLO; without TLS also whether the server has room for a mail: none is sent.
---@param spec MailProbe
---@return Probe
function probe.smtp(spec) end

--- Banner and CAPABILITY.
---@param spec MailProbe
---@return Probe
function probe.imap(spec) end

--- Banner and CAPA.
---@param spec MailProbe
---@return Probe
function probe.pop3(spec) end

---@class HttpProbe : ProbeOptions
---@field path? string     "/" if missing
---@field port? integer    the scheme's standard port if missing
---@field scheme? "http"|"https"  ("http")
---@field url? string      instead of path, port and scheme; the connection goes to the node
---@field host? string     instead of the node's address
---@field method? string   ("GET")
---@field expect? integer  the status wanted; any below 400 if missing
---@field match? string    what the body must contain
---@field verify? boolean  check the certificate (true)
---@field ca_file? string  instead of the system's
---@field headers? table<string, string>
---@field secret? string   name of a secret, sent as bearer token

---@param spec HttpProbe
---@return Probe
function probe.http(spec) end

---@class ExecProbe : ProbeOptions
---@field command string[]|fun(node: Node): string[]
---@field where? "node"|"controller"  ("node")
---@field input? string    on standard input
---@field env? table<string, string>      environment variables
---@field secrets? table<string, string>  more of them; each value is the name of a <secret>, masked in the output
---@field asks? string     what it asks, for the simulated world: "service:postfix.running"
---@field tripwire? string a pid file, as in MailProbe; on other machines it does nothing

--- Exit 0 is ok, any other is failed; an ssh error or a timeout is unknown.
---@param spec ExecProbe
---@return Probe
function probe.exec(spec) end

---@class AddressProbe : ProbeOptions
---@field address? string    "10.9.0.100/24"; all of the group's if missing
---@field interface? string  on the node; the group's if missing

--- Are the floating addresses on the node? A node that can't say is unknown, never failed.
---@param spec? AddressProbe
---@return Probe
function probe.address(spec) end

---@class ShareProbe : ProbeOptions
---@field path? string      the group's share if missing
---@field mounted? boolean  false: a directory that need not be a mount point itself (true)

--- Is the share mounted on the node and can it be written? With the setting `sudo`, root writes.
---@param spec? ShareProbe
---@return Probe
function probe.share(spec) end

---@class ClockProbe : ProbeOptions
---@field max_skew? number  seconds (2)

--- The node's clock against the controller's and another node's; `value` is the offset.
---@param spec? ClockProbe
---@return Probe
function probe.clock(spec) end

---@class CustomProbe : ProbeOptions
---@field run fun(node: Node): boolean|Result|nil, string?, number?  true, false or nil (can't say),
---   a detail, a value. May wait.
---@field pure? boolean  true: `run` changes no variable outside itself, so `health` and the guards
---   need not be evaluated again after each run (false)

---@param spec CustomProbe
---@return Probe
function probe.custom(spec) end

---@class AlertProbe
---@field expires? number  seconds after which the status becomes unknown again (86400)
---@field on? "all"|"active"|"others"  ("all")

--- What an external monitoring system reports about a node: failed after "down", ok after the all-clear. The probe
--- never runs; a report (`baton alert`, POST /v1/groups/GROUP/alerts) sets it at once. It is unknown until the
--- first report. An alarm that names no node refers to the active node at the time the alarm begins.
---@param spec AlertProbe
---@return Probe
function probe.alert(spec) end

-- ---- Actions -----------------------------------------------------------------------------

---@class Action

--- A fence level or a remediation.
--- An action succeeds when `run` returns nothing or true, and `look`, if there is one, then
--- says true (it is asked again until the deadline). It fails when `run` raises or returns
--- false, "why". nil, "why" means that the node is unreachable. If `look` says true at
--- first, the work is already done and `run` is not called.
---@class ActionSpec
---@field name string
---@field run? fun(node: Node): boolean|Result|nil, string?
---@field status? StatusCheck  has the action reached its goal?
---@field is_off? StatusCheck  of a fence: is the node off? It must not change anything (`status`)
---@field effect? string      what it changes, THING.VERB: "service:postfix.stop", "address.add".
---@field deadline? number    seconds for one attempt (10)
---@field attempts? integer   (1)
---@field retry? number       seconds between attempts (1)
---@field clients_only? boolean  a fence level that ends no writes. It counts only while the node's services are
---                           seen stopped, so never for a silent node

---@param spec ActionSpec
---@return Action
function action(spec) end

--- Run the administrator's programs in hooks/EVENT.d on the controller, with the node's facts.
---@param event string
---@return Action
function hook(event) end

-- ---- Set-up: what `baton preflight`, `cluster`, `init` and `migrate` ask and do --------------

---@class Check

--- One condition that must hold, in `checks`; or one column of `baton cluster`, in `cluster`, whose
--- detail is shown in the cell. Changes nothing, decides nothing. May wait.
---@class CheckSpec
---@field name string
---@field title? string    the condition: "the clocks are in step" (the name)
---@field run fun(node?: Node): boolean|Result|nil, string?, string?  passed? a detail; what to do.
---   nil: it could not be found out
---@field advice? string   what to do if the check fails and `run` gives no advice
---@field on? "each"|"group"  on each node, or once without one ("each")
---@field timeout? number  seconds (30)
---@field preflight_only? boolean  batond does not repeat it for the standby's readiness

---@param spec CheckSpec
---@return Check
function check(spec) end

---@class Step

--- One step of `baton init`, `baton migrate` or `baton migrate --clean`. It is safe to run twice: if `look` says true
--- it is done and nothing runs. `plan` says what would change, exactly, and changes nothing.
---@class StepSpec
---@field name string
---@field title? string     (the name)
---@field on? "group"|"each"|"primary"|"standbys"  "group": once, without a node ("group")
---@field status? fun(node?: Node, memo?: string): boolean|Result|nil, string?, string?  is it done? Asked in every
---   run, even if it was done before. Third: what `undo` must know, written down before `run` begins
---@field plan? fun(node?: Node): string[]  one line for each thing that would change
---@field run? fun(node?: Node, memo?: string): boolean|Result|nil, string?, string?  third: what `undo`
---   needs; `memo` comes from an earlier run that did not finish, or was not undone
---@field undo? fun(node?: Node, memo?: string): boolean|Result|nil, string?
---@field human? string     instructions for a manual step. `look` checks it when the person says it
---   is done; such a step has no `run`
---@field question? boolean `human` asks for a yes, and `look` only says whether none is needed
---@field deadline? number  seconds for run or undo (60)
---@field after? string     name of an earlier step that changes what `look` sees: if that one would
---   run, a dry run does not ask `look` but `plan`. Also, as soon as this step
---   has begun, that one is not checked again
---@field undo_until? string     name of a later step: if the run ends before that is done, this one is undone at
---   once, so that a service stays stopped no longer than needed
---@field unbroken? boolean       adjacent steps with this flag are not interrupted: once the first has begun, the run
---   finishes them all even if asked to stop. Between a stop and a start nobody would serve

---@param spec StepSpec
---@return Step
function step(spec) end

-- ---- Files of the service, changed as text: everything else in them stays byte for byte --------

--- True in baton-migrate, which alone runs `init`, `migrate` and `clean`, and has `rewriter` and `failover_config`.
--- A policy that builds its steps only then keeps their modules out of batond.
---@type boolean
migrating = false

--- Counts of a rewriting.
---@class Rewritten
---@field replaced integer   prefixes
---@field bytes_in integer
---@field bytes_out integer
---@field sha256_in string   hex
---@field sha256_out string
---@field drives string[]    if requested: the first 100 absolute paths ("D:\\Mail", "/srv/mail") that stay

---@class Rewriter
---@field feed fun(self: Rewriter, bytes: string): string?, string?  what comes out; nil and why
---@field finish fun(self: Rewriter): string?, Rewritten|string      the rest; nil and why

---@class RewriterSpec
---@field rules { from: string, to: string }[]
---@field format? "auto"|"xml"|"json"  ("auto")
---@field drives? "no"|"windows"|"linux"  ("no")

--- Rewrite path prefixes in an XML or JSON file that comes in pieces: whole path components, either
--- slash, any case, in text and attribute values, or strings. With `drives` it also names the
--- absolute paths, of Windows or Linux, that match no rule; a rule from a path to itself allows that path.
---@param spec RewriterSpec
---@return Rewriter
function rewriter(spec) end

---@class FailoverSettings
---@field SharedSystemFilesPath? string
---@field FailoverIPAddress? string
---@field IsEnabled? boolean

--- The three settings of a failoverConfig.xml, found by local name at any depth. nil and why if
--- it can't be read or has one of them twice.
---@param text string
---@return FailoverSettings?, string?
function failover_settings(text) end

--- The text with these settings, all else byte for byte. A setting that is missing is added at the
--- end of its root; "" becomes a whole new file. nil and why on failure.
---@param text string
---@param settings FailoverSettings
---@return string?, string?
function failover_config(text, settings) end

--- base64 with padding (RFC 4648, section 4).
---@param bytes string
---@return string
function to_base64(bytes) end

--- The text of a file in the library's folder "scripts", without the comment at its top and without its last line
--- feed. Only while the policy is loaded. Raises if there is no such file.
---@param name string  "dovecot/status.sh", "nlb/node.ps1" or "watcher/timer.pl"
---@return string
function script_file(name) end

--- The decoded bytes; nil and why if the text is not base64.
---@param text string
---@return string?, string?
function from_base64(text) end

-- ---- Calls that wait ---------------------------------------------------------------------

--- How a request ended. ok: yes. failed: it was asked and the answer is no. unknown: it could
--- not be asked (no route, ssh itself failed, a script that timed out).
---@class Result
---@field ok boolean
---@field failed boolean
---@field unknown boolean
---@field code integer    exit code, HTTP status or mail reply; -1: none
---@field latency number  seconds
---@field detail string   one sentence
---@field out string      standard output, or the body
---@field err string      standard error
---@field cut boolean     some of the output was discarded
---@field terminated boolean  the node has ended the command, up to a second before its timeout
---@field refused boolean tcp: the host is there, and nothing listens on that port

---@class ExecRequest
---@field command string[]    words, never a line; no shell interprets them
---@field node? Node          nil: on the controller
---@field host? string        instead of `node`: the name of a <host> of one of the group's fences
---@field input? string       on standard input
---@field env? table<string, string>      environment variables
---@field secrets? table<string, string>  more of them; each value is the name of a <secret>, masked in the output
---@field timeout? number     seconds (10)
---@field output_max? integer bytes kept of each stream: on a node the first of stdout, and the last of stderr
---@field effect? string      what it changes, for the simulated world: THING.VERB, where stop,
---   down, delete, remove and off take the thing down, and all other verbs bring it up.
---   "service:postfix.stop" is one service of the node, "service.stop" all. Of a command that runs
---   elsewhere, the node comes first: node.name .. ".service:postfix.stop"
---@field asks? string        what it asks, for the simulated world: "service:postfix.running", or
---   node.name .. ".service:postfix.running" if it runs elsewhere.
---   stopped, down and gone ask whether the thing is down, other verbs whether it is up
---@field fresh? boolean      log in anew, though a connection is open (false)
---@field urgent? boolean     it gets a session on the node before probes do, as a step does (false)
---@field share? boolean      on Windows: log in at the group's share first (false); `powershell.run` sets it
---@field housekeeping? boolean  it changes no resource, so a scenario does not count it as "a command" (false)
---@field confidential? boolean  input and output are a file's content, which `baton support` leaves out (false)
---@field progress? "rsync"|"robocopy"  the format of its progress output, for `baton migrate`

--- Run a program. Waits until it has ended and its output is closed: what it leaves running on a node
--- needs streams of its own, or the request times out (see remote.detached).
---@param request ExecRequest
---@return Result
function exec(request) end

---@class HttpRequest
---@field url string
---@field method? string      ("GET")
---@field body? string
---@field headers? table<string, string>
---@field expect? integer     the status wanted; any below 400 if missing
---@field match? string       what the body must contain
---@field connect_to? string  the host to connect to instead of the URL's
---@field verify? boolean     check the certificate (true)
---@field ca_file? string
---@field secret? string      name of a secret, sent as bearer token
---@field body_secret? string name of a secret that takes the place of each {{secret}} in the body,
---   escaped as JSON text is
---@field body_max? integer   bytes kept of the answer
---@field timeout? number     seconds (10)
---@field effect? string      what it changes, for the simulated world, as in ExecRequest
---@field asks? string        what it asks, likewise

--- Make an HTTP request. Waits.
---@param request HttpRequest
---@return Result
function http(request) end

---@class TcpRequest
---@field host string
---@field port integer
---@field expect? string   what the first line must start with
---@field timeout? number  seconds (10)

--- Connect. Waits.
---@param request TcpRequest
---@return Result
function tcp(request) end

---@class SshRequest
---@field node Node|string
---@field timeout? number   seconds (1)
---@field patience? number  seconds for a login, once the node has accepted the connection (0)

--- Ask whether a node's sshd answers, as probe.ssh does. Waits.
---@param request SshRequest
---@return Result
function ssh(request) end

---@class MailRequest
---@field proto "smtp"|"imap"|"pop3"
---@field host string
---@field port? integer
---@field tls? "none"|"starttls"|"tls"  ("none")
---@field verify? boolean
---@field ca_file? string
---@field timeout? number  seconds (10)

--- An ICMP echo to an address. Waits.
---@param request { host: string, timeout?: number }  seconds (1)
---@return Result
function ping(request) end

--- Banner and greeting of a mail server. Waits.
---@param request MailRequest
---@return Result
function mail(request) end

---@class AddressRequest
---@field op "add"|"delete"|"present"|"announce"|"unique"  unique fails if another machine answers for the address;
---   `out` is then its MAC address
---@field node Node          any but a Windows one
---@field interface? string  the group's if missing
---@field address? string    the group's first floating address if missing
---@field label? string      of an IPv4 address that is added: "eth0:mail"
---@field timeout? number    seconds (10)

--- A floating address on a node: by the daemon itself if the transport is local, else by the
--- node's `ip`, which is kept running, so that a request takes one round trip. Waits.
---@param request AddressRequest
---@return Result
function address(request) end

--- Waits.
---@param seconds number
function sleep(seconds) end

--- Run functions side by side; goes on when all have ended. Waits.
---@param ... fun()
function parallel(...) end

---@class RetrySpec
---@field attempts? integer  (3)
---@field pause? number      seconds between attempts (1)
---@field run fun(): any, string?

--- Call `run` until it does not raise and does not return false, nil with a reason, or a
--- result that is not ok. What the last attempt returned or raised is passed on. Waits.
---@param spec RetrySpec
---@return any ...
function retry(spec) end

--- The results of f(…), or nil and "timed out after N s" after it was stopped. Waits.
---@param seconds number
---@param f function
---@param ... any  arguments for f
function deadline(seconds, f, ...) end

-- ---- Time, chance, words -----------------------------------------------------------------

--- Seconds of a clock that never jumps.
---@return number
function now() end

--- Seconds since 1970 (UTC), for people and for hours of the day.
---@return number
function wall() end

--- As math.random, but repeatable in simulations.
---@param m? integer
---@param n? integer
---@return number
function random(m, n) end

--- A line in the log: log(text), or log(level, text).
---@param level "debug"|"info"|"warning"|"alert"|string  the level, or the text ("info" then)
---@param text? string
function log(level, text) end

--- A secret of the configuration, for `secret=` of http; its value is never seen here.
---@param name string
---@return string
function secret(name) end

-- ---- Guards: `require "guards"` and `require "damping"`, or by name alone -----------------------------

--- Nobody owns the group, or its active node has been unhealthy for `s` seconds.
---@param s number
---@return Guard
function active_unhealthy_for(s) end

--- The node is preferred over the active node and has been fit and standing by for `s` seconds.
---@param s number
---@return Guard
function preferred_healthy_for(s) end

--- An all-clear from outside wants a failback to the node, and it is healthy: for a policy that moves back
--- only then. See `alerts` of the policy.
---@return Guard
function all_clear() end

--- All of the guards are true.
---@param ... Guard
---@return Guard
function all(...) end

--- At least one of the guards is true.
---@param ... Guard
---@return Guard
function any(...) end

--- The guard is false.
---@param guard Guard
---@return Guard
function negate(guard) end

--- Fewer than `moves` unplanned moves within `within` seconds.
---@param spec { moves: integer, within: number }
---@return Guard
function not_flapping(spec) end

--- Each unplanned move counts 1 and fades by half every `half_life` seconds; the sum is below
--- `limit`.
---@param spec { limit: number, half_life: number }
---@return Guard
function damped(spec) end

--- A criterion for `health`: unhealthy above `worse`, healthy again only below `better`.
---@param spec { probe: string, field?: "value"|"latency", better: number, worse: number }
---@return fun(node: Node): boolean, string
function hysteresis(spec) end

--- The last unplanned move was at least `s` seconds ago.
---@param s number
---@return Guard
function grace(s) end

--- The time is within these hours: from = "22:00", to = "04:00", days = { "sat" }, utc_offset = 1.
---@param spec { from: string, to: string, days?: string[], utc_offset?: number }
---@return Guard
function within_hours(spec) end

--- A move would help: false if the active node's only fault also affects this node.
---@param spec { shared: string[], own: string[], way?: string[], taken?: { probe: string, explains: string[] } }
---@return Guard
function better_place(spec) end

--- The controller is not the one that is cut off, by the probe of that name ("uplink").
---@param name? string
---@return Guard
function not_isolated(name) end
