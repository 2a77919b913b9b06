/* Browser scenes in which buyers and staff correct an order. A seat costs €24, plus a fee of €2 online, and a pizza €9. */
"use strict";
const assert = require("node:assert/strict");
const { inspect } = require("../../support/inspect.js");
const { press } = require("./paying.js");

const guest = (letter) => `guest-${letter.repeat(32)}`;
const seat = (page, table, number) => page.getByRole("gridcell", { name: new RegExp(`^Table ${table}, seat ${number},`) });

exports.giftCard = async ({ buyer, open, command }) => {
    await command("set-code", { code: "CARD-2000-ABCD-EFGH", kind: "gift-card", amount: 2000 });
    const page = await buyer();
    await open(page, "/events/club-1");
    await page.getByRole("row", { name: "Table 1" }).waitFor();
    await seat(page, 1, 1).click();
    await press(page, "Continue");
    await page.getByRole("textbox", { name: "Name" }).waitFor();
    for (const code of ["CARD-2000-ABCD-EFGH", "card-2000-abcd-efgh", "CARD2000ABCDEFGH"]) {
        await page.locator(".code-field details").evaluate((details) => { details.open = true; });
        await page.getByRole("textbox", { name: "Code" }).fill(code);
        await Promise.all([page.waitForResponse(/set-seats/), page.keyboard.press("Enter")]);
        await page.locator(".receipt > div", { hasText: "Left to pay€6.00" }).waitFor();
    }
    await press(page, "Add: Pizza");
    await page.locator(".receipt > div", { hasText: "Left to pay€15.00" }).waitFor();
    await inspect(page, "card-and-pizza");
    assert.equal(await page.locator(".code-field [role=status] p").count(), 1);
    await press(page, "Remove: Pizza");
    await page.locator(".receipt > div", { hasText: "Left to pay€6.00" }).waitFor();
};

exports.reservation = async ({ buyer, open, command }) => {
    const { order } = await command("reserve", { event: "club-1", customer: guest("a"), seats: ["2-1", "2-2"],
        until: Date.now() + 7 * 86400000, name: "Ann", email: "ann@example.org" });
    const page = await buyer();
    await open(page, `/orders/${order}#${(await command("link", { order })).key}`);
    await page.getByRole("link", { name: "Change seats" }).click();
    await seat(page, 2, 1).click();
    await Promise.all([page.waitForResponse(/set-seats/), seat(page, 2, 3).click()]);
    await page.locator(".basket .receipt").getByText("€48.00").first().waitFor();
    await inspect(page, "reservation");
    assert.doesNotMatch(await page.getByRole("main").innerText(), /€26\.00/);
    const seats = async () => (await command("order", { order })).seats.map((place) => place.seat);
    assert.deepEqual(await seats(), ["2-2", "2-3"]);
    await seat(page, 2, 2).click();
    await press(page, "Continue");
    await page.getByRole("link", { name: "Change seats" }).waitFor();
    assert.deepEqual(await seats(), ["2-3"]);
};

exports.offer = async ({ buyer, open, command }) => {
    const { order } = await command("sell", { event: "club-2", customer: "firm", method: "card",
        seats: ["1-1..1-4", "2-1..2-4"] });
    const page = await buyer();
    await open(page, "/events/club-2");
    await press(page, "Join the waiting list");
    await page.getByRole("button", { name: /^Leave/ }).waitFor();
    await command("cancel", { order, seats: ["1-1"] });
    await seat(page, 1, 1).and(page.locator("[aria-disabled=false]")).waitFor();
    await command("cancel", { order });
    await page.locator(".basket").getByText(/^Table \d, seat \d$/).first().waitFor();
};

exports.address = async ({ buyer, open, command }) => {
    const orders = [];
    for (const [place, email] of [["1-2", "bob@exmaple.org"], ["1-3", "bob@exmaple.org"], ["1-4", "cy@example.org"]]) {
        orders.push((await command("sell", { event: "club-1", customer: guest("b"), seats: [place], method: "card",
            name: "Bob", email })).order);
    }
    const page = await buyer();
    await open(page, `/staff/events/club-1?order=${orders[0]}`);
    await press(page, "Edit details");
    await page.getByRole("textbox", { name: "Email" }).fill("bob@example.org");
    await page.getByRole("checkbox", { name: "other order too" }).waitFor();
    await inspect(page, "same-address");
    await press(page, "Save");
    await page.getByText("Saved.").first().waitFor();
    const addresses = await Promise.all(orders.map(async (order) => (await command("order", { order })).contact.email));
    assert.deepEqual(addresses, ["bob@example.org", "bob@example.org", "cy@example.org"]);
};
