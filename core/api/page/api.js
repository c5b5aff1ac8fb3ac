// Calls of the HTTPS API. A token stays in this tab; with a client certificate there is none.

let token = sessionStorage.getItem("token");

export class Refused extends Error {
    constructor(status, code, text) {
        super(text);
        Object.assign(this, { status, code });
    }
}

export function login(given) {
    token = given;
    if (given) sessionStorage.setItem("token", given);
    else sessionStorage.removeItem("token");
}

export const has_token = () => Boolean(token);

export async function request(path, options = {}) {
    const headers = { Accept: "application/json", ...options.headers };
    if (token) headers.Authorization = "Bearer " + token;
    const answer = await fetch("/v1/" + path, { cache: "no-store", ...options, headers });
    if (answer.ok) return answer;
    const said = await answer.json().catch(() => ({}));
    throw new Refused(answer.status, said.error?.code, said.error?.text ?? `the answer was ${answer.status}`);
}

export const get = async (path, query = {}) => {
    const given = Object.entries(query).filter(([, value]) => value !== "" && value != null);
    return (await request(path + (given.length ? "?" + new URLSearchParams(given) : ""))).json();
};

// An order is given once: the same key is refused a second time, however often the network tries.
export async function order(group, what, body) {
    const key = [...crypto.getRandomValues(new Uint8Array(16))].map(byte => byte.toString(16).padStart(2, "0")).join("");
    const answer = await request(`groups/${encodeURIComponent(group)}/${what}`, {
        method: "POST",
        headers: { "Content-Type": "application/json", "Idempotency-Key": key },
        body: JSON.stringify(body),
    });
    return answer.json();
}
