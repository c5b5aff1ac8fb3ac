// Shows a list of problems as batond reports it. The page itself never decides what is a problem.

import { el, create_icon } from "./dom.js";

const looks = { critical: "act", warning: "warn", advice: "idle" };

// Sets a command at the end of the advice apart, so that one click selects it.
function render_advice(advice) {
    const [, words, command] = advice.match(/^(.*?: )((?:baton|systemctl|journalctl) (?:(?!\. ).)*[^.])$/) ?? [];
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

// An outage quotes its cause, which can be a problem too, such as a pause.
const repeats = (problem, earlier) => earlier.cause.includes(problem.cause) && earlier.advice.includes(problem.advice);

// Renders problems in the given order, or nothing for an empty list. `key` identifies the block between renders.
export function render_problems(problems, key) {
    const distinct = problems.filter((problem, i) => !problems.slice(0, i).some(earlier => repeats(problem, earlier)));
    return distinct.length > 0 && el("ul.problems", { "data-key": key, "aria-live": "polite" }, distinct.map(render_problem));
}
