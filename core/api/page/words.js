// What the state of a group means to a person: one sentence, and whether anybody is needed.

import { capital } from "./dom.js";

// A group as GET /v1/groups/G answers it, in the shape that `state` events have.
export function brief(group) {
    return {
        ...group,
        sight: group.peers && { stale: group.peers.stale_ms != null, blind: group.peers.blind, failsafe_node: group.peers.failsafe.active_node },
        unready: group.readiness?.checks.filter(check => check.outcome === "fail").length,
        moving: group.move,
    };
}

const under_way = {
    failover: "Failing over to", failback: "Moving back to", move: "Moving to", start: "Starting on",
    restore: "Being put back on", remediation: "Being repaired on", evict: "Being stopped on",
};

// The headline that `baton status` prints, without its command: here are buttons.
export function headline({ headline: { level, busy, state, text } }) {
    return {
        level: busy ? "move" : { ok: "ok", warning: "warn", critical: "act", unknown: "warn" }[level],
        line: capital(state.replace(/^is /, "")),
        need: text + (level === "ok" || busy ? " Nothing to do." : ""),
    };
}

// The same in short, from what `state` events have. { level: act|move|warn|ok, line, need }: act is for a person, now.
export function verdict(group) {
    const owner = group.nodes.find(node => node.name === group.active_node);
    const serves = owner?.status === "running" && group.serves === "yes";
    const runs = group.nodes.filter(node => node.status === "running").length > 1 && !group.sight ? "Runs TWICE"
        : group.serves === "no" ? "DOWN" : group.serves === "yes" && owner ? `Runs on ${owner.name}` : "May be DOWN";
    const say = (level, line, need) => ({ level, line, need, serves });

    if (group.moving) {
        const { kind, target } = group.moving;
        if (kind === "evict" && runs === "Runs TWICE") return say("move", runs, `Baton is stopping it on ${target}. Wait.`);
        return say("move", `${under_way[kind] ?? kind} ${target}`, "Baton is working on it. Wait.");
    }
    if (group.blocked) return say("act", runs, "Baton waits for your decision.");
    const { stale, blind, failsafe_node } = group.sight ?? {};
    if (failsafe_node) return say("warn", `Held by ${failsafe_node}`, "It can't reach etcd, and keeps the baton by failsafe. Check etcd.");
    if (stale && !serves && (blind || !owner))
        return say("act", blind ? "Not known who serves" : "No server is known to serve", "This server can't reach etcd. Check etcd.");
    if (stale && serves) return say("warn", runs, "It can't fail over: etcd is unreachable. Check etcd.");
    if (group.phase === "settling") return say("move", "Finding out who serves", "Baton has just started. Wait.");
    if (!owner) return say("act", "DOWN", group.paused ? "Paused: Baton won't start it." : "There is no active node.");
    if (owner.status === "stopped") return say("act", "DOWN", group.paused ? "Paused: Baton won't start it."
        : group.nodes.some(node => node.healthy === "yes") ? `${owner.name} is the active node, but the service is stopped.`
        : "No server is healthy. Repair one of them.");
    if (group.serves === "no") return say("act", "DOWN", `Clients get no answer from ${owner.name}.`);
    if (!serves) return say("warn", runs, "Baton can't see whether it serves.");
    if (group.paused) return say("warn", runs, "Paused: it would not fail over.");
    if (owner.state !== "Active") return say("warn", runs, "The service is impaired. Look at what fails.");
    if (!group.nodes.some(node => node !== owner && node.healthy === "yes"))
        return say("warn", runs, "No other server could take over.");
    if (owner.is_controller && !group.shadow) return say("warn", runs, "That is the controller's own machine: if it dies, nothing fails over.");
    if (group.unready) return say("warn", runs, "Not ready for a move. Look at the checks that fail.");
    return say("ok", runs, group.shadow ? "Only watched: this Baton takes no action." : "Nothing to do.");
}

// "pause by anna: new disks" beside the word Pause
export const no_verb = text => text.replace(/^(pause|resume) (?=by )/, "");

export const rank = { act: 0, move: 1, warn: 2, ok: 3 };

export const sign = { Active: "ok", Standby: "idle", Degraded: "warn", FailingOver: "move", FailingBack: "move" };

export const state_words = { FailingOver: "Failing over", FailingBack: "Failing back" };

