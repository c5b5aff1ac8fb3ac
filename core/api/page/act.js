// Orders: each is confirmed in a dialog that names what will happen, takes a reason, and then shows
// what does happen.

import { order } from "./api.js";
import { el, fill, icon, took } from "./dom.js";
import { can_take, move_title, steps_list } from "./group.js";
import { advice } from "./words.js";

const box = document.getElementById("ask");
let ask = null; // { what, group, node, to, epoch, before, sent, busy, error, late }

const titles = {
    failover: "Fail over", failback: "Fail back", drill: "Drill", cancel: "Cancel the drill", pause: "Pause", resume: "Resume",
    maintenance: "Begin maintenance", "maintenance-end": "End maintenance", "maintenance-until": "Set the end",
};

const owner_of = group => group.nodes.find(node => node.owns_group);

function targets({ what, group }) {
    const owner = owner_of(group);
    const others = group.nodes.filter(node => node !== owner && can_take(node) && (what !== "failback" || node.priority < owner.priority));
    return others.sort((a, b) => (b.healthy === "yes") - (a.healthy === "yes") || a.priority - b.priority);
}

// For how long clients were cut off in the last drill, or else how long the last move took.
function cut_off(group, rows) {
    const last = group.drill?.last;
    if (last?.ok && last.there_ms !== null) return ` for about ${took(Math.max(last.there_ms, last.back_ms ?? 0))} (last drill).`;
    const end = rows?.find(row => row.kind === "plan-end" && row.outcome === "ok" && row.plan_kind !== "remediation");
    const begin = end && rows.find(row => row.kind === "plan-begin" && row.plan === end.plan);
    return begin ? ` meanwhile. The last move took ${took(end.wall_ms - begin.wall_ms)}.` : " meanwhile.";
}

const until_field = required => el("label", null, el("span", null, required ? "Ends by itself at" : "Ends by itself at (empty: when you end it)"),
    el("input", { type: "datetime-local", name: "until", required }));

function consequence({ what, group, node, to }, rows) {
    const owner = owner_of(group), name = group.name;
    const target = group.nodes.find(one => one.name === to);
    switch (what) {
    case "failover":
    case "failback": return [
        el("p", null, owner ? `${name} stops on ${owner.name} and starts on ${to}. Clients are cut off${cut_off(group, rows)}`
            : `${name} starts on ${to}.`),
        target.healthy !== "yes" && el("p.bad", null, icon("warn"), ` ${to} is unhealthy: ${target.health_why}. It may not serve there.`)];
    case "drill": return [
        el("p", null, `${name} moves from ${owner.name} to ${to}, and back again. Both times clients are cut off${cut_off(group, rows)}`),
        el("label", null, el("span", null, "When (empty: now)"), el("input", { type: "datetime-local", name: "at" }))];
    case "maintenance": return [
        owner?.name === node && el("p", null, `${name} moves away from ${node} first. Clients are cut off${cut_off(group, rows)}`),
        el("p", null, `During the maintenance ${node} does not take over, and Baton starts and repairs nothing there.`), until_field(false)];
    case "maintenance-until": return [el("p", null, `From that time on ${node} may get ${name} again.`), until_field(true)];
    case "maintenance-end": return el("p", null, `${node} may get ${name} again as soon as it is healthy, also by a failback.`);
    case "cancel": return el("p", null, "The planned drill will not run.");
    case "pause": return el("p", null, `Baton goes on watching ${name}, but does not move it. If ${owner?.name ?? "its server"} fails meanwhile, ${
        name} is down until you resume.`);
    case "confirm-stopped": return [
        el("p", null, `You confirm that ${node} is off, or does not serve ${name}. Baton starts ${name} on another server at once.`),
        el("p.bad", null, icon("warn"), ` If ${node} still serves, two servers write the same data.`),
        el("label.check", null, el("input", { type: "checkbox", required: true }), `I have seen that ${node} is off or stopped`)];
    default: return el("p", null, group.blocked ? advice(group).risk
        : `Baton looks at all servers afresh, and moves ${name} again when it has to.`);
    }
}

