// Drives the web page of a running batond in a real browser, as people do, and says what is so.
//
//   BATON_SOCKET=… BATOND=PID node drive.mjs ADDRESS DIRECTORY_OF_THE_NODES BATON CHROMIUM
import { execFile, execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

const [address, nodes, baton, chromium] = process.argv.slice(2);
const npm = fileURLToPath(new URL("../../../build/npm/", import.meta.url));
const playwright = createRequire(import.meta.url)(npm + "playwright-core");
const axe = readFileSync(npm + "axe-core/axe.min.js", "utf8");
const command = (...words) => execFileSync(baton, words, { encoding: "utf8" }).trim();
const status = () => JSON.parse(command("status", "--json")).groups[0];
const gate = nodes + "/gate"; // while it is there, no service starts
const shut = () => writeFileSync(gate, "");
const open = () => rmSync(gate, { force: true });

let passed = 0, failed = 0;
const complaints = []; // of the browser
const asked = new Set(); // where it went

async function so(name, check) {
    try {
        const answer = await check();
        if (answer === false) throw new Error("is not so");
        passed++;
    } catch (error) {
        failed++;
        console.log(`${name}:\n  ${error.message.split("\n").slice(0, 6).join("\n  ")}`);
    }
}

const browser = await playwright.chromium.launch({
    executablePath: chromium,
    args: ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
        "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage"],
});

async function visit(token, options = {}, path = "") {
    const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width: 1280, height: 900 }, ...options });
    const page = await context.newPage();
    page.setDefaultTimeout(40000);
    page.on("request", request => asked.add(new URL(request.url()).origin));
    page.on("pageerror", error => complaints.push(String(error)));
    page.on("console", message => {
        // A refusal is answered in words on the page; the browser notes it, too.
        if (message.type() === "error" && !/status of 4\d\d|ERR_(CONNECTION|INCOMPLETE|EMPTY)/.test(message.text())) complaints.push(message.text());
    });
    if (token) await page.addInitScript(text => sessionStorage.setItem("token", text), token);
    await page.goto(address + path);
    return page;
}

const text = (page, selector) => page.locator(selector).first().textContent();
const shows = (page, selector, words) => page.locator(selector, { hasText: words }).first().waitFor();
const fits = page => page.evaluate(() => document.documentElement.scrollWidth <= innerWidth);

// What a program finds that would keep somebody out.
async function barriers(page) {
    await page.evaluate(axe + ";0"); // not by a <script>: the page forbids those
    const { violations } = await page.evaluate(() => globalThis.axe.run({ resultTypes: ["violations"] }));
    if (violations.length) throw new Error(violations.map(one => `${one.id}: ${one.nodes[0].html} ${one.nodes[0].failureSummary}`).join("\n"));
}

// ---- coming in ------------------------------------------------------------------------------

const operator = command("token", "add", "anna", "--role", "operator");
const observer = command("token", "add", "otto", "--role", "observer");
const page = await visit();
await page.evaluate(() => (globalThis.same = true)); // gone, if it is ever loaded anew

await so("a wrong token is refused in words", async () => {
    await page.fill("[name=token]", "wrong");
    await page.keyboard.press("Enter");
    await page.locator("[role=alert]").waitFor();
});
await so("a right one lets in, and the first thing seen is that it runs, where, and that all is well", async () => {
    await page.fill("[name=token]", operator);
    await page.keyboard.press("Enter");
    await shows(page, ".verdict", "Runs on server01");
    await shows(page, ".verdict", "Nothing to do");
});
await so("each probe has its chart, with something in it", () => page.waitForFunction(() => {
    const canvas = [...document.querySelectorAll(".chart canvas")];
    return canvas.length === 2 && canvas.every(one => one.width > 20
        && one.getContext("2d").getImageData(0, 0, one.width, one.height).data.some(value => value));
}));
await so("the machine has both servers in their states", async () =>
    /server01/.test(await text(page, ".machine .ok")) && /server02/.test(await text(page, ".machine .idle")));

// ---- live -------------------------------------------------------------------------------------

shut();
const moved = new Promise(done => execFile(baton, ["failover", "files", "--to", "server02", "--wait"], done));
await so("a move that somebody else makes is seen as it goes, step by step", async () => {
    await shows(page, ".verdict", "Moving to server02");
    await shows(page, ".steps .running", "Start service on server02");
    await shows(page, ".steps .done", "Stop service on server01");
    await shows(page, ".machine .move", "server02");
});
open();
await moved;
await so("and its end", async () => {
    await shows(page, ".verdict", "Runs on server02");
    await shows(page, "section", "Last move");
});
await so("without loading the page again", () => page.evaluate(() => globalThis.same === true));

