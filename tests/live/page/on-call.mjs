// For on-call.sh: operates the groups "files" (three servers) and "web" (two), in another time zone than batond's.
import { deepStrictEqual, doesNotMatch, match } from "node:assert";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { LAPTOP, address, checkAccessibility, command, finishTests, fits, nodes, runTest, saveScreenshot, shows, text, visit } from "./browser.mjs";

const SMALL_PHONE = { width: 320, height: 568 }, ZONE = "Asia/Kathmandu";
const MARKUP = "<img src=x onerror=alert(1)>";

const status = (group = "files") => JSON.parse(command("status", group, "--json")).groups[0];
const create = file => writeFileSync(`${nodes}/${file}`, "");
const remove = file => rmSync(`${nodes}/${file}`, { force: true });
const format_local = time => new Date(time).toLocaleTimeString("en-GB", { timeZone: ZONE, hour: "2-digit", minute: "2-digit" });

const token = command("token", "add", "anna", "--role", "operator");
const page = await visit(null, { timezoneId: ZONE, locale: "en-GB" });
const sent = []; // the commands, without dry runs
page.on("request", request => request.method() === "POST" && !request.postDataJSON().dry_run && sent.push(request.url()));

const go = path => page.goto(address + path);
const hasFocus = selector => page.waitForFunction(wanted => document.activeElement.matches(wanted), selector);
const isClosed = () => page.locator("dialog").waitFor({ state: "hidden" });
const close = async () => { await page.keyboard.press("Escape"); await isClosed(); };
const openDialog = what => page.click(`[data-key=commands] [data-do=${what}]`);

async function submit(reason) {
    await page.fill("[name=reason]", reason);
    await page.click("dialog button.main");
}

async function signIn(given) {
    await page.fill("[name=token]", given);
    await page.click("button.main");
}

