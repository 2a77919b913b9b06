/* Scenes for staff logins, the reports and the guard for unsaved changes. */
"use strict";
const assert = require("node:assert");
const { readFile } = require("node:fs/promises");
const { inspect } = require("../../support/inspect.js");
const { avoidVenueMidnight } = require("../../support/clock.js");
const { go, linksOf } = require("../../support/menu.js");

/** @typedef {import("playwright-core").Page} Page */

/** Creates a staff login and returns its key. @param {any} tools @param {string} name @param {string} role */
const newKey = async ({ command }, name, role) => (await command("key", { action: "create", name, staff_role: role })).key;

/** Opens a path in a new browser context that is logged in with a key.
 * @param {any} tools @param {string|undefined} key @param {string} path @returns {Promise<Page>} */
async function visit({ buyer, open }, key, path, options = {}) {
    const page = await buyer(options);
    await open(page, `${path}#key=${key}`);
    return page;
}

/** Books a seat as the user of a key. @param {any} tools @param {string} key @param {object} values */
async function book({ urls }, key, values) {
    const response = await fetch(`${urls[0]}/v1/book`, { method: "POST", body: JSON.stringify({ customer: "ann", ...values }),
        headers: { "Content-Type": "application/json", Authorization: `Bearer ${key}` } });
    assert.equal(response.status, 200, await response.clone().text());
    return response.json();
}

/** Returns the rows of the last table, with their cells separated by "|". @param {Page} page */
const rowsOf = (page) => page.locator("tbody").last().locator("tr").evaluateAll((rows) => rows
    .map((row) => [...row.children].map((cell) => cell.textContent?.replace(/\s/g, " ")).join("|")));

/** Presses the export button and returns the file's text. @param {Page} page */
async function exported(page) {
    const [file] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: /CSV/ }).press("Enter")]);
    return readFile(await file.path(), "utf8");
}

exports.team = async (tools) => {
    const page = await visit(tools, await newKey(tools, "Mara", "manager"), "/staff/team");
    assert.ok(!page.url().includes("usher_"));
    const links = await linksOf(page);
    assert.deepEqual(["Productions", "Team", "Rules", "Cluster"].filter((name) => links.includes(name)), ["Productions", "Team"]);
    await page.getByLabel("Name").fill("Zoë <i>Li");
    await page.keyboard.press("Tab");
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Tab");
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Enter");
    const link = await page.getByRole("textbox", { name: "Login link" }).inputValue();
    await page.getByRole("row", { name: "Zoë-<i>Li Key Cashier" }).waitFor();
    await inspect(page, "team");
    await page.getByRole("textbox", { name: "Name" }).fill("Mara");
    await page.keyboard.press("Enter");
    await page.getByText("A login with this name already exists.").waitFor();

    const cashier = await tools.buyer();
    await tools.open(cashier, link);
    assert.deepEqual(await linksOf(cashier), ["Events", "Customers", "Door", "Reports"]);
    await tools.open(cashier, "/staff/cluster");
    await cashier.getByRole("heading", { name: "Your login cannot open this page" }).waitFor();
    const door = await visit(tools, await newKey(tools, "gate", "door"), "/staff", { locale: "fr-FR" });
    assert.deepEqual([await linksOf(door), new URL(door.url()).pathname], [["Entrée"], "/staff/door"]);
    assert.equal(await door.locator(".problem").count(), 0);

    await page.getByRole("button", { name: "Revoke the login of Zoë" }).press("Enter");
    await page.getByRole("dialog").getByRole("button", { name: "Revoke" }).press("Enter");
    await page.getByRole("row", { name: "Zoë" }).waitFor({ state: "detached" });
    await cashier.reload();
    await cashier.getByRole("button", { name: "Log in" }).waitFor();
};

/** An admin has the most links. All of them are on the screen of a laptop, and behind one button on a phone.
 * @param {any} tools */
exports.menu = async (tools) => {
    const page = await visit(tools, process.env.USHER_KEY, "/staff/team", { viewport: { width: 1280, height: 720 } });
    const cutOff = () => page.locator("#menu a").evaluateAll((links) => links.filter((link) => {
        const box = link.getBoundingClientRect();
        return box.width === 0 || box.right > innerWidth || box.bottom > innerHeight;
    }).map((link) => link.textContent));
    assert.deepEqual(await cutOff(), []);
    assert.deepEqual(await page.getByRole("list", { name: "Programme" }).getByRole("link").allTextContents(),
        ["Productions", "New event", "Extras", "Members", "Subscriptions"]);
    await page.setViewportSize({ width: 390, height: 844 });
    const button = page.getByRole("button", { name: "Menu" });
    await button.press("Enter");
    assert.deepEqual(await cutOff(), []);
    await inspect(page, "menu");
    await page.setViewportSize({ width: 390, height: 844 });
    await page.keyboard.press("Escape");
    await page.locator("#menu").waitFor({ state: "hidden" });
    await go(page, "Members");
    assert.equal(await page.locator("#menu [aria-current]").textContent(), "Members");
    assert.equal(await button.getAttribute("aria-expanded"), "false");
};