export const node_word = node => (node.maintenance && node.state === "Degraded" ? "In maintenance" : state_words[node.state] ?? node.state);

const step_words = {
    ask: "Ask the hooks", status: "Check the status", sync: "Sync the share", grant: "Give the baton to",
    release: "Give the baton back", "is it off": "Check the power by",
};

export function step_line({ what = "", action = "", node }) {
    const verb = step_words[what] ?? capital(what), subject = action.replace(/^(fence|remediation)(:? |$)/, "");
    return what === "grant" ? `${verb} ${node}` : `${verb}${subject && " " + subject} on ${node}`;
}

// What to do about a hold. `risk`: what resuming accepts; without it, resuming does not help.
export function advice(group) {
    const node = group.blocked.node ?? "the server";
    if (group.blocked.name === "unconfirmed" && group.nodes.some(one => one.name === node && one.listener && one.status !== "unknown"))
        return { todo: `Stop the process that listens on ${node}. If it is another service, set shared-port="true".` };
    return {
        unconfirmed: {
            todo: `Is ${node} off? Check at its power switch or hypervisor, not by a ping. Then confirm it.`,
            risk: `Baton looks at ${node} once more. If it can't be seen stopped, it waits again.`,
        },
        ask: { todo: `A failover waits for your yes. Shall ${node} take over?` },
        "split-brain": { todo: "Stop the service by hand on all servers but one. Baton then adopts that one." },
        policy: {
            todo: "Correct the policy, reload it, then resume.",
            risk: "Without the correction it fails again, and Baton waits again.",
        },
        epoch: {
            todo: "Another Baton has moved this service. Stop the wrong one, then resume on the right one.",
            risk: "This Baton assumes that it is the right one. If another one still runs, they move the service against each other.",
        },
        journal: { todo: "Make room on the disk of the state directory. It goes on by itself." },
        frozen: {
            todo: "This is a bug in Baton. Keep the history (Export, below) and report it, then check who serves, and resume.",
            risk: "Baton trusts what it sees now. First check that exactly one server serves.",
        },
    }[group.blocked.name] ?? { todo: "Read why, then resume." };
}

// Kinds of the journal that make a short history, and all that can be asked for.
export const kinds = {
    "What matters": "transition,plan-begin,grant,release,plan-end,drill,pause,resume,blocked,note",
    Moves: "plan-begin,grant,plan-end,drill",
    "Moves with each step": "plan-begin,step-begin,step-end,grant,release,plan-end",
    "States of servers": "transition",
    "Blocks and pauses": "blocked,pause,resume",
    "What probes saw": "observation",
};

// A row of the history: [what, sentence, sign].
export function row_words(row) {
    const of = row.plan_kind ?? row.name;
    const bad = row.outcome && !["ok", "done"].includes(row.outcome);
    switch (row.kind) {
    case "transition": return [`${row.from} → ${row.to}`, `${row.node}: ${row.text ?? ""}`, sign[row.to]];
    case "plan-begin": return [of, `${row.from && row.from !== row.to ? `${row.from} → ${row.to}` : row.node}: ${row.text ?? ""}`, "move"];
    case "plan-end": return [`${of} ended`, `${row.node}: ${row.text ?? ""}`, bad ? "fail" : "ok"];
    case "step-begin": return ["step", `${row.name} on ${row.node}${row.text ? `: ${row.text}` : ""}`, "idle"];
    case "step-end": return ["step ended", `${row.name} on ${row.node}: ${row.outcome}${row.text ? `, ${row.text}` : ""}`,
        bad ? "fail" : "ok"];
    case "grant": return ["baton", `${row.node} has it, epoch ${row.epoch}: ${row.text ?? ""}`, "baton"];
    case "drill": return [`drill ${row.name}`, row.text ?? "", { done: "ok", failed: "fail", began: "move" }[row.name] ?? "idle"];
    case "observation": return [row.name, `${row.node}: ${row.outcome}, ${row.text ?? ""}`, row.outcome];
    default: {
        const text = no_verb(row.text ?? "");
        return [row.kind, row.node && !text.startsWith(row.node) ? `${row.node}: ${text}` : text,
            { blocked: "act", pause: "paused", resume: "ok" }[row.kind] ?? "idle"];
    }
    }
}
