// The page of one group: its headline, problems, servers, availability and incidents. The details are folded.

import { strip_advice } from "./advice.js";
import { ApiError, get_json } from "./api.js";
import { load, mark_changed } from "./cache.js";
import { create_chart_box } from "./chart.js";
import { list_obstacles, render_command_button } from "./commands.js";
import { create_owner_icon, el, create_icon, format_time } from "./dom.js";
import { render_state_machine } from "./machine.js";
import { render_days } from "./history.js";
import { render_recent_incidents } from "./incidents.js";
import { render_fold } from "./place.js";
import { render_checks, render_problems } from "./problems.js";
import { find_move, is_drilling, render_drill, render_move, render_move_end } from "./progress.js";
import { describe_resume, get_headline, format_node_state, kinds, sign } from "./words.js";

const VERDICT_MS = 15 * 60e3; // how long a drill's verdict stays at the top

// Fetches the group's status and its newest rows of the history. The status is shown even without those.
async function fetch_group(name, before) {
    const kind = kinds.get("Main events").replace("outage,", ""); // outages cost a replay of the journal
    const keep_rows = error => (error instanceof ApiError ? { rows: [...before?.rows ?? []].reverse() } : Promise.reject(error));
    const [status, { rows }] = await Promise.all([get_json("groups/" + name), get_json("history", { group: name, kind, limit: 60 }).catch(keep_rows)]);
    if (before && rows.at(-1)?.id !== before.rows[0]?.id) mark_changed(); // a group of another controller sends no events
    return { ...status, rows: rows.reverse() };
}

// The durations in the status advance without an event. A request for another controller's group passes through etcd.
function choose_age({ group, controllers }) {
    const is_local = !controllers || group.controller === controllers.self;
    const is_busy = group.move || group.headline.busy;
    return is_busy || (is_local && group.headline.level === "critical") ? 900 : 5000;
}

export const load_group = name => load("groups/" + name, before => fetch_group(name, before), 0, choose_age);

const render_section = (title, key, ...children) =>
    el("section", { "data-key": key, "aria-labelledby": key + "-title" }, el("h2", { id: key + "-title" }, title), children);

function render_command_bar(shown) {
    const { group } = shown, can_resume = group.paused || (group.blocked && describe_resume(group));
    if (!shown.may_act) return el("p.detail", { "data-key": "commands" }, "As an observer, you can change nothing.");
    const available = Object.entries(list_obstacles(group)).filter(([, obstacle]) => !obstacle);
    return el("div.buttons", { "data-key": "commands" },
        can_resume && render_command_button(shown, "resume", { label: group.paused || group.blocked.name !== "unconfirmed" ? "Resume" : "Check again" }),
        group.stopped && render_command_button(shown, "start"),
        available.map(([what]) => render_command_button(shown, what)));
}

const render_rare_commands = shown => shown.may_act && el("div.buttons", { "data-key": "rare" },
    shown.group.readiness && render_command_button(shown, "preflight"),
    shown.group.addresses.length > 0 && shown.group.active_node && render_command_button(shown, "announce"),
    render_command_button(shown, "reload"));

function describe_unavailable_commands(group) {
    const names_by_reason = new Map();
    for (const [name, reason] of Object.entries(list_obstacles(group)))
        if (reason) names_by_reason.set(reason, [...(names_by_reason.get(reason) ?? []), name]);
    return [...names_by_reason].map(([reason, names]) => `No ${names.join(", ").replace(/, (?=\w+$)/, " or ")} now: ${reason}.`).join(" ");
}

function render_planned_drill(shown) {
    const drill = shown.group.drill.planned;
    return drill && el("div.note", { "data-key": "planned" },
        el("p", null, el("b", null, `A drill is planned for ${format_time(Date.parse(drill.at))}`), ", ", drill.why.replace(/^\S+Z /, "")),
        shown.may_act && el("div.buttons", null, render_command_button(shown, "cancel")));
}

const render_alarms = shown => shown.group.alerts.firing.map(({ node, name, by }) => el("p.note.advice", { "data-key": `alarm ${node} ${name}` },
    el("b", null, "An alarm", name && ` “${name}”`, node && ` about ${node}`, " is open. "), `It is from ${by}. `,
    render_command_button(shown, "alerts", { node, item: name || null })));

function describe_maintenance({ maintenance, maintenance_since, maintenance_until }) {
    const until = maintenance_until ? `, until ${format_time(Date.parse(maintenance_until))}` : "";
    return `Since ${format_time(Date.parse(maintenance_since))}${until}: ${maintenance}`;
}

