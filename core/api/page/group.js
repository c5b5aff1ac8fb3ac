// The page of one group: its headline, problems, servers, availability and incidents. The details are folded.

import { create_chart_box } from "./chart.js";
import { create_owner_icon, capitalize, el, create_icon, format_time, format_duration, format_elapsed } from "./dom.js";
import { render_state_machine } from "./machine.js";
import { render_history_rows } from "./history.js";
import { render_recent_incidents } from "./incidents.js";
import { render_problems } from "./problems.js";
import { describe_resume, get_headline, format_node_state, sign, format_step } from "./words.js";

const render_button = (what, label, more) => el("button", { type: "button", "data-do": what, ...more }, label);
const render_section = (title, key, ...children) =>
    el("section", { "data-key": key, "aria-labelledby": key + "-title" }, el("h2", { id: key + "-title" }, title), children);

// Returns true if a move to the node would be accepted, at least with force.
export const can_take_over = node => !node.maintenance && node.answers;

// Returns the group's commands, each with the reason why it is unavailable, if any. batond has the final decision.
export function list_commands(group) {
    const owner = group.nodes.find(node => node.name === group.active_node);
    const others = group.nodes.filter(node => node !== owner);
    const unseen = group.blocked?.name === "unconfirmed" && group.nodes.find(node => node.name === group.blocked.node && node.status === "unknown");
    const busy = group.move ? "a move is under way" : group.shadow ? "batond is in shadow mode"
        : group.stopped ? "the service is stopped" : group.paused ? "the service is paused" : group.phase === "settling" && !group.blocked ? "Baton has just started"
        : unseen ? `${unseen.name} may still serve`
        : group.blocked && !["unconfirmed", "ask"].includes(group.blocked.name) ? "Baton waits for your decision" : null;
    const better = owner ? others.filter(node => node.priority < owner.priority).sort((a, b) => a.priority - b.priority) : [];
    return {
        failover: { noun: "failover", label: owner ? "Fail over…" : "Start…", no: busy ?? (!others.length ? "there is no other server"
            : others.every(node => node.maintenance) ? "every other server is in maintenance"
            : others.some(can_take_over) ? null : "no other server can be reached") },
        failback: {
            noun: "failback", label: "Fail back…",
            no: busy ?? (!owner ? "there is no active node" : !better.length ? `${owner.name} is the preferred server`
                : better.some(node => node.healthy === "yes") ? null : `${better[0].name} is unhealthy`),
        },
        drill: { noun: "drill", label: "Drill…", no: busy ?? (owner?.state !== "Active" ? "no server is Active"
            : others.some(node => node.healthy === "yes") ? null : "no other server is healthy") },
        pause: group.paused || group.stopped ? null : { noun: "pause", label: "Pause…", no: group.shadow ? "batond is in shadow mode"
            : group.blocked?.name === "frozen" ? "Baton waits for your decision" : null },
        resume: group.paused ? { label: "Resume…", no: null } : null,
        start: group.stopped ? { label: "Start…", no: null } : null,
    };
}

function render_command_bar(group, me, lost) {
    if (me.role !== "operator") return el("p.detail", { "data-key": "commands" }, "As an observer, you can change nothing.");
    const available = Object.entries(list_commands(group)).filter(([, command]) => command && !command.no);
    return el("div.buttons", { "data-key": "commands" },
        available.map(([what, command]) => render_button(what, command.label, { "data-key": what, disabled: Boolean(lost) })));
}

function describe_unavailable_commands(group) {
    const nouns_by_reason = new Map();
    for (const { no, noun } of Object.values(list_commands(group)).filter(command => command?.no))
        nouns_by_reason.set(no, [...(nouns_by_reason.get(no) ?? []), noun]);
    return [...nouns_by_reason].map(([reason, nouns]) => `No ${nouns.join(", ").replace(/, (?=\w+$)/, " or ")} now: ${reason}.`).join(" ");
}

// Removes the command-line advice from a message, because the page has buttons instead.
const strip_command_advice = text => text.replace(/[;.][^;.]*\bbaton [a-z].*$/, "");

function render_planned_drill(group, me) {
    const drill = group.drill?.planned;
    return drill && el("div.note.move", { "data-key": "planned" },
        el("p", null, el("b", null, `A drill is planned for ${format_time(Date.parse(drill.at))}. `), drill.why),
        me.role === "operator" && el("div.buttons", null, render_button("cancel", "Cancel the drill…")));
}

function describe_maintenance({ maintenance, maintenance_since, maintenance_until }) {
    const until = maintenance_until ? `, until ${format_time(Date.parse(maintenance_until))}` : "";
    return `Since ${format_time(Date.parse(maintenance_since))}${until}: ${maintenance}`;
}

function render_maintenance_buttons(group, node, me, lost) {
    const more = { class: "quiet", "data-node": node.name, disabled: Boolean(lost) };
    if (can_begin_maintenance(group, node, me))
        return render_button("maintenance", "Maintenance…", { ...more, "aria-label": `Maintenance of ${node.name}…` });
    if (!node.maintenance || !can_change_maintenance(group, me)) return null;
    return [render_button("maintenance-end", "End maintenance…", more),
        render_button("maintenance-until", node.maintenance_until ? "Change its end…" : "Set an end…", more)];
}