export function open_order(what, group, node) {
    ask = { what, group, node, epoch: group.epoch };
    if (["failover", "failback", "drill"].includes(what)) ask.to = targets(ask)[0]?.name;
    box.replaceChildren();
    draw_order({});
    box.showModal();
    box.querySelector("[name=reason]").focus();
}

export function choose_target(to) {
    ask.to = to;
}

export async function send_order(form) {
    const asked = ask; // it may be closed before there is an answer
    const at = form.get("at"), reason = form.get("reason"), { what, group, node, to, epoch } = asked, target = group.nodes.find(one => one.name === to);
    const until = form.get("until"), maintains = what.startsWith("maintenance");
    const moves = what === "maintenance" && owner_of(group)?.name === node;
    Object.assign(asked, { busy: true, error: null });
    try {
        await order(group.name, what === "cancel" ? "drill" : maintains ? "maintenance" : what, {
            reason, epoch,
            ...(what === "failover" && { to, ...(target.healthy !== "yes" && { force: true }) }),
            ...(what === "confirm-stopped" && { node }),
            ...(maintains && { node, end: what === "maintenance-end" }),
            ...(until && { until: new Date(until).toISOString() }),
            ...(what === "cancel" && { cancel: true }),
            ...(at && { at: new Date(at).toISOString() }),
        });
        Object.assign(asked, { busy: false, sent: Date.now() });
        if (asked === ask && (at || (maintains && !moves) || ["pause", "resume", "cancel"].includes(what))) box.close();
    } catch (error) {
        Object.assign(asked, { busy: false, error: error.message });
    }
}

// Refused, as things have changed meanwhile: the dialog says what would happen now.
function look_again(group) {
    const to = ask.to && targets({ ...ask, group })[0]?.name;
    if (ask.to && !to) ask.late = true;
    else Object.assign(ask, { group, epoch: group.epoch, to });
}

function followed(move) {
    if (!move || move === ask.before) return el("p", { role: "status" }, "Taken. It begins…");
    return [el("p", null, move_title(move)), steps_list(move),
        el("p." + (!move.ended ? "soft" : move.ended.ok ? "good" : "bad"), { role: "status" },
            move.ended ? [icon(move.ended.ok ? "ok" : "fail"), " ", move.ended.text] : "It goes on if you close this.")];
}

export function draw_order({ group: now, move, rows }) {
    if (!ask) return;
    if (move && !ask.busy && !ask.sent) ask.before = move; // not the one that is asked for
    if (ask.error && now?.name === ask.group.name && now.epoch !== ask.epoch) look_again(now);
    const { what, group, sent, busy, error, to } = ask, choices = what === "failover" ? targets(ask) : [];
    const close = el("button", { type: "button", "data-do": "close", "data-key": "close" }, sent ? "Close" : "Cancel");
    fill(box, [el("form.stack", { "data-on": "order" },
        el("h2", { id: "ask-title" }, what === "confirm-stopped" ? `${ask.node} is off` : `${titles[what]}: ${ask.node ?? group.name}`),
        sent ? el("div.stack", { "data-key": "sent" }, followed(move)) : el("div.stack", { "data-key": "ask" },
            choices.length > 1 && el("fieldset", null, el("legend", null, "To"), choices.map(node => el("label.check", null,
                el("input", { type: "radio", name: "to", value: node.name, checked: node.name === to, "data-on": "target" }),
                node.name, node.healthy !== "yes" && el("span.soft", null, " unhealthy")))),
            el("div.stack", { "data-key": "consequence" }, consequence(ask, rows)),
            el("label", null, el("span", null, "Reason, for the history"),
                el("input", { name: "reason", required: true, maxlength: 200, autocomplete: "off" }))),
        error && el("p.bad", { role: "alert", "data-key": "error" }, icon("fail"), " ", error),
        el("div.orders", { "data-key": "buttons" }, close,
            !sent && el("button.main", { "data-key": "go", disabled: Boolean(busy || ask.late) },
                to && what !== "drill" ? `${titles[what]} to ${to}` : what === "confirm-stopped" ? "It is off" : titles[what])))]);
}

box.addEventListener("close", () => (ask = null));
