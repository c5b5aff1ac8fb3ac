// Asks the API of a running batond all that its description says, and much that it does not.
//
//   BATON_SOCKET=… node ask.mjs PORT FOLDER BATON
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import https from "node:https";
import net from "node:net";
import tls from "node:tls";
import { createRequire } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";

const [port, folder, baton] = process.argv.slice(2);
const npm = fileURLToPath(new URL("../../../build/npm/api/", import.meta.url));
const require = createRequire(npm + "x.js");
const { Validator } = await import(pathToFileURL(require.resolve("@seriousme/openapi-schema-validator")));
const Ajv = require("ajv/dist/2020").default;

const ca = readFileSync(folder + "/state/api.crt");
const command = (...words) => execFileSync(baton, words, { encoding: "utf8" }).trim();
const operator = command("token", "add", "olga", "--role", "operator");
const observer = command("token", "add", "otto", "--role", "observer");

let passed = 0, failed = 0;
async function so(name, check) {
    try {
        await check();
        passed++;
    } catch (error) {
        failed++;
        console.log(`${name}:\n  ${String(error.message).split("\n").slice(0, 6).join("\n  ")}`);
    }
}
function same(is, wanted, what = "it") {
    if (is !== wanted) throw new Error(`${what} is ${is}, not ${wanted}`);
}
function says(answer, status, words) {
    if (answer.status !== status || !answer.text.includes(words))
        throw new Error(`${answer.status} ${answer.text.slice(0, 300)}, not ${status} … ${words}`);
}

// ask(path, {method, token, body, headers, …}) → {status, headers, text, json}
function ask(path, { token = operator, body, method = body === undefined ? "GET" : "POST", headers = {}, ...more } = {}) {
    return new Promise((resolve, reject) => {
        const text = typeof body === "object" ? JSON.stringify(body) : body;
        const request = https.request({
            host: "127.0.0.1", port, path, method, ca, servername: "localhost", agent: false,
            headers: {
                ...(token ? { Authorization: `Bearer ${token}` } : {}),
                ...(text === undefined ? {} : { "Content-Type": "application/json", "Content-Length": Buffer.byteLength(text) }),
                ...headers,
            }, ...more,
        }, response => {
            let all = "";
            response.on("data", part => {
                all += part;
                if (response.headers["content-type"] === "text/event-stream" && all.includes("\n\nid:")) response.destroy();
            });
            response.on("close", () => {
                let json;
                try { json = JSON.parse(all); } catch { /* some are no JSON */ }
                resolve({ status: response.statusCode, headers: response.headers, text: all, json });
            });
        });
        request.on("error", reject);
        request.end(text);
    });
}
const act = (what, body, more) => ask(`/v1/groups/files/${what}`, { body: { reason: "a try", ...body }, ...more });
// After a resume both nodes are looked at afresh: one serves, the other stands by.
async function steady() {
    for (let tries = 0; tries < 400; tries++) {
        const { nodes, move } = await group();
        if (!move && ["Active", "Standby"].every(state => nodes.some(node => node.state === state))) return;
        await new Promise(resolve => setTimeout(resolve, 50));
    }
    throw new Error("no node stands by");
}
const group = async () => (await ask("/v1/groups/files")).json.group;

// They drip while all else is tried, and must be gone at the end.
const closed = socket => new Promise(resolve => socket.on("close", resolve).on("error", () => {}).resume());
const slow = Array.from({ length: 20 }, () => {
    const one = tls.connect({ port, host: "127.0.0.1", ca, servername: "localhost" }, () => one.write("GET /healthz HTTP/1.1\r\nX-A: "));
    const drip = setInterval(() => one.write("a"), 300);
    return closed(one).then(() => clearInterval(drip));
});

// ---- what is described ----------------------------------------------------------------------

const description = (await ask("/v1/openapi.json", { token: null })).json;
await so("the description is one that a validator accepts", async () => {
    const said = await new Validator().validate(structuredClone(description));
    if (!said.valid) throw new Error(JSON.stringify(said.errors));
});

