// The dialog for operator commands: explains the consequences, asks for a reason, sends the command, and shows its
// progress. It always describes the group's present state.

import { strip_advice } from "./advice.js";
import { ApiError, create_key, post_json } from "./api.js";
import { can_take_over, find_active_node, list_obstacles, titles } from "./commands.js";
import { capitalize, el, patch_children, create_icon, time_zone } from "./dom.js";
import { render_checks } from "./problems.js";
import { find_move, is_drilling, render_drill, render_move, render_move_end, render_result } from "./progress.js";
import { describe_resume, get_headline } from "./words.js";

const REFUSAL_MS = 5000; // a refused dry run is repeated this often
const simulated = ["failover", "failback", "maintenance"];
const followed = ["failover", "failback", "drill", "restart", "stop", "start", "confirm-stopped"];
const paths = { cancel: "drill", "maintenance-end": "maintenance", "maintenance-until": "maintenance" };
const results = { announce: "The address is announced again.", "retry-hook": "The hook runs again.", reload: "The configuration is reloaded." };

const box = document.getElementById("ask");

// The command `what`, its options (see render_command_button), and:
//   shown   what the page shows now         epoch   the group's epoch when the dialog was opened
//   dry     { state, report, error }        key     makes a repeated request harmless
//   before  `shown` at the request          answer  batond's response
let ask = null;

// ---- the request --------------------------------------------------------------------------

function list_targets({ what, shown: { group } }) {
    const owner = find_active_node(group);
    const others = group.nodes.filter(node => node !== owner && can_take_over(node) && (what !== "failback" || node.priority < owner?.priority));
    return others.sort((a, b) => (b.healthy === "yes") - (a.healthy === "yes") || a.priority - b.priority);
}

// Returns the server that the user has chosen, unless the service has moved there, or else the best one.
const find_target = asked => asked.shown.group.nodes.find(node => node.name === asked.to && !node.owns_group) ?? list_targets(asked)[0];

const get_path = ({ what, shown }) => (what === "reload" ? what : `groups/${shown.group.name}/${paths[what] ?? what}`);

// Returns the keys of a command's request that its dry run has too. Those that are undefined are not sent.
const describe_command = asked => ({
    to: asked.what === "failover" ? find_target(asked)?.name : undefined,
    node: asked.node,
    name: asked.item,
    ...(asked.force && { force: true }),
    ...(asked.observe && { observe: true }),
    ...(asked.what === "maintenance-end" && { end: true }),
    ...(asked.what === "cancel" && { cancel: true }),
    ...(asked.what === "alerts" && { status: "clear", source: "the web page" }),
});

// Requests a dry run, unless the last one was for the same command in the same state.
async function update_dry_run(asked, redraw) {
    const { group } = asked.shown, body = describe_command(asked);
    const state = JSON.stringify([body, group.epoch, group.move?.id, group.problems.map(({ code, subject }) => code + subject)]);
    const is_same = asked.dry?.state === state;
    if (is_same && !(performance.now() > asked.dry.due)) return;
    const dry = asked.dry = is_same ? { ...asked.dry, due: undefined } : { state }; // a later request replaces asked.dry
    try {
        const report = await post_json(get_path(asked), { ...body, dry_run: true, reason: body.force && "dry run" });
        if (report.changed === false) throw new ApiError(409, "refused", report.text);
        Object.assign(dry, { report, error: null });
    } catch (error) {
        Object.assign(dry, { error, due: performance.now() + REFUSAL_MS });
    }
    redraw();
}

// Returns why the command is not available, unless its dry run or batond's response has to tell that.
function find_obstacle({ what, observe, shown }) {
    if (shown.lost) return "this page has no current status";
    return simulated.includes(what) || observe ? undefined : list_obstacles(shown.group)[what];
}

// Returns true if the command can't be sent now.
const is_barred = asked => Boolean(asked.busy || asked.answer || find_obstacle(asked) || asked.dry?.error?.code === "refused");

const read_time = (form, name) => (form.get(name) ? new Date(form.get(name)).toISOString() : undefined);

export async function submit_command_dialog(form) {
    const asked = ask, { what, node, shown } = asked; // the dialog may be closed before the response arrives
    if (is_barred(asked)) return;
    const moves = what === "maintenance" && shown.group.active_node === node;
    Object.assign(asked, { busy: true, error: null, before: shown });
    try {
        asked.answer = await post_json(get_path(asked), {
            ...describe_command(asked),
            reason: form.get("reason") ?? titles[what],
            epoch: ["reload", "alerts"].includes(what) ? undefined : shown.group.epoch,
            until: read_time(form, "until"),
            at: read_time(form, "at"),
        }, asked.key);
        asked.has_progress = asked.answer.changed !== false && !form.get("at") && (followed.includes(what) || moves);
        const has_news = asked.has_progress || what === "preflight" || list_remarks(asked).length > 0;
        if (asked === ask && !has_news) close_command_dialog();
    } catch (error) {
        const has_answer = error instanceof ApiError;
        if (has_answer) asked.key = create_key();
        asked.error = has_answer ? strip_advice(error.message) : "batond has not answered. The command may have been executed";
    }
    asked.busy = false;
}

