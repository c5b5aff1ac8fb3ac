// The page: what is known, what is shown of it, and what a click does.

import { get, has_token, login, Refused } from "./api.js";
import { choose_target, draw_order, open_order, send_order } from "./act.js";
import { draw_charts, forget, observe } from "./chart.js";
import { capital, el, fill, icon, span } from "./dom.js";
import { listen } from "./events.js";
import { group_page } from "./group.js";
import { export_history, history_page, load_history, refresh_history } from "./history.js";
import { overview, set_filter } from "./overview.js";
import { brief, kinds, verdict } from "./words.js";

const known = {
    me: null, groups: new Map(), group: null, machine: null, rows: null,
    moves: new Map(), // by group: the move that runs, or the last one
    lost: null, heard: Date.now(), problem: null,
};
let stream, followed;

// ---- where we are -------------------------------------------------------------------------

function place() {
    const [path, query] = location.hash.slice(1).split("?"), [, view, name] = path.split("/");
    if (view === "history") return { view, filter: Object.fromEntries(new URLSearchParams(query)) };
    if (view === "group") return { view, name: decodeURIComponent(name) };
    const alone = known.groups.size === 1; // one service needs no list
    return alone ? { view: "group", name: [...known.groups.keys()][0], alone } : { view: "all" };
}

// ---- what comes in -------------------------------------------------------------------------

// What was told of a step may be newer than an answer that was on its way meanwhile.
const newer = (told, asked) => (told?.what === asked.what && told.action === asked.action && told.attempt >= asked.attempt
    && over.includes(told.status) ? told : asked);
const over = ["done", "failed", "skipped"];

const timed = step => (step.status === "running" ? { ...step, began: Date.now() - (step.took_ms ?? 0) } : step);

function take_group(group) {
    const now = Date.now();
    for (const one of [...group.nodes, ...group.nodes.flatMap(node => node.resources), group.waiting])
        if (one?.for_ms != null) one.began = now - one.for_ms;
    if (group.waiting?.due_in_ms) group.waiting.due = now + group.waiting.due_in_ms;
    const { move } = group, before = known.moves.get(group.name);
    if (move) move.steps = move.steps.map(timed);
    if (move && before?.id !== move.id) known.moves.set(group.name, { ...move, at: now - move.for_ms });
    else if (move && !before.ended) Object.assign(before, move, { steps: move.steps.map((step, i) => newer(before.steps[i], step)) });
    known.groups.set(group.name, brief(group));
    return group;
}

function take_state(state) {
    const before = known.groups.get(state.group);
    known.groups.set(state.group, {
        ...before, ...state, name: state.group, blocked: state.blocked && { ...before?.blocked, name: state.blocked },
        nodes: state.nodes.map(node => {
            const old = before?.nodes.find(other => other.name === node.name);
            return { ...old, ...node, began: old?.state === node.state ? old.began : Date.now() };
        }),
    });
}

function take_step(step) {
    let move = known.moves.get(step.group);
    if (move?.id !== step.plan) {
        move = { id: step.plan, kind: step.kind ?? "move", target: step.node, at: Date.now(), steps: [] };
        known.moves.set(step.group, move);
    }
    if (step.event === "plan") return Object.assign(move, { from: step.from, target: step.target });
    move.steps[step.step] = timed({ ...move.steps[step.step], ...step, detail: step.text });
    for (let i = 0; i < step.step; i++) // the grant has no news of its own
        if (!move.steps[i] || ["pending", "running"].includes(move.steps[i].status))
            move.steps[i] = { what: "grant", node: move.target, ...move.steps[i], status: "done" };
}

function take_end(move, { notice, text }) {
    if (!move) return;
    move.ended = { ok: ends[notice], text };
    if (ends[notice]) for (const step of move.steps) if (!over.includes(step.status)) step.status = "done";
}

const ends = { completed: true, cancelled: false, failed: false, drilled: true, "drill-failed": false };

