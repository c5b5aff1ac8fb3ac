// The last minutes of each probe: latency as a line, what failed as a bar. Drawn by uPlot.

import { el } from "./dom.js";

const WINDOW_S = 600, HEIGHT = 34;
const SAMPLE_S = 10; // the journal has one result in this time, and each change: a failure lasts until the next result
const series = new Map(); // "group/node/probe" → [{ at (s), ms, outcome }], the oldest first
const charts = new Map(); // element → uPlot
let loading;

const key_of = (...names) => names.join("\n");

// In any order: what was before the page was opened comes after the first live ones.
export function observe({ group, node, probe, outcome, latency_us, time }) {
    const key = key_of(group, node, probe), at = Date.parse(time) / 1000, list = series.get(key) ?? [];
    const before = list.findLastIndex(one => one.at <= at);
    if (list[before]?.at !== at) list.splice(before + 1, 0, { at, ms: latency_us / 1000, outcome });
    const old = list.findIndex(one => one.at > Date.now() / 1000 - WINDOW_S);
    if (old > 50) list.splice(0, old);
    series.set(key, list);
}

export const forget = () => series.clear();

export function chart_box(...names) {
    const list = series.get(key_of(...names)) ?? [], bad = list.filter(one => one.outcome !== "ok").length;
    return el("div.chart", {
        "data-keep": true, "data-chart": key_of(...names), role: "img",
        "aria-label": `last 10 minutes: ${list.length} probes, ${bad || "none"} not ok`,
    });
}

const colour = (node, name) => getComputedStyle(node).getPropertyValue(name);

function draw_bad(plot) {
    const { ctx, bbox } = plot;
    const wide = Math.max(2, devicePixelRatio * 2);
    const list = series.get(plot.root.parentNode.dataset.chart) ?? [];
    list.forEach(({ at, outcome }, i) => {
        if (outcome === "ok") return;
        const [from, to] = [at, Math.min(list[i + 1]?.at ?? at, at + 2 * SAMPLE_S)].map(time => plot.valToPos(time, "x", true));
        ctx.fillStyle = colour(plot.root, outcome === "fail" ? "--bad" : "--warn");
        ctx.fillRect(from - wide / 2, bbox.top, to - from + wide, bbox.height);
    });
}

// No more points than there is room for: each the mean of what was ok in its part of the time.
function thin(list, room) {
    const parts = new Map();
    for (const { at, ms, outcome } of list) {
        const part = Math.floor(at / WINDOW_S * room);
        if (!parts.has(part)) parts.set(part, { at, sum: 0, count: 0 });
        if (outcome === "ok") Object.assign(parts.get(part), { sum: parts.get(part).sum + ms, count: parts.get(part).count + 1 });
    }
    const points = [...parts.values()];
    return [points.map(one => one.at), points.map(one => (one.count ? one.sum / one.count : null))];
}

function make(box, uPlot) {
    const now = () => Date.now() / 1000;
    const begin = () => Math.min(now() - 60, Math.max(now() - WINDOW_S, series.get(box.dataset.chart)?.[0]?.at ?? 0));
    return new uPlot({
        width: box.clientWidth, height: HEIGHT, padding: [3, 0, 3, 0],
        legend: { show: false }, cursor: { show: false }, axes: [{ show: false }, { show: false }],
        scales: { x: { range: () => [begin(), now()] }, y: { range: (_, low, high) => [0, Math.max(high ?? 0, 1) * 1.1] } },
        series: [{}, { stroke: () => colour(box, "--line-ink"), width: 1.25, points: { show: false }, spanGaps: false }],
        hooks: { draw: [draw_bad] },
    }, [[], []], box);
}

function load() {
    return loading ??= new Promise((done, failed) => {
        document.head.append(el("link", { rel: "stylesheet", href: "/uplot.css" }));
        const script = el("script", { src: "/uplot.js" });
        script.onload = () => done(globalThis.uPlot);
        script.onerror = failed;
        document.head.append(script);
    });
}

// Draws what is on the page now.
export async function draw_charts() {
    const boxes = [...document.querySelectorAll("[data-chart]")];
    if (!boxes.length) return charts.clear();
    const uPlot = await load();
    for (const box of charts.keys()) if (!box.isConnected) charts.delete(box);
    for (const box of boxes) {
        if (!box.isConnected || !box.clientWidth) continue;
        if (!charts.has(box)) charts.set(box, make(box, uPlot));
        const plot = charts.get(box);
        if (plot.width !== box.clientWidth) plot.setSize({ width: box.clientWidth, height: HEIGHT });
        plot.setData(thin(series.get(box.dataset.chart) ?? [], box.clientWidth / 2));
    }
}
