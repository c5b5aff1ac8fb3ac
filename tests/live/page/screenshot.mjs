// Renews tools/manual/page.webp, the picture in the README and the manual:
//
//   tests/live/page/page.sh build screenshot.mjs
//
// The page comes from a running batond. The names, the probes and the month of history are samples.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { addProbes, makeMonth } from "./samples.mjs";

const [address, , baton, chromium] = process.argv.slice(2);
const playwright = createRequire(import.meta.url)("../../../build/npm/playwright-core");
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
    node.for_ms = Date.now() - month.incidents.at(-1).ended_ms;
});
const responses = {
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
const { data } = await devtools.send("Page.captureScreenshot", { format: "webp", quality: 80 });
writeFileSync(new URL("../../../tools/manual/page.webp", import.meta.url), data, "base64");
await browser.close();
