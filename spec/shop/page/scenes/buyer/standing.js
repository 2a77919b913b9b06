/* Browser scenes with standing tickets. At the festival, with the fee, a ticket costs £42, or £17 for a child. */
"use strict";
const assert = require("node:assert");
const box = require("../staff/box.js");
const { inspect } = require("../../support/inspect.js");
const { CONFIRMED, enterDetails, payWith, press } = require("./paying.js");

const PRICES = { currency: "GBP", prices: { "Main field": "40" }, fees: [{ text: "Booking fee", amount: "2", per: "ticket" }],
    types: [{ type: "child", name: "Child", prices: { "Main field": "15" } }] };

/** Publishes the festival without a plan, and returns the ID of its date. @param {any} tools */
async function publish({ visit, command }) {
    const page = await visit("/staff/productions"), day = `${new Date().getFullYear() + 2}-07-10`;
    await page.getByRole("link", { name: "New production" }).click();
    await page.getByLabel("Title", { exact: true }).fill("Fernfest");
    await page.getByLabel("First date", { exact: true }).fill(day);
    await press(page, "Sell without numbered seats");
    await page.getByRole("dialog").waitFor();
    for (const text of ["Main field", "5"]) {
        await page.keyboard.type(text);
        await page.keyboard.press("Tab");
    }
    await inspect(page, "standing-areas");
    await press(page, "Use this plan");
    await page.getByText("Main field: 5 places, Main field").waitFor();
    await page.getByLabel("Full price, Main field", { exact: true }).fill("40");
    await page.getByRole("combobox", { name: "Currency" }).selectOption("GBP");
    await press(page, "Publish");
    await page.getByRole("heading", { name: "Fernfest" }).waitFor();
    await command("set-price-list", { id: "fernfest", definition: PRICES });
    return (await command("programme")).dates[0].event;
}

exports.family = async (/** @type {any} */ given) => {
    const tools = box(given), { buyer, open, visit, command } = tools, event = await publish(tools);
    const page = await buyer(), field = page.getByRole("group", { name: "Main field" });
    /** @type {string[]} */
    const requested = [];
    page.on("request", (/** @type {any} */ request) => requested.push(request.url()));
    await open(page, `/events/${event}`);
    await field.getByText("5 tickets left").waitFor();
    assert.deepEqual([await page.locator("canvas").count(), requested.filter((url) => url.includes("/layout"))], [0, []]);
    for (const type of ["Child", "Full price"]) await press(page, `Increase ${type}`);
    await field.getByRole("spinbutton", { name: "Full price" }).press("ArrowUp");
    await page.locator(".receipt .total").getByText("£101.00").waitFor();
    await field.getByText("2 tickets left").waitFor();
    await inspect(page, "standing-list");

    const children = field.getByRole("spinbutton", { name: "Child" });
    await children.fill("9");
    await page.locator(".notice").getByText("Main field: Only 5 left.").waitFor();
    assert.equal(await children.inputValue(), "1");
    await press(page, "Continue");
    await enterDetails(page);
    const order = page.url().split("/").at(-1);
    await payWith(page, "£101.00", "Pay 101.00 GBP");
    await page.getByText(CONFIRMED).waitFor();

    const desk = await visit(`/staff/events/${event}?order=${order}`), dialog = desk.getByRole("dialog");
    for (const [name, count] of [["Main field (Child)", "0"], ["Main field", "1"]]) {
        await desk.getByLabel(`Number of tickets for ${name}`, { exact: true }).fill(count);
        await desk.keyboard.press("Enter");
    }
    await inspect(desk, "standing-order");
    await press(desk, "More …");
    await dialog.getByRole("combobox", { name: "Ticket type" }).selectOption("child");
    await dialog.getByText("The price decreases by £25.00").waitFor();
    await desk.keyboard.press("Escape");
    const { tickets } = await command("tickets", { order }), scan = desk.getByLabel("Scan the ticket that comes back");
    const [kept, returned] = tickets.filter((/** @type {any} */ one) => !one.type).map((/** @type {any} */ one) => one.code);
    await scan.fill("12345");
    await scan.press("Enter");
    await desk.getByText("has no valid ticket with this code").first().waitFor();
    await desk.keyboard.type(`https://tickets.example/t/${returned.replaceAll("-", "")}\n`);
    await desk.getByRole("checkbox", { name: returned, checked: true }).waitFor();
    await desk.getByRole("checkbox", { name: kept }).press("Space");
    await desk.getByRole("button", { name: "Cancel 2 seats" }).waitFor();
    await desk.keyboard.press("Space");
    await inspect(desk, "standing-picked");
    await press(desk, "Cancel 1 seat");
    await dialog.getByText(returned).waitFor();
    await dialog.getByText("£42.00 goes back").waitFor();
    await dialog.getByRole("button", { name: "Cancel 1 seat" }).click();
    await desk.getByRole("button", { name: "Cancel 2 seats" }).waitFor();
    assert.equal((await command("ticket", { code: kept })).status, "booked");
    const { seats, price } = await command("order", { order });
    assert.deepEqual([price, seats.map((/** @type {any} */ one) => [one.type, one.count]).sort()],
        [5900, [[undefined, 1], ["child", 1]]]);
};

