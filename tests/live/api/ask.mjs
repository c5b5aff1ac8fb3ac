// Sends a running batond every request in its OpenAPI description, and many invalid requests.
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
async function runTest(name, check) {
    try {
        await check();
        passed++;
    } catch (error) {
        failed++;
        console.log(`${name}:\n  ${String(error.message).split("\n").slice(0, 6).join("\n  ")}`);
    }
}
function assertEqual(is, wanted, what = "it") {
    if (is !== wanted) throw new Error(`${what} is ${is}, not ${wanted}`);
}
function assertResponse(answer, status, words) {
    if (answer.status !== status || !answer.text.includes(words))
        throw new Error(`${answer.status} ${answer.text.slice(0, 300)}, not ${status} … ${words}`);
}

// callApi(path, {method, token, body, headers, …}) → {status, headers, text, json}
function callApi(path, { token = operator, body, method = body === undefined ? "GET" : "POST", headers = {}, ...more } = {}) {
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
                try { json = JSON.parse(all); } catch { /* not every response is JSON */ }
                resolve({ status: response.statusCode, headers: response.headers, text: all, json });
            });
        });
        request.on("error", reject);
        request.end(text);
    });
}
const act = (what, body, more) => callApi(`/v1/groups/files/${what}`, { body: { reason: "a try", ...body }, ...more });
// Waits until the nodes are in these states. After a resume, both nodes are checked again first.
async function waitUntilSteady(states = "Active,Standby") {
    for (const end = Date.now() + Number(process.env.WAIT_LIMIT_S) * 1000; Date.now() < end;) {
        const { nodes, move } = await group();
        if (!move && nodes.map(node => node.state).sort().join() === states) return;
        await new Promise(resolve => setTimeout(resolve, 50));
    }
    throw new Error("no node becomes Standby");
}
const group = async () => (await callApi("/v1/groups/files")).json.group;

// Slow clients that send one byte at a time during the other tests. batond must have closed them by the end.
const closed = socket => new Promise(resolve => socket.on("close", resolve).on("error", () => {}).resume());
const slow = Array.from({ length: 20 }, () => {
    const one = tls.connect({ port, host: "127.0.0.1", ca, servername: "localhost" }, () => one.write("GET /healthz HTTP/1.1\r\nX-A: "));
    const drip = setInterval(() => one.write("a"), 300);
    return closed(one).then(() => clearInterval(drip));
});

// ---- documented operations ------------------------------------------------------------------

const description = (await callApi("/v1/openapi.json", { token: null })).json;
await runTest("the OpenAPI description is valid", async () => {
    const output = await new Validator().validate(structuredClone(description));
    if (!output.valid) throw new Error(JSON.stringify(output.errors));
});

// One request for each operation: [path, options, expected status].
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
    allIncidents: ["/v1/incidents?since=1h"],
    incidents: ["/v1/groups/files/incidents"],
    incident: ["/v1/groups/files/incidents/1"],
    events: ["/v1/events?group=files"],
    simulate: ["/v1/simulate", { body: { events: ["crash", "server01"] } }],
    pause: ["/v1/groups/files/pause", { body: { reason: "storage", by: "anna" } }],
    resume: ["/v1/groups/files/resume", { body: { reason: "storage is back" } }],
    stop: ["/v1/groups/files/stop", { body: { reason: "a backup" } }],
    start: ["/v1/groups/files/start", { body: { reason: "the backup is done" } }],
    restart: ["/v1/groups/files/restart", { body: { reason: "new settings" } }],
    preflight: ["/v1/groups/files/preflight", { body: { reason: "it is repaired" } }],
    failover: ["/v1/groups/files/failover", { body: { reason: "kernel update", wait: true, to: "server02" } }],
    failback: ["/v1/groups/files/failback", { body: { reason: "it is done", wait: true } }],
    drill: ["/v1/groups/files/drill", { body: { reason: "it is the first Monday", at: "+2h" } }],
    alerts: ["/v1/groups/files/alerts", { body: { status: "down", node: "server01", text: "port 25 does not answer" } }],
    reload: ["/v1/reload", { body: { reason: "another policy" } }],
    announce: ["/v1/groups/files/announce", { body: { reason: "the router was replaced" } }, 409], // this policy has no such probe
    retryHook: ["/v1/groups/files/retry-hook", { body: { reason: "DNS is back", name: "10-dns" } }, 404], // none has failed
    confirmStopped: ["/v1/groups/files/confirm-stopped", { body: { reason: "it is replaced", node: "server02", force: true } }],
    maintenance: ["/v1/groups/files/maintenance", { body: { reason: "new disks", node: "server02", until: "2h" } }],
};
const ajv = new Ajv({ strict: false, validateFormats: false });
ajv.addSchema({ $id: "api", components: description.components });
const pointer = schema => JSON.parse(JSON.stringify(schema).replaceAll('"#/', '"api#/'));