// ---- by keyboard ------------------------------------------------------------------------------

async function tab_to(label) {
    for (let i = 0; i < 40; i++) {
        await page.keyboard.press("Tab");
        if (await page.evaluate(words => document.activeElement.textContent.startsWith(words), label)) return;
    }
    throw new Error(`no "${label}" is reached by Tab`);
}

const reason = "<img src=x onerror=alert(1)> is well again";
await so("a failback is asked for by keyboard, and its consequence is named", async () => {
    await tab_to("Fail back");
    await page.keyboard.press("Enter");
    await shows(page, "dialog", "files stops on server02 and starts on server01. Clients are cut off");
});
await so("it takes a reason", async () => {
    await page.keyboard.press("Enter");
    return (await page.locator("dialog .steps").count()) === 0 && status().active_node === "server02";
});
await so("then it happens, and is followed to its end", async () => {
    await page.keyboard.type(reason);
    await page.keyboard.press("Enter");
    await shows(page, "dialog .good", "done");
    return status().active_node === "server01";
});
await so("Escape closes it, and one is where one was", async () => {
    await page.keyboard.press("Escape");
    await shows(page, ".verdict", "Runs on server01");
    return page.evaluate(() => !document.querySelector("dialog").open);
});
await so("the history names who, and a reason is text, whatever it says", async () => {
    await shows(page, ".events", reason);
    await shows(page, ".events", "anna");
    return (await page.locator("main img").count()) === 0;
});

// ---- history ------------------------------------------------------------------------------------

await page.goto(address + "#/history?group=files");
await so("the history is searched", async () => {
    const rows = page.locator(".day li"); // not those of the page before
    await rows.first().waitFor();
    const all = await rows.count();
    await page.fill("[name=search]", "onerror");
    await page.waitForFunction(count => {
        const found = [...document.querySelectorAll(".day li")];
        return found.length > 0 && found.length < count && found.every(row => row.textContent.includes("onerror"));
    }, all);
});
await so("and exported as it is filtered", async () => {
    const [file] = await Promise.all([page.waitForEvent("download"), page.click("text=Export CSV")]);
    const lines = readFileSync(await file.path(), "utf8").trim().split("\r\n");
    return lines[0].startsWith("time,group,kind") && lines.length > 1 && lines.slice(1).every(line => line.includes("onerror"));
});
await so("the way past the header leads to the content of the same page", async () => {
    await page.focus(".skip");
    await page.keyboard.press("Enter");
    return page.evaluate(() => location.hash.startsWith("#/history") && document.activeElement.id === "main");
});
await so("nothing keeps people out of the history", () => barriers(page));

// ---- others, and other places ------------------------------------------------------------------

const phone = await visit(observer, { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true, colorScheme: "dark" });
await so("an observer finds no buttons that do nothing, but why there are none", async () => {
    await shows(phone, "main", "an observer");
    return (await phone.locator("main button").count()) === 0;
});
await so("on a telephone it fits", () => fits(phone));
await so("and on the smallest one", async () => {
    await phone.setViewportSize({ width: 320, height: 568 });
    const small = await fits(phone);
    await phone.setViewportSize({ width: 360, height: 740 });
    return small;
});
await so("and no word in its head is broken", () => phone.evaluate(() =>
    [...document.querySelectorAll("#top a, #top button")].every(one => one.getClientRects()[0].height < 45)));
await so("it is dark where people want it dark", () => phone.evaluate(() => {
    const light = colour => colour.match(/\d+/g).slice(0, 3).reduce((sum, part) => sum + Number(part), 0);
    const style = getComputedStyle(document.body);
    return light(style.backgroundColor) < 150 && light(style.color) > 600;
}));
await so("nothing keeps people out of the dark page", () => barriers(phone));
await phone.goto(address + "#/history");
await so("the history fits, too", async () => {
    await phone.locator(".day li").first().waitFor();
    return fits(phone);
});

// ---- when something is wrong ----------------------------------------------------------------------

