// One group: does it run, where, since when, and what is to be done; then everything else.

import { chart_box } from "./chart.js";
import { baton, capital, el, icon, moment, span, took } from "./dom.js";
import { drawing } from "./machine.js";
import { rows_list } from "./history.js";
import { advice, headline, no_verb, node_word, sign, step_line } from "./words.js";

const button = (what, label, more) => el("button", { type: "button", "data-do": what, ...more }, label);
const section = (title, key, ...children) =>
    el("section", { "data-key": key, "aria-labelledby": key + "-title" }, el("h2", { id: key + "-title" }, title), children);

// A move there would not be refused, at least with force.
export const can_take = node => !node.maintenance && node.answers && node.alive !== false;

// Which orders make sense now; for the others, why not. The server has the last word.
export function orders(group) {
    const owner = group.nodes.find(node => node.name === group.active_node);
    const others = group.nodes.filter(node => node !== owner);
    const unseen = group.blocked?.name === "unconfirmed" && group.nodes.find(node => node.name === group.blocked.node && node.status === "unknown");
    const busy = group.move ? "a move is under way" : group.shadow ? "this Baton only watches"
        : group.paused ? "it is paused" : group.phase === "settling" && !group.blocked ? "Baton has just started"
        : unseen ? `${unseen.name} may still serve` : group.peers?.stale_ms ? "etcd is unreachable"
        : group.blocked && !["unconfirmed", "ask"].includes(group.blocked.name) ? "Baton waits for your decision" : null;
    const better = owner ? others.filter(node => node.priority < owner.priority).sort((a, b) => a.priority - b.priority) : [];
    return {
        failover: { noun: "failover", label: owner ? "Fail over…" : "Start…", no: busy ?? (!others.length ? "there is no other server"
            : others.every(node => node.maintenance) ? "every other server is in maintenance"
            : others.some(can_take) ? null : "no other server can be reached") },
        failback: {
            noun: "failback", label: "Fail back…",
            no: busy ?? (!owner ? "there is no active node" : !better.length ? `${owner.name} is the preferred server`
                : better.some(node => node.healthy === "yes") ? null : `${better[0].name} is unhealthy`),
        },
        drill: { noun: "drill", label: "Drill…", no: busy ?? (owner?.state !== "Active" ? "it does not run well"
            : others.some(node => node.healthy === "yes") ? null : "no other server is healthy") },
        pause: group.paused ? null : { noun: "pause", label: "Pause…", no: group.shadow ? "this Baton only watches"
            : group.blocked?.name === "frozen" ? "Baton waits for your decision" : null },
        resume: group.paused ? { label: "Resume…", no: null } : null,
    };
}

function order_bar(group, me, lost) {
    if (me.role !== "operator")
        return el("p.soft", { "data-key": "orders" }, `You are ${me.name}, an observer: you see everything and can change nothing.`);
    const all = Object.entries(orders(group)).filter(([, order]) => order);
    const no = new Map(); // reason → what is not possible for it
    for (const [, { no: reason, noun }] of all) if (reason) no.set(reason, [...(no.get(reason) ?? []), noun]);
    return el("div.orders", { "data-key": "orders" },
        all.filter(([, order]) => !order.no).map(([what, order]) =>
            button(what, order.label, { "data-key": what, disabled: Boolean(lost) })),
        no.size > 0 && el("p.soft", { "data-key": "no" },
            [...no].map(([reason, nouns]) => `No ${nouns.join(", ").replace(/, (?=\w+$)/, " or ")} now: ${reason}.`).join(" ")));
}

// Without what to type: here are buttons.
const no_command = text => text.replace(/[;.][^;.]*\bbaton [a-z].*$/, "");

function planned(group, me) {
    const drill = group.drill?.planned;
    return drill && el("div.note.move", { "data-key": "planned" },
        el("p", null, el("b", null, `A drill is planned for ${moment(Date.parse(drill.at))}. `), drill.why),
        me.role === "operator" && el("div.orders", null, button("cancel", "Cancel the drill…")));
}

function in_maintenance(group, node, me, lost) {
    const until = node.maintenance_until, more = { "data-node": node.name, disabled: Boolean(lost) };
    return el("div.note.warn", { "data-key": "maintenance " + node.name },
        el("p", null, el("b", null, `${node.name} is in maintenance since ${moment(Date.parse(node.maintenance_since))}`,
            until ? `, until ${moment(Date.parse(until))}. ` : ". "), capital(node.maintenance)),
        node.maintenance_forgotten && el("p", null, `Was it forgotten? It has lasted ${span(node.maintenance_for_ms)} and has no end.`),
        may_maintain(group, node, me) && el("div.orders", null,
            button("maintenance-end", "End maintenance…", more), button("maintenance-until", until ? "Change its end…" : "Give it an end…", more)));
}

// Among peers a server's own Baton keeps its maintenance, so that one must run.
const may_maintain = (group, node, me) => me.role === "operator" && !group.shadow && node.alive !== false;

