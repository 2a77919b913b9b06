/* Browser scenes with groups at a planetarium. A ticket costs £9, or £6 for a child. */
"use strict";
const assert = require("node:assert");
const { setTimeout: sleep } = require("node:timers/promises");
const box = require("../staff/box.js");
const { mailTo } = require("../../support/inbox.js");
const { inspect } = require("../../support/inspect.js");
const { enterDetails, press } = require("./paying.js");

const PHONE = { viewport: { width: 360, height: 740 } };

/** Waits for the mail to an address, and returns its element in the mailbox.
 * @param {import("playwright-core").Page} page @param {string} address @param {string} view */
async function openMail(page, address, view) {
    const mail = page.locator("details", { has: page.locator("summary", { hasText: address }) }).last();
    const deadline = Date.now() + 60000;
    await page.goto("/x/mail/box");
    while (await mail.count() === 0 && Date.now() < deadline) await sleep(250).then(() => page.reload());
    await mail.evaluate((element) => element.setAttribute("open", ""));
    if (process.env.USHER_SCREENSHOTS) await mail.screenshot({ path: `${process.env.USHER_SCREENSHOTS}/${view}.png` });
    return mail;
}

exports.teacher = async (/** @type {any} */ given) => {
    const { visit, command } = box(given), event = "moon-3";
    const page = await visit(`/events/${event}?code=CLASS`, PHONE);
    await page.getByRole("spinbutton", { name: /Child/ }).fill("26");
    await page.locator(".receipt .total").getByText("£156.00").waitFor();
    await press(page, "Increase Adult");
    await page.locator(".receipt .total").getByText("£165.00").waitFor();
    await inspect(page, "class-basket");
    await page.locator(".next").click();
    await enterDetails(page);
    await page.getByLabel("Email", { exact: true }).fill("teacher@school.example");
    await page.getByLabel("Buy on account").check();
    await page.getByLabel("Account code").fill(process.env.ACCOUNT ?? "");
    await inspect(page, "class-checkout");
    await press(page, "Order with obligation to pay");
    await page.locator(".confirmation").getByText(/^Invoice INV-\d+ is due on /).waitFor();
    assert.equal(await page.locator(".ticket ~ [aria-labelledby=balance]").count(), 1, "the tickets come before Pay");
    await inspect(page, "class-booked");
    assert.match(await (await openMail(page, "teacher@school.example", "mail-teacher")).innerText(), /is due on/);
    assert.match(await mailTo("office@school.example"), /Millbrook School[^]*£165\.00/);

    const [{ order }] = await command("orders", { event, status: "booked" });
    const desk = await visit(`/staff/events/${event}?order=${order}`);
    await press(desk, "Add tickets");
    await desk.getByRole("button", { name: "Child" }).first().click();
    await desk.getByLabel("Number of tickets for Star Dome", { exact: true }).fill("2");
    await desk.keyboard.press("Tab");
    await desk.getByText("The price increases by £12.00").waitFor();
    await desk.getByRole("radio", { checked: true }).waitFor({ state: "attached" });
    await press(desk, "Add to the order");
    await desk.locator("#pay-cash").waitFor();
    await inspect(desk, "class-added");
    assert.equal((await command("order", { order })).balance, 17700);
};

exports.reservation = async (/** @type {any} */ given) => {
    const { visit } = box(given);
    const desk = await visit("/staff/events/moon-4");
    await desk.getByRole("button", { name: "Adult" }).first().click();
    await desk.locator("label", { hasText: /^Reserve$/ }).click();
    await desk.locator("#name").fill("Ida Moss");
    await desk.getByLabel("Email").fill("ida@moss.example");
    await desk.getByRole("button", { name: /^Reserve / }).click();
    await desk.getByRole("heading", { name: "Ida Moss" }).waitFor();
    const page = await visit("/", PHONE), mail = await openMail(page, "ida@moss.example", "mail-reservation");
    await page.goto(await mail.locator("a[href*='/orders/']").first().getAttribute("href") ?? "");
    await page.getByRole("button", { name: "Pay £9.00" }).waitFor();
    await inspect(page, "reservation-link");

    await desk.locator("#pay-cash").click();
    await desk.locator("#take-back").click();
    await desk.getByRole("dialog").getByText("it stays booked and no longer expires").waitFor();
    await inspect(desk, "take-back-reservation");
    await desk.getByRole("dialog").getByRole("button", { name: "Take back the payment" }).click();
    await desk.getByText("Recorded by mistake: £9.00, cash").waitFor();
    await desk.locator("#pay-card").click();
    await desk.getByRole("button", { name: "Correct £9.00 from card to cash" }).waitFor();
    assert.equal(await desk.getByRole("button", { name: /^Correct / }).count(), 1);
    await desk.locator("#take-back").click();
    await desk.getByRole("dialog").getByRole("button", { name: "Take back the payment" }).click();
    await desk.getByText("Recorded by mistake: £9.00, card").waitFor();
    await inspect(desk, "taken-back");
    assert.match(await (await openMail(page, "Amount to pay", "mail-still-due")).innerText(), /Still to pay: £9\.00/);
};