const can_change_maintenance = (group, me) => me.role === "operator" && !group.shadow;

// The active node can enter maintenance only if the service can move to another node.
const can_begin_maintenance = (group, node, me) => can_change_maintenance(group, me) && !node.maintenance && !group.move
    && (!node.owns_group || (!list_commands(group).failover.no && group.nodes.some(other => other !== node && other.healthy === "yes")));

// Renders the answers that an operator can give to a blocked group.
function render_answers(group, me, lost) {
    if (me.role !== "operator" || !group.blocked || !describe_resume(group)) return null;
    const node = group.nodes.find(one => one.name === group.blocked.node), disabled = Boolean(lost);
    return el("div.buttons", { "data-key": "answers" },
        node && node.status !== "running"
            && render_button("confirm-stopped", `${node.name} is off…`, { "data-node": node.name, class: "main", disabled }),
        render_button("resume", group.blocked.name === "unconfirmed" ? "Check again…" : "Resume…", { disabled }));
}

const step_sign = { done: "ok", failed: "fail", running: "move", recording: "move", resting: "move", skipped: "idle" };

export function render_steps(move) {
    return el("ol.steps", null, move.steps.map(step => el("li." + step.status, null,
        create_icon(step_sign[step.status] ?? "idle"),
        el("span", null, format_step(step), el("span.unseen", null, `: ${step.status}`),
            step.attempt > 1 && el("span.soft", null, ` attempt ${step.attempt} of ${step.attempts}`),
            step.status === "failed" && step.detail && el("span.detail", null, step.detail)),
        el("span.number", null, step.status === "running" ? format_duration(Math.floor((Date.now() - step.began) / 1000) * 1000)
            : step.took_ms >= 1 ? format_elapsed(step.took_ms) : ""))));
}

export const format_move_title = move => move.kind === "evict" ? `Stop on ${move.target}`
    : `${capitalize(move.kind)}${move.from && move.from !== move.target ? ` from ${move.from}` : ""} to ${move.target}`;

function render_move(move) {
    if (!move) return null;
    return render_section(move.ended ? "Last move" : "Moving now", "move",
        el("p", null, format_move_title(move), move.ended ? el("span.soft", null, `, ${format_time(move.at)}`) : "",
            move.why && el("span.detail", null, move.why)),
        render_steps(move),
        move.ended && el("p." + (move.ended.ok ? "good" : "bad"), null, create_icon(move.ended.ok ? "ok" : "fail"), " ", move.ended.text));
}

// A pass of a probe that runs rarely says nothing about a server that has stopped answering.
const is_dead = node => node.status === "unknown" && !node.answers;

