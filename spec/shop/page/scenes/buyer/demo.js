/* The scene for the theatre and the cinema of `usher demo`. */
"use strict";
const assert = require("node:assert");
const { inspect } = require("../../support/inspect.js");
const { totalShown } = require("./buying.js");
const { CONFIRMED, press, enterDetails, payWith } = require("./paying.js");

/** @typedef {import("playwright-core").Page} Page */

/** Saves a picture for the README, if pictures are wanted. @param {Page} page @param {string} name */
async function picture(page, name) {
    const folder = process.env.USHER_SCREENSHOTS;
    if (folder) await page.screenshot({ path: `${folder}/${name}.png`, animations: "disabled" });
}

/** Chooses the first available seats of a row. @param {Page} page @param {string} row @param {number} count */
async function chooseSeats(page, row, count) {
    for (let chosen = 1; chosen <= count; chosen++) {
        await page.getByRole("gridcell", { name: new RegExp(`^Row ${row}, .* available$`) }).first().click();
        await page.getByText(new RegExp(`Row ${row}, seat \\d+$`)).nth(chosen - 1).waitFor();
        // The map labels the seat as available until the next animation frame.
        await page.getByRole("gridcell", { name: new RegExp(`^Row ${row}, .* selected$`) }).nth(chosen - 1).waitFor();
    }
    await totalShown(page);
}

/** Logs in with the link from the mailbox, and can give a billing address for a membership.
 * @param {Page} page */
async function join(page) {
    await page.getByRole("link", { name: "Your account" }).click();
    await page.getByLabel("Email address").fill("mia@example.org");
    await Promise.all([page.waitForResponse("**/x/members/login"), page.keyboard.press("Enter")]);
    await page.goto("/");
    await page.getByRole("link", { name: "Demo mailbox" }).click();
    const link = page.locator("details[open] a[href*='members/account#']").first();
    for (const deadline = Date.now() + 60000; await link.count() === 0; await page.goto("/x/mail/box")) {
        assert.ok(Date.now() < deadline, "the login link is not in the mailbox");
    }
    await link.click();
    await page.getByLabel("Email address").fill("mia@example.org");
    await press(page, "Log in");
    await page.getByRole("link", { name: "Become a member" }).click();
    await press(page, "Become a member");
    await page.getByLabel("Put an address on the invoice").waitFor();
    await inspect(page, "demo-membership");
}

exports.tour = async (/** @type {any} */ { buyer, open, shown, command }) => {
    /** @type {Page} */
    const page = await buyer();
    await open(page, "/");
    await page.waitForFunction(() => [...document.images].filter((one) => one.naturalWidth > 0).length >= 3);
    await page.getByRole("link", { name: "Subscriptions" }).waitFor();
    assert.equal(await page.getByText("Interstellar").count(), 0);
    await picture(page, "programme");
    await page.getByRole("navigation", { name: "Choose a day" }).getByRole("link").nth(2).click();
    await page.waitForURL("**/?day=*");
    await page.getByRole("link", { name: /^The Last Lighthouse, .* Screen 2 / }).first().waitFor();
    await inspect(page, "demo-days");
    await page.getByRole("link", { name: "All dates" }).click();
    await page.locator("a.event", { hasText: "The Tempest" }).first().click();
    await shown(page);
    const tonight = new URL(page.url()).pathname;
    await chooseSeats(page, "H", 2);
    await page.getByText("€75.00").first().waitFor();
    await page.mouse.move(0, 0);
    await picture(page, "page");
    await page.getByText("Have a code?").press("Enter");
    await page.getByRole("textbox", { name: "Code" }).fill("welcome");
    await page.keyboard.press("Enter");
    await page.getByText("€60.60").first().waitFor();
    await press(page, "Continue");
    await enterDetails(page);
    await payWith(page, "€60.60", "Pay 60.60 EUR");
    await page.getByText(CONFIRMED).waitFor();

    const newest = page.locator("details[open]", { hasText: "€60.60" });
    for (const deadline = Date.now() + 60000; await newest.count() === 0;) {
        assert.ok(Date.now() < deadline, "the mail is not in the mailbox");
        assert.equal((await page.goto("/x/mail/box"))?.status(), 200);
    }
    const codes = await newest.locator("img").evaluateAll((images) => images.map((one) => one.naturalWidth > 0));
    assert.deepEqual(codes, [true, true]);
    await page.emulateMedia({ colorScheme: "dark" });
    assert.equal(await page.evaluate(() => getComputedStyle(document.body).backgroundColor), "rgb(19, 18, 23)");
    await inspect(page, "mailbox");

    await open(page, `/staff${tonight}`);
    for (const seat of [8, 9]) await page.getByRole("gridcell", { name: new RegExp(`^E${seat},`) }).click();
    await page.getByRole("button", { name: "Sell 2 for €99.00" }).waitFor();
    await page.mouse.move(0, 0);
    await picture(page, "counter");

    await open(page, "/staff/reports/sales");
    const month = await command("sales", { zone: Intl.DateTimeFormat().resolvedOptions().timeZone,
        from: await page.getByLabel("From").inputValue(), to: await page.getByLabel("To", { exact: true }).inputValue() });
    const tickets = month.reduce((sum, row) => sum + row.tickets, 0).toLocaleString("en-GB");
    await page.locator(".figures").getByText(tickets, { exact: true }).waitFor();
    await open(page, "/staff");
    await page.getByRole("img", { name: /The Magic Flute [1-9]\d%, Twelfth Night [1-9]\d%, The Seagull [1-9]\d%/ }).waitFor();
    await picture(page, "home");
    await open(page, "/");
    await join(page);

    // A film that a policy has priced, as in the README, can be paid online.
    await command("deploy-policy", { source: "return policy { price = function() return 1200 end }" });
    const cinema = await buyer();
    await open(cinema, "/events/3");
    await chooseSeats(cinema, "C", 1);
    await press(cinema, "Continue");
    await enterDetails(cinema);
    await payWith(cinema, "€12.00", "Pay 12.00 EUR");
    await cinema.getByText(CONFIRMED).waitFor();
};