// The owner can only be taken out if the service can move away.
const may_take_out = (group, node, me) => may_maintain(group, node, me) && !node.maintenance && !group.move
    && (!node.owns_group || (!orders(group).failover.no && group.nodes.some(other => other !== node && other.healthy === "yes")));

function decision(group, me) {
    if (!group.blocked && !group.paused) return null;
    if (!group.blocked) {
        const why = no_verb(group.paused_why);
        return el("div.note.warn", { "data-key": "decision" }, el("p", null, el("b", null, "Paused"), why.startsWith("by ") ? " " : ": ", why));
    }
    const { todo, risk } = advice(group), node = group.nodes.find(one => one.name === group.blocked.node);
    return el("div.note.act", { "data-key": "decision" },
        el("p", null, el("b", null, `Waiting since ${moment(Date.parse(group.blocked.since))}. `), todo),
        me.role === "operator" && risk && el("div.orders", null,
            node && node.status !== "running" && !group.peers
                && button("confirm-stopped", `${node.name} is off…`, { "data-node": node.name, class: "main" }),
            button("resume", group.blocked.name === "unconfirmed" ? "Look again…" : "Resume…")));
}

const step_sign = { done: "ok", failed: "fail", running: "move", recording: "move", resting: "move", skipped: "idle" };

export function steps_list(move) {
    return el("ol.steps", null, move.steps.map(step => el("li." + step.status, null,
        icon(step_sign[step.status] ?? "idle"),
        el("span", null, step_line(step), el("span.unseen", null, `: ${step.status}`),
            step.attempt > 1 && el("span.soft", null, ` attempt ${step.attempt} of ${step.attempts}`),
            step.status === "failed" && step.detail && el("span.detail", null, step.detail)),
        el("span.number", null, step.status === "running" ? span(Math.floor((Date.now() - step.began) / 1000) * 1000)
            : step.took_ms >= 1 ? took(step.took_ms) : ""))));
}

export const move_title = move => !move.kind ? "Passed on to another server's Baton"
    : move.kind === "evict" ? `Stop on ${move.target}`
    : `${capital(move.kind)}${move.from && move.from !== move.target ? ` from ${move.from}` : ""} to ${move.target}`;

function move_part(move) {
    if (!move) return null;
    return section(move.ended ? "Last move" : "Moving now", "move",
        el("p", null, move_title(move), move.ended ? el("span.soft", null, `, ${moment(move.at)}`) : "",
            move.why && el("span.detail", null, move.why)),
        steps_list(move),
        move.ended && el("p." + (move.ended.ok ? "good" : "bad"), null, icon(move.ended.ok ? "ok" : "fail"), " ", move.ended.text));
}

function probe(group, node, one) {
    const state = one.resting ? "idle" : one.status;
    return el("li.probe." + state, { "data-key": one.name }, icon(state),
        el("span.name", null, one.name, el("span.unseen", null, one.resting ? ": not asked here" : `: ${one.status}`)),
        chart_box(group.name, node.name, one.name),
        el("span.number", null, one.resting || !one.latency_us ? "" : took(one.latency_us / 1000)),
        state !== "ok" && el("span.detail", null, one.resting ? "not asked here" : one.detail));
}

const resource_sign = { running: "ok", stopped: "idle", pending: "idle", starting: "move", stopping: "move", failed: "fail" };

// A node that does not answer keeps the last states of its resources.
function resource(node, one) {
    const old = one.state !== "unknown" && node.status === "unknown" && !node.answers;
    const settled = one.state === "running" || one.state === "stopped", sign = (!old && resource_sign[one.state]) || "unknown";
    return el("li.resource." + sign, { "data-key": one.kind + " " + one.name }, icon(sign),
        el("span.name", null, one.name),
        el("span.number", null, old ? `was ${one.state}` : settled || one.began == null ? one.state : `${one.state} for ${span(Date.now() - one.began)}`),
        !settled && one.detail && el("span.detail", null, one.detail));
}

const waiting = ({ waiting: wait }) => wait && Date.now() - wait.began >= 2000 && el("div.note.move", { "data-key": "waiting" },
    el("p", null, el("b", null, `Waiting for “${wait.what}” on ${wait.node}, for ${span(Date.now() - wait.began)}. `),
        wait.due && wait.due > Date.now() && `Timeout in ${span(wait.due - Date.now())}.`, wait.detail && el("span.detail", null, wait.detail)));