function take(kind, data) {
    known.heard = Date.now();
    if (kind === "state") take_state(data);
    else if (kind === "observation") observe(data);
    else if (kind === "lost") refresh();
    else if (kind === "step" || kind === "plan") take_step({ ...data, event: kind });
    else if (kind === "answer") // among peers: what came of an order that another Baton carried out
        known.moves.set(data.group, { steps: [], at: Date.now(), ended: { ok: !data.refused, text: data.text } });
    else if (kind === "notice" && data.notice in ends) take_end(known.moves.get(data.group), data);
    if (kind !== "observation") look_soon();
    draw();
}

// The whole group again, soon after something happened, and now and then for the rest.
let looking, look_again;
async function look() {
    const { view, name } = place();
    if (view !== "group" || !known.me) return;
    if (looking) return (look_again = true);
    looking = true;
    try {
        const [{ group }, { rows }] = await Promise.all([get("groups/" + encodeURIComponent(name)),
            get("history", { group: name, kind: kinds["What matters"], limit: 60 })]);
        if (place().name === name) Object.assign(known, { group: take_group(group), rows: rows.reverse(), problem: null });
    } catch (error) {
        if (error instanceof Refused) known.problem = error;
    }
    looking = false;
    draw();
    if (look_again) look_soon();
    look_again = false;
}

let soon;
function look_soon() {
    soon ??= setTimeout(() => { soon = null; look(); }, 120);
}

async function fill_charts(name) {
    const { rows } = await get("history", { group: name, kind: "observation", observations: "true", since: Date.now() - 600e3, limit: 3000 });
    rows.forEach(row => observe({ ...row, probe: row.name }));
    draw();
}

// One stream, of what is shown: a browser opens few connections to one server.
function follow() {
    const { view, name } = place(), query = view === "group" ? new URLSearchParams({ group: name, observations: true }).toString() : "";
    if (!known.me || (stream && followed === query)) return;
    stream?.stop();
    followed = query;
    forget();
    if (view === "group") fill_charts(name).catch(() => {});
    stream = listen(query, {
        event: take,
        live() {
            if (known.lost) refresh();
            Object.assign(known, { lost: null, heard: Date.now() });
            draw();
        },
        lost(error) {
            if (error.status === 401) return start();
            if (error.status === 404) return; // the page says so
            known.lost = { since: Date.now(), ...known.lost, refused: error instanceof Refused ? error.message : null };
            draw();
        },
    });
}

async function refresh() {
    const { groups } = await get("groups");
    known.groups = new Map();
    groups.forEach(take_group);
    look();
}

const is_stranger = error => error instanceof Refused && error.status === 401;

async function start() {
    stream?.stop();
    stream = null;
    known.problem = null;
    try {
        known.me = await get("whoami");
        [known.machine] = await Promise.all([get("machine").then(({ machine }) => machine), refresh()]);
        go();
    } catch (error) {
        known.me = null;
        known.problem = error;
        if (!is_stranger(error)) setTimeout(start, 3000);
    }
    draw();
}

// ---- what is shown ------------------------------------------------------------------------

function login_page() {
    if (!is_stranger(known.problem)) return [el("p.soft", null, `No answer from Baton (${known.problem.message}). Trying again…`)];
    return [el("form.login", { "data-on": "login" }, el("h1", null, "Sign in"),
        el("label", null, el("span", null, "Token"),
            el("input", { type: "password", name: "token", required: true, autocomplete: "current-password", autofocus: true })),
        has_token() && el("p.bad", { role: "alert" }, known.problem.message),
        el("button.main", null, "Sign in"),
        el("p.soft", null, "To make a token, run this as root on the machine with batond: ",
            el("code", null, "baton token add NAME --role operator")),
        el("p.soft", null, "With ", el("code", null, "--role observer"), " it can only look."))];
}

function page() {
    const at = place();
    if (!known.me) return known.problem ? login_page() : [el("p.soft", null, "Looking…")];
    if (at.view === "history") return history_page(at.filter, known.groups);
    if (at.view === "all") return overview(known.groups);
    if (known.problem) return [el("section.verdict", null, icon("unknown"), el("div", null, el("h1", null, "Not here"),
        el("p", null, capital(known.problem.message), "."), el("p", null, el("a", { href: "#/" }, "All services"))))];
    if (known.group?.name !== at.name) return [el("p.soft", null, "Looking…")];
    return group_page({ ...known, alone: at.alone, move: known.moves.get(at.name) });
}

