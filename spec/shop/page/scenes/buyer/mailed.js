/* Browser scenes for a shop with the plugins test-pay, mail and self-service. A seat costs €25. */
"use strict";
const assert = require("node:assert");
const { readFileSync } = require("node:fs");
const { inspect } = require("../../support/inspect.js");
const { CONFIRMED, press, chooseSeat, enterDetails, payWith } = require("./paying.js");

/** @typedef {import("playwright-core").Page} Page */

exports.purchase = async (/** @type {any} */ { buyer, open }) => {
    /** @type {Page} */
    const page = await buyer();
    await open(page, "/");
    await page.getByRole("link", { name: process.env.TITLE }).first().click();
    await chooseSeat(page, "A1");
    await page.getByText("We will send your tickets to this address.").waitFor();
    await enterDetails(page);
    await payWith(page, "€25.00", "Pay 25.00 EUR");
    await page.getByText("You also get your tickets by email at ann@example.com.").waitFor();
    const [download] = await Promise.all([page.waitForEvent("download"),
        page.getByRole("link", { name: "Add to calendar" }).press("Enter")]);
    assert.match(readFileSync(await download.path(), "utf8"), /DTSTART:20860108T193000Z[^]*LOCATION:Great hall/);

    /** @type {Page} */
    const other = await buyer();
    await open(other, "/");
    await other.getByText("Send me my tickets again").press("Enter");
    await other.getByRole("textbox", { name: "Email" }).fill("ann@example.com");
    await other.keyboard.press("Enter");
    await other.getByText("If we have tickets for ann@example.com").waitFor();
    await inspect(other, "resend");
};

exports.wait = async (/** @type {any} */ { buyer, open }) => {
    /** @type {Page} */
    const page = await buyer({ phone: true });
    await open(page, "/events/3");
    await page.locator(".house > .event-notes").getByText("Sold out").waitFor();
    await page.getByRole("textbox", { name: "Email" }).fill("bob.@example.com");
    await press(page, "Join the waiting list");
    await page.getByText("Enter a valid email address").waitFor();
    await inspect(page, "waiting");
    await page.getByRole("textbox", { name: "Email" }).fill("bob@example.com");
    await press(page, "Join the waiting list");
    await page.getByText("We will email you when seats are reserved for you.").waitFor();
};

/** LINK is the link in the mail with the offer. */
exports.accept = async (/** @type {any} */ { buyer, open }) => {
    /** @type {Page} */
    const page = await buyer();
    await open(page, process.env.LINK);
    assert.equal(await page.getByRole("textbox", { name: "Email" }).inputValue(), "bob@example.com");
    await enterDetails(page);
    await payWith(page, "€50.00", "Pay 50.00 EUR");
    await page.getByText(CONFIRMED).waitFor();
};

exports.selfService = async (/** @type {any} */ { buyer, open }) => {
    /** @type {Page} */
    const page = await buyer();
    await open(page, "/events/1");
    await chooseSeat(page, "A5");
    await enterDetails(page);
    await payWith(page, "€25.00", "Pay 25.00 EUR");
    await page.getByRole("link", { name: "Change the date" }).press("Enter");
    await page.getByRole("combobox", { name: "New date" }).selectOption("2");
    await inspect(page, "self-service");
    await press(page, "Change the date");
    await page.getByRole("main").getByText("You pay €3.00 for this change.").waitFor();
    await inspect(page, "self-service-amounts");
    await press(page, "Confirm");
    await page.getByText("Wednesday, 9 January 2086").waitFor();
    await payWith(page, "€3.00", "Pay 3.00 EUR");

    await page.getByRole("link", { name: "Cancel tickets" }).click();
    // The only ticket is already chosen.
    await page.getByRole("main").getByText(/goes back to the payment method that was used/).waitFor();
    await press(page, "Cancel tickets");
    await press(page, "Confirm");
    await page.getByRole("heading", { name: "This order was cancelled" }).waitFor();
    await page.getByRole("main").getByText("will be refunded").waitFor();
    await page.getByRole("main").getByText("Fees of €3.00 were kept.").waitFor();
    await inspect(page, "self-service-cancelled");
};