const operations = Object.entries(description.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method, ...operation })));
operations.sort((a, b) => Object.keys(calls).indexOf(a.operationId) - Object.keys(calls).indexOf(b.operationId));
for (const operation of operations) {
    await runTest(`${operation.method} ${operation.path} answers as described`, async () => {
        const [path, more, wanted = 200] = calls[operation.operationId] ?? [];
        if (!path) throw new Error("no test calls it");
        await waitUntilSteady(operation.operationId === "start" ? "Standby,Standby" : undefined);
        const answer = await callApi(path, more);
        const listed = operation.responses[answer.status];
        const described = listed?.$ref ? description.components.responses[listed.$ref.split("/").pop()] : listed;
        if (answer.status !== wanted || !described) throw new Error(`${answer.status} ${answer.text.slice(0, 300)}`);
        const [[type, { schema }]] = Object.entries(described.content);
        assertEqual(answer.headers["content-type"], type, "its type");
        if (answer.json && !ajv.validate(pointer(schema), answer.json)) throw new Error(ajv.errorsText());
    });
}
await runTest("maintenance ends", async () => {
    const body = { node: "server02", end: true, reason: "the disks are in" };
    const { status, text } = await callApi("/v1/groups/files/maintenance", { body });
    if (status !== 200) throw new Error(text);
});
await runTest("the history records the user, address and reason of a request", async () => {
    const { rows } = (await callApi("/v1/history?group=files")).json;
    if (!rows.some(row => row.text?.includes("anna (olga) via API from 127.0.0.1: storage")))
        throw new Error(rows.map(row => row.text).join("\n"));
    if (!rows.some(row => row.text?.includes("reload by olga via API from 127.0.0.1: another policy")))
        throw new Error(rows.map(row => row.text).join("\n"));
});

// ---- authentication and authorisation -------------------------------------------------------

const certificate = name => ({ token: null, cert: readFileSync(`${folder}/${name}.pem`), key: readFileSync(`${folder}/${name}.key`) });
await runTest("a request without a token is refused, with advice on creating one", async () =>
    assertResponse(await callApi("/v1/groups", { token: null }), 401, "baton token add"));
await runTest("an unknown token is refused", async () => assertResponse(await callApi("/v1/groups", { token: "baton_0" }), 401, "this token is unknown"));
await runTest("a removed token is refused", async () => {
    const token = command("token", "add", "gone", "--role", "observer");
    assertEqual((await callApi("/v1/groups", { token })).status, 200);
    command("token", "remove", "gone");
    assertResponse(await callApi("/v1/groups", { token }), 401, "this token is unknown");
});
await runTest("a token is not in the state directory, only its hash", () => {
    const kept = readFileSync(folder + "/state/api-tokens.json", "utf8");
    if (kept.includes(operator) || !kept.includes("sha256")) throw new Error(kept);
});
await runTest("an observer may not act", async () => assertResponse(await act("pause", {}, { token: observer }), 403, "has the role observer"));
await runTest("a token works as a Basic authentication password", async () =>
    assertResponse(await callApi("/v1/whoami", { token: null, auth: `prtg:${observer}` }), 200, '"otto"'));
