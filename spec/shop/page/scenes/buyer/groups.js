/* Browser scenes with groups at a planetarium. A ticket costs £9, or £6 for a child. */
"use strict";
const assert = require("node:assert");
const box = require("../staff/box.js");
const { inspect } = require("../../support/inspect.js");
const { press } = require("./paying.js");

const PHONE = { viewport: { width: 360, height: 740 } };

exports.waiting = async (/** @type {any} */ given) => {
    const { visit, command } = box(given), event = "moon-1";
    const full = await command("book", { event, customer: "cubs", seats: ["Star_Dome*30"] });
    const page = await visit(`/events/${event}`, PHONE), form = page.locator(".waiting");
    await form.getByRole("button", { name: "Increase Child" }).click();
    await inspect(page, "waiting-types");
    await form.locator("button.primary").click();
    await form.getByRole("spinbutton").first().waitFor({ state: "detached" });
    await command("wait", { event, customer: "next", count: 1 });
    await command("cancel", { order: full.order, seats: ["Star_Dome*3"] });
    const [offer] = await command("orders", { event, status: "held" });
    assert.equal(offer.price, 2400);

    await page.goto(new URL(`/events/${event}?order=${offer.order}`, page.url()).href);
    await page.locator(".receipt .total").getByText("£24.00").waitFor();
    await press(page, "Decrease Full price");
    await press(page, "Increase Child");
    await page.locator(".receipt .total").getByText("£21.00").waitFor();
    await inspect(page, "waiting-offer");
    assert.equal((await command("waits", { event })).length, 1);
};

exports.pupils = async (/** @type {any} */ given) => {
    const { visit, command } = box(given), event = "moon-2";
    const { order } = await command("book", { event, customer: "school", seats: ["Star_Dome*10"], unpaid: true });
    const desk = await visit(`/staff/events/${event}?order=${order}`);
    await press(desk, "Add tickets");
    await desk.getByRole("button", { name: "Child" }).first().click();
    await desk.getByLabel("Number of tickets for Star Dome", { exact: true }).fill("16");
    await desk.keyboard.press("Tab");
    await desk.getByText("The price increases by £96.00").waitFor();
    await desk.getByRole("radio", { checked: true }).waitFor({ state: "attached" });
    await inspect(desk, "added-pupils");
    await press(desk, "Add to the order");
    await desk.locator("#pay-cash").click();
    await desk.locator("#take-back").click();
    await inspect(desk, "take-back");
    await desk.getByRole("dialog").getByRole("button", { name: "Take back the payment" }).click();
    await desk.getByText("The payment of £186.00 is taken back.").first().waitFor();
    assert.equal((await command("order", { order })).balance, 18600);
};

exports.limits = async (/** @type {any} */ given) => {
    const { visit, command } = box(given);
    const page = await visit("/staff/limits");
    await page.getByLabel("Category that needs a code online").fill("away");
    await page.getByLabel("Code for that category").fill("VISITORS");
    await press(page, "Rehearse the change");
    await press(page, "Apply the change");
    await page.getByRole("button", { name: "Apply the change" }).waitFor({ state: "detached" });
    await inspect(page, "all-limits");
    await command("add-event", { id: "derby", chart: "ground" });
    const fan = await visit("/events/derby", PHONE);
    await fan.getByRole("group", { name: "Away End" }).getByRole("button", { name: "Increase" }).click();
    await fan.locator(".notice").getByText("is sold only with a code").waitFor();
    await inspect(fan, "away-end");
    await fan.goto(new URL("/events/derby?code=visitors", fan.url()).href);
    await fan.getByRole("group", { name: "Away End" }).getByRole("button", { name: "Increase" }).click();
    await fan.getByText("8 tickets left").waitFor();
    await page.getByRole("link", { name: "Gift cards and codes" }).click();
    await page.getByLabel("Name of the list").fill("Schools");
    await page.getByLabel("Kind").selectOption("group");
    await inspect(page, "group-code");
    await press(page, "Create codes");
    await page.getByText("Access code").first().waitFor();
    assert.equal((await command("codes"))[0].group_size, 35);
};
