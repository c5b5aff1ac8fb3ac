// Shows the problems and the readiness checks as batond reports them. The page itself never decides what is a problem.

import { render_advice } from "./advice.js";
import { capitalize, el, create_icon } from "./dom.js";
import { render_fold } from "./place.js";

const looks = { critical: "act", warning: "warn", advice: "idle" };

function render_problem({ code, subject, item, severity, cause, advice }, shown) {
    return el("li.problem." + looks[severity], { "data-key": `${code} ${subject} ${item}` },
        create_icon(looks[severity]),
        el("div", null,
            el("span.unseen", null, `${severity}: `),
            el("p.cause", null, cause), " ",
            advice && el("p.advice", null, render_advice(advice, shown))));
}

// Renders problems in the given order, or nothing for an empty list. `key` identifies the block between renders.
export function render_problems(problems, key, shown) {
    // As in `baton status`, a cause that the worst problem has told is not repeated.
    const distinct = problems.filter((problem, i) => i === 0 || !problems[0].cause.includes(problem.cause));
    return distinct.length > 0 && el("ul.problems", { "data-key": key, "aria-live": "polite" }, distinct.map(one => render_problem(one, shown)));
}

function render_check({ name, outcome: result, skipped, question, title, node, detail, advice }, shown) {
    const outcome = skipped || question ? "unknown" : result;
    const summary = [capitalize(title), node && ` (${node})`, el("span.unseen", null, `: ${outcome}`)];
    return el("li", { "data-key": `${name} ${node}` }, create_icon(outcome), el("div", null, summary,
        el("p.detail", null, detail), outcome !== "ok" && advice && el("p.advice", null, render_advice(advice, shown))));
}

// Lists the last result of each check. Only the headline says whether a server is ready.
export function render_checks(shown) {
    const checks = shown.group.readiness?.checks ?? [];
    const passed = checks.filter(check => check.outcome === "ok" && !check.skipped && !check.question);
    const render_list = list => el("ul.why", null, list.map(check => render_check(check, shown)));
    return [
        render_list(checks.filter(check => !passed.includes(check))),
        passed.length > 0 && render_fold("passed", el("summary.soft", null, `${passed.length} passed`), render_list(passed)),
    ];
}
