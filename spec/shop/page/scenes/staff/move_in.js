/* A manager brings a venue's bookings, gift cards, members and subscribers along. */
"use strict";
const assert = require("node:assert/strict");
const { stopCheckIn } = require("../../support/door.js");
const { inspect } = require("../../support/inspect.js");
const { wifi } = require("../../support/wifi.js");
const box = require("./box.js");

/** @typedef {import("playwright-core").Page} Page */

const HEAD = "Order,Row,Seat,Price,Barcode,Name,Status\n", ANN = "71,A,1,25.00,004001,Ann,paid\n71,A,2,12.50,x/4002,Ann,paid\n";

/** @param {Page} page @param {string|RegExp} name */
const click = (page, name) => page.getByRole("button", { name }).click();

/** @param {Page} page @param {string} kind @param {string} text */
async function upload(page, kind, text) {
    await page.goto(`/staff/import/${kind}`);
    await page.getByLabel("File (CSV").setInputFiles({ name: "old.csv", mimeType: "text/csv", buffer: Buffer.from(text) });
}

/** Imports the file that is shown, and checks the closing total.
 * @param {Page} page @param {RegExp} total @param {string} count @param {string} [sum] */
async function write(page, total, count, sum) {
    await page.getByRole("heading", { name: "What this means" }).waitFor();
    await page.getByLabel("how many?").fill(count);
    if (sum) await page.getByLabel("Their sum").fill(sum);
    await click(page, "Compare and import");
    assert.match(await page.locator(".figures > div", { hasText: "imported so far" }).locator("dd").innerText(), total);
}

/** @param {Page} page @param {string} rows */
async function uploadBookings(page, rows) {
    await upload(page, "bookings", HEAD + rows);
    await page.getByText("Say which event the file is for: set “Event: …”").first().waitFor();
    await page.locator("#import-set-event").selectOption("hamlet-1");
    await page.getByText("Barcodes that are easy to guess").waitFor();
}

/** @param {Page} page @param {string} code @param {string} verdict */
async function scan(page, code, verdict) {
    await page.locator("#ticket").fill(code);
    await page.keyboard.press("Enter");
    await page.locator(".verdict", { hasText: verdict }).waitFor();
}

/** @param {Page} page @param {boolean} offline */
async function startDoor(page, offline) {
    await page.goto("/staff/door");
    await page.locator("#event").selectOption("hamlet-1");
    await page.getByLabel("Door name").fill("North");
    await page.getByRole("checkbox", { name: "without a network" }).setChecked(offline);
    await click(page, "Start check-in");
}

exports.switches = async (/** @type {any} */ tools) => {
    const { visit, seat } = box(tools), network = await wifi(tools.urls[0]);
    const page = await visit(`/staff#key=${process.env.USHER_KEY}`, { baseURL: network.url });
    await page.getByRole("link", { name: "Import" }).waitFor({ state: "attached" });

    await uploadBookings(page, `${ANN}72,A,3,25.00,4003,Bob,paid\n`);
    await write(page, /^3 · €62\.50$/, "3", "62.50");
    await upload(page, "members", "Email,Valid until\nwrong@example.org,2099-12-31\n");
    await write(page, /^1$/, "1");
    await click(page, "Take back");
    await click(page.getByRole("dialog"), "Take back");
    await page.getByText("Removed: 1. Kept: 0.").waitFor();
    await inspect(page, "move-in");

    await uploadBookings(page, `${ANN}72,A,3,25.00,4003,Bob,refunded\n73,A,3,20.00,4004,Cy,paid\n`);
    await page.getByText(/Removed: order .*72, Bob/).waitFor();
    await page.getByLabel("That is right").check();
    await write(page, /^3 · €57\.50$/, "3", "57.50");
    await upload(page, "members", "Email,Valid until\nann@example.org,2099-12-31\nbob@example.org,2099-12-31\n");
    await write(page, /^2$/, "2");
    await upload(page, "subscribers", "Series,Name,Seats,Price,Barcode\nSpring,Di,A5 A6,80.00,card-7\n");
    await write(page, /^4 · €80\.00$/, "1", "80.00");
    await upload(page, "gift-cards", "Code,Balance today\n1001,15.00\n");
    await page.getByText("If the column has exactly “Balance”, choose that under “Columns”.").waitFor();
    await page.getByLabel("Read as: Balance today").selectOption("balance");
    await write(page, /^1 · €15\.00$/, "1", "15.00");
    await upload(page, "statement", "Date,Memo,Amount\n2026-01-13,Gift,8.50\n2026-01-14,Rent,-1.00\n");
    await page.getByText("Usher looks for payment references in all columns").waitFor();
    await click(page, "Set aside this column");
    await page.getByLabel("Incoming payments: how many?").fill("2");
    await click(page, "Compare what I entered");
    await page.getByText("counts 2, but Usher counts 1").waitFor();
    await upload(page, "dates", "Production,Date,Timezone\nhamlet,2099-12-01 19:30,WET\n");
    await page.getByText("'WET' is not a time zone").waitFor();
    await page.getByLabel("Time zone of the row: WET").fill("Europe/London");
    await page.keyboard.press("Tab");
    await page.getByText("hamlet gets a date that starts on 1 December 2099, 19:30").waitFor();
    await page.getByLabel("Coming dates: how many?").waitFor();
    await page.goto("/staff/productions/hamlet");
    await click(page, "Publish");
    await page.getByText("The production is published.").waitFor();

    await page.goto("/staff/events/hamlet-1");
    await seat(page, "A9").click();
    await page.getByText("Voucher or promo code").first().click();
    await page.locator("#code").fill("1001");
    await click(page, "Exchange an old gift card");
    await page.getByText(/which is worth €15\.00: \w{4}-\w{4}-/).waitFor();

    await startDoor(page, false);
    await scan(page, "004001", "Admit 1");
    await scan(page, "004001", "Already checked in");
    await scan(page, "4003", "Void ticket");
    await stopCheckIn(page);
    await startDoor(page, true);
    await page.getByText("Ready to work without a network.").waitFor();
    network.set(false);
    await scan(page, "X/4002", "Admit 1");
    await scan(page, "4001", "Already checked in");
    await scan(page, "card-7", "Admit 1");
};