exports.till = async (tools) => {
    await avoidVenueMidnight();
    const ann = await newKey(tools, "Ann", "cashier"), bob = await newKey(tools, "@Bob", "cashier");
    await book(tools, ann, { event: "lear-1", seats: ["A1", "A2"], method: "cash" });
    await book(tools, ann, { event: "lear-1", seats: ["A3"], method: "card" });
    await book(tools, bob, { event: "lear-1", seats: ["A4"], method: "cash" });
    await tools.command("sell", { event: "lear-1", customer: "ann", seats: ["A5"], waive_price: true });
    const page = await visit(tools, ann, "/staff/reports");
    assert.equal(await page.getByRole("link", { name: "Sales" }).count(), 0);
    assert.deepEqual((await rowsOf(page)).slice(-4), ["Ann|Card|1|€21.25|€0.00|€21.25", "Ann|Cash|1|€42.50|€0.00|€42.50",
        "Ann|All methods|2|€63.75|€0.00|€63.75", "Total||3|€85.00|€0.00|€85.00"]);
    await inspect(page, "till");
    assert.match(await exported(page), /^\ufeffDay,Clerk,.*\r\n[\d-]+,'@Bob,Cash,EUR,1,21\.25,0,21\.25\r\n/);
    await page.getByLabel("Day").fill("2020-02-03");
    await page.getByText("No money was received or refunded on 3 February 2020.").waitFor();

    const german = await visit(tools, ann, "/staff/reports", { locale: "de-DE" });
    assert.equal((await rowsOf(german)).at(-1), "Summe||3|85,00 €|0,00 €|85,00 €");
    assert.match(await exported(german), /^\ufeffTag;.*\r\n[\d-]+;'@Bob;Bar;EUR;1;21,25;0;21,25\r\n/);
    await german.getByLabel("Sprache").selectOption("es");
    await german.getByRole("heading", { name: "Informe de caja" }).waitFor();
};

exports.sales = async (tools) => {
    const key = await newKey(tools, "Max", "manager");
    for (let day = 1; day <= 28; day++) {
        await book(tools, key, { event: day % 4 ? "lear-2" : "markup-1", seats: [`B${day}`], set_price: day * 1000,
            method: day === 3 ? "stored-comp" : "card", booked_at: `2025-02-${String(day).padStart(2, "0")}T12:00:00Z` });
    }
    // A free event has no currency, and must not get a chart of its own.
    await tools.command("add-event", { id: "free", chart: "hall" });
    await tools.command("book", { event: "free", customer: "fay", seats: ["A1"], booked_at: "2025-03-01T12:00:00Z" });
    const page = await visit(tools, key, "/staff/reports/sales");
    // Only stored tickets are paid with `comp`, so another method stands in for it.
    await page.route(/takings$/,
        (route) => route.continue({ postData: route.request().postData()?.replace('"comp"', '"stored-comp"') }));
    await page.getByLabel("From").fill("2025-02-01");
    await page.getByLabel("To", { exact: true }).fill("2025-02-28");
    await page.getByRole("img", { name: "€4,060.00 in total. The highest bar is 28 Feb 2025, with €280.00." }).waitFor();
    assert.deepEqual(await rowsOf(page),
        ["King Lear|21|€2,940.00|€0.00|€2,940.00", "=1+1 <b>Cats</b>|7|€1,120.00|€0.00|€1,120.00"]);
    const heights = await page.locator(".bar-chart i")
        .evaluateAll((bars) => bars.map((bar) => bar.getBoundingClientRect().height));
    assert.deepEqual([heights.length, Math.round(heights[27] / heights[6])], [28, 4]);
    await page.getByText("The total includes tickets worth €30.00 that were given away").waitFor();
    await inspect(page, "sales");
    assert.ok((await exported(page)).endsWith(`'=1+1 <b>Cats</b>,EUR,7,1120,0,1120,1120,1120,0,0,0,0,0,0,1120,0,1120,0\r\n`));
    await page.getByRole("link", { name: "King Lear" }).press("Enter");
    await page.getByRole("row", { name: /King Lear.*2 Jan 2090, 19:30 21 / }).waitFor();
    await page.getByLabel("To", { exact: true }).fill("2025-12-31");
    await page.getByRole("img", { name: "The highest bar is February 2025, with €2,940.00." }).waitFor();
    assert.equal(await page.getByRole("option", { name: "King Lear", exact: true }).count(), 1);
    await inspect(page, "sales-of-one-production");
    await page.getByRole("combobox", { name: "Production", exact: true }).selectOption("");
    await page.getByRole("img", { name: "The highest bar is February 2025, with €4,060.00." }).waitFor();
    assert.equal(await page.locator(".bar-chart").count(), 1);

    await page.route("**/v1/usher:production", (route) => route.fulfill({ status: 403, json: { code: "NOPERM" } }));
    await page.goto("/staff/reports/sales?production=lear");
    await page.getByRole("alert").getByText("You do not have permission").waitFor();
};

exports.accounts = async (tools) => {
    await avoidVenueMidnight();
    const key = await newKey(tools, "Tess", "manager"), period = "?from=2024-06-01&to=2024-06-30";
    const seats = Array.from({ length: 30 }, (_, i) => `A${i + 1}`);
    await book(tools, key, { event: "taxed-1", seats, method: "card", booked_at: "2024-06-03T12:00:00Z" });
    const page = await visit(tools, key, "/staff/reports/tax");
    await page.getByRole("heading", { name: "Tax report" }).waitFor();
    await page.goto(`/staff/reports/tax${period}`);
    await page.getByRole("row", { name: "=VAT" }).waitFor();
    assert.deepEqual(await rowsOf(page), ["=VAT 25%|€504.00|€126.00|€0.00|€0.00|€504.00|€126.00|€630.00"]);
    await inspect(page, "tax");
    assert.ok((await exported(page)).endsWith("\r\n'=VAT 25%,EUR,504,126,0,0,504,126,630\r\n"));

    await page.goto(`/staff/reports/sales${period}`);
    await page.getByRole("row", { name: "Fees €24.00 €6.00 €30.00" }).waitFor();
    await inspect(page, "sales-net-and-gross");

    await page.goto(`/staff/reports/journal${period}`);
    await page.getByRole("button", { name: "Show more" }).press("Enter");
    await page.getByRole("row", { name: /^Payment Card.* €630.00$/ }).waitFor();
    assert.equal((await rowsOf(page)).length, 61);
    await inspect(page, "journal");
    assert.match(await exported(page), /^\ufeffentry,.*\r\n(.*,'=VAT,25,.*\r\n){60}.*,630\.00,card,.*\r\n$/);

    await tools.command("set-code", { code: "PRESENT", kind: "gift-card", amount: 5000, currency: "EUR" });
    await page.getByRole("link", { name: "Liabilities" }).press("Enter");
    await page.getByText("Unspent gift cards").waitFor();
    assert.deepEqual(await page.getByRole("definition").allTextContents(), ["€50.00", "€50.00", "€0.00"]);
    await inspect(page, "liabilities");
    assert.match(await exported(page), /\r\n[\d-]+,EUR,50,50,0,0,0\r\n$/);
    await page.getByLabel("Day").fill("2024-06-30");
    await page.getByText("Nothing was owed on this day.").waitFor();
};

exports.changes = async (tools) => {
    await tools.command("set-production", { id: "lear", title: "King <u>Leer" });
    const page = await visit(tools, await newKey(tools, "Kim", "manager"), "/staff/reports/changes");
    assert.match((await rowsOf(page))[1], /\|setup \(key\)\|Production King <u>Leer changed\|Title: King Lear → King <u>Leer$/);
    await inspect(page, "changes");
    for (let i = 0; i < 60; i++) await tools.command("set-event", { event: "markup-2", merge: { title: `Take ${i}` } });
    await page.getByLabel("Kind of change").selectOption("date");
    await page.getByRole("button", { name: "Show more" }).waitFor();
    assert.equal((await rowsOf(page)).length, 50);
    await page.getByRole("button", { name: "Show more" }).press("Enter");
    await page.getByRole("button", { name: "Show more" }).waitFor({ state: "detached" });
    assert.equal((await rowsOf(page)).length, 63);
    assert.equal((await exported(page)).split("\r\n").length, 65);
};

exports.unsaved = async (tools) => {
    const page = await visit(tools, process.env.USHER_KEY, "/staff/cluster");
    await inspect(page, "cluster");
    await page.getByRole("link", { name: "Rules" }).click();
    await page.locator("#source").fill("return policy { name = 'edited' }");
    for (const leave of [() => page.getByRole("link", { name: "Team" }).click(), () => page.evaluate(() => history.back())]) {
        await leave();
        await page.getByRole("button", { name: "Keep editing" }).press("Enter");
        assert.match(await page.locator("#source").inputValue(), /edited/);
        assert.equal(new URL(page.url()).pathname, "/staff/rules");
    }
    assert.ok(await page.evaluate(() => !dispatchEvent(new Event("beforeunload", { cancelable: true }))));
    await page.getByRole("link", { name: "Team" }).click();
    await page.getByRole("button", { name: "Discard changes" }).press("Enter");
    await page.getByRole("heading", { name: "Team" }).waitFor();
    assert.equal(new URL(page.url()).pathname, "/staff/team");
};