function node_card(group, node, me, lost) {
    const fit = { no: "Unhealthy", unsure: "Not known to be healthy" }[node.healthy];
    return el("article.node", { "data-key": node.name },
        el("header", null, node.owns_group && baton(), el("h3", null, node.name, el("span.address", null, " ", node.address)),
            el("span.state." + (sign[node.state] ?? "unknown"), null, icon(sign[node.state] ?? "unknown"), node_word(node))),
        el("p.soft", null, `for ${span(Date.now() - node.began)}`, (node.healthy === "yes" || node.maintenance) && node.state_why && `: ${node.state_why}`),
        node.healthy !== "yes" && !node.maintenance && el("p.bad", null, `${fit}: ${node.health_why}`),
        node.owns_group && node.status !== "running" && !group.move && el("p.bad", null,
            `${node.status === "stopped" ? "Does not serve" : "Not known to serve"}: ${node.status_why || node.state_why}`),
        !node.owns_group && node.status === "running" && !group.move && el("p.bad", null, "Unexpected instance: it runs here, but this is not the active node"),
        node.alive === false && el("p.bad", null, "Its own Baton does not report"),
        node.start_failure && el("p.bad", null,
            `“${node.start_failure.step}” failed, ${moment(Date.parse(node.start_failure.time))}: ${node.start_failure.error}`),
        node.stop_error && el("p.bad", null, `The last stop failed: ${node.stop_error}`),
        node.listener && el("p.bad", null, `Unexpected listener: ${node.listener}`),
        el("ul.resources", { "aria-label": `Resources on ${node.name}` }, node.resources?.map(one => resource(node, one))),
        el("ul.probes", null, node.probes.map(one => probe(group, node, one))),
        may_take_out(group, node, me) && el("div.orders", null, button("maintenance", "Maintenance…",
            { "data-node": node.name, "aria-label": `Maintenance of ${node.name}…`, disabled: Boolean(lost) })));
}

function why_not(group) {
    return section("Why does it not move?", "why", el("ul.why", null, group.why.map(why => {
        const wants = why.wants === "yes" && !why.illegal;
        return el("li", null, icon(wants ? "move" : "idle"), el("span", null,
            el("b", null, `${why.node} ${why.to === "FailingBack" ? "takes it back" : "takes over"}: ${wants ? "yes" : "no"}. `),
            why.reason, ".", why.illegal && !group.blocked && ` Not allowed now: ${no_command(why.illegal)}.`,
            why.again_in_ms != null && el("span.soft", null, ` Checked again in ${span(why.again_in_ms)}.`)));
    })));
}

function readiness(group) {
    const checks = group.readiness?.checks.filter(check => check.since) ?? [];
    if (!checks.length) return null;
    const bad = checks.filter(check => check.outcome !== "ok");
    const line = check => el("li", null, icon(check.outcome), el("details", null,
        el("summary", null, capital(check.title), check.node && ` (${check.node})`),
        el("p.detail", null, check.detail), check.outcome !== "ok" && check.advice && el("p.detail", null, check.advice)));
    return section("Ready for a failover?", "ready",
        el("p", null, bad.length ? `${bad.length} of ${checks.length} checks fail, or can't be made.`
            : checks.length < group.readiness.checks.length ? `Not known yet: ${checks.length} of ${group.readiness.checks.length} checks passed so far.`
            : `Yes: all ${checks.length} checks passed.`),
        bad.length > 0 && el("ul.why", null, bad.map(line)),
        bad.length < checks.length && el("details", null, el("summary.soft", null, `${checks.length - bad.length} passed`),
            el("ul.why", null, checks.filter(check => check.outcome === "ok").map(line))));
}

const lately = (group, rows) => rows && section("Lately", "lately", rows_list(rows.slice(0, 8)),
    el("p", null, el("a", { href: `#/history?group=${encodeURIComponent(group.name)}` }, "Search and export the history")));

export function group_page({ group, me, lost, move, machine, rows, alone }) {
    const told = headline(group), owner = group.nodes.find(node => node.owns_group);
    const taken = rows?.find(row => row.kind === "transition" && Date.now() - row.wall_ms < 20000);
    return [
        !alone && el("p.back", { "data-key": "back" }, el("a", { href: "#/" }, "All services")),
        el("section.verdict." + told.level, { "data-key": "verdict" }, icon(told.level), el("div", null,
            el("h1", null, group.name, group.addresses?.length > 0 && el("span.address", null, " ", group.addresses.map(one => one.split("/")[0]).join(", "))),
            el("p.line", { "aria-live": "polite" }, told.line),
            el("p.soft", null, owner?.state === "Active" && group.serves === "yes" && told.level !== "move" ? `since ${moment(owner.began)}, for ${span(Date.now() - owner.began)}. ` : "", el("b", null, told.need)))),
        decision(group, me), waiting(group), planned(group, me),
        ...group.nodes.filter(node => node.maintenance).map(node => in_maintenance(group, node, me, lost)),
        order_bar(group, me, lost),
        el("div.columns", { "data-key": "columns" },
            el("div", { "data-key": "left" },
                !move?.ended && move_part(move),
                section("Servers", "servers", el("div.nodes", null, group.nodes.map(node => node_card(group, node, me, lost))),
                    el("p.detail", null, "Lines: how long each probe took in the last 10 minutes. Bars: it failed.")),
                why_not(group), lately(group, rows)),
            el("div", { "data-key": "right" },
                readiness(group),
                move?.ended && move_part(move),
                machine && section("State machine", "machine", drawing(machine, group, taken)))),
    ];
}