await runTest("a client certificate authenticates its user", async () =>
    assertResponse(await callApi("/v1/whoami", certificate("alice")), 200, '"name":"alice","role":"operator"'));
await runTest("an expired certificate is refused", async () =>
    assertResponse(await callApi("/v1/whoami", certificate("late")), 401, "certificate has expired"));
await runTest("a valid certificate of an unconfigured client is refused", async () =>
    assertResponse(await callApi("/v1/whoami", certificate("stranger")), 401, 'no <client> of that name'));
await runTest("cross-site requests are refused", async () => {
    assertResponse(await act("pause", {}, { headers: { "Sec-Fetch-Site": "cross-site" } }), 403, "another site");
    assertResponse(await act("pause", {}, { headers: { Origin: "https://evil.example" } }), 403, "another site");
});

// ---- invalid requests -----------------------------------------------------------------------

await runTest("the error for an unknown group lists the known groups", async () =>
    assertResponse(await callApi("/v1/groups/nix"), 404, "known groups: files"));
await runTest("an unknown path, method, parameter and key are refused", async () => {
    assertResponse(await callApi("/v1/nix"), 404, "/v1/openapi.json");
    assertResponse(await callApi("/v1/groups", { method: "DELETE" }), 405, "GET");
    for (const path of ["/v1/history", "/v1/events", "/v1/groups/files/check"])
        assertResponse(await callApi(path + "?colour=red"), 400, "colour");
    assertResponse(await callApi("/v1/events?observations=maybe"), 400, "true or false");
    assertResponse(await callApi("/v1/history?limit=-5"), 400, "a whole number");
    assertResponse(await callApi("/v1/groups/files%00x"), 404, "");
    assertResponse(await act("pause", { colour: "red" }), 400, "colour");
});
await runTest("keys of another action, and keys that repeat the path, are refused", async () => {
    const { epoch } = await group();
    assertResponse(await act("failover", { at: "+2h" }), 400, 'unknown key \\"at\\"');
    assertResponse(await act("failover", { cancel: true }), 400, 'unknown key \\"cancel\\"');
    assertResponse(await act("pause", { do: "failover" }), 400, "unknown key");
    assertResponse(await act("pause", { group: "other" }), 400, "unknown key");
    assertEqual((await group()).epoch, epoch, "its epoch");
});
await runTest("control characters in a reason become spaces", async () => {
    assertEqual((await act("pause", { reason: "disk\n2026-12-20 grant \u001b[31mserver02\u0007\u009b2J" })).status, 200);
    const output = command("history", "--limit", "1") + command("status");
    if (!output.includes("disk 2026-12-20 grant  [31mserver02  2J")) throw new Error(output);
    assertEqual((await act("resume", {})).status, 200);
});
await runTest("broken JSON is refused with its line", async () =>
    assertResponse(await callApi("/v1/groups/files/pause", { body: '{"reason":\n"x' }), 400, "line 2"));
await runTest("the error for an empty body shows an example", async () =>
    assertResponse(await callApi("/v1/groups/files/pause", { body: "" }), 400, 'like {\\"reason'));
await runTest("a non-object, a duplicate key and a non-JSON body are refused", async () => {
    assertResponse(await callApi("/v1/groups/files/pause", { body: "[]" }), 400, "object");
    assertResponse(await callApi("/v1/groups/files/pause", { body: '{"reason":"a","reason":"b"}' }), 400, "duplicate");
    assertResponse(await callApi("/v1/groups/files/pause", { body: "reason=x", headers: { "Content-Type": "text/plain" } }), 415, "application/json");
});
await runTest("an action without a reason is refused", async () => assertResponse(await act("pause", { reason: " " }), 400, "reason"));
await runTest("a request with an outdated epoch is refused", async () =>
    assertResponse(await act("failover", { epoch: (await group()).epoch - 1 }), 409, "has moved since you read its status"));