/** The new seat is taken while the buyer confirms a change of date. The venue then cancels that date. */
exports.calledOff = async (/** @type {any} */ { buyer, open, command }) => {
    await command("set-item", { id: "mug", definition: { name: "Mug", price: 400, currency: "EUR" } });
    /** @type {Page} */
    const page = await buyer();
    await open(page, "/events/1");
    const order = await chooseSeat(page, "A5");
    await enterDetails(page);
    await payWith(page, "€25.00", "Pay 25.00 EUR");
    await page.getByRole("link", { name: "Change the date" }).press("Enter");
    await page.getByRole("main").getByText(/^You get: .*seat 5/).waitFor();
    await press(page, "Change the date");
    // Another buyer takes the seat at the last moment.
    await page.route("**/shop/change-date", async (route) => {
        if (route.request().postDataJSON().as_quoted?.preview.includes("seat 5")) {
            await command("hold", { event: "2", customer: "bob", seats: ["A5"] });
        }
        await route.continue();
    });
    await press(page, "Confirm");
    await page.getByRole("main").getByText("This has changed in the meantime").waitFor();
    assert.doesNotMatch(await page.getByRole("form").textContent() ?? "", /seat 5/);
    await press(page, "Confirm");
    await page.getByRole("main").getByText("The date is changed.").waitFor();

    await command("add-items", { order, items: ["mug"], method: "cash" });
    await command("cancel-event", { event: "2" });
    await page.reload();
    await page.getByText(/Storm, Wednesday, 9 January 2086.* has been cancelled/).waitFor();
    await page.getByText("A refund of €25.00 is still to come.").waitFor();
    assert.equal(await page.getByText("Your order is confirmed").count(), 0);
    await inspect(page, "called-off");

    await open(page, `/staff/orders/${order}`);
    await page.locator("#ledger").getByText("Date changed").waitFor();
    await open(page, "/staff/reports/refunds");
    await page.getByRole("cell", { name: /€4.00 by you .*€21.00 automatically/ }).waitFor();
    await inspect(page, "called-off-refunds");
    await open(page, "/staff/reports/journal");
    await page.getByText(/Storm, .*9 Jan/).first().waitFor();
};

/** Event 4 has one seat, so it is sold out after this purchase. */
exports.resale = async (/** @type {any} */ { buyer, open }) => {
    /** @type {Page} */
    const page = await buyer();
    await open(page, "/events/4");
    await chooseSeat(page, "A1");
    await enterDetails(page);
    await payWith(page, "€25.00", "Pay 25.00 EUR");
    await page.getByRole("link", { name: "Offer tickets for resale" }).click();
    await page.getByRole("form", { name: "Offer tickets for resale" }).getByRole("combobox").selectOption({ index: 1 });
    await page.getByRole("main").getByText("If the seats sell, €25.00 will be refunded.").waitFor();
    await press(page, "Offer tickets for resale");
    await press(page, "Confirm");
    await page.getByRole("heading", { name: "Your tickets are on offer" }).waitFor();
    await page.reload();
    await page.getByText("You get a refund if they sell").waitFor();
    await inspect(page, "on-offer");
};

/** A gift card pays a part of a ticket. The order then gets items, and loses its ticket. */
exports.giftCard = async (/** @type {any} */ { buyer, open, command }) => {
    assert.equal((await command("set-code", { code: "CARD-2000", kind: "gift-card", amount: 2000 })).left, 2000);
    /** @type {Page} */
    const page = await buyer();
    const receiptRow = (/** @type {string} */ text) => page.locator(".receipt > div", { hasText: text }).waitFor();
    await open(page, "/events/1");
    const order = await chooseSeat(page, "A9");
    await page.getByText("Have a code?").press("Enter");
    await page.getByRole("textbox", { name: "Code" }).fill("CARD-2000");
    await page.keyboard.press("Enter");
    await receiptRow("Paid by gift card€20.00");
    await receiptRow("Left to pay€5.00");
    await inspect(page, "gift-card");
    await enterDetails(page);
    await payWith(page, "€5.00", "Pay 5.00 EUR");
    await page.getByText(CONFIRMED).waitFor();
    await receiptRow("Paid by gift card€20.00");

    await command("set-item", { id: "book", definition: { name: "Programme", price: 400, currency: "EUR" } });
    await command("set-item", { id: "card", definition: { name: "Gift card", price: 1000, currency: "EUR", gift_card: true } });
    assert.equal((await command("add-items", { order, items: ["book*2", "card"], method: "cash" })).price, 4300);
    assert.deepEqual((await command("cancel", { order, seats: ["A9"] })).seats, []);
    await page.reload();
    await page.getByRole("heading", { name: "Programme, Gift card" }).waitFor();
    await receiptRow("2 × Programme€8.00");
    await page.getByText("Gift card, €10.00 left").waitFor();
    await inspect(page, "items");

    await open(page, `/staff/orders/${order}`);
    await page.getByText("Gift card with €10.00 left").waitFor();
    await inspect(page, "counter-items");
    await press(page, "Cancel Programme");
    await page.getByRole("dialog").getByText("€8.00").waitFor();
    await page.getByRole("dialog").getByRole("button", { name: "Cancel Programme" }).click();
    await page.locator(".sum", { hasText: "€10.00" }).waitFor();
};
