/* A manager sets up a series and renews it. Ann and Bea each wish for the other's seat. ../buyer/patron.js has the shop. */
"use strict";
const assert = require("node:assert/strict");
const { inspect } = require("../../support/inspect.js");

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {import("playwright-core").Locator} Locator */

/** @param {Page|Locator} scope @param {string} name */
const press = (scope, name) => scope.getByRole("button", { name, exact: true }).press("Enter");

/** @param {number} days */
const day = (days) => new Date(Date.now() + days * 86400000).toISOString().slice(0, 10);

/** Refreshes the manager's view until the renewal's job has finished. @param {Page} page @param {string} text */
async function refreshUntil(page, text) {
    const note = page.getByText(text);
    for (;;) {
        await note.or(page.getByRole("button", { name: "Refresh" })).waitFor();
        if (await note.isVisible()) return;
        await page.reload();
    }
}

exports.seasons = async (/** @type {any} */ tools) => {
    const { key } = await tools.command("key", { action: "create", name: "Mara", staff_role: "manager" });
    const staff = await tools.buyer(), renewal = "/staff/x/subscriptions?series=next";
    await tools.open(staff, `/staff/x/subscriptions#key=${key}`);
    await staff.getByLabel("Name").fill("Winter");
    await staff.getByRole("checkbox", { name: /Midsummer/ }).press("Space");
    await staff.getByRole("searchbox", { name: "Find a date" }).fill("seagull");
    await staff.getByRole("checkbox", { name: /Midsummer/ }).waitFor({ state: "detached" });
    await staff.getByRole("checkbox", { name: /Seagull.* 15 Jan/ }).press("Space");
    for (const name of ["Premium (EUR)", "Circle (EUR)"]) await staff.getByLabel(name).fill("30");
    await press(staff, "Save");
    await staff.getByText("or tick “Not offered”").waitFor();
    await staff.getByText("with 2 wheelchair spaces").waitFor();
    await inspect(staff, "new-series");
    await staff.getByLabel("Stalls (EUR)").fill("30,00");
    await staff.getByLabel("Sell in the shop").check();
    await press(staff, "Save");
    await staff.getByRole("link", { name: "Winter: 2 dates, €30" }).waitFor();
    const ann = await tools.command("sell-subscription", { series: "winter", seats: ["A1"], method: "card" });

    await tools.open(staff, "/staff/events/1");
    await staff.getByRole("gridcell", { name: "A2," }).first().click();
    await staff.getByRole("textbox", { name: "Subscriber", exact: true }).fill("Bea");
    await press(staff, "Book, then take payment");
    await staff.getByText("Show this code at the door").waitFor();
    const single = await tools.command("hold", { event: ann.seats.at(-1).event, customer: "cy", seats: ["A3"] });
    await press(staff.getByRole("group", { name: "New seat" }), "Choose on the map");
    for (const [name, disabled] of [["A3", true], ["A4", false]]) {
        await staff.getByRole("dialog").getByRole("gridcell", { name, exact: true, disabled }).waitFor();
    }
    await tools.command("release", { order: single.order });

    await tools.open(staff, renewal);
    await staff.getByLabel("Last season").selectOption("winter");
    await staff.getByLabel("Wishes until").fill(day(10));
    await press(staff, "Open the renewal");
    await press(staff.getByRole("dialog"), "Open the renewal");
    await refreshUntil(staff, "collecting wishes");
    await staff.getByRole("link", { name: "Bea" }).press("Enter");
    await press(staff.getByRole("group", { name: "First wish" }), "Choose on the map");
    await staff.getByRole("dialog").getByRole("gridcell", { name: "A1", exact: true }).press("Enter");
    await press(staff.getByRole("dialog"), "Done");
    await press(staff.locator("[data-view=subscription-panel]"), "Save");
    await staff.locator(".note", { hasText: "The wishes are saved." }).waitFor();

    await tools.command("wish-seats", { order: ann.order, first: ["A2"] });

    await tools.open(staff, renewal);
    await press(staff, "Close the wishes and preview");
    await refreshUntil(staff, "This is plan 1.");
    await staff.getByRole("row", { name: /^Bea .* A2 A1 A1$/ }).waitFor();
    await inspect(staff, "preview");
    await staff.getByLabel("Payment until").fill(day(20));
    await press(staff, "Apply the plan");
    await press(staff.getByRole("dialog"), "Apply the plan");
    await refreshUntil(staff, "The renewal has ended.");

    assert.deepEqual((await tools.command("seats", { event: "7" })).taken, { A1: "held", A2: "held" });

    await tools.command("set-series", { series: "typo", title: "Typo", price: "30", dates: ["1", "2"] });
    await tools.open(staff, "/staff/x/subscriptions?series=typo");
    await press(staff, "Delete the series");
    await press(staff.getByRole("dialog"), "Delete the series");
    await staff.getByRole("link", { name: /^Winter: 2 dates/ }).waitFor();
    assert.equal(await staff.getByRole("link", { name: "Typo" }).count(), 0);

    // The second date is called off.
    await tools.command("cancel-event", { event: "2" });
    await tools.open(staff, "/staff/reports/refunds");
    await staff.getByRole("cell", { name: /^The Seagull/ }).waitFor();
    await inspect(staff, "series-refunds");
    await tools.open(staff, "/staff");
    await staff.getByRole("link", { name: "The shop has stopped selling Winter" }).press("Enter");
    await staff.getByText(/^Not on sale, because The Seagull, .* is cancelled/).waitFor();
    await inspect(staff, "series-stopped");

    await tools.open(staff, "/staff/door");
    await staff.getByLabel("Event").selectOption("4");
    await press(staff, "Start check-in");
    await staff.getByLabel("Ticket, seat or name").fill((await tools.command("subscription", { order: ann.order })).card.code);
    await staff.getByLabel("Ticket, seat or name").press("Enter");
    await staff.getByText("This card is genuine, but has no ticket for this date.").waitFor();
};