exports.rows = async (/** @type {any} */ given) => {
    const { visit, command } = box(given), event = "play-1";
    const page = await visit(`/events/${event}?code=PLAY`, PHONE);
    await page.getByRole("spinbutton", { name: "Child" }).fill("24");
    await press(page, "Find seats");
    await page.locator(".notice").getByText("your party sits in several groups").waitFor();
    await page.locator(".receipt .total").getByText("£162.00").waitFor();
    await inspect(page, "class-in-rows");
    await page.getByLabel("One type for all").selectOption({ label: "Child" });
    await page.locator(".receipt .total").getByText("£156.00").waitFor();
    assert.equal((await command("orders", { event, status: "held" })).length, 1);
};

exports.family = async (/** @type {any} */ given) => {
    const { visit, command } = box(given), event = "play-2";
    await command("book", { event, customer: "all", seats: ["A1..A11", "B3..B12", "C1..C12"] });
    const page = await visit(`/events/${event}`, PHONE), finder = page.locator(".finder");
    await finder.getByRole("spinbutton", { name: "Child" }).fill("1");
    await press(page, "Find seats");
    await page.getByText("There are enough seats for your party, but they are not together.").waitFor();
    await inspect(page, "family-apart");
    await press(page, "Select separate seats");
    await page.locator(".receipt .total").getByText("£24.00").waitFor();
    await press(page, "Remove all");
    await page.getByRole("gridcell", { name: /, available/ }).nth(2).waitFor();

    await finder.getByRole("spinbutton", { name: "Child" }).fill("2");
    await press(page, "Find seats");
    await page.getByText("Only 3 tickets are left, which is too few for your party.").waitFor();
    await inspect(page, "family-too-large");
    await page.getByLabel("Email").fill("fay@family.example");
    await Promise.all([page.waitForResponse(/mail\/wait/), press(page, "Join the waiting list")]);
    await page.reload();
    await page.getByRole("heading", { name: "You are number 1 on the waiting list" }).waitFor();
    const desk = await visit(`/staff/events/${event}/waiting`);
    await desk.getByRole("row", { name: /fay@family\.example.*2 × Child/ }).waitFor();
    await inspect(desk, "family-waits");
};

exports.corrections = async (/** @type {any} */ given) => {
    const { visit, command } = box(given), event = "cup";
    await command("add-event", { id: event, chart: "dome", currency: "GBP",
        attributes: { title: "Cup final", start: "2099-03-01T15:00:00Z" } });
    const fan = await command("book", { event, customer: "fan", seats: ["Star_Dome*1"] });
    const desk = await visit(`/staff/events/${event}?order=${fan.order}`);
    await press(desk, "Change date");
    await desk.locator(".dates").getByText("Moon").first().waitFor();
    await inspect(desk, "other-matches");

    const { order } = await command("book", { event: "moon-4", customer: "bo", seats: ["Star_Dome*2"], method: "card" });
    await command("cancel", { order, seats: ["Star_Dome*1"] });
    await command("refund", { order, method: "cash" });
    await desk.goto(`/staff/events/moon-4?order=${order}`);
    await press(desk, "Correct the refund of £9.00 to card");
    await desk.getByRole("button", { name: "Correct the refund of £9.00 to cash" }).waitFor();
    await desk.getByText("Recorded by mistake: £9.00, cash").scrollIntoViewIfNeeded();
    await inspect(desk, "corrected-refund");
};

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
    await press(page, "Decrease Adult");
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
    await command("add-event", { id: "derby", chart: "ground" });
    const page = await visit("/staff/limits");
    await page.getByLabel("Category that needs a code online").selectOption("away");
    await page.getByLabel("Code for that category").fill("VISITORS");
    await page.getByLabel("That code buys no other category").selectOption({ label: "Yes" });
    await press(page, "Rehearse the change");
    await press(page, "Apply the change");
    await page.getByRole("button", { name: "Apply the change" }).waitFor({ state: "detached" });
    await inspect(page, "all-limits");
    const fan = await visit("/events/derby", PHONE);
    const away = fan.getByRole("group", { name: "Away End Only with a code" }).getByRole("button", { name: "Increase" });
    const home = fan.getByRole("group", { name: "Home End" });
    await away.click();
    await fan.locator(".notice").getByText("is sold only with a code").waitFor();
    assert.equal(await fan.locator(".notice .primary").innerText(), "Enter code");
    await inspect(fan, "away-end");
    await press(fan, "Enter code");
    await fan.locator("#code-input:focus").waitFor();
    await home.getByRole("button", { name: "Increase" }).click();
    await fan.getByText("49 tickets left").waitFor();
    await fan.locator("#code-input").fill("visitors");
    await press(fan, "Apply");
    await fan.locator(".code-applied, .code-ignored").waitFor();
    await away.click();
    await fan.locator(".notice").getByText("Your code is not valid for Home End. Please remove those tickets first.").waitFor();
    await inspect(fan, "both-ends");
    await home.getByRole("button", { name: "Decrease" }).click();
    await away.click();
    await fan.getByText("8 tickets left").waitFor();
    await home.getByRole("button", { name: "Increase" }).click();
    await fan.locator(".notice").getByText("Your code is not valid for Home End.").waitFor();
    await inspect(fan, "home-end");
    await page.getByRole("link", { name: "Gift cards and codes" }).click();
    await page.getByLabel("Name of the list").fill("Schools");
    await page.getByLabel("Kind").selectOption("group");
    await inspect(page, "group-code");
    await press(page, "Create codes");
    await page.getByText("Access code").first().waitFor();
    assert.equal((await command("codes")).find((/** @type {any} */ one) => !["CLASS", "PLAY"].includes(one.code)).group_size, 35);
};
