// The texts of the web page that describe a group's state, its steps and its history.

import { capitalize } from "./dom.js";

// Converts a group from GET /v1/groups/G to the shape of a `state` event.
export function to_group_state(group) {
    return {
        ...group,
        moving: group.move,
    };
}

// Returns the parts of the headline that `baton status` prints. `outage`: the service may be down, or the state is critical.
export function get_headline({ headline: { level, busy, state, text, advice }, serves }) {
    return {
        level: busy ? "move" : { ok: "ok", warning: "warn", critical: "act", unknown: "warn" }[level],
        line: capitalize(state.replace(/^is /, "")),
        need: text + (level === "ok" || (busy && level === "warning") ? " Nothing to do." : ""),
        outage: level === "critical" || (level !== "ok" && !busy && serves !== "yes"),
        advice: advice.replace(/: baton status \S+ --why$/, ", open “Why does it not move?” below."),
    };
}

// Removes the verb from "pause by anna: new disks", for use beside the label Pause.
export const strip_command_verb = text => text.replace(/^(pause|resume) (?=by )/, "");

export const rank = { act: 0, move: 1, warn: 2, ok: 3 };

export const sign = { Active: "ok", Standby: "idle", Degraded: "warn", FailingOver: "move", FailingBack: "move" };

export const state_words = { FailingOver: "Failing over", FailingBack: "Failing back" };

export const format_node_state = node => (node.maintenance && node.state === "Degraded" ? "In maintenance" : state_words[node.state] ?? node.state);

const step_words = {
    "before-move": "Ask the hooks", status: "Check the status", sync: "Sync the share", grant: "Grant ownership to",
    release: "Release ownership", "fence-status": "Check the power by",
};

export function format_step({ what = "", action = "", node }) {
    const verb = step_words[what] ?? capitalize(what), subject = action.replace(/^(fence|remediation)(:? |$)/, "");
    return what === "grant" ? `${verb} ${node}` : `${verb}${subject && " " + subject} on ${node}`;
}

// Returns the advice for a blocked group. `risk` is the risk of resuming; it is absent if resuming does not help.
export function get_blocked_advice(group) {
    const node = group.blocked.node ?? "the server";
    if (group.blocked.name === "unconfirmed" && group.nodes.some(one => one.name === node && one.listener && one.status !== "unknown"))
        return { todo: `Stop the process that listens on ${node}. If it is another service, set shared-port="true".` };
    return {
        unconfirmed: {
            todo: `Is ${node} off? Check at its power switch or hypervisor, not by a ping. Then confirm it.`,
            risk: `Baton checks ${node} again. If the service is not confirmed stopped there, the group is blocked again.`,
        },
        ask: { todo: `A failover waits for your approval. Shall ${node} take over?` },
        "split-brain": { todo: "Stop the service by hand on all servers but one. Baton then adopts that one." },
        epoch: {
            todo: "Another batond has moved this service. Stop the wrong one, then resume on the right one.",
            risk: "This batond assumes that it is the right one. If another one still runs, they move the service against each other.",
        },
        journal: { todo: "Make room on the disk of the state directory. Baton then continues automatically." },
        frozen: {
            todo: "This is a bug in Baton. Keep the history (Export, below) and report it, then check which server serves, and resume.",
            risk: "Baton trusts what it sees now. First check that exactly one server serves.",
        },
    }[group.blocked.name] ?? { todo: "Read why the group is blocked, then resume." };
}

// The filters of the history page, each with the journal kinds that it selects.
export const kinds = {
    "Main events": "transition,move-begin,grant,release,move-end,drill,pause,resume,blocked,note",
    Moves: "move-begin,grant,move-end,drill",
    "Moves with each step": "move-begin,step-begin,step-end,grant,release,move-end",
    "States of servers": "transition",
    "Blocks and pauses": "blocked,pause,resume",
    "Probe results": "observation",
};

// Describes a history row as [label, sentence, icon name].
export function describe_history_row(row) {
    const of = row.move_kind ?? row.name;
    const bad = row.outcome && !["ok", "done"].includes(row.outcome);
    switch (row.kind) {
    case "transition": return [`${row.from} → ${row.to}`, `${row.node}: ${row.text ?? ""}`, sign[row.to]];
    case "move-begin": return [of, `${row.from && row.from !== row.to ? `${row.from} → ${row.to}` : row.node}: ${row.text ?? ""}`, "move"];
    case "move-end": return [`${of} ended`, `${row.node}: ${row.text ?? ""}`, bad ? "fail" : "ok"];
    case "step-begin": return ["step", `${row.name} on ${row.node}${row.text ? `: ${row.text}` : ""}`, "idle"];
    case "step-end": return ["step ended", `${row.name} on ${row.node}: ${row.outcome}${row.text ? `, ${row.text}` : ""}`,
        bad ? "fail" : "ok"];
    case "grant": return ["grant", `${row.node} owns the group, epoch ${row.epoch}: ${row.text ?? ""}`, "baton"];
    case "drill": return [`drill ${row.name}`, row.text ?? "", { done: "ok", failed: "fail", began: "move" }[row.name] ?? "idle"];
    case "observation": return [row.name, `${row.node}: ${row.outcome}, ${row.text ?? ""}`, row.outcome];
    default: {
        const text = strip_command_verb(row.text ?? "");
        return [row.kind, row.node && !text.startsWith(row.node) ? `${row.node}: ${text}` : text,
            { blocked: "act", pause: "paused", resume: "ok" }[row.kind] ?? "idle"];
    }
    }
}