function render_node_buttons(shown, node) {
    const { group } = shown;
    const render_button = (what, label) => render_command_button(shown, what, { node: node.name, label },
        { class: "quiet", "aria-label": `${label}: ${node.name}` });
    // The active node can enter maintenance only if the service can move to another node.
    const can_leave = !node.owns_group || (!list_obstacles(group).failover && group.nodes.some(other => other !== node && other.healthy === "yes"));
    return !group.shadow && [
        !node.clear && node.status === "unknown" && render_button("confirm-stopped", "It is off"),
        !node.maintenance && !group.move && can_leave && render_button("maintenance", "Maintenance"),
        node.maintenance && render_button("maintenance-end", "End maintenance"),
        node.maintenance && render_button("maintenance-until", node.maintenance_until ? "Change its end" : "Set an end"),
    ];
}

// A pass of a probe that runs rarely says nothing about a server that has stopped answering.
const is_dead = node => node.status === "unknown" && !node.answers;

function render_probe(group, node, one) {
    const old = one.status === "ok" && is_dead(node), state = old ? "unknown" : one.status;
    return el("li.probe." + state, { "data-key": one.name }, create_icon(state),
        el("span.name", null, one.name, el("span.unseen", null, `: ${state}`)),
        create_chart_box(group.name, node.name, one.name),
        el("span.number", null, !old && one.latency_us > 0 && one.latency_text),
        el("span.detail", null, `Tests that ${one.tests}.`),
        !is_passing(one) && el("span.detail.result", null, one.detail));
}

const is_passing = probe => probe.status === "ok" && !probe.warning;

function summarize_probes(node, probes) {
    if (is_dead(node)) return "No answer";
    const passing = probes.filter(is_passing).length, others = probes.length - passing;
    if (passing === 0) return others === 1 ? "1 probe has no result" : `${others} probes have no result`;
    const text = passing === 1 ? "1 probe passes" : `${passing} probes pass`;
    return others > 0 ? `${text}, ${others} without a result` : text;
}

// Shows the probes that fail or warn, and folds the others into one line. All probes of a dead server say the same.
function render_probes(group, node) {
    const probes = node.probes.filter(one => !one.resting);
    const failing = is_dead(node) ? [] : probes.filter(one => one.status === "fail" || one.warning);
    const folded = probes.filter(one => !failing.includes(one));
    const render_list = list => el("ul", { "data-key": "list" }, list.map(one => render_probe(group, node, one)));
    return [
        failing.length > 0 && render_list(failing),
        folded.length > 0 && render_fold("probes " + node.name,
            el("summary", null, summarize_probes(node, folded)),
            render_list(folded),
            el("p.detail", null, "Lines: how long each probe took in the last 10 minutes. Bars: failures.")),
    ];
}

const resource_sign = { running: "ok", stopped: "idle", pending: "idle", starting: "move", stopping: "move", failed: "fail" };

// Renders the state of one resource on one node. An unreachable node keeps the last known states, until
// a fence or an operator has confirmed that it is stopped.
function render_resource_cell(node, one) {
    const old = one.state !== "unknown" && is_dead(node);
    const settled = one.state === "running" || one.state === "stopped", sign = (!old && resource_sign[one.state]) || "unknown";
    return el("td." + sign, null, create_icon(sign),
        old && node.clear ? "confirmed stopped" : old ? `was ${one.state}` : settled || !one.for_text ? one.state : `${one.state} for ${one.for_text.replaceAll(" ", "\u00a0")}`,
        (!settled || one.condition === "failed") && el("span.detail", null, one.reason));
}

// Renders a row for each resource and a column for each node. Every node lists the same resources, in start order.
const render_resources = ({ nodes }) => nodes[0].resources.length > 0 &&
    el("section.resources", { "data-key": "resources", "aria-label": "Resources", tabindex: 0 }, el("table", null,
        el("thead", null, el("tr", null, el("th", { scope: "col" }, el("h2", null, "Resources"), " ", el("span.kind", null, "in start order")),
            nodes.map(node => el("th", { scope: "col" }, node.owns_group && create_owner_icon(), node.name)))),
        el("tbody", null, nodes[0].resources.map(({ name, kind }, i) => el("tr", null,
            el("th", { scope: "row" }, name, " ", el("span.kind", null, kind)), nodes.map(node => render_resource_cell(node, node.resources[i])))))));

const render_current_wait = ({ waiting: wait }) => wait?.for_ms >= 2000 && el("div.note", { "data-key": "waiting" },
    el("p", null, el("b", null, `Waiting for “${wait.what}” on ${wait.node}, for ${wait.for_text}. `),
        wait.due_in_text && `Timeout in ${wait.due_in_text}.`, wait.detail && el("span.detail", null, wait.detail)));

const render_next = ({ next }) => next && el("p.note", { "data-key": "next" }, el("b", null, "What happens next: "), next);

