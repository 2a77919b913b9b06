/* The scene for the manager's home and the search. */
"use strict";
const assert = require("node:assert");
const { inspect } = require("../../support/inspect.js");
const { go } = require("../../support/menu.js");
const { avoidVenueMidnight } = require("../../support/clock.js");

/** @param {number} days */
const inDays = (days) => {
    const today = new Date().toLocaleDateString("sv-SE", { timeZone: "Europe/London" });
    return new Date(Date.parse(`${today}T12:00Z`) + days * 86400000).toISOString();
};

/** @param {any} tools */
exports.tour = async ({ buyer, open, command }) => {
    /** @param {string} name @param {object} values */
    async function must(name, values) {
        const response = await command(name, values);
        assert.equal(response.code, undefined, `${name}: ${response.detail}`);
        return response;
    }
    await avoidVenueMidnight();
    const sale = { customer: "ann", method: "card" };
    await must("book", { ...sale, event: "tosca-1", seats: ["A1..A8"], booked_at: inDays(-90) });
    await must("set-event", { event: "tosca-1", merge: { start: inDays(-60) } });
    await must("set-event", { event: "lear-1", merge: { start: inDays(10) } });
    await must("add-dates", { id: "lear", dates: ["2090-03-05 19:30"] });
    await must("book", { ...sale, event: "lear-1", seats: ["A1..A3"], booked_at: inDays(-1) });
    await must("sell", { customer: sale.customer, event: "lear-1", seats: ["A4"], waive_price: true });
    const { order } = await must("sell", { ...sale, event: "lear-1", seats: ["A5"], name: "Zoë Quill" });
    await must("cancel", { order });

    const page = await buyer(), { key } = await must("key", { action: "create", name: "Mara", staff_role: "manager" });
    await open(page, `/staff#key=${key}`);
    const figures = await page.locator(".money dd").allTextContents();
    assert.deepEqual(figures.slice(0, 2), ["€60.001 payment", "€20.001 payment"]);
    await page.getByRole("img", { name: /days before the date: <i>Lear 40%, Tosca 80%/ }).waitFor();
    await page.getByText("Show the figures").press("Enter");
    await page.getByRole("link", { name: "1 Refunds to pay €20.00" }).waitFor();
    await page.getByText("Sell memberships").waitFor();
    await inspect(page, "home");
    await page.getByRole("link", { name: "2 <b>Lost coats" }).press("Enter");
    await page.getByText("Two coats").waitFor();

    for (const [text, found] of [["quill", "Zoë Quill"], ["inv-000001", "INV-000001"], ["tosca", "Tosca"],
        ["5 March 2090", "<i>Lear"], ["5.3.2090", "<i>Lear"], ["2090-03-05", "<i>Lear"]]) {
        await page.getByRole("searchbox").fill(text);
        await page.keyboard.press("Enter");
        await page.locator("#results").getByRole("link", { name: found, exact: true }).first().waitFor();
        if (text === "inv-000001") await inspect(page, "search");
    }
    assert.equal((await command("set-code", { code: "GIFT-4711", kind: "gift-card", amount: 2500, currency: "EUR" })).left, 2500);
    await page.getByRole("searchbox").fill("gift-4711");
    await page.keyboard.press("Enter");
    await page.locator("#results").getByText("Left: €25.00").waitFor();
    await page.getByRole("searchbox").fill("31.2.2090");
    await page.keyboard.press("Enter");
    await page.getByText("Nothing was found.").waitFor();
    await must("set-event", { event: "lear-1", merge: { start: inDays(0) } });
    await go(page, "Home");
    const title = page.locator(".home .show .what");
    for (const width of [1400, 1100, 1000, 901, 700, 320]) {
        await page.setViewportSize({ width, height: 800 });
        const box = await title.boundingBox();
        assert.ok(box.width >= 150, `at ${width} px, the title of today's date has ${box.width} px`);
    }

    const cashier = await buyer(), till = await must("key", { action: "create", name: "Cy", staff_role: "cashier" });
    await open(cashier, `/staff#key=${till.key}`);
    assert.equal(new URL(cashier.url()).pathname, "/staff/events");

    const mistaken = await must("sell", { ...sale, event: "lear-2", seats: ["A1"], method: "cash" });
    await open(cashier, `/staff/orders/${mistaken.order}`);
    await cashier.getByRole("button", { name: "Correct €20.00 from cash to card" }).press("Enter");
    await cashier.getByText("Recorded by mistake: €20.00, cash").waitFor();
    await cashier.getByRole("button", { name: "Correct €20.00 from card to cash" }).waitFor();
    await inspect(cashier, "corrected-method");

    await page.setViewportSize({ width: 1400, height: 800 });
    await page.locator(".money dt a").last().press("Enter");
    await page.getByRole("heading", { name: "Till report" }).waitFor();
    assert.equal(await page.getByLabel("From").inputValue(), `${inDays(0).slice(0, 8)}01`);
    await page.locator(".figures div").filter({ hasText: /^Cash€0.00$/ }).waitFor();

    await open(page, `/staff/orders/${mistaken.order}`);
    await page.locator("#more").press("Enter");
    await page.locator("#change").selectOption("waive-price");
    await page.locator("#reason").fill("press");
    await page.locator("#apply:enabled").press("Enter");
    await page.locator("dialog").waitFor({ state: "detached" });
    await open(page, "/staff/reports/sales");
    await page.locator("#free-tickets").getByRole("row", { name: /Mara.*1.*€20.00/ }).waitFor();
    await inspect(page, "free-tickets");
};