await runTest("a replayed request is not executed again", async () => {
    const headers = { "Idempotency-Key": "7c9e6679" };
    assertEqual((await act("pause", {}, { headers })).status, 200);
    assertEqual((await act("resume", {})).status, 200);
    assertResponse(await act("pause", {}, { headers }), 409, "replayed");
    assertEqual((await group()).paused, false, "paused");
});
await runTest("history-only records appear in the event stream", async () => {
    const first = await callApi("/v1/events?group=files");
    const id = /^id: (\d+)$/m.exec(first.text)[1];
    assertEqual((await act("drill", { cancel: true })).status, 200);
    const next = await callApi("/v1/events", { headers: { "Last-Event-ID": id } });
    if (!next.text.includes("the planned drill is cancelled")) throw new Error(next.text.slice(0, 500));
});
await runTest("a refused GET does not erase an idempotency key", async () => {
    const headers = { "Idempotency-Key": "7c9e667b" };
    assertEqual((await act("pause", {}, { headers })).status, 200);
    assertEqual((await act("resume", {})).status, 200);
    assertEqual((await callApi("/v1/groups/nowhere", { headers })).status, 404);
    assertResponse(await act("pause", {}, { headers }), 409, "replayed");
});
await runTest("the idempotency key of a refused request can be reused", async () => {
    const headers = { "Idempotency-Key": "7c9e667a" };
    assertResponse(await act("confirm-stopped", { node: (await group()).active_node }, { headers }), 409, "");
    assertEqual((await act("pause", {}, { headers })).status, 200);
    assertEqual((await act("resume", {})).status, 200);
});
await runTest("oversized bodies and headers are refused", async () => {
    assertResponse(await callApi("/v1/reload", { body: JSON.stringify({ reason: "x".repeat(70000) }) }), 413, "64 KiB");
    assertEqual((await callApi("/v1/reload", { body: "x".repeat(200000) }).catch(() => ({ status: 413 }))).status, 413);
    assertEqual((await callApi("/healthz", { headers: { "X-Long": "x".repeat(15000) } })).status, 200);
    const long = await callApi("/healthz", { headers: { "X-Long": "x".repeat(40000) } }).catch(() => ({ status: 400 }));
    if (long.status < 400) throw new Error(`headers of 40 KB: ${long.status}`);
});

// ---- connections ----------------------------------------------------------------------------

await runTest("plain HTTP and TLS 1.1 get no response", async () => {
    const plain = net.connect(port, "127.0.0.1", () => plain.write("GET /healthz HTTP/1.0\r\n\r\n"));
    let received = "";
    plain.on("data", part => (received += part.toString("latin1")));
    await closed(plain);
    if (received.includes("HTTP/")) throw new Error(received);
    const old = tls.connect({ port, host: "127.0.0.1", ca, servername: "localhost", minVersion: "TLSv1", maxVersion: "TLSv1.1", ciphers: "ALL:@SECLEVEL=0" });
    let shaken = false;
    old.on("secureConnect", () => (shaken = true));
    await closed(old);
    assertEqual(shaken, false, "a handshake with TLS 1.1");
});
await runTest("connections with unfinished requests time out", () => Promise.all(slow));
await runTest("two thousand idle connections don't block a failover", async () => {
    const crowd = [];
    for (let i = 0; i < 2000; i++) crowd.push(net.connect(port, "127.0.0.1").on("error", () => {}).resume());
    await waitUntilSteady();
    const moved = await act("failover", { wait: true, to: "server02" });
    assertEqual(moved.status, 200, moved.text);
    assertEqual(command("status", "--json").includes('"active_node": "server02"'), true, "server02 holding it");
    crowd.forEach(one => one.destroy());
});
await runTest("an event stream resumes at Last-Event-ID", async () => {
    const first = await callApi("/v1/events?group=files");
    const id = /^id: (\d+)$/m.exec(first.text)[1];
    assertEqual((await act("pause", {})).status, 200);
    const next = await callApi("/v1/events", { headers: { "Last-Event-ID": id } });
    if (!next.text.includes("paused")) throw new Error(next.text.slice(0, 500));
    assertEqual((await act("resume", {})).status, 200);
});

writeFileSync(folder + "/asked", "");
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed ? 1 : 0);
