/* A browser scene on the second node, which is upgraded, while the first leads. The date play-1 has seats for €12. */
"use strict";
const assert = require("node:assert/strict");
const { enterDetails, press } = require("../buyer/paying.js");

exports.oldLeader = async ({ buyer, open, command }) => {
    const page = await buyer({ node: 1 });
    async function visit(path) {
        await open(page, path);
        assert.deepEqual(await page.locator("main .problem").allTextContents(), [], path);
    }
    for (const view of ["", "/settings", "/productions/play/edit"]) await visit(`/staff${view}`);
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await page.waitForURL(/productions\/play$/);
    for (const view of ["/productions/play", "/events/play-1"]) await visit(`/staff${view}`);
    await press(page, "1");
    await page.getByRole("radio", { name: "No charge" }).check();
    await press(page, "Give away 1 ticket");
    await page.locator(".badge.booked").waitFor();
    await command("cancel", { order: (await command("orders", {}))[0].order });
    await visit("/staff/events/play-1");
    await press(page, "2");
    await press(page, "Sell 2 for €24.00");
    await page.locator(".badge.booked").waitFor();
    await press(page, "Cancel 2 seats");
    await page.getByRole("dialog").getByRole("button", { name: "Cancel 2 seats" }).click();
    await page.locator(".badge.cancelled").waitFor();

    await press(page, "2");
    await page.getByText("Email and phone").click();
    await page.getByLabel("Email", { exact: true }).fill("rita@example.org");
    await press(page, "Hold");
    await press(page, "Paid in cash");
    await page.locator(".badge.booked").waitFor();
    const [{ order, email }] = await command("guest-list", { event: "play-1" });
    assert.deepEqual([email, (await command("order", { order })).metadata], ["rita@example.org", { own: true }]);

    await visit("/staff/door");
    await page.locator("#event").selectOption("play-1");
    await page.getByLabel("Door name").fill("North");
    await page.getByRole("checkbox", { name: "without a network" }).check();
    await press(page, "Start check-in");
    await page.getByText("Ready to work without a network.").waitFor();
    await page.locator("#ticket").fill("rita");
    await page.keyboard.press("Enter");
    await page.getByRole("link", { name: "rita@example.org" }).click();
    await page.getByRole("heading", { name: "Admit 2" }).waitFor();
    await page.locator(".party").getByRole("button").first().click();
    await page.getByRole("heading", { name: "Admit 1" }).waitFor();

    const shop = await buyer({ node: 1 });
    await open(shop, "/");
    await shop.locator("a.event").click();
    await press(shop, "Find seats");
    await press(shop, "Continue");
    await enterDetails(shop);
    await shop.getByRole("button", { name: /€24\.00|Book|Reserve/ }).click();
    await shop.getByRole("img", { name: /QR/ }).first().waitFor();
};
