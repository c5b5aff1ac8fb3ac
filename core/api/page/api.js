// Client of the HTTPS API. The token is stored per browser tab; with a client certificate no token is needed.

let token = sessionStorage.getItem("token");

export class ApiError extends Error {
    constructor(status, code, text) {
        super(text);
        Object.assign(this, { status, code });
    }
}

export function set_token(given) {
    token = given;
    if (given) sessionStorage.setItem("token", given);
    else sessionStorage.removeItem("token");
}

export const has_token = () => Boolean(token);

export async function send_request(path, options = {}) {
    const headers = { Accept: "application/json", ...options.headers };
    if (token) headers.Authorization = "Bearer " + token;
    const answer = await fetch("/v1/" + path, { cache: "no-store", ...options, headers });
    if (answer.ok) return answer;
    const said = await answer.json().catch(() => ({}));
    throw new ApiError(answer.status, said.error?.code, said.error?.text ?? `the request failed with HTTP status ${answer.status}`);
}

export const get_json = async (path, query = {}) => {
    const given = Object.entries(query).filter(([, value]) => value !== "" && value != null);
    return (await send_request(path + (given.length ? "?" + new URLSearchParams(given) : ""))).json();
};

// Sends an operator command. Its Idempotency-Key prevents a network retry from executing it twice.
export async function send_command(group, what, body) {
    const key = [...crypto.getRandomValues(new Uint8Array(16))].map(byte => byte.toString(16).padStart(2, "0")).join("");
    const answer = await send_request(`groups/${encodeURIComponent(group)}/${what}`, {
        method: "POST",
        headers: { "Content-Type": "application/json", "Idempotency-Key": key },
        body: JSON.stringify(body),
    });
    return answer.json();
}