// ---- before the command -------------------------------------------------------------------

const render_warning = text => el("p.bad", null, create_icon("warn"), " ", text);

const render_option = (name, label) => el("label.check", { "data-key": name },
    el("input", { type: "checkbox", name, checked: Boolean(ask[name]), "data-on": "option" }), label);

const render_time_field = (name, label, required) => el("label", { "data-key": name }, el("span", null, `${label}, in ${time_zone} time`),
    el("input", { type: "datetime-local", max: "9999-12-31T23:59", name, required }));

function render_consequence({ what, node, item, observe, dry, shown }) {
    const { group } = shown, { name } = group, owner = group.active_node, target = find_target(ask), to = target?.name;
    const measured = !dry && group.drill.last?.outage_text;
    const outage = measured ? `are cut off for about ${measured} (last drill).` : "are cut off meanwhile.";
    const say = text => el("p", null, text);
    switch (what) {
    case "failover":
    case "failback":
        if (!to) return say("No server can take over.");
        return [say(owner ? `${name} stops on ${owner} and starts on ${to}. Clients ${outage}` : `${name} starts on ${to}.`),
            target.healthy !== "yes" && render_warning(`${to} is unhealthy: ${target.health_why}. It may not serve there.`)];
    case "drill": return [
        say(observe ? `${name} restarts, and Baton observes where it keeps its data. Clients ${outage}`
            : `${name} restarts, moves to ${to ?? "a standby"}, and back again. Each time clients ${outage}`),
        group.readiness && render_option("observe", "Only restart and observe"),
        !observe && render_time_field("at", "When (empty: now)")];
    case "restart": return say(`${name} stops and starts again on ${owner ?? "its server"}. Clients are cut off meanwhile.`);
    case "stop": return [say(`${name} stops on every server, and no standby takes over.`), render_warning("Clients are cut off until you start it again.")];
    case "start": return say(`Baton starts ${name}, if possible where it ran last.`);
    case "pause": return say(`Baton keeps monitoring ${name}, but does not move it. If ${owner ?? "its server"} fails meanwhile, ${name} is down until you resume.`);
    case "maintenance": return [
        owner === node && say(`${name} moves away from ${node} first. Clients ${outage}`),
        say(`During the maintenance ${node} does not take over, and Baton starts and repairs nothing there.`),
        render_time_field("until", "Ends automatically (empty: never)")];
    case "maintenance-until": return [say(`From that time on, ${name} may move to ${node} again.`), render_time_field("until", "Ends automatically", true)];
    case "maintenance-end": return say(`${name} may move to ${node} again as soon as that server is healthy, also by a failback.`);
    case "cancel": return say("The planned drill will not run.");
    case "confirm-stopped": return [
        say(`You confirm that ${node} is off, or does not serve ${name}. Baton may then start ${name} on another server at once.`),
        render_warning(`If ${node} still serves, two servers write the same data.`),
        say("Check at its power switch or hypervisor, not by a ping."),
        el("label.check", null, el("input", { type: "checkbox", required: true }), `I have seen that ${node} is off or stopped`)];
    case "preflight": return [say("Baton checks now whether a failover would work. No client is cut off. The last results:"), render_checks(shown)];
    case "announce": return say(`${owner ?? "The active server"} tells its network again that it has the floating address. No client is cut off.`);
    case "retry-hook": return say(`Baton runs ${item} again.`);
    case "alerts": return say(`Baton takes this as the all-clear of your monitoring system. ${name} may then fail back.`);
    case "reload": return say("This batond reads the configuration and the policies of all services again, unless they have errors.");
    default: return say((group.blocked && describe_resume(group)) ?? `Baton checks all servers again, and resumes moving ${name} when necessary.`);
    }
}

function render_dry_run({ report, error }) {
    if (error?.code === "refused") return el("p.bad", null, `This would be refused: ${strip_advice(error.message)}.`);
    if (!report) return el("p.soft", null, error ? `The dry run has failed: ${error.message}` : "Simulating…");
    const assumptions = report.assumptions.filter(one => !one.startsWith("it is ")); // the present, in batond's time zone
    return [
        el(report.outcome.serves ? "p.outcome" : "p.outcome.bad", null, report.outcome.text),
        report.warning && render_warning(strip_advice(report.warning)),
        el("ol", null, report.story.map(line => el("li", null,
            el("span.soft", null, line.at_text), el("span", null, line.node ?? ""),
            el(line.kind === "command" ? "code" : "span", null, line.text, line.policy_line && el("span.soft", null, ` (${line.policy_line})`))))),
        el("p.soft", null, `Assumed: ${assumptions.join("; ")}.`)];
}