exports.mixed = async (/** @type {any} */ { buyer, open }) => {
    const page = await buyer();
    await open(page, "/events/mixed");
    await page.getByRole("gridcell", { name: /^Row A, seat 1,/ }).click();
    const pit = page.getByRole("group", { name: "PIT" });
    for (const type of ["Full price", "Student"]) await pit.getByRole("button", { name: `Increase ${type}` }).click();
    await page.locator(".receipt .total").getByText("€67.50").waitFor(); // 15 + 32 + 16, and three fees.
    await press(page, "Remove PIT, Full price");
    await page.locator(".receipt .total").getByText("€34.00").waitFor();
    await inspect(page, "standing-mixed");
};

exports.counter = async (/** @type {any} */ given) => {
    const { visit, command, seat } = box(given), desk = await visit("/staff/events/mixed");
    const panel = desk.locator(".panel"), number = desk.getByLabel("Number of tickets for PIT", { exact: true });
    /** Fills the basket with places in the pit. @param {number} count */
    async function choose(count) {
        for (let i = 0; i < count; i++) await desk.locator("rect.area").first().click();
    }
    await choose(1);
    await panel.getByRole("radio", { name: "Reserve" }).click();
    await panel.getByRole("spinbutton").first().selectText();
    await desk.keyboard.press("Backspace");
    await desk.keyboard.type("2");
    await panel.getByRole("button", { name: /^Reserve 2/ }).waitFor();
    await press(desk, "Block");
    await desk.getByRole("button", { name: "PIT 2 blocked seats" }).waitFor();
    await choose(3);
    await press(desk, "House seats");
    await press(desk, "Keep 3 house seats");
    await press(desk, "PIT 5 blocked seats");
    await panel.getByText("3 × House seat until").waitFor();
    await number.fill("2");
    await inspect(desk, "standing-blocked");
    await press(desk, "Unblock 2");
    await press(desk, "PIT 3 blocked seats");
    await number.fill("2");
    await press(desk, "Sell or reserve");
    await panel.getByRole("button", { name: /^Sell 2 for/ }).click();
    await desk.getByRole("button", { name: "PIT 1 blocked seat" }).waitFor();

    /** Confirms the move, and returns the places that the order then has. */
    async function move() {
        await press(desk, "Move");
        await desk.getByRole("button", { name: "Cancel 2 seats" }).waitFor();
        const [{ seats }] = await command("orders", { event: "mixed" });
        return seats.map((/** @type {any} */ one) => `${one.seat}*${one.count ?? 1}`).join(" ");
    }
    await press(desk, "Move 2 seats");
    await desk.getByLabel("New place").selectOption("BAR");
    await inspect(desk, "standing-move");
    assert.equal(await move(), "BAR*2");
    await press(desk, "Move 2 seats");
    for (const label of ["A1", "A2"]) await seat(desk, label).click();
    assert.equal(await move(), "A1*1 A2*1");
    await press(desk, "Move 2 seats");
    await choose(1);
    assert.equal(await move(), "PIT*1 PIT*1");
    await press(desk, "More …");
    await desk.getByRole("dialog").getByRole("combobox", { name: "Ticket type" }).selectOption("student");
    await desk.getByRole("dialog").getByText("The price decreases by").waitFor();
    await desk.keyboard.press("Escape");
    await press(desk, "Admit 2");
    await panel.getByRole("button", { name: /^Undo/ }).waitFor();
};
