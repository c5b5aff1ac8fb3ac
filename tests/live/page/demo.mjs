// For demo.sh: the link signs in, the page follows a failure, and its commands are accepted.
import assert from "node:assert";
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";

const [url, lab, chromium] = process.argv.slice(2);
const playwright = createRequire(import.meta.url)("../../../build/npm/page/node_modules/playwright-core");
const browser = await playwright.chromium.launch({ executablePath: chromium, args: ["--disable-background-networking"] });
const page = await browser.newPage();

await page.goto(url);
await page.getByText("server02 is ready").first().waitFor();
assert(!page.url().includes("token"), "the token stays in the address bar");

execFileSync(lab, ["kill-service", "server01"]);
await page.getByText(/runs on server02/i).first().waitFor();

// Only a group with a floating address has this command.
await page.click("[data-key=details] > summary");
await page.click("[data-do=announce]");
await page.fill("[name=reason]", "a test");
await page.click("dialog button.main");
await page.getByText("The address is announced again").waitFor();
await browser.close();