function render_probe(group, node, one) {
    const old = one.status === "ok" && is_dead(node), state = old ? "unknown" : one.status;
    return el("li.probe." + state, { "data-key": one.name }, create_icon(state),
        el("span.name", null, one.name, el("span.unseen", null, `: ${state}`)),
        create_chart_box(group.name, node.name, one.name),
        el("span.number", null, old || !one.latency_us ? "" : format_elapsed(one.latency_us / 1000)),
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
        folded.length > 0 && el("details", { "data-key": "folded" },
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
        old && node.clear ? "confirmed stopped" : old ? `was ${one.state}` : settled || one.began == null ? one.state : `${one.state} for ${format_duration(Date.now() - one.began).replaceAll(" ", "\u00a0")}`,
        (!settled || one.condition === "failed") && el("span.detail", null, one.reason));
}

// Renders a row for each resource and a column for each node. Every node lists the same resources, in start order.
const render_resources = ({ nodes }) => nodes[0].resources.length > 0 &&
    el("section.resources", { "data-key": "resources", "aria-label": "Resources", tabindex: 0 }, el("table", null,
        el("thead", null, el("tr", null, el("th", { scope: "col" }, el("h2", null, "Resources"), " ", el("span.kind", null, "in start order")),
            nodes.map(node => el("th", { scope: "col" }, node.owns_group && create_owner_icon(), node.name)))),
        el("tbody", null, nodes[0].resources.map(({ name, kind }, i) => el("tr", null,
            el("th", { scope: "row" }, name, " ", el("span.kind", null, kind)), nodes.map(node => render_resource_cell(node, node.resources[i])))))));

const render_current_wait = ({ waiting: wait }) => wait && Date.now() - wait.began >= 2000 && el("div.note.move", { "data-key": "waiting" },
    el("p", null, el("b", null, `Waiting for “${wait.what}” on ${wait.node}, for ${format_duration(Date.now() - wait.began)}. `),
        wait.due && wait.due > Date.now() && `Timeout in ${format_duration(wait.due - Date.now())}.`, wait.detail && el("span.detail", null, wait.detail)));

function render_node(group, node, me, lost) {
    const look = sign[node.state] ?? "unknown";
    return el("article.node", { "data-key": node.name },
        el("h3", null, node.owns_group && create_owner_icon(), node.name, el("span.address", null, " ", node.address)),
        el("p", null, el("span.state." + look, null, create_icon(look), format_node_state(node)),
            el("span.number.soft", null, ` for ${format_duration(Math.max(1000, Date.now() - node.began))}`)),
        el("div.probes", null, node.maintenance && el("p", null, describe_maintenance(node)), render_probes(group, node)),
        el("div.actions", null, render_maintenance_buttons(group, node, me, lost)));
}

function render_transition_reasons(group) {
    return render_section("Why does it not move?", "why", el("ul.why", null, group.why.map(why => {
        const wants = why.wants === "yes" && !why.illegal;
        return el("li", null, create_icon(wants ? "move" : "idle"), el("span", null,
            el("b", null, `${why.node} ${why.to === "FailingBack" ? "takes it back" : "takes over"}: ${wants ? "yes" : "no"}. `),
            why.reason, ".", why.illegal && !group.blocked && ` Not allowed now: ${strip_command_advice(why.illegal)}.`,
            why.again_in_ms != null && el("span.soft", null, ` Checked again in ${format_duration(why.again_in_ms)}.`)));
    })), el("p.detail", null, describe_unavailable_commands(group)));
}

function render_check({ outcome: result, skipped, title, node, detail, advice }) {
    const outcome = skipped ? "unknown" : result;
    return el("li", null, create_icon(outcome), el("details", null,
        el("summary", null, capitalize(title), node && ` (${node})`, el("span.unseen", null, `: ${outcome}`)),
        el("p.detail", null, detail), outcome !== "ok" && advice && el("p.detail", null, advice)));
}

// Lists the last result of each check. Only the headline says whether a server is ready.
function render_checks(group) {
    const checks = group.readiness?.checks ?? [];
    const passed = checks.filter(check => check.outcome === "ok" && !check.skipped);
    return checks.length > 0 && render_section("Last preflight checks", "checks",
        el("ul.why", null, checks.filter(check => !passed.includes(check)).map(render_check)),
        passed.length > 0 && el("details", null, el("summary.soft", null, `${passed.length} passed`), el("ul.why", null, passed.map(render_check))));
}

const render_recent_events = (group, rows) => rows && render_section("Recent events", "lately", render_history_rows(rows.slice(0, 8)),
    el("p", null, el("a", { href: `#/history?group=${encodeURIComponent(group.name)}` }, "Search all events")));

// The resources are a detail while the service works. In an outage they show how far it has started.
const is_critical = group => group.problems.some(problem => problem.severity === "critical");

function render_details({ group, move, machine, rows }) {
    const taken = rows?.find(row => row.kind === "transition" && Date.now() - row.wall_ms < 20000);
    const advice = group.problems.filter(problem => problem.severity === "advice");
    return el("details.more", { "data-key": "details" }, el("summary", null, "Details", advice.length > 0 && " and advice"),
        render_problems(advice, "advice"),
        !is_critical(group) && render_resources(group),
        el("div.columns", { "data-key": "columns" },
            el("div", null, render_transition_reasons(group), move?.ended && render_move(move), render_recent_events(group, rows)),
            el("div", null, render_checks(group), machine && render_section("State diagram", "machine", render_state_machine(machine, group, taken)))));
}

// Renders the headline, without the sentences that follow it as `problems`.
function render_headline(group, problems, commands) {
    const { level, line, text } = get_headline(group);
    const rest = problems.reduce((left, { cause }) => left.replace(cause, ""), text).trim();
    const limit = level === "ok" && group.problems.find(({ code }) => code === "no-fence");
    const addresses = (group.addresses ?? []).map(one => one.split("/")[0]).join(", ");
    return el("section.verdict." + level, { "data-key": "verdict" }, create_icon(level),
        el("div.sentence", null,
            el("h1", null, group.name, el("span.address", null, " ", addresses)),
            el("p.line", { "aria-live": "polite" }, el("b", null, line, "."), " ", rest),
            limit && el("p.soft", null, limit.cause)),
        commands);
}

// Returns the blocks of the page. `known` is the state of app.js, with the group's running or last `move`.
export function render_group_page(known) {
    const { group, me, lost, move } = known;
    const problems = group.problems.filter(({ code, severity }) => severity !== "advice" && code !== "moving"); // a move shows its steps
    const notes = [render_problems(problems, "problems"), render_answers(group, me, lost), render_problems(known.problems, "daemon")];
    if (group.unknown_why || group.nodes.length === 0) return [render_headline(group, problems), notes];
    return [
        render_headline(group, problems, render_command_bar(group, me, lost)),
        notes,
        render_current_wait(group),
        render_planned_drill(group, me),
        group.move && !move?.ended && render_move(move),
        is_critical(group) && render_resources(group),
        el("section.servers", { "data-key": "servers" }, el("h2.unseen", null, "Servers"), group.nodes.map(node => render_node(group, node, me, lost))),
        render_recent_incidents(group.name),
        render_details(known),
    ];
}