function render_node(shown, node) {
    const look = sign[node.state] ?? "unknown";
    return el("article.node", { "data-key": node.name },
        el("h3", null, node.owns_group && create_owner_icon(), node.name, el("span.address", null, " ", node.address)),
        el("p", null, el("span.state." + look, null, create_icon(look), format_node_state(node)),
            node.for_ms >= 1000 && el("span.number.soft", null, ` for ${node.for_text}`)),
        el("div.probes", null, node.maintenance && el("p", null, describe_maintenance(node)), render_probes(shown.group, node)),
        el("div.actions", null, render_node_buttons(shown, node)));
}

function render_transition_reasons(group) {
    return render_section("Why does it not move?", "why", el("ul.why", null, group.why.map(why => {
        const wants = why.wants === "yes" && !why.illegal;
        return el("li", null, create_icon(wants ? "move" : "idle"), el("span", null,
            el("b", null, `${why.node} ${why.to === "FailingBack" ? "takes it back" : "takes over"}: ${wants ? "yes" : "no"}. `),
            why.reason, ".", why.illegal && !group.blocked && ` Not allowed now: ${strip_advice(why.illegal)}.`,
            why.hold && el("span.soft", null, ` Hold: ${why.hold}.`),
            why.again_in_ms != null && el("span.soft", null, ` Checked again in ${why.again_in_text}.`)));
    })), el("p.detail", null, describe_unavailable_commands(group)));
}

const render_recent_events = ({ group, rows }) => render_section("Recent events", "lately", render_days(rows.slice(0, 8)),
    el("p", null, el("a", { href: "#/history?group=" + group.name }, "Search all events")));

// The resources are a detail while the service works. In an outage they show how far it has started.
const is_critical = group => group.problems.some(problem => problem.severity === "critical");

const has_recent_drill = group => is_drilling(group) || group.drill.last?.for_ms < VERDICT_MS;

function render_details(shown) {
    const { group, rows } = shown, move = find_move(shown);
    const machine = load("machine", () => get_json("machine"), Infinity, () => Infinity).data?.machine;
    const taken = rows.find(row => row.kind === "transition" && Date.now() - row.wall_ms < 20000);
    const advice = group.problems.filter(problem => problem.severity === "advice");
    return render_fold("details", el("summary", null, "Details", advice.length > 0 && " and advice"),
        render_problems(advice, "advice", shown),
        render_rare_commands(shown),
        !is_critical(group) && render_resources(group),
        el("div.columns", { "data-key": "columns" },
            el("div", null, render_transition_reasons(group),
                move?.end && render_section("Last move", "move", render_move(move), render_move_end(move.end)),
                group.drill.last && !has_recent_drill(group) && render_section("Last drill", "drill", render_drill(group)),
                render_recent_events(shown)),
            el("div", null, group.readiness && render_section("Last preflight checks", "checks", render_checks(shown)),
                machine && render_section("State diagram", "machine", render_state_machine(machine, group, taken)))));
}

// Renders the headline, without the sentences that follow it as `problems`.
function render_headline(group, problems, commands) {
    const { level, line, text } = get_headline(group);
    const rest = [...problems.map(({ cause }) => cause), group.next ?? ""].reduce((left, told) => left.replace(told, ""), text).trim();
    const limit = level === "ok" && group.problems.find(({ code }) => code === "no-fence");
    const addresses = (group.addresses ?? []).map(one => one.split("/")[0]).join(", ");
    return el("section.verdict." + level, { "data-key": "verdict" }, create_icon(level),
        el("div.sentence", null,
            el("h1", null, group.name, el("span.address", null, " ", addresses)),
            el("p.line", { "aria-live": "polite" }, el("b", null, line, "."), " ", rest),
            limit && el("p.soft", null, limit.cause)),
        commands);
}

// Returns the blocks of the page. `shown` is the result of load_group, with `may_act` and `lost`.
export function render_group_page(shown) {
    const { group } = shown;
    const problems = group.problems.filter(({ code, severity }) => severity !== "advice" && !["moving", "drill"].includes(code)); // those show their steps
    const notes = [render_problems(problems, "problems", shown), render_next(group), render_problems(shown.problems, "daemon")];
    if (group.unknown_why || group.nodes.length === 0) return [render_headline(group, problems), notes];
    return [
        render_headline(group, problems, render_command_bar(shown)),
        notes,
        render_current_wait(group),
        render_alarms(shown),
        render_planned_drill(shown),
        has_recent_drill(group) && render_section("Drill", "drill", render_drill(group)),
        group.move && render_section("Moving now", "move", render_move(group.move)),
        is_critical(group) && render_resources(group),
        el("section.servers", { "data-key": "servers" }, el("h2.unseen", null, "Servers"), group.nodes.map(node => render_node(shown, node))),
        render_recent_incidents(group.name),
        render_details(shown),
    ];
}
