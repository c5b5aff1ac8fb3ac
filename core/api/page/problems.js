// Shows a list of problems as batond reports it. The page itself never decides what is a problem.

import { el, create_icon } from "./dom.js";

const looks = { critical: "act", warning: "warn", advice: "idle" };

// Sets a command at the end of the advice apart, so that one click selects it.
function render_advice(advice) {
    const [, words, command] = advice.match(/^(.*?: )((?:baton|systemctl|journalctl) (?:(?!\. ).)*[^.])$/) ?? [];
    if (command?.endsWith("--watch")) return null; // the page is live
    if (/--(why|details)$/.test(command)) return words + "open “Details” below.";
    return command ? [words, el("code", null, command)] : advice;
}

function render_problem({ code, subject, item, severity, cause, advice }) {
    return el("li.problem." + looks[severity], { "data-key": `${code} ${subject} ${item}` },
        create_icon(looks[severity]),
        el("div", null,
            el("span.unseen", null, `${severity}: `),
            el("p.cause", null, cause), " ",
            advice && el("p.advice", null, render_advice(advice))));
}

// Renders problems in the given order, or nothing for an empty list. `key` identifies the block between renders.
export function render_problems(problems, key) {
    // As in `baton status`, a cause that the worst problem has told is not repeated.
    const distinct = problems.filter((problem, i) => i === 0 || !problems[0].cause.includes(problem.cause));
    return distinct.length > 0 && el("ul.problems", { "data-key": key, "aria-live": "polite" }, distinct.map(render_problem));
}
