// The history: searched, filtered, read on, exported.

import { get } from "./api.js";
import { baton, el, icon } from "./dom.js";
import { kinds, row_words } from "./words.js";

const PAGE = 200, EXPORT_MAX = 50000;
const spans = { "Last hour": 1, "Last day": 24, "Last week": 168, "Last month": 720, "All time": 0 };
const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });
const day = new Intl.DateTimeFormat(undefined, { weekday: "long", day: "numeric", month: "long", year: "numeric" });

const shown = { key: null, rows: [], more: false, error: null };

function query(filter) {
    const hours = spans[filter.time] ?? 24;
    return {
        group: filter.group, node: filter.node, search: filter.search, kind: kinds[filter.kind] ?? kinds["What matters"],
        observations: filter.kind === "What probes saw" ? "true" : "",
        since: hours ? Date.now() - hours * 3600e3 : "",
    };
}

// Rows before those that are there, newest first.
async function older(asked, rows, limit) {
    const last = rows.at(-1), ids = new Set(rows.filter(row => row.wall_ms === last?.wall_ms).map(row => row.id));
    const got = (await get("history", { ...asked, limit, until: last?.wall_ms ?? "" })).rows.reverse();
    return { full: got.length === limit, rows: got.filter(row => !ids.has(row.id)) };
}

export async function load_history(filter, draw, more) {
    const key = JSON.stringify(filter);
    if (!more && shown.key === key) return;
    if (!more) Object.assign(shown, { key, rows: [], more: false, error: null, busy: true });
    try {
        const got = await older(query(filter), shown.rows, PAGE);
        if (shown.key !== key) return; // asked for something else meanwhile
        shown.rows.push(...got.rows);
        Object.assign(shown, { more: got.full, busy: false });
    } catch (error) {
        Object.assign(shown, { error: error.message, busy: false });
    }
    draw();
}

export const refresh_history = () => (shown.key = null);

export function rows_list(rows) {
    return el("ol.events", null, rows.map(row => {
        const [what, sentence, sign] = row_words(row), date = new Date(row.wall_ms);
        return el("li", { "data-key": row.kind + row.id }, el("time", { datetime: row.time, title: date.toLocaleString() }, clock.format(date)),
            sign === "baton" ? baton() : icon(sign ?? "unknown"), el("span", null, el("b", null, what), " ", sentence));
    }));
}

const select = (name, label, options, value) => el("label", null, el("span", null, label), el("select", { name, "data-on": "history" },
    options.map(([key, words]) => el("option", { value: key, selected: key === (value ?? "") }, words))));

export function history_page(filter, groups) {
    const named = groups.get(filter.group), nodes = new Set((named ? [named] : [...groups.values()]).flatMap(group => group.nodes.map(node => node.name)));
    const days = new Map();
    for (const row of shown.rows) {
        const name = day.format(row.wall_ms);
        days.set(name, (days.get(name) ?? []).concat(row));
    }
    const list = names => [["", "All"], ...[...names].map(name => [name, name])];
    return [
        el("h1", { "data-key": "title" }, "History"),
        el("form.filters", { "data-key": "form", role: "search" },
            el("label.wide", null, el("span", null, "Search"),
                el("input", { type: "search", name: "search", value: filter.search ?? "", "data-on": "history", autocomplete: "off" })),
            select("group", "Service", list(groups.keys()), filter.group),
            select("node", "Server", list([...nodes].sort()), filter.node),
            select("kind", "What", Object.keys(kinds).map(name => [name, name]), filter.kind ?? "What matters"),
            select("time", "When", Object.keys(spans).map(name => [name, name]), filter.time ?? "Last day")),
        el("p.orders", { "data-key": "export" },
            el("button", { type: "button", "data-do": "csv" }, "Export CSV"), el("button", { type: "button", "data-do": "json" }, "Export JSON"),
            el("span.soft", { role: "status" }, shown.error ?? (shown.busy ? "Looking…" : `${shown.rows.length}${shown.more ? " newest" : ""} rows`))),
        [...days].map(([name, rows]) => el("section.day", { "data-key": name }, el("h2", null, name), rows_list(rows))),
        shown.more && el("p", { "data-key": "more" }, el("button", { type: "button", "data-do": "more" }, "Show older")),
    ];
}

const columns = ["time", "group", "kind", "epoch", "plan", "plan_kind", "node", "step", "attempt", "name", "from", "to", "outcome",
    "latency_us", "text"];

// A sheet would take what begins with these for a formula, and the text comes from servers.
function cell(value) {
    const text = String(value ?? ""), safe = /^[=+\-@\t\r]/.test(text) ? "'" + text : text;
    return /[",\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}

// All that is filtered, oldest first, not only what is shown.
export async function export_history(filter, form) {
    const rows = [];
    for (let full = true; full && rows.length < EXPORT_MAX;) {
        const got = await older(query(filter), rows, 5000);
        rows.push(...got.rows);
        full = got.full && got.rows.length > 0;
    }
    rows.reverse();
    const text = form === "json" ? JSON.stringify(rows, null, 1)
        : [columns, ...rows.map(row => columns.map(name => row[name]))].map(line => line.map(cell).join(",")).join("\r\n") + "\r\n";
    const url = URL.createObjectURL(new Blob([text], { type: form === "json" ? "application/json" : "text/csv" }));
    el("a", { href: url, download: `baton-history.${form}` }).click();
    setTimeout(() => URL.revokeObjectURL(url), 60000);
    return rows.length;
}
