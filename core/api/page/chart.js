// Charts of each probe's last ten minutes, drawn by uPlot: latency as a line, failures as bars.

import { el } from "./dom.js";

const WINDOW_S = 600, HEIGHT = 34;
// the journal keeps one result per interval, plus each change; a failure lasts until the next result
const SAMPLE_S = 10;
const series = new Map(); // "group/node/probe" → [{ at (s), ms, outcome }], the oldest first
const charts = new Map(); // element → uPlot
let loading;

const make_series_key = (...names) => names.join("\n");

// Inserts a probe result by time, because historical results arrive after the first live ones.
export function add_probe_result({ group, node, probe, outcome, latency_us, time }) {
    const key = make_series_key(group, node, probe), at = Date.parse(time) / 1000, list = series.get(key) ?? [];
    const before = list.findLastIndex(one => one.at <= at);
    if (list[before]?.at !== at) list.splice(before + 1, 0, { at, ms: latency_us / 1000, outcome });
    const old = list.findIndex(one => one.at > Date.now() / 1000 - WINDOW_S);
    if (old > 50) list.splice(0, old);
    series.set(key, list);
}

export const clear_probe_results = () => series.clear();

export function create_chart_box(...names) {
    const list = series.get(make_series_key(...names)) ?? [], bad = list.filter(one => one.outcome !== "ok").length;
    return el("div.chart", {
        "data-keep": true, "data-chart": make_series_key(...names), role: "img",
        "aria-label": `last 10 minutes: ${list.length} probes, ${bad || "none"} not ok`,
    });
}

const get_css_colour = (node, name) => getComputedStyle(node).getPropertyValue(name);

function draw_failure_bars(plot) {
    const { ctx, bbox } = plot;
    const wide = Math.max(2, devicePixelRatio * 2);
    const list = series.get(plot.root.parentNode.dataset.chart) ?? [];
    list.forEach(({ at, outcome }, i) => {
        if (outcome === "ok") return;
        const [from, to] = [at, Math.min(list[i + 1]?.at ?? at, at + 2 * SAMPLE_S)].map(time => plot.valToPos(time, "x", true));
        ctx.fillStyle = get_css_colour(plot.root, outcome === "fail" ? "--bad" : "--warn");
        ctx.fillRect(from - wide / 2, bbox.top, to - from + wide, bbox.height);
    });
}

// Reduces a series to at most `room` points, each the mean latency of the successful probes in its interval.
function downsample_series(list, room) {
    const parts = new Map();
    for (const { at, ms, outcome } of list) {
        const part = Math.floor(at / WINDOW_S * room);
        if (!parts.has(part)) parts.set(part, { at, sum: 0, count: 0 });
        if (outcome === "ok") Object.assign(parts.get(part), { sum: parts.get(part).sum + ms, count: parts.get(part).count + 1 });
    }
    const points = [...parts.values()];
    return [points.map(one => one.at), points.map(one => (one.count ? one.sum / one.count : null))];
}

function create_chart(box, uPlot) {
    const now = () => Date.now() / 1000;
    const begin = () => Math.min(now() - 60, Math.max(now() - WINDOW_S, series.get(box.dataset.chart)?.[0]?.at ?? 0));
    return new uPlot({
        width: box.clientWidth, height: HEIGHT, padding: [3, 0, 3, 0],
        legend: { show: false }, cursor: { show: false }, axes: [{ show: false }, { show: false }],
        scales: { x: { range: () => [begin(), now()] }, y: { range: (_, low, high) => [0, Math.max(high ?? 0, 1) * 1.1] } },
        series: [{}, { stroke: () => get_css_colour(box, "--line-ink"), width: 1.25, points: { show: false }, spanGaps: false }],
        hooks: { draw: [draw_failure_bars] },
    }, [[], []], box);
}

function load_uplot() {
    return loading ??= new Promise((done, failed) => {
        document.head.append(el("link", { rel: "stylesheet", href: "/uplot.css" }));
        const script = el("script", { src: "/uplot.js" });
        script.onload = () => done(globalThis.uPlot);
        script.onerror = failed;
        document.head.append(script);
    });
}

// Draws all charts in the document that are not folded away.
export async function draw_charts() {
    const boxes = [...document.querySelectorAll("[data-chart]")];
    if (!boxes.length) return charts.clear();
    const unfolded = boxes.filter(box => !box.closest("details:not([open])"));
    if (!unfolded.length) return;
    const uPlot = await load_uplot();
    for (const box of charts.keys()) if (!box.isConnected) charts.delete(box);
    for (const box of unfolded) {
        if (!box.isConnected || !box.clientWidth) continue;
        if (!charts.has(box)) charts.set(box, create_chart(box, uPlot));
        const plot = charts.get(box);
        if (plot.width !== box.clientWidth) plot.setSize({ width: box.clientWidth, height: HEIGHT });
        plot.setData(downsample_series(series.get(box.dataset.chart) ?? [], box.clientWidth / 2));
    }
}
