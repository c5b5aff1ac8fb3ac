// The page of one group: its headline, the reason for an outage, its resources, then the details.

import { create_chart_box } from "./chart.js";
import { create_owner_icon, capitalize, el, create_icon, format_time, format_duration, format_elapsed } from "./dom.js";
import { render_state_machine } from "./machine.js";
import { render_history_rows } from "./history.js";
import { get_blocked_advice, get_headline, strip_command_verb, format_node_state, sign, format_step } from "./words.js";

const render_button = (what, label, more) => el("button", { type: "button", "data-do": what, ...more }, label);
const render_section = (title, key, ...children) =>
    el("section", { "data-key": key, "aria-labelledby": key + "-title" }, el("h2", { id: key + "-title" }, title), children);
const render_collapsible_section = (title, key, ...children) =>
    el("section", { "data-key": key }, el("details.collapsible", null, el("summary", null, el("h2", null, title)), children));

// Returns true if a move to the node would be accepted, at least with force.
export const can_take_over = node => !node.maintenance && node.answers && node.alive !== false;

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
    if (me.role !== "operator")
        return el("p.soft", { "data-key": "commands" }, `You are ${me.name}, an observer: you see everything and can change nothing.`);
    const all = Object.entries(list_commands(group)).filter(([, command]) => command);
    const no = new Map(); // reason → commands that are unavailable for that reason
    for (const [, { no: reason, noun }] of all) if (reason) no.set(reason, [...(no.get(reason) ?? []), noun]);
    return el("div.buttons", { "data-key": "commands" },
        all.filter(([, command]) => !command.no).map(([what, command]) =>
            render_button(what, command.label, { "data-key": what, disabled: Boolean(lost) })),
        no.size > 0 && el("p.soft", { "data-key": "no" },
            [...no].map(([reason, nouns]) => `No ${nouns.join(", ").replace(/, (?=\w+$)/, " or ")} now: ${reason}.`).join(" ")));
}

// Removes the command-line advice from a message, because the page has buttons instead.
const strip_command_advice = text => text.replace(/[;.][^;.]*\bbaton [a-z].*$/, "");

function render_planned_drill(group, me) {
    const drill = group.drill?.planned;
    return drill && el("div.note.move", { "data-key": "planned" },
        el("p", null, el("b", null, `A drill is planned for ${format_time(Date.parse(drill.at))}. `), drill.why),
        me.role === "operator" && el("div.buttons", null, render_button("cancel", "Cancel the drill…")));
}

function render_maintenance_note(group, node, me, lost) {
    const until = node.maintenance_until, more = { "data-node": node.name, disabled: Boolean(lost) };
    return el("div.note.warn", { "data-key": "maintenance " + node.name },
        el("p", null, el("b", null, `${node.name} is in maintenance since ${format_time(Date.parse(node.maintenance_since))}`,
            until ? `, until ${format_time(Date.parse(until))}. ` : ". "), capitalize(node.maintenance)),
        node.maintenance_forgotten && el("p", null, `Was it forgotten? It has lasted ${format_duration(node.maintenance_for_ms)} and has no end.`),
        can_change_maintenance(group, me) && el("div.buttons", null,
            render_button("maintenance-end", "End maintenance…", more), render_button("maintenance-until", until ? "Change its end…" : "Set an end…", more)));
}

const can_change_maintenance = (group, me) => me.role === "operator" && !group.shadow;

// The active node can enter maintenance only if the service can move to another node.
const can_begin_maintenance = (group, node, me) => can_change_maintenance(group, me) && !node.maintenance && !group.move
    && (!node.owns_group || (!list_commands(group).failover.no && group.nodes.some(other => other !== node && other.healthy === "yes")));

const render_pause_note = why =>
    el("div.note.warn", { "data-key": "paused" }, el("p", null, el("b", null, "Paused"), why.startsWith("by ") ? " " : ": ", why));

// Renders why the service is down or the group is blocked, and what to do.
function render_outage_note(group, me, summary) {
    const { todo, risk } = group.blocked ? get_blocked_advice(group) : { todo: summary.advice };
    const node = group.nodes.find(one => one.name === group.blocked?.node);
    return el("div.note." + summary.level, { "data-key": "outage" },
        el("p.reason", null, summary.need, ["failover", "start"].includes(group.move?.kind) && el("span.detail", null, capitalize(group.move.why))),
        todo && el("p", null, el("b", null, "What to do: "), todo,
            group.blocked && el("span.detail", null, `Waiting since ${format_time(Date.parse(group.blocked.since))}.`)),
        me.role === "operator" && risk && el("div.buttons", null,
            node && node.status !== "running"
                && render_button("confirm-stopped", `${node.name} is off…`, { "data-node": node.name, class: "main" }),
            render_button("resume", group.blocked.name === "unconfirmed" ? "Check again…" : "Resume…")));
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
        el("span.detail", null, `Tests that ${one.tests}. `, state !== "ok" && !old && capitalize(one.detail)));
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