// One call for each operation: [path, what goes with it].
const calls = {
    health: ["/healthz", { token: null }],
    description: ["/v1/openapi.json", { token: null }],
    whoami: ["/v1/whoami"],
    machine: ["/v1/machine"],
    groups: ["/v1/groups"],
    group: ["/v1/groups/files"],
    metrics: ["/metrics"],
    check: ["/v1/groups/files/check"],
    history: ["/v1/history?group=files&since=1h&limit=100&observations=true"],
    events: ["/v1/events?group=files"],
    pause: ["/v1/groups/files/pause", { body: { reason: "storage", by: "anna" } }],
    resume: ["/v1/groups/files/resume", { body: { reason: "storage is back" } }],
    failover: ["/v1/groups/files/failover", { body: { reason: "kernel update", wait: true, to: "server02" } }],
    failback: ["/v1/groups/files/failback", { body: { reason: "it is done", wait: true } }],
    drill: ["/v1/groups/files/drill", { body: { reason: "it is the first Monday", at: "+2h" } }],
    alerts: ["/v1/groups/files/alerts", { body: { status: "down", node: "server01", text: "port 25 does not answer" } }],
    reload: ["/v1/reload", { body: { reason: "another policy" } }],
    announce: ["/v1/groups/files/announce", { body: { reason: "the router was replaced" } }, 409], // this policy has no such probe
    confirmStopped: ["/v1/groups/files/confirm-stopped", { body: { reason: "I pulled the plug", node: "server02" } }],
    maintenance: ["/v1/groups/files/maintenance", { body: { reason: "new disks", node: "server02", until: "2h" } }],
};
const ajv = new Ajv({ strict: false, validateFormats: false });
ajv.addSchema({ $id: "api", components: description.components });
const pointer = schema => JSON.parse(JSON.stringify(schema).replaceAll('"#/', '"api#/'));

const operations = Object.entries(description.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method, ...operation })));
operations.sort((a, b) => Object.keys(calls).indexOf(a.operationId) - Object.keys(calls).indexOf(b.operationId));
for (const operation of operations) {
    await so(`${operation.method} ${operation.path} answers as described`, async () => {
        const [path, more, wanted = 200] = calls[operation.operationId] ?? [];
        if (!path) throw new Error("no test calls it");
        await steady();
        const answer = await ask(path, more);
        const described = operation.responses[answer.status];
        if (answer.status !== wanted || !described) throw new Error(`${answer.status} ${answer.text.slice(0, 300)}`);
        const [[type, { schema }]] = Object.entries(described.content);
        same(answer.headers["content-type"], type, "its type");
        if (answer.json && !ajv.validate(pointer(schema), answer.json)) throw new Error(ajv.errorsText());
    });
}
await so("maintenance ends", async () => {
    const body = { node: "server02", end: true, reason: "the disks are in" };
    const { status, text } = await ask("/v1/groups/files/maintenance", { body });
    if (status !== 200) throw new Error(text);
});
await so("the history has who asked, from where and why", async () => {
    const { rows } = (await ask("/v1/history?group=files")).json;
    if (!rows.some(row => row.text?.includes("anna (olga) via API from 127.0.0.1: storage")))
        throw new Error(rows.map(row => row.text).join("\n"));
    if (!rows.some(row => row.text?.includes("reload by olga via API from 127.0.0.1: another policy")))
        throw new Error(rows.map(row => row.text).join("\n"));
});

// ---- who may --------------------------------------------------------------------------------

const certificate = name => ({ token: null, cert: readFileSync(`${folder}/${name}.pem`), key: readFileSync(`${folder}/${name}.key`) });
await so("without a token nobody is let in, and told how to get one", async () =>
    says(await ask("/v1/groups", { token: null }), 401, "baton token add"));
