// The overview page: lists all groups, the most urgent first.

import { create_owner_icon, el, create_icon, format_time } from "./dom.js";
import { format_node_state, rank, sign, get_headline } from "./words.js";

const by_name = new Intl.Collator(undefined, { numeric: true }).compare; // sorts mail-2 before mail-10

let filter = "";
export const set_filter = text => (filter = text.toLowerCase());

const format_overview_title = (counts, total, seen) =>
    counts.act ? [`${counts.act === 1 ? "One service needs" : `${counts.act} services need`} attention`, "act"]
    : counts.move ? [`Baton is busy with ${counts.move === 1 ? "a service" : `${counts.move} services`}`, "move"]
    : counts.warn ? [seen ? "All services run" : "Baton can't see whether all services run", "warn"]
    : [total === 1 ? "The service runs" : `All ${total} services run`, "ok"];

function render_node_chip(node, owner) {
    return el("li", null, node.name === owner ? create_owner_icon() : null, el("span", null, node.name),
        create_icon(sign[node.state] ?? "unknown"), el("span.soft", null, format_node_state(node)));
}

function render_group_row({ group, summary }) {
    const owner = group.nodes.find(node => node.name === group.active_node);
    return el("li.row." + summary.level, { "data-key": group.name },
        el("a", { href: "#/group/" + encodeURIComponent(group.name) },
            create_icon(summary.level),
            el("span.name", null, group.name),
            el("span.line", null, summary.line, owner?.state === "Active" && group.serves === "yes" && summary.level !== "move"
                && el("span.soft", null, ` since ${format_time(owner.began)}`)),
            el("span.need", null, summary.need)),
        el("ul.nodes", null, group.nodes.map(node => render_node_chip(node, group.active_node))));
}

// Returns a banner for each problem of a pool of controllers.
export const render_pool_problems = pool => pool && pool.problems.map(({ code, subject, level, text, advice }) => {
    const look = level === "critical" ? "act" : "warn";
    return el("section.verdict." + look, { "data-key": `${code} ${subject}` }, create_icon(look),
        el("div", null, el("p", null, el("b", null, text)), el("p.soft", null, advice)));
});

function describe_member({ name, state, groups }) {
    if (state !== "running") return `${name} is ${state}`;
    return groups.length ? `${name} runs ${groups.join(", ")}` : `${name} is a spare`;
}

// Returns a line that says which controller of a pool runs which groups.
export const render_pool_members = pool =>
    pool && el("p.soft", { "data-key": "controllers" }, `Controllers: ${pool.members.map(describe_member).join("; ")}.`);

export function render_overview(groups) {
    const all = [...groups.values()].map(group => ({ group, summary: get_headline(group) }));
    const counts = { act: 0, move: 0, warn: 0, ok: 0 };
    for (const { summary } of all) counts[summary.level]++;
    all.sort((a, b) => rank[a.summary.level] - rank[b.summary.level] || by_name(a.group.name, b.group.name));
    const shown = all.filter(({ group, summary }) =>
        [group.name, summary.line, summary.need, ...group.nodes.map(node => node.name)].join(" ").toLowerCase().includes(filter));
    const [title, level] = format_overview_title(counts, all.length, all.every(({ group }) => group.serves === "yes"));
    const parts = [[level === "act" && counts.move, "is being moved or repaired", "are being moved or repaired"],
        [counts.warn, "has a warning", "have warnings"], [counts.ok, "is healthy", "are healthy"]]
        .filter(([count]) => count).map(([count, one, many]) => `${count} ${count === 1 ? one : many}`);
    return [
        el("section.verdict." + level, { "data-key": "verdict" }, create_icon(level), el("div", null,
            el("h1", null, title), el("p.soft", null, { ok: "Nothing to do. ", move: "Wait. " }[level], level !== "ok" && parts.length > 0 && parts.join(", ") + "."))),
        all.length > 5 && el("label.filter", { "data-key": "filter" }, el("span", null, "Filter"),
            el("input", { type: "search", "data-on": "filter", placeholder: "name, server or state", autocomplete: "off" })),
        el("ul.rows", { "data-key": "rows" }, shown.map(render_group_row)),
        !shown.length && el("p.soft", { "data-key": "none" }, "No service matches."),
    ];
}
