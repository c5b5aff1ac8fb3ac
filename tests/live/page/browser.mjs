// What the drivers of the web page share. Their arguments are ADDRESS DIRECTORY_OF_THE_NODES BATON CHROMIUM.
// With SCREENSHOTS=DIRECTORY, they also save pictures of the main screens, light and dark.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

export const [address, nodes, baton, chromium] = process.argv.slice(2);
export const command = (...words) => execFileSync(baton, words, { encoding: "utf8" }).trim();

const npm = fileURLToPath(new URL("../../../build/npm/page/node_modules/", import.meta.url));
const playwright = createRequire(import.meta.url)(npm + "playwright-core");
const axe = readFileSync(npm + "axe-core/axe.min.js", "utf8");

export const LAPTOP = { width: 1366, height: 650 }; // what a browser leaves of 1366 x 768
export const PHONE = { width: 360, height: 740 };

let passed = 0, failed = 0;
const complaints = []; // browser console errors
export const origins = new Set(); // origins that the page has requested

export async function runTest(name, check) {
    try {
        const answer = await check();
        if (answer === false) throw new Error("the check returned false");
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

export async function visit(token, options = {}, path = "") {
    const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: LAPTOP, ...options });
    const page = await context.newPage();
    page.setDefaultTimeout(Number(process.env.WAIT_LIMIT_S) * 1000);
    page.on("request", request => origins.add(new URL(request.url()).origin));
    page.on("pageerror", error => complaints.push(String(error)));
    page.on("console", message => {
        // The browser logs refused requests as errors, although the page handles them.
        if (message.type() === "error" && !/status of (4\d\d|503)|ERR_(CONNECTION|INCOMPLETE|EMPTY)/.test(message.text())) complaints.push(message.text());
    });
    if (token) await page.addInitScript(text => sessionStorage.setItem("token", text), token);
    await page.goto(address + path);
    return page;
}

export const text = (page, selector) => page.locator(selector).first().textContent();
export const shows = (page, selector, words) => page.locator(selector, { hasText: words }).first().waitFor();
// A chart follows a new width only in a later frame.
export const fits = page => page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth)
    .then(() => true, () => false);
export const fitsOneScreen = page => page.evaluate(() => document.documentElement.scrollHeight <= innerHeight);

export async function saveScreenshot(page, name) {
    if (!process.env.SCREENSHOTS) return;
    const isDark = await page.evaluate(() => matchMedia("(prefers-color-scheme: dark)").matches);
    for (const colorScheme of isDark ? ["light", "dark"] : ["dark", "light"]) {
        await page.emulateMedia({ colorScheme });
        await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${colorScheme}.png`, fullPage: !await page.isVisible("dialog") });
    }
}

// Fails if axe-core finds an accessibility violation.
export async function checkAccessibility(page) {
    await page.evaluate(axe + ";0"); // the page's CSP forbids inline <script>
    const { violations } = await page.evaluate(() => globalThis.axe.run({ resultTypes: ["violations"] }));
    if (violations.length) throw new Error(violations.map(one => `${one.id}: ${one.nodes[0].html} ${one.nodes[0].failureSummary}`).join("\n"));
}

export async function finishTests() {
    await runTest("the browser console has no errors: " + complaints.join("; "), () => complaints.length === 0);
    await browser.close();
    console.log(`${passed} passed, ${failed} failed`);
    process.exit(failed ? 1 : 0);
}