function render_node_card(group, node, me, lost) {
    const health_label = { no: "Unhealthy", unsure: "Health unknown" }[node.healthy];
    return el("article.node", { "data-key": node.name },
        el("header", null, node.owns_group && create_owner_icon(), el("h3", null, node.name, el("span.address", null, " ", node.address)),
            el("span.state." + (sign[node.state] ?? "unknown"), null, create_icon(sign[node.state] ?? "unknown"), format_node_state(node))),
        el("p.soft", null, `for ${format_duration(Date.now() - node.began)}`, (node.healthy === "yes" || node.maintenance) && node.state_why && `: ${node.state_why}`),
        node.healthy !== "yes" && !node.maintenance && el("p.bad", null, `${health_label}: ${node.health_why}`),
        node.owns_group && node.status !== "running" && !group.move && el("p.bad", null,
            `${node.status === "stopped" ? "Does not serve" : "Not known to serve"}: ${node.status_why || node.state_why}`),
        !node.owns_group && node.status === "running" && !group.move && el("p.bad", null, "Unexpected instance: the service runs here, but this is not the active node"),
        node.alive === false && el("p.bad", null, "batond on this server is not reporting"),
        node.start_failure && el("p.bad", null,
            `“${node.start_failure.step}” failed, ${format_time(Date.parse(node.start_failure.time))}: ${node.start_failure.error}`),
        node.stop_error && el("p.bad", null, `The last stop failed: ${node.stop_error}`),
        node.listener && el("p.bad", null, `Unexpected listener: ${node.listener}`),
        el("ul.probes", null, node.probes.filter(one => !one.resting).map(one => render_probe(group, node, one))),
        can_begin_maintenance(group, node, me) && el("div.buttons", null, render_button("maintenance", "Maintenance…",
            { "data-node": node.name, "aria-label": `Maintenance of ${node.name}…`, disabled: Boolean(lost) })));
}

function render_transition_reasons(group) {
    return render_collapsible_section("Why does it not move?", "why", el("ul.why", null, group.why.map(why => {
        const wants = why.wants === "yes" && !why.illegal;
        return el("li", null, create_icon(wants ? "move" : "idle"), el("span", null,
            el("b", null, `${why.node} ${why.to === "FailingBack" ? "takes it back" : "takes over"}: ${wants ? "yes" : "no"}. `),
            why.reason, ".", why.illegal && !group.blocked && ` Not allowed now: ${strip_command_advice(why.illegal)}.`,
            why.again_in_ms != null && el("span.soft", null, ` Checked again in ${format_duration(why.again_in_ms)}.`)));
    })));
}

function render_readiness(group) {
    const dead = group.nodes.filter(is_dead).map(node => node.name);
    const checks = group.readiness?.checks.filter(check => check.since).map(check =>
        dead.includes(check.node) && check.outcome === "ok" ? { ...check, outcome: "unknown", detail: "The server does not answer." } : check) ?? [];
    const has_standby = group.nodes.some(node => node.state === "Standby" && node.healthy === "yes");
    if (!checks.length) return null;
    const bad = checks.filter(check => check.outcome !== "ok");
    const line = check => el("li", null, create_icon(check.outcome), el("details", null,
        el("summary", null, capitalize(check.title), check.node && ` (${check.node})`),
        el("p.detail", null, check.detail), check.outcome !== "ok" && check.advice && el("p.detail", null, check.advice)));
    return render_section("Ready for a failover?", "ready",
        !group.has_fence && el("p.soft", null, "No fence: a dead server will need a person to confirm that it is off."),
        el("p", null, !has_standby ? "No: no other server is healthy." : bad.length ? `${bad.length} of ${checks.length} checks fail, or can't be run.`
            : checks.length < group.readiness.checks.length ? `Not known yet: ${checks.length} of ${group.readiness.checks.length} checks passed so far.`
            : `Yes: all ${checks.length} checks passed.`),
        bad.length > 0 && el("ul.why", null, bad.filter(check => !dead.includes(check.node)).map(line)),
        bad.length < checks.length && el("details", null, el("summary.soft", null, `${checks.length - bad.length} passed`),
            el("ul.why", null, checks.filter(check => check.outcome === "ok").map(line))));
}

const render_recent_events = (group, rows) => rows && render_section("Recent events", "lately", render_history_rows(rows.slice(0, 8)),
    el("p", null, el("a", { href: `#/history?group=${encodeURIComponent(group.name)}` }, "Search and export the history")));

export function render_group_page({ group, me, lost, move, machine, rows, alone }) {
    const summary = get_headline(group), owner = group.nodes.find(node => node.owns_group);
    const taken = rows?.find(row => row.kind === "transition" && Date.now() - row.wall_ms < 20000);
    const head = [
        !alone && el("p.back", { "data-key": "back" }, el("a", { href: "#/" }, "All services")),
        el("section.verdict." + summary.level, { "data-key": "verdict" }, create_icon(summary.level), el("div", null,
            el("h1", null, group.name, group.addresses?.length > 0 && el("span.address", null, " ", group.addresses.map(one => one.split("/")[0]).join(", "))),
            el("p.line", { "aria-live": "polite" }, summary.line),
            el("p.soft", null, owner?.state === "Active" && group.serves === "yes" && summary.level !== "move" ? `since ${format_time(owner.began)}, for ${format_duration(Date.now() - owner.began)}. ` : "", (!summary.outage || group.unknown_why) && el("b", null, summary.need)))),
    ];
    if (group.unknown_why) return head;
    return [
        ...head,
        summary.outage && render_outage_note(group, me, summary),
        group.paused && !group.blocked && render_pause_note(strip_command_verb(group.paused_why)),
        render_current_wait(group), render_resources(group), render_planned_drill(group, me),
        ...group.nodes.filter(node => node.maintenance).map(node => render_maintenance_note(group, node, me, lost)),
        render_command_bar(group, me, lost),
        el("div.columns", { "data-key": "columns" },
            el("div", { "data-key": "left" },
                !move?.ended && render_move(move),
                render_section("Servers", "servers", el("div.nodes", null, group.nodes.map(node => render_node_card(group, node, me, lost))),
                    el("p.detail", null, "Lines: how long each probe took in the last 10 minutes. Bars: failed probes.")),
                render_recent_events(group, rows)),
            el("div", { "data-key": "right" },
                render_readiness(group),
                move?.ended && render_move(move),
                render_transition_reasons(group), machine && render_collapsible_section("State diagram", "machine", render_state_machine(machine, group, taken)))),
    ];
}
