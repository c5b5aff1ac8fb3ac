// All groups at a glance, the worst first.

import { baton, el, icon, moment } from "./dom.js";
import { node_word, rank, sign, verdict } from "./words.js";

const by_name = new Intl.Collator(undefined, { numeric: true }).compare; // mail-2 before mail-10

let filter = "";
export const set_filter = text => (filter = text.toLowerCase());

const headline = (counts, total, seen) =>
    counts.act ? [`${counts.act === 1 ? "One service needs" : `${counts.act} services need`} you`, "act"]
    : counts.move ? [`Baton is busy with ${counts.move === 1 ? "a service" : `${counts.move} services`}`, "move"]
    : counts.warn ? [seen ? "All services run" : "Baton can't see whether all services run", "warn"]
    : [total === 1 ? "The service runs" : `All ${total} services run`, "ok"];

function node_chip(node, owner) {
    return el("li", null, node.name === owner ? baton() : null, el("span", null, node.name),
        icon(sign[node.state] ?? "unknown"), el("span.soft", null, node_word(node)));
}

function row({ group, told }) {
    const owner = group.nodes.find(node => node.name === group.active_node);
    return el("li.row." + told.level, { "data-key": group.name },
        el("a", { href: "#/group/" + encodeURIComponent(group.name) },
            icon(told.level),
            el("span.name", null, group.name),
            el("span.line", null, told.line, owner?.state === "Active" && told.serves && told.level !== "move"
                && el("span.soft", null, ` since ${moment(owner.began)}`)),
            el("span.need", null, told.need)),
        el("ul.nodes", null, group.nodes.map(node => node_chip(node, group.active_node))));
}

export function overview(groups) {
    const all = [...groups.values()].map(group => ({ group, told: verdict(group) }));
    const counts = { act: 0, move: 0, warn: 0, ok: 0 };
    for (const { told } of all) counts[told.level]++;
    all.sort((a, b) => rank[a.told.level] - rank[b.told.level] || by_name(a.group.name, b.group.name));
    const shown = all.filter(({ group, told }) =>
        [group.name, told.line, told.need, ...group.nodes.map(node => node.name)].join(" ").toLowerCase().includes(filter));
    const [title, level] = headline(counts, all.length, all.every(({ told }) => told.serves));
    const parts = [[level === "act" && counts.move, "is being moved or repaired", "are being moved or repaired"],
        [counts.warn, "has a warning", "have warnings"], [counts.ok, "is well", "are well"]]
        .filter(([count]) => count).map(([count, one, many]) => `${count} ${count === 1 ? one : many}`);
    return [
        el("section.verdict." + level, { "data-key": "verdict" }, icon(level), el("div", null,
            el("h1", null, title), el("p.soft", null, { ok: "Nothing to do. ", move: "Wait. " }[level], level !== "ok" && parts.length > 0 && parts.join(", ") + "."))),
        all.length > 5 && el("label.filter", { "data-key": "filter" }, el("span", null, "Filter"),
            el("input", { type: "search", "data-on": "filter", placeholder: "name, server or state", autocomplete: "off" })),
        el("ul.rows", { "data-key": "rows" }, shown.map(row)),
        !shown.length && el("p.soft", { "data-key": "none" }, "No service matches."),
    ];
}