function render_question(obstacle) {
    const { what, shown: { group }, epoch, dry, force, busy, error } = ask, choices = what === "failover" ? list_targets(ask) : [];
    const can_force = what === "failover" && (force || /--force/.test(dry.error?.message));
    const alert = error ?? (!busy && obstacle);
    return el("div.stack", { "data-key": "ask" },
        group.epoch !== epoch && el("div.note", { "data-key": "moved " + group.epoch, role: "alert" },
            el("p", null, el("b", null, `${group.name} has moved since you opened this dialog.`)),
            el("label.check", null, el("input", { type: "checkbox", required: true }), "I have read the new text below")),
        choices.length > 1 && el("fieldset", { "data-key": "to " + choices.map(node => node.name) }, el("legend", null, "To"),
            choices.map(node => el("label.check", null,
                el("input", { type: "radio", name: "to", value: node.name, checked: node === find_target(ask), "data-on": "option" }),
                node.name, node.healthy !== "yes" && el("span.soft", null, " unhealthy")))),
        el("div.stack", { "data-key": "consequence" }, render_consequence(ask)),
        what !== "preflight" && el("label", { "data-key": "reason" }, el("span", null, "Reason, for the history"),
            el("input", { name: "reason", required: true, maxlength: 200, autocomplete: "off", autofocus: true })),
        alert && el("p.bad", { role: "alert", "data-key": "error" }, create_icon("fail"), " ", capitalize(alert), "."),
        dry && el("div.dry", { "data-key": "dry", "aria-live": "polite" }, el("h3", null, "Dry run"), render_dry_run(dry)),
        can_force && render_option("force", "Move anyway: I accept this risk"));
}

// ---- after the command --------------------------------------------------------------------

const list_remarks = ({ what, answer }) => [
    answer.changed === false ? answer.text : results[what],
    answer.warning, answer.warnings, answer.pending?.map(strip_advice), answer.alerts?.map(alert => alert.text),
].flat().filter(Boolean);

// Renders only what has happened since the request.
function render_progress({ what, before, shown }) {
    const { group, rows } = shown, move = find_move(shown), { line } = get_headline(group);
    const is_new = move && move.id !== (before.group.move ?? before.group.last_move)?.id;
    const state = el("p.soft", { role: "status", "data-key": "state" }, `${group.name}: ${line}. Baton continues if you close this dialog.`);
    if (what === "drill") {
        const has_ended = !is_drilling(group) && group.drill.last?.time !== before.group.drill.last?.time;
        return [(has_ended || is_drilling(group)) && render_drill(group), group.move && render_move(group.move), !has_ended && state];
    }
    const ends = rows.filter(row => row.kind === "move-end" && row.wall_ms > (before.rows[0]?.wall_ms ?? 0));
    const has_ended = ends.length > 0 && !group.move && !group.headline.busy;
    const is_served = group.serves === "yes" || (what === "stop" && group.nodes.every(node => node.clear));
    return [is_new && render_move(move), ends.reverse().map(render_move_end), has_ended ? render_result(is_served, `${group.name}: ${line}.`) : state];
}

const render_answer = () => el("div.stack", { "data-key": "sent" },
    list_remarks(ask).map(text => el("p", { role: "status" }, capitalize(text))),
    ask.has_progress && render_progress(ask),
    ask.what === "preflight" && [el("p", { role: "status" }, "The checks have begun. Their results appear here:"), render_checks(ask.shown)]);

// ---- the dialog ---------------------------------------------------------------------------

// Updates the dialog. `shown` is what the page of the group shows, if it has a status.
export function render_command_dialog(shown, redraw) {
    if (!ask) return;
    if (shown?.group.nodes.length > 0) ask.shown = shown;
    else if (ask.shown) ask.shown = { ...ask.shown, lost: true };
    else return close_command_dialog();
    const { what, node, answer, busy, shown: { group, lost } } = ask, to = what.startsWith("fail") && find_target(ask)?.name;
    const obstacle = find_obstacle(ask);
    const is_new = !box.firstChild;
    ask.epoch ??= group.epoch;
    if (simulated.includes(what) && !answer && !busy) update_dry_run(ask, redraw);
    patch_children(box, [el("form.stack", { "data-on": "command", "data-key": ask.id },
        el("h2", { id: "ask-title" }, what === "confirm-stopped" ? `${node} is off` : `${titles[what]}: ${node ?? group.name}`),
        answer ? [lost && render_warning(`${capitalize(obstacle)}.`), render_answer()] : render_question(obstacle),
        el("div.buttons", { "data-key": "buttons" },
            el("button", { type: "button", "data-do": "close", "data-key": "close" }, answer || busy ? "Close" : "Cancel"),
            !answer && el("button.main", { "data-key": "go", disabled: is_barred(ask), autofocus: what === "preflight" },
                to ? `${titles[what]} to ${to}` : titles[what])))]);
    if (is_new) box.showModal();
}

// Makes the next render open the dialog of a button of render_command_button.
export function open_command_dialog(button) {
    const { do: what, node, to, force, observe, item } = button.dataset;
    ask = { what, node, to, force, observe, item, id: create_key(), key: create_key() };
}

// Handles the "input" event of the choice of a target, or of a check box.
export const change_option = ({ type, name, value, checked }) => (ask[name] = type === "radio" ? value : checked);

export function close_command_dialog() {
    ask = null;
    box.close();
    box.replaceChildren();
}

box.addEventListener("close", () => {
    if (!box.open && box.firstChild) close_command_dialog(); // by Escape
});