function top_bar() {
    const { view } = place(), here = name => ((view === "history") === (name === "history") ? "page" : null);
    return [el("a.brand", { href: "#/" }, el("img", { src: "/icon.svg", alt: "", width: 24, height: 24 }), "Baton"),
        known.me && el("nav", null, el("a", { href: "#/", "aria-current": here("all") }, "Services"),
            el("a", { href: "#/history", "aria-current": here("history") }, "History")),
        known.me && el("span.me", null, known.me.name),
        known.me && has_token() && el("button.quiet", { type: "button", "data-do": "logout" }, "Sign out")].filter(Boolean);
}

let drawing;
function draw() {
    drawing ??= requestAnimationFrame(() => {
        drawing = null;
        const { lost, heard } = known, needs = [...known.groups.values()].filter(group => verdict(group).level === "act").length;
        document.title = (needs ? `(${needs}) ` : "") + "Baton";
        fill(document.getElementById("top"), top_bar());
        fill(document.getElementById("link"), lost && known.me ? [el("p", null,
            el("b", null, lost.refused ? `Not live: ${lost.refused}. ` : `No connection for ${span(Date.now() - lost.since)}. `),
            `What you see is ${span(Date.now() - heard)} old. `, el("button", { type: "button", "data-do": "retry" }, "Try now"))] : []);
        fill(document.getElementById("main"), page().flat().filter(Boolean));
        draw_order({ group: known.group, move: known.moves.get(place().name), rows: known.rows });
        draw_charts();
        if (known.groups.size && !performance.getEntriesByName("told").length) performance.mark("told");
    });
}

// ---- what is done -------------------------------------------------------------------------

function go() {
    const at = place();
    if (at.view === "group" && known.group?.name !== at.name) known.group = known.rows = null;
    known.problem = null;
    follow();
    look();
    if (at.view === "history" && known.me) load_history(at.filter, draw);
    draw();
}

const handlers = {
    skip(event) { event.preventDefault(); document.getElementById("main").focus(); }, // after a # is where we are
    logout() { login(null); start(); },
    retry() { stream.retry(); },
    close() { document.getElementById("ask").close(); },
    more() { load_history(place().filter, draw, true); },
    csv() { export_history(place().filter, "csv"); },
    json() { export_history(place().filter, "json"); },
};

document.addEventListener("click", event => {
    const button = event.target.closest("[data-do]"), what = button?.dataset.do;
    if (what in handlers) handlers[what](event);
    else if (what) open_order(what, known.group, button.dataset.node);
    draw();
});

document.addEventListener("submit", async event => {
    event.preventDefault();
    const given = new FormData(event.target), what = event.target.dataset.on;
    if (what === "login") {
        login(given.get("token").trim());
        start();
    } else if (what === "order") {
        draw();
        await send_order(given);
        look();
        draw();
    }
});

let typing;
document.addEventListener("input", ({ target }) => {
    const what = target.dataset.on;
    if (what === "filter") set_filter(target.value);
    if (what === "target") choose_target(target.value);
    if (what === "history") {
        clearTimeout(typing);
        const given = new URLSearchParams([...new FormData(target.form)].filter(([, value]) => value));
        typing = setTimeout(() => location.replace("#/history?" + given), target.type === "search" ? 300 : 0);
    }
    draw();
});

addEventListener("hashchange", ({ oldURL, newURL }) => {
    go();
    if (oldURL.split("?")[0] === newURL.split("?")[0]) return; // another filter, no other place
    document.getElementById("main").focus();
    scrollTo(0, 0);
});
document.addEventListener("visibilitychange", () => {
    if (!known.me) return;
    if (document.hidden) { stream?.stop(); stream = null; }
    else { refresh_history(); refresh().then(go, go); }
});
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", draw);
setInterval(() => { if (!document.hidden) draw(); }, 1000);
setInterval(() => { if (!document.hidden && !known.lost) look(); }, 5000);
start();
