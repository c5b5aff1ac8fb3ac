// Draws the node state machine from its transition table, with the current state of each server.

import { el } from "./dom.js";
import { sign, state_words } from "./words.js";

const WIDE = 96, HIGH = 44;
const places = {
    Standby: [50, 142], FailingOver: [190, 32], FailingBack: [190, 142], Active: [330, 142], Degraded: [190, 252],
    Unknown: [50, 252],
};
// Edges that would cross another state's box are bent to their left by this many pixels.
const bends = { "Active Standby": 116, "FailingOver Degraded": 112, "Degraded FailingOver": 112 };

// Returns the point where the line from `at` to `to` leaves the box centred on `middle`.
function find_box_exit(at, middle, to) {
    const part = [WIDE, HIGH].map((size, i) => {
        const delta = to[i] - at[i];
        return delta ? (middle[i] + Math.sign(delta) * (size / 2 + 2) - at[i]) / delta : Infinity;
    });
    return at.map((value, i) => Math.round(value + (to[i] - value) * Math.min(...part)));
}

function build_edge_path(from, to, both) {
    const [a, b] = [places[from], places[to]], length = Math.hypot(b[0] - a[0], b[1] - a[1]);
    // moves a point to the edge's left
    const shift = ([x, y], by) => [x + (b[1] - a[1]) / length * by, y - (b[0] - a[0]) / length * by];
    const bend = bends[`${from} ${to}`] ?? 0, apart = both && !bend ? 6 : 0;
    const [start, end] = [shift(a, apart), shift(b, apart)];
    const middle = shift([(a[0] + b[0]) / 2, (a[1] + b[1]) / 2], bend || apart);
    return `M${find_box_exit(start, a, middle)} Q${middle.map(Math.round)} ${find_box_exit(end, b, middle)}`;
}

function render_state_box(state, nodes) {
    const [x, y] = places[state], here = nodes.filter(node => node.state === state);
    const truncate_name = name => (name.length > 14 ? name.slice(0, 13) + "…" : name);
    const names = here.length > 2 ? [truncate_name(here[0].name), `and ${here.length - 1} more`] : here.map(node => truncate_name(node.name));
    return el("g." + (here.length ? `lit.${sign[state] ?? "unknown"}` : "dark"), { "data-key": state },
        el("rect", { x: x - WIDE / 2, y: y - HIGH / 2, width: WIDE, height: HIGH, rx: 9 }),
        el("text", { x, y: y + 4 - names.length * 6 }, state_words[state] ?? state),
        names.map((name, i) => el("text.small", { x, y: y + 18 - names.length * 6.5 + i * 11.5 }, name)));
}

// Renders the diagram. `taken` is a transition of the last seconds, which is highlighted.
export function render_state_machine(rows, { nodes }, taken) {
    const edges = rows.flatMap(row => row.from.map(from => ({ ...row, from })));
    const lit = new Set(nodes.map(node => node.state)), pairs = new Map();
    for (const edge of edges)
        if (edge.from !== edge.to && places[edge.from] && places[edge.to]) pairs.set(`${edge.from} ${edge.to}`, edge);
    const shown = [...pairs.values()].filter(({ from, to }) => (from !== "Unknown" && to !== "Unknown") || lit.has("Unknown") && from === "Unknown");
    const get_edge_class = ({ from, to }) => (taken?.from === from && taken.to === to ? "taken" : lit.has(from) ? "open" : "other");
    const order = ["other", "open", "taken"];
    shown.sort((a, b) => order.indexOf(get_edge_class(a)) - order.indexOf(get_edge_class(b)));
    return [
        el("svg.machine", { viewBox: "0 0 380 280", role: "img", "aria-label": nodes.map(node => `${node.name} is ${node.state}`).join(", ") },
            el("defs", null, order.map(kind => el("marker", {
                id: "tip-" + kind, viewBox: "0 0 8 8", refX: 7, refY: 4, markerWidth: 7, markerHeight: 7, markerUnits: "userSpaceOnUse", orient: "auto",
            }, el("path." + kind, { d: "M0 0l8 4-8 4z" })))),
            shown.map(edge => el("path.edge." + get_edge_class(edge), {
                "data-key": `${edge.from} ${edge.to}`, d: build_edge_path(edge.from, edge.to, pairs.has(`${edge.to} ${edge.from}`)),
                "marker-end": `url(#tip-${get_edge_class(edge)})`,
            })),
            Object.keys(places).filter(state => state !== "Unknown" || lit.has(state)).map(state => render_state_box(state, nodes))),
        el("details", null, el("summary.soft", null, "All transitions, as text"), el("ul.edges", null,
            edges.map(edge => el("li", null, el("b", null, `${edge.from} → ${edge.to}`), ` ${edge.event}: ${edge.why}`)))),
    ];
}
