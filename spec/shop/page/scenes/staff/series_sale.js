/* A festival has only standing places, and two early-bird tickets for each day. */
"use strict";
const assert = require("node:assert/strict");
const { inspect } = require("../../support/inspect.js");

/** @param {any} tools */
async function publish(tools) {
    async function command(/** @type {string} */ name, /** @type {object} */ values) {
        const response = await tools.command(name, values);
        assert.equal(response.code, undefined, `${name}: ${response.detail}`);
    }
    const year = new Date().getFullYear() + 1;
    await command("add-chart", { id: "park", plan: { areas: [{ name: "Field", capacity: 500 }] } });
    await command("set-price-list", { id: "fern", definition: { currency: "EUR", prices: { default: "60" }, types: [
        { name: "Child", prices: { default: "25" } },
        { name: "Early", prices: { default: "50" }, instead_of: "", quota: 2 }] } });
    await command("add-production", { id: "fern", title: "Fern", chart: "park", zone: "UTC" });
    await command("add-dates", { id: "fern", dates: [`${year}-07-03 12:00`, `${year}-07-04 12:00`] });
    await command("set-production", { id: "fern", status: "published" });
    await command("set-extra", { kind: "goods", name: "Parking", price: 500, currency: "EUR" });
    await command("set-series", { series: "weekend", title: "Weekend", dates: ["fern-1", "fern-2"], online: true,
        price: "default=100; default/child=40; default/early=80" });
}

exports.weekend = async (/** @type {any} */ tools) => {
    await publish(tools);
    const page = await tools.buyer({ phone: true });
    for (const [name, path] of Object.entries({ home: "/", production: "/?production=fern", date: "/events/fern-2" })) {
        await tools.open(page, path);
        await page.getByText("Admission on 2 dates · from €80").waitFor();
        await inspect(page, `series-${name}`);
    }
    await page.getByRole("link", { name: "See the offer" }).click();
    await page.getByRole("heading", { name: "Weekend" }).waitFor();
    await page.getByText("2 left at this price").waitFor();
    const other = await tools.command("hold", { event: "fern-2", customer: "bob", seats: ["Field*1=early"] });
    await page.getByRole("spinbutton", { name: "Early" }).fill("2");
    await page.locator(".receipt .total").getByText("€160.00").waitFor(); // The field still has the focus.
    await page.getByRole("button", { name: "Continue" }).click();
    await page.getByText("1 left at this price").waitFor();
    await tools.command("release", { order: other.order });

    const { key } = await tools.command("key", { action: "create", name: "Mara", staff_role: "manager" });
    const staff = await tools.buyer();
    await tools.open(staff, `/staff/events/fern-1#key=${key}`);
    for (const name of [/^Weekend: 2 dates/, /^Early/, /^Early/, /^Child/, /^Parking/]) {
        await staff.getByRole("button", { name }).click();
    }
    const sell = staff.getByRole("button", { name: "Sell for €205.00" });
    await sell.waitFor();
    await inspect(staff, "series-basket");
    await staff.getByLabel("Number of Parking").selectText();
    await staff.keyboard.type("12");
    await staff.getByRole("button", { name: "Sell for €260.00" }).waitFor();
    await staff.getByLabel("Number of Parking").fill("1");
    await staff.getByLabel("Number of tickets for Field: Child").fill("0");
    await staff.getByRole("button", { name: "Sell for €165.00" }).waitFor();
    await staff.keyboard.type("1");
    await sell.click();
    const dialog = staff.getByRole("dialog");
    await staff.getByRole("button", { name: "More …" }).click();
    await dialog.getByText("This changes only the date that is open.").waitFor();
    await dialog.getByRole("button", { name: "Apply" }).click();
    await dialog.getByText("Choose a ticket type.").waitFor();
    await dialog.getByRole("combobox", { name: "Ticket type" }).selectOption("child");
    await dialog.getByText("The price decreases by").waitFor();
    await dialog.getByRole("combobox", { name: "Ticket type" }).selectOption("");
    await dialog.getByText("The price increases by").waitFor();
    await dialog.getByRole("combobox", { name: "Change" }).selectOption("waive-price");
    await dialog.getByRole("combobox", { name: "Applies to" }).selectOption("order");
    await dialog.getByText("The price decreases by €200.00").waitFor();
    await staff.keyboard.press("Escape");
    await staff.getByRole("combobox", { name: "Ticket", exact: true }).selectOption("Field=child");
    await inspect(staff, "series-order");
    await staff.getByRole("button", { name: "Cancel one person" }).click();
    await dialog.getByText("Refund €40.00").waitFor();
    await dialog.getByRole("button", { name: "Cancel one person" }).click();
    await staff.getByText("The person’s tickets are cancelled.").first().waitFor();
    const order = await staff.locator(".order-head .id").textContent();
    const { code } = (await tools.command("tickets", { order })).tickets
        .findLast((/** @type {any} */ one) => one.event === "fern-1");
    await staff.getByLabel("Scan the ticket that comes back").fill(code);
    await staff.keyboard.press("Enter");
    await staff.getByRole("checkbox", { name: code, checked: true }).waitFor();
    await staff.getByRole("combobox", { name: "New ticket type" }).selectOption("child");
    await staff.getByLabel("Reason").fill("wrong type");
    await staff.keyboard.press("Enter");
    await dialog.getByText(code).waitFor();
    await dialog.getByRole("button", { name: "Change one person" }).press("Enter");
    await staff.getByText(/The person’s tickets are changed.*Refund/).first().waitFor();
    assert.equal((await tools.command("ticket", { code })).type, "child");

    await staff.getByRole("button", { name: "Add tickets" }).click();
    for (let i = 0; i < 2; i++) await staff.getByRole("button", { name: /^Child/ }).click();
    await staff.getByText("The price increases by €50.00").waitFor();
    await inspect(staff, "series-add");
    await staff.getByLabel("No charge").check();
    await staff.getByText("The price stays the same.").waitFor();
    await staff.getByRole("button", { name: "Add to the order" }).click();
    await staff.getByRole("button", { name: "Cancel 4 seats" }).waitFor();

    await tools.open(staff, "/staff/x/subscriptions?series=weekend");
    assert.equal(await staff.getByLabel(/early \(EUR\)/i).inputValue(), "80.00");
    await staff.getByLabel("Returns for each buyer").fill("0");
    await inspect(staff, "series-form");
    await Promise.all([staff.waitForResponse(/save-series/), staff.getByRole("button", { name: "Save" }).click()]);
    await tools.open(staff, "/staff/x/subscriptions?series=weekend");
    assert.equal(await staff.getByLabel(/early \(EUR\)/i).inputValue(), "80.00");
    assert.equal(await staff.getByLabel("Returns for each buyer").inputValue(), "0");
};
