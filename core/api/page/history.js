// The page of the journal's events: search, filters, paging and export.

import { get_json } from "./api.js";
import { create_owner_icon, el, create_icon } from "./dom.js";
import { kinds, describe_history_row } from "./words.js";

const PAGE = 200, EXPORT_MAX = 50000;
const spans = { "Last hour": 1, "Last day": 24, "Last week": 168, "Last month": 720, "All time": 0 };
const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });
const day = new Intl.DateTimeFormat(undefined, { weekday: "long", day: "numeric", month: "long", year: "numeric" });

const shown = { key: null, rows: [], more: false, error: null };

function build_history_query(filter) {
    const hours = spans[filter.time] ?? 24;
    return {
        group: filter.group, node: filter.node, search: filter.search, kind: kinds[filter.kind] ?? kinds["Main events"],
        observations: filter.kind === "Probe results" ? "true" : "",
        since: hours ? Date.now() - hours * 3600e3 : "",
    };
}

// Fetches the rows that are older than `rows`, newest first.
async function fetch_older_rows(asked, rows, limit) {
    const last = rows.at(-1), ids = new Set(rows.filter(row => row.wall_ms === last?.wall_ms).map(row => row.id));
    const got = (await get_json("history", { ...asked, limit, until: last?.wall_ms ?? "" })).rows.reverse();
    return { full: got.length === limit, rows: got.filter(row => !ids.has(row.id)) };
}

export async function load_history(filter, draw, more) {
    const key = JSON.stringify(filter);
    if (!more && shown.key === key) return;
    if (!more) Object.assign(shown, { key, rows: [], more: false, error: null, busy: true });
    try {
        const got = await fetch_older_rows(build_history_query(filter), shown.rows, PAGE);
        if (shown.key !== key) return; // the filter has changed meanwhile
        shown.rows.push(...got.rows);
        Object.assign(shown, { more: got.full, busy: false });
    } catch (error) {
        Object.assign(shown, { error: error.message, busy: false });
    }
    draw();
}

export const invalidate_history = () => (shown.key = null);

export function render_history_rows(rows) {
    return el("ol.events", null, rows.map(row => {
        const [what, sentence, sign] = describe_history_row(row), date = new Date(row.wall_ms);
        return el("li", { "data-key": row.kind + (row.id ?? row.wall_ms) }, el("time", { datetime: row.time, title: date.toLocaleString() }, clock.format(date)),
            sign === "baton" ? create_owner_icon() : create_icon(sign ?? "unknown"), el("span", null, el("b", null, what), " ", sentence));
    }));
}

const render_select = (name, label, options, value) => el("label", null, el("span", null, label), el("select", { name, "data-on": "history" },
    options.map(([key, words]) => el("option", { value: key, selected: key === (value ?? "") }, words))));

export function render_history_page(filter, groups) {
    const named = groups.get(filter.group), nodes = new Set((named ? [named] : [...groups.values()]).flatMap(group => group.nodes.map(node => node.name)));
    const days = new Map();
    for (const row of shown.rows) {
        const name = day.format(row.wall_ms);
        days.set(name, (days.get(name) ?? []).concat(row));
    }
    const list = names => [["", "All"], ...[...names].map(name => [name, name])];
    return [
        el("h1", { "data-key": "title" }, "Events"),
        el("form.filters", { "data-key": "form", role: "search" },
            el("label.wide", null, el("span", null, "Search"),
                el("input", { type: "search", name: "search", value: filter.search ?? "", "data-on": "history", autocomplete: "off" })),
            render_select("group", "Service", list(groups.keys()), filter.group),
            render_select("node", "Server", list([...nodes].sort()), filter.node),
            render_select("kind", "What", Object.keys(kinds).map(name => [name, name]), filter.kind ?? "Main events"),
            render_select("time", "When", Object.keys(spans).map(name => [name, name]), filter.time ?? "Last day")),
        el("p.buttons", { "data-key": "export" },
            el("button", { type: "button", "data-do": "csv" }, "Export CSV"), el("button", { type: "button", "data-do": "json" }, "Export JSON"),
            el("span.soft", { role: "status" }, shown.error ?? (shown.busy ? "Loading…" : `${shown.rows.length}${shown.more ? " newest" : ""} rows`))),
        [...days].map(([name, rows]) => el("section.day", { "data-key": name }, el("h2", null, name), render_history_rows(rows))),
        shown.more && el("p", { "data-key": "more" }, el("button", { type: "button", "data-do": "more" }, "Show older")),
    ];
}

const columns = ["time", "group", "kind", "epoch", "move_id", "move_kind", "node", "step", "attempt", "name", "from", "to", "outcome",
    "latency_us", "text"];

// Formats a CSV cell. Text comes from the servers, so a prefix that starts a spreadsheet formula is escaped.
function format_csv_cell(value) {
    const text = String(value ?? ""), safe = /^[=+\-@\t\r]/.test(text) ? "'" + text : text;
    return /[",\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}

// Downloads all rows that match the filter, oldest first, including those that are not displayed.
export async function export_history(filter, form) {
    const rows = [];
    for (let full = true; full && rows.length < EXPORT_MAX;) {
        const got = await fetch_older_rows(build_history_query(filter), rows, 5000);
        rows.push(...got.rows);
        full = got.full && got.rows.length > 0;
    }
    rows.reverse();
    const text = form === "json" ? JSON.stringify(rows, null, 1)
        : [columns, ...rows.map(row => columns.map(name => row[name]))].map(line => line.map(format_csv_cell).join(",")).join("\r\n") + "\r\n";
    const url = URL.createObjectURL(new Blob([text], { type: form === "json" ? "application/json" : "text/csv" }));
    el("a", { href: url, download: `baton-history.${form}` }).click();
    setTimeout(() => URL.revokeObjectURL(url), 60000);
    return rows.length;
}
