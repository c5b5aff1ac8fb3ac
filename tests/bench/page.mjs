// Loads the web page of a running batond in a real browser with an empty cache. Prints the median ms until the first
// paint and until the services' state is shown, and the page's size in bytes and files.
//
//   TOKEN=… node page.mjs ADDRESS CHROMIUM [TIMES]      after tests/npm-install tests/live/page
import { createRequire } from "node:module";

const [address, chromium, times = "15"] = process.argv.slice(2);
const playwright = createRequire(import.meta.url)("../../build/npm/page/node_modules/playwright-core");
const browser = await playwright.chromium.launch({
    executablePath: chromium,
    args: ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
        "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage"],
});
const seen = [];
for (let i = 0; i < Number(times) + 1; i++) {
    const context = await browser.newContext({ ignoreHTTPSErrors: true });
    const page = await context.newPage();
    await page.addInitScript(token => sessionStorage.setItem("token", token), process.env.TOKEN);
    await page.goto(address);
    await page.locator(".verdict").waitFor();
    const one = page.locator(".row a").first();
    if (await one.count()) await one.click(); // the charts count as part of the page
    await page.locator(".probes").first().waitFor();
    const folded = page.locator(".probes summary").first();
    if (await folded.count()) await folded.click();
    await page.locator("canvas").first().waitFor();
    seen.push(await page.evaluate(() => {
        const parts = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")]
            .filter(part => !part.name.includes("/v1/"));
        return {
            paint: performance.getEntriesByName("first-contentful-paint")[0].startTime,
            status_shown: performance.getEntriesByName("status-shown")[0].startTime,
            bytes: parts.reduce((sum, part) => sum + part.encodedBodySize, 0), files: parts.length,
        };
    }));
    await context.close();
}
await browser.close();
seen.shift(); // the first run includes the browser's start
const median = name => Math.round(seen.map(one => one[name]).sort((a, b) => a - b)[seen.length >> 1]);
console.log(`${median("paint")} ${median("status_shown")} ${median("bytes")} ${median("files")}`);