await so("a wrong token is nobody's", async () => says(await ask("/v1/groups", { token: "baton_0" }), 401, "this token is unknown"));
await so("a token that is removed counts no more", async () => {
    const token = command("token", "add", "gone", "--role", "observer");
    same((await ask("/v1/groups", { token })).status, 200);
    command("token", "remove", "gone");
    says(await ask("/v1/groups", { token }), 401, "this token is unknown");
});
await so("a token is not in the state directory, only its hash", () => {
    const kept = readFileSync(folder + "/state/api-tokens.json", "utf8");
    if (kept.includes(operator) || !kept.includes("sha256")) throw new Error(kept);
});
await so("an observer may not act", async () => says(await act("pause", {}, { token: observer }), 403, "an observer"));
await so("a token is a password, too", async () =>
    says(await ask("/v1/whoami", { token: null, auth: `prtg:${observer}` }), 200, '"otto"'));
await so("a certificate says who somebody is", async () =>
    says(await ask("/v1/whoami", certificate("alice")), 200, '"name":"alice","role":"operator"'));
await so("one that has expired does not count", async () =>
    says(await ask("/v1/whoami", certificate("late")), 401, "certificate has expired"));
await so("a good one of somebody who is not configured does not", async () =>
    says(await ask("/v1/whoami", certificate("stranger")), 401, 'no <client> of that name'));
await so("another site's page can make no browser act", async () => {
    says(await act("pause", {}, { headers: { "Sec-Fetch-Site": "cross-site" } }), 403, "another site");
    says(await act("pause", {}, { headers: { Origin: "https://evil.example" } }), 403, "another site");
});

// ---- what is wrong --------------------------------------------------------------------------

await so("an unknown group is answered with those that there are", async () =>
    says(await ask("/v1/groups/nix"), 404, "there is: files"));
await so("an unknown path, method, parameter and key are refused", async () => {
    says(await ask("/v1/nix"), 404, "/v1/openapi.json");
    says(await ask("/v1/groups", { method: "DELETE" }), 405, "GET");
    for (const path of ["/v1/history", "/v1/events", "/v1/groups/files/check"])
        says(await ask(path + "?colour=red"), 400, "colour");
    says(await ask("/v1/events?observations=maybe"), 400, "true or false");
    says(await ask("/v1/history?limit=-5"), 400, "a whole number");
    says(await ask("/v1/groups/files%00x"), 404, "");
    says(await act("pause", { colour: "red" }), 400, "colour");
});
await so("what belongs to another action, and what the path says, is no key of this one", async () => {
    const { epoch } = await group();
    says(await act("failover", { at: "+2h" }), 400, 'takes no \\"at\\"');
    says(await act("failover", { cancel: true }), 400, 'takes no \\"cancel\\"');
    says(await act("pause", { do: "failover" }), 400, "takes no");
    says(await act("pause", { group: "other" }), 400, "takes no");
    same((await group()).epoch, epoch, "its epoch");
});
await so("a reason is one line of text, whatever is in it", async () => {
    same((await act("pause", { reason: "disk\n2026-12-20 grant \u001b[31mserver02\u0007\u009b2J" })).status, 200);
    const said = command("history", "--limit", "1") + command("status");
    if (!said.includes("disk 2026-12-20 grant  [31mserver02  2J")) throw new Error(said);
    same((await act("resume", {})).status, 200);
});
await so("broken JSON is refused with its line", async () =>
    says(await ask("/v1/groups/files/pause", { body: '{"reason":\n"x' }), 400, "line 2"));
await so("no body at all is told how one looks", async () =>
    says(await ask("/v1/groups/files/pause", { body: "" }), 400, 'like {\\"reason'));