await page.goto(address + "#/");
command("pause", "files", "--reason", "disk swap");
await so("a pause is seen, with its reason", async () => {
    await shows(page, ".verdict", "Baton is paused and moves nothing");
    await shows(page, ".note", "disk swap");
});
await so("nothing keeps people out of the light page", () => barriers(page));
await so("a resume is ordered with a click", async () => {
    await page.click("[data-do=resume]");
    await page.fill("[name=reason]", "disk is in");
    await page.click("dialog button.main");
    await shows(page, ".verdict", "Nothing to do");
    return status().paused === false;
});
const end_of_server02 = () => status().nodes[1].maintenance_until;
await so("a maintenance is begun on the page, and has a note of its own", async () => {
    await page.click("[data-do=maintenance][data-node=server02]");
    await page.fill("[name=reason]", "new disks");
    await page.click("dialog button.main");
    await shows(page, ".note", /server02 is in maintenance since .*anna.*new disks/);
    await shows(page, ".node .state", "In maintenance");
    return end_of_server02() === null;
});
await so("no move to it is offered, nor a maintenance of the last server", async () =>
    (await page.locator("[data-do=maintenance], [data-do=failover]").count()) === 0);
await so("it is given an end", async () => {
    const day = new Date(Date.now() + 2 * 86400e3).toISOString().slice(0, 10);
    await page.click("[data-do=maintenance-until]");
    await page.fill("[name=until]", day + "T03:00");
    await page.fill("[name=reason]", "the disks come late");
    await page.click("dialog button.main");
    await shows(page, ".note", /until .*03:00/);
    return Date.parse(end_of_server02()) === Date.parse(day + "T03:00");
});
await so("nothing keeps people out of a page with a maintenance", () => barriers(page));
await so("and it is ended", async () => {
    await page.click("[data-do=maintenance-end]");
    await page.fill("[name=reason]", "disks are in");
    await page.click("dialog button.main");
    await shows(page, ".verdict", "Nothing to do");
    return status().nodes[1].maintenance === null;
});
await so("who is overtaken is told so, and what the order would do now", async () => {
    await page.click("[data-do=failover]");
    await shows(page, "dialog", "files stops on server01 and starts on server02");
    command("failover", "files", "--to", "server02", "--wait");
    await page.fill("[name=reason]", "mine came late");
    await page.click("dialog button.main");
    await shows(page, "dialog [role=alert]", "has moved since you looked");
    await shows(page, "dialog", "files stops on server02 and starts on server01");
    await page.click("dialog button.main");
    await page.keyboard.press("Escape");
    await shows(page, ".verdict", "Runs on server01");
});
await so("an owner that can't be seen may serve: it is not called down", async () => {
    writeFileSync(nodes + "/server01.dark", "");
    rmSync(nodes + "/server01.ok");
    await shows(page, ".verdict.act", "May be DOWN");
    await shows(page, ".node", "Not known to serve: no answer");
    await shows(page, ".note.act", "Is server01 off?");
});
await so("and when it is there again, so is all that was", async () => {
    writeFileSync(nodes + "/server01.ok", "");
    rmSync(nodes + "/server01.dark");
    await shows(page, ".verdict.ok", "Runs on server01");
});
await so("a move that would fail is said before it is needed", async () => {
    const file = nodes + "/../baton.xml";
    writeFileSync(file, readFileSync(file, "utf8").replace('<readiness enabled="no"/>', ""));
    command("reload");
    await shows(page, ".verdict.warn", "A failover may fail");
});
process.kill(Number(process.env.BATOND));
await so("a lost connection is said, with the age of what is seen", () => shows(page, "#link", /No connection for .* old/));
writeFileSync(nodes + "/again", ""); // page.sh starts it again
await so("and it comes back by itself", () => page.waitForFunction(() => !document.querySelector("#link").textContent));

// ---- what it costs ------------------------------------------------------------------------------

const fresh = await visit(operator);
await shows(fresh, ".verdict", "Runs on");
await fresh.locator("canvas").first().waitFor();
const [files, bytes, paint] = await fresh.evaluate(() => {
    const parts = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")]
        .filter(part => !part.name.includes("/v1/"));
    return [parts.length, parts.reduce((sum, part) => sum + part.encodedBodySize, 0),
        performance.getEntriesByName("first-contentful-paint")[0]?.startTime];
});
await so("the whole page is smaller than 100 KB", () => bytes > 10000 && bytes < 100000);
await so("it asks nobody else for anything", () => asked.size === 1 && asked.has(new URL(address).origin));
await so("the browser has nothing to complain of: " + complaints.join("; "), () => complaints.length === 0);
await browser.close();
console.log(`${files} files, ${bytes} bytes; first paint after ${Math.round(paint)} ms`);
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed ? 1 : 0);
