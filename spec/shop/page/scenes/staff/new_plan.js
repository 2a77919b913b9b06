/* A browser scene in which a date moves to another hall while the shop, a checkout and the counter are open. */
"use strict";
const assert = require("node:assert");
const box = require("./box.js");
const { totalShown } = require("../buyer/buying.js");
const { inspect } = require("../../support/inspect.js");

exports.follow = async (tools) => {
    const { visit, open, command, seat } = box(tools), page = await visit("/staff/productions");
    await page.getByRole("link", { name: "New production", exact: true }).click();
    const fill = (label, value) => page.getByLabel(label, { exact: true }).fill(value);
    await fill("Title", "Dune");
    await fill("First date", "2099-03-05");
    await fill("Second performance", "21:00");
    await fill("Or type it here", "A 1-8 stalls\nB 1-8 stalls");
    await fill("Name of the hall", "Screen 1");
    await page.getByLabel("A screen instead of a stage").check();
    await page.locator(".preview .stage-name", { hasText: "Screen" }).waitFor();
    await page.getByLabel(/^Full price/).fill("9");
    await page.getByText(/in Screen 1, with another of these dates/).waitFor();
    await inspect(page, "planned-overlap");
    await page.getByRole("button", { name: "Publish", exact: true }).click();
    await page.getByText(/in Screen 1, with Dune/).waitFor();

    await command("add-chart", { id: "screen-2", plan: "K 1-4 stalls\nL 1-4 stalls" });
    await command("add-chart", { id: "screen-3", plan: "S 1-9 sofa" });
    await command("usher:set-hall", { chart: "screen-3", name: "Screen 3" });
    await command("usher:set-hall", { chart: "screen-2", name: "Screen 2" });
    await command("book", { event: "dune-1", customer: "Ann-Lee", seats: ["A1"] });
    const [looking, paying] = [await visit("/events/dune-1"), await visit("/events/dune-1")];
    const counter = await visit("/staff/events/dune-1");
    await seat(counter, "A3").click();
    await looking.getByRole("gridcell", { name: /^Row A, seat 2,/ }).waitFor();
    await paying.getByRole("gridcell", { name: /^Row B, seat 1,/ }).click();
    await totalShown(paying);
    await paying.getByRole("button", { name: "Continue" }).click();
    await paying.getByLabel(/^Name/).fill("Mo");
    await paying.getByLabel(/^Email/).first().fill("mo@example.org");
    await paying.getByRole("checkbox", { name: /may store my name/ }).check();

    await open(page, "/staff/productions/dune");
    await page.getByRole("button", { name: /^Change .*19:30/ }).click();
    await page.getByRole("link", { name: "Move to another hall" }).click();
    await page.getByRole("combobox", { name: "New hall" }).selectOption({ label: "Screen 3" });
    await page.getByLabel("Full price, Sofa").waitFor();
    await inspect(page, "hall-prices");
    await page.getByLabel("Full price, Sofa").fill("14");
    await page.keyboard.press("Enter");
    await page.getByRole("button", { name: "Move the date to Screen 3" }).waitFor();
    await page.getByRole("combobox", { name: "New hall" }).selectOption({ label: "Screen 2" });
    await page.getByRole("button", { name: "Move the date to Screen 2" }).click();
    await page.getByText("The date is now in Screen 2.").waitFor();
    await page.getByRole("row", { name: /Ann-Lee.*No mail/ }).waitFor();
    await inspect(page, "moved-buyers");

    await looking.getByText("Please check your seats in Screen 2.").waitFor();
    await looking.getByRole("gridcell", { name: /^Row K, seat 1,.*unavailable/ }).waitFor();
    await inspect(looking, "new-plan-shop");
    await counter.getByText("Please choose the seats again.").waitFor();
    await seat(counter, "K3").waitFor();
    await inspect(counter, "new-plan-counter");

    await paying.getByRole("button", { name: /^Book now/ }).click();
    await paying.getByText("Please check your seats in Screen 2.").first().waitFor();
    await paying.getByText("Row L, seat 1").first().waitFor();
    assert.equal((await command("event", { event: "dune-1" })).counts.held, 1);
    await inspect(paying, "new-plan-checkout");
    await paying.getByRole("button", { name: /^Book now/ }).click();
    await paying.locator(".ticket-view").waitFor();
};