await so("JSON that is no object, twice the same key, and no JSON are refused", async () => {
    says(await ask("/v1/groups/files/pause", { body: "[]" }), 400, "object");
    says(await ask("/v1/groups/files/pause", { body: '{"reason":"a","reason":"b"}' }), 400, "duplicate");
    says(await ask("/v1/groups/files/pause", { body: "reason=x", headers: { "Content-Type": "text/plain" } }), 415, "application/json");
});
await so("an action without a reason is refused", async () => says(await act("pause", { reason: " " }), 400, "reason"));
await so("who decided on an older state is told so", async () =>
    says(await act("failover", { epoch: (await group()).epoch - 1 }), 409, "has moved since you looked"));
await so("a replayed request is not made again", async () => {
    const headers = { "Idempotency-Key": "7c9e6679" };
    same((await act("pause", {}, { headers })).status, 200);
    same((await act("resume", {})).status, 200);
    says(await act("pause", {}, { headers }), 409, "replayed");
    same((await group()).paused, false, "paused");
});
await so("what only goes into the history is an event, too", async () => {
    const first = await ask("/v1/events?group=files");
    const id = /^id: (\d+)$/m.exec(first.text)[1];
    same((await act("drill", { cancel: true })).status, 200);
    const next = await ask("/v1/events", { headers: { "Last-Event-ID": id } });
    if (!next.text.includes("the planned drill is cancelled")) throw new Error(next.text.slice(0, 500));
});
await so("one that was refused may come again", async () => {
    const headers = { "Idempotency-Key": "7c9e667a" };
    says(await act("failover", { to: (await group()).active_node }, { headers }), 409, "");
    same((await act("pause", {}, { headers })).status, 200);
    same((await act("resume", {})).status, 200);
});
await so("what is too large is refused", async () => {
    says(await ask("/v1/reload", { body: JSON.stringify({ reason: "x".repeat(70000) }) }), 413, "64 KiB");
    same((await ask("/v1/reload", { body: "x".repeat(200000) }).catch(() => ({ status: 413 }))).status, 413);
    same((await ask("/healthz", { headers: { "X-Long": "x".repeat(15000) } })).status, 200);
    const long = await ask("/healthz", { headers: { "X-Long": "x".repeat(40000) } }).catch(() => ({ status: 400 }));
    if (long.status < 400) throw new Error(`headers of 40 KB: ${long.status}`);
});

// ---- connections ----------------------------------------------------------------------------

await so("nothing is said without TLS, or with an old one", async () => {
    const plain = net.connect(port, "127.0.0.1", () => plain.write("GET /healthz HTTP/1.0\r\n\r\n"));
    let heard = "";
    plain.on("data", part => (heard += part.toString("latin1")));
    await closed(plain);
    if (heard.includes("HTTP/")) throw new Error(heard);
    const old = tls.connect({ port, host: "127.0.0.1", ca, servername: "localhost", minVersion: "TLSv1", maxVersion: "TLSv1.1", ciphers: "ALL:@SECLEVEL=0" });
    let shaken = false;
    old.on("secureConnect", () => (shaken = true));
    await closed(old);
    same(shaken, false, "a handshake with TLS 1.1");
});
await so("who never finishes a request is sent home", () => Promise.all(slow));
await so("two thousand connections keep nobody from moving the service", async () => {
    const crowd = [];
    for (let i = 0; i < 2000; i++) crowd.push(net.connect(port, "127.0.0.1").on("error", () => {}).resume());
    await steady();
    const moved = await act("failover", { wait: true, to: "server02" });
    same(moved.status, 200, moved.text);
    same(command("status", "--json").includes('"active_node": "server02"'), true, "server02 holding it");
    crowd.forEach(one => one.destroy());
});
await so("a stream tells what happens, and goes on where it ended", async () => {
    const first = await ask("/v1/events?group=files");
    const id = /^id: (\d+)$/m.exec(first.text)[1];
    same((await act("pause", {})).status, 200);
    const next = await ask("/v1/events", { headers: { "Last-Event-ID": id } });
    if (!next.text.includes("paused")) throw new Error(next.text.slice(0, 500));
    same((await act("resume", {})).status, 200);
});

writeFileSync(folder + "/asked", "");
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed ? 1 : 0);