// Checks what holds on every screen, wide and light, and narrow and dark.
async function checkScreen(name) {
    doesNotMatch(await page.locator("body").innerText(), /undefined|NaN|\bnull\b|\[object|\d\d:\d\d(:[\d.]+)?(Z| UTC)|baton [a-z]+ (files|web)/);
    await saveScreenshot(page, name);
    await page.setViewportSize(SMALL_PHONE);
    await page.emulateMedia({ colorScheme: "dark" });
    try {
        await saveScreenshot(page, name + "-phone");
        const buttons = await page.locator("dialog .buttons button").evaluateAll(all => all.map(one => one.getBoundingClientRect().toJSON()));
        deepStrictEqual(buttons.filter(box => box.bottom > SMALL_PHONE.height || box.right > SMALL_PHONE.width || box.left < 0), []);
        deepStrictEqual([await fits(page), await page.locator("main img, dialog img").count()], [true, 0]);
    } finally {
        await page.setViewportSize(LAPTOP);
        await page.emulateMedia({ colorScheme: "light" });
    }
}

// Runs a test on the page of a group, without a dialog from a test that has failed.
const testGroup = (group, name, check) => runTest(name, async () => {
    await page.keyboard.press("Escape");
    await go("#/group/" + group);
    await check();
});

// ---- tokens and addresses -----------------------------------------------------------------------

await runTest("a token that is wrong, or no token at all, leaves the focus in its field", async () => {
    for (const [wrong, error] of [["wrong", /token/], [`“${token}”`, /without quotes/], ["x".repeat(20000), /not a token/]]) {
        await signIn(wrong);
        await shows(page, "[role=alert]", error);
        await hasFocus("[name=token]");
    }
    await checkScreen("login");
});
await runTest("a stored or linked token that can't be sent does not lock the tab", async () => {
    await page.evaluate(() => sessionStorage.setItem("token", "“old”"));
    await page.reload();
    await shows(page, "[role=alert]", "without quotes");
    await go("#token=%E0");
    await signIn(token);
    await shows(page, "h1", "All 2 services are healthy");
    await checkScreen("overview");
});
await runTest("a malformed address is explained, and the page goes on", async () => {
    for (const path of ["#/group/%E0", "#/group/", "#/group/..", "#/incident/%/1", "#/incidents?group=%E0"]) {
        await go(path);
        await shows(page, "main", "There is no service");
    }
    await go("#/incident/files/x");
    await shows(page, "main", "can't be read");
    await go("#/history?group=files&kind=__proto__&time=constructor&rows=-1");
    await page.locator(".day li").first().waitFor();
});

// ---- commands -----------------------------------------------------------------------------------

await testGroup("files", "a double click restarts once, and the dialog shows the result", async () => {
    await shows(page, ".verdict.ok", "files2 and files3 are ready");
    await checkScreen("healthy");
    doesNotMatch(await text(page, "main"), /south runs/);
    await openDialog("restart");
    await page.fill("[name=reason]", MARKUP);
    await page.dblclick("dialog button.main");
    await shows(page, "dialog .good", "files: Runs on files1");
    await shows(page, "dialog .steps", "Start service on files1");
    await checkScreen("restarted");
    deepStrictEqual(sent.length, 1);
    await close();
    await hasFocus("[data-key=commands] button");
});
await testGroup("files", "a stop is shown to its end, and the advice to start is a button", async () => {
    await openDialog("stop");
    await checkScreen("stop");
    await submit("new disks");
    await shows(page, "dialog .good", "files: Stopped");
    await page.click("dialog [data-do=close]");
    await hasFocus("[data-key=commands] button");
    await checkScreen("stopped");
    await checkAccessibility(page);
    await page.click(".advice [data-do=start]");
    await submit("disks are in");
    await shows(page, "dialog .good", "files: Runs on files1");
    await close();
    await shows(page, ".incident .number", /stopped (\d|less than 1 s)/);
});
await testGroup("files", "a move to the chosen server shows batond's steps, while it runs and after a reload", async () => {
    const countSteps = () => page.locator("[data-key=move] .steps li").count();
    await openDialog("failover");
    await page.check("[name=to][value=files3]");
    await shows(page, "dialog .outcome", /files3 serves.* failback to files\d/);
    await checkScreen("dry-run");
    await checkAccessibility(page);
    create("gate");
    try {
        await submit("kernel update");
        await shows(page, "dialog .running", "Start service on files3");
        await checkScreen("moving");
        await page.reload();
        await shows(page, ".steps .running", "Start service on files3");
        deepStrictEqual(await countSteps(), status().move.steps.length);
    } finally {
        remove("gate");
    }
    await page.click("[data-key=details] > summary");
    await shows(page, "[data-key=move] .good", "done");
    const steps = await page.locator("[data-key=move] .steps li > span:first-of-type").allTextContents();
    deepStrictEqual(steps.map(step => step.replace(": done", "")), ["Ask the hooks on files3", "Stop service on files1", "Check the status on files1",
        "Record the takeover on files3", "Start service on files3"]);
    await shows(page, ".verdict", new RegExp("failback to files2 .* at " + format_local(status().failback.at))); // it has waited longer
});
await testGroup("files", "a dialog follows a move, and needs a confirmation of its new text", async () => {
    await openDialog("failover");
    await shows(page, "dialog", "files stops on files3 and starts on files1");
    command("failback", "files", "--wait");
    await shows(page, "dialog", "files stops on files1 and starts on files2");
    await shows(page, "dialog .outcome", "files2 serves");
    const count = sent.length;
    await submit("mine came late");
    await checkScreen("outdated");
    deepStrictEqual(sent.length, count);
    await page.check("dialog [role=alert] input");
    await page.click("dialog button.main");
    await shows(page, "dialog .good", "files: Runs on files2");
    await close();
});
await testGroup("web", "the dry run counts the time until a failback from now", async () => {
    await openDialog("failover");
    await shows(page, "dialog .outcome", /failback to web1 in 1 h/); // the policy's 3600 s
    await close();
});
await testGroup("web", "a command that would be refused can't be sent, until it is forced or the cause is gone", async () => {
    remove("web/web2.ok");
    try {
        await shows(page, ".problem.warn", "web2");
        await openDialog("failover");
        await shows(page, "dialog .dry", "would be refused");
        deepStrictEqual(await page.isDisabled("dialog button.main"), true);
        doesNotMatch(await text(page, "dialog .dry"), /--force/);
        await checkScreen("refused");
        await page.check("[name=force]");
        await page.locator("dialog .outcome").waitFor();
        deepStrictEqual(await page.isDisabled("dialog button.main"), false);
        await page.uncheck("[name=force]");
        await shows(page, "dialog .dry", "would be refused");
    } finally {
        create("web/web2.ok");
    }
    await page.locator("dialog button.main:enabled").waitFor();
    await close();
});
await testGroup("web", "the only standby's maintenance says so, with its end in local time", async () => {
    command("maintenance", "web", "web2", "--reason", "Then: baton stop", "--until", "+2h");
    await shows(page, ".problem", /no standby/i);
    await shows(page, ".node", new RegExp("until .*" + format_local(status("web").nodes[1].maintenance_until)));
    await page.click("[data-key=details] > summary");
    await checkScreen("maintenance");
    deepStrictEqual(await page.locator("[data-do=stop]").count(), 1);
    await page.click(".advice [data-do=maintenance-end]");
    await submit("done");
    await shows(page, ".verdict.ok", "web2 is ready");
    await hasFocus("main button");
});

await testGroup("files", "a failed hook is a problem, and its button runs it again", async () => {
    const hook = nodes + "/../hooks/completed.d/10-dns";
    mkdirSync(nodes + "/../hooks/completed.d", { mode: 0o755 });
    writeFileSync(hook, "#!/bin/sh\nexit 1\n", { mode: 0o755 });
    command("failover", "files", "--to", "files3", "--wait");
    await page.click(".advice [data-do=retry-hook]");
    writeFileSync(hook, "#!/bin/sh\n");
    await submit("DNS is back");
    await shows(page, "dialog", "The hook runs again");
    await page.locator(".problem", { hasText: "10-dns" }).waitFor({ state: "detached" });
    command("failover", "files", "--to", "files2", "--wait");
});
await testGroup("web", "an alarm is cleared", async () => {
    command("alert", "web", "down", "--node", "web2");
    await shows(page, ".note", "An alarm about web2");
    await checkScreen("alarm");
    await page.click("[data-do=alerts]");
    await submit("a false alarm");
    await page.locator("dialog [role=status]").waitFor();
    deepStrictEqual(status("web").alerts.firing, []);
});

// ---- drills ---------------------------------------------------------------------------------------

await testGroup("web", "a drill shows its progress and its verdict", async () => {
    await openDialog("drill");
    create("gate");
    try {
        await submit("quarterly");
        await page.locator("dialog .steps .pending").first().waitFor();
        await shows(page, "dialog .running", "Start service on web");
        await checkScreen("drill");
    } finally {
        remove("gate");
    }
    await shows(page, "dialog .good", "has passed");
    await close();
    await shows(page, "[data-key=drill]", "has passed");
    await shows(page, ".incident.planned", "passed");
    await checkScreen("drill-passed");
});
await testGroup("web", "a drill that fails shows its finding, and leaves the last move alone", async () => {
    mkdirSync(nodes + "/../hooks/before-move.d", { mode: 0o755 });
    writeFileSync(nodes + "/../hooks/before-move.d/10-veto", `#!/bin/sh\necho '${MARKUP}'\nexit 1\n`, { mode: 0o755 });
    try {
        await openDialog("drill");
        await submit("again");
        await shows(page, "dialog .bad", /has failed.*10-veto/);
        await checkScreen("drill-failed");
    } finally {
        remove("../hooks/before-move.d/10-veto");
    }
    await close();
    await shows(page, "[data-key=drill] .bad", "10-veto");
    await shows(page, ".incident", "passed");
});
await testGroup("web", "a drill is planned in local time, and cancelled", async () => {
    const day = new Date(Date.now() + 2 * 86400e3).toISOString().slice(0, 10);
    await openDialog("drill");
    await page.fill("[name=at]", day + "T03:00");
    await submit("at night");
    await shows(page, "[data-key=planned]", "03:00, by anna");
    deepStrictEqual(Date.parse(status("web").drill.planned.at), Date.parse(day + "T03:00+05:45"));
    await checkScreen("drill-planned");
    await page.click("[data-do=cancel]");
    await submit("not then");
    await page.locator("[data-key=planned]").waitFor({ state: "detached" });
});

// ---- an outage --------------------------------------------------------------------------------------

await testGroup("web", "with the service dead and the standby off, the page says what happens next", async () => {
    create("web/web2.dark");
    remove("web/web2.ok");
    await shows(page, ".problem", "web2");
    create("web/web1.broken");
    remove("web/web1.up");
    await shows(page, ".verdict.act", "DOWN");
    await shows(page, "[data-key=next]", /restarts .*web1.*ready/);
    await checkScreen("outage");
    create("web/web2.ok");
    remove("web/web2.dark");
    await shows(page, ".verdict", "Runs on web2");
    remove("web/web1.broken");
});
await testGroup("files", "a silent server is confirmed off by the button in the advice", async () => {
    create("files/files2.dark");
    remove("files/files2.ok");
    await page.locator(".advice [data-do=confirm-stopped]").waitFor();
    await checkScreen("blocked");
    await page.click(".advice [data-do=confirm-stopped]");
    await page.check("dialog [type=checkbox]");
    await submit("its lights are out");
    await shows(page, "dialog .good", "files: Runs on files1");
    await close();
});

// ---- the history --------------------------------------------------------------------------------------

await runTest("an incident has a link, and Back and a reload keep the open row and the position", async () => {
    const row = page.locator(".incident", { hasText: MARKUP });
    await page.setViewportSize({ ...LAPTOP, height: 300 });
    await go("#/incidents?group=files");
    await row.locator("summary").click();
    await row.locator(".events").waitFor();
    await row.locator("a").evaluate(link => new Promise(done => { link.scrollIntoView(); requestAnimationFrame(done); }));
    const y = await page.evaluate(() => scrollY);
    const isRestored = async () => { await row.locator(".events").waitFor(); await page.waitForFunction(wanted => scrollY === wanted, y); };
    await page.reload();
    await isRestored();
    await row.locator("a").click();
    await shows(page, "h1", /Incident \d+ of files/);
    const link = page.url();
    await page.goBack();
    await isRestored();
    await page.setViewportSize(LAPTOP);
    await checkScreen("incidents");
    await page.goto(link);
    await page.reload();
    await shows(page, ".incident .events", MARKUP);
    await checkScreen("incident");
    await checkAccessibility(page);
    return y > 0;
});
await runTest("the events are current when the user returns, and while they are shown", async () => {
    await go("#/history?group=web");
    await shows(page, ".day li", "quarterly");
    await go("#/group/web");
    await shows(page, "h1", "web");
    command("pause", "web", "--reason", "while away");
    await page.goBack();
    await shows(page, ".day li", "while away");
    command("resume", "web", "--reason", "while shown");
    await shows(page, ".day li", "while shown");
    await checkScreen("events");
});
await runTest("the search and the export have the outages", async () => {
    await page.fill("[name=search]", "down");
    await page.waitForURL(/search=down/);
    await shows(page, ".day li", /outage down .*web1/);
    const [file] = await Promise.all([page.waitForEvent("download"), page.click("text=Export CSV")]);
    match(readFileSync(await file.path(), "utf8"), /,web,outage,.*down /);
});

// ---- the daemon and the token -----------------------------------------------------------------------

await testGroup("web", "a dialog waits for a restart of batond, and keeps its reason", async () => {
    await openDialog("pause");
    await page.fill("[name=reason]", "over a restart");
    process.kill(Number(process.env.BATOND));
    try {
        await page.locator("dialog button.main:disabled").waitFor();
        await checkScreen("lost");
    } finally {
        create("again");
    }
    await page.waitForResponse(async response => response.url().endsWith("/groups/web") && (await response.json()).group?.phase === "running");
    await page.click("dialog button.main");
    await isClosed();
    await shows(page, ".problem", "over a restart");
});
await testGroup("web", "the configuration is reloaded", async () => {
    await page.locator("[data-key=details]").evaluate(fold => { fold.open = true; });
    await page.click("[data-do=reload]");
    await submit("an edit");
    await shows(page, "dialog", "is reloaded");
});
await testGroup("web", "a revoked token closes the dialog", async () => {
    await openDialog("resume");
    await hasFocus("[name=reason]");
    command("token", "remove", "anna");
    await isClosed();
    await shows(page, "[role=alert]", "token");
    await hasFocus("[name=token]");
});
await finishTests();
