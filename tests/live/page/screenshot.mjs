// Renews page.webp and dialog.webp in tools/manual, the pictures of the manual and the README:
//
//   tests/live/page/page.sh build screenshot.mjs
//
// The page comes from a running batond. The names, the probes and the month of history are samples. The dry run is
// that of a simulated mail group.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { addProbes, makeMonth } from "./samples.mjs";

const [address, , baton, chromium] = process.argv.slice(2);
const playwright = createRequire(import.meta.url)("../../../build/npm/page/node_modules/playwright-core");
const runBaton = (...words) => execFileSync(baton, words, { encoding: "utf8" }).trim();

const browser = await playwright.chromium.launch({ executablePath: chromium, args: ["--disable-background-networking"] });
const page = await browser.newPage({ ignoreHTTPSErrors: true, viewport: { width: 1160, height: 557 } });
const token = runBaton("token", "add", "anna", "--role", "operator");
await page.addInitScript(text => sessionStorage.setItem("token", text), token);
await page.goto(address);
await page.getByText("server02 is ready").first().waitFor();

const month = makeMonth();
const group = addProbes(JSON.parse(runBaton("status", "--json")).groups[0]);
group.name = "mail";
group.problems = []; // The sample has a fence.
group.nodes.forEach((node, i) => {
    node.address = `10.9.0.${i + 1}`;
    Object.assign(node, { for_ms: 4 * 86400e3, for_text: "4 d" });
});
const config = `${process.env.TMPDIR}/mail.xml`;
writeFileSync(config, `<baton><group name="mail">
    <resources><address ip="10.9.0.100/24" interface="eth0"/></resources> <share path="/srv/mail"/>
    <policy file="${new URL("../../../policies/postfix-floating-ip.lua", import.meta.url).pathname}">
        <set name="standby" value="cold"/> <set name="failback" value="false"/></policy>
    <node name="server01" address="10.9.0.1"><ssh/></node> <node name="server02" address="10.9.0.2"><ssh/></node>
</group></baton>`, { mode: 0o600 });
const responses = {
    "/v1/groups/mail/failover": JSON.parse(runBaton("simulate", config, "failover", "--json")),
    "/v1/groups": { groups: [group], problems: [] },
    "/v1/groups/mail": { group, problems: [] },
    "/v1/groups/mail/incidents": month,
    "/v1/history": { rows: [] },
};
for (const [path, json] of Object.entries(responses)) {
    await page.route(url => url.pathname === path, route => route.fulfill({ json }));
}
await page.route("**/v1/events?*", () => {}); // Real events would contradict the samples.
await page.reload();
await page.locator(".incident").first().waitFor();

const devtools = await page.context().newCDPSession(page); // Playwright itself can't write WebP.
async function capture(name, box) {
    const { data } = await devtools.send("Page.captureScreenshot", { format: "webp", quality: 80, clip: box && { ...box, scale: 1 } });
    writeFileSync(new URL(`../../../tools/manual/${name}.webp`, import.meta.url), data, "base64");
}
await capture("page");

await page.setViewportSize({ width: 1160, height: 900 });
await page.click("[data-do=failover]");
await page.locator("dialog .dry .outcome").waitFor();
await page.locator("dialog").evaluate(dialog => { dialog.style.borderRadius = 0; }); // The corners would be dark.
await capture("dialog", await page.locator("dialog").boundingBox());
await browser.close();
