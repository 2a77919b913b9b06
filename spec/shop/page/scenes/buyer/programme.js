/* Browser scenes for the shop's programme. Hamlet is on sale on 26 dates, Cabaret is in its presale, another production is
 * scheduled, and one is a draft. The cheapest seat costs €20, plus a fee of €1.50. */
"use strict";
const assert = require("node:assert");
const { inspect } = require("../../support/inspect.js");
const { checkOut } = require("./buying.js");

/** @typedef {import("playwright-core").Page} Page */

const MARKUP = "<img src=x onerror=alert(1)> & Juliet";

/** Draws a picture in the browser, and returns it as a data URL. @param {Page} page @param {string} color */
const picture = (page, color) => page.evaluate((ground) => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 600, height: 400 }), pen = canvas.getContext("2d");
    pen.fillStyle = ground;
    pen.fillRect(0, 0, 600, 400);
    pen.fillStyle = "#f3d9a0";
    pen.arc(400, 170, 110, 0, 2 * Math.PI);
    pen.fill();
    return canvas.toDataURL("image/png");
}, color);

exports.prepare = async (/** @type {any} */ { buyer, command }) => {
    const page = await buyer();
    /** Runs a command that must succeed. */
    async function must(/** @type {string} */ name, /** @type {object} */ values) {
        const response = await command(name, values);
        assert.equal(response.code, undefined, `${name}: ${JSON.stringify(response)}`);
    }
    await must("set-price-list", { id: "house", definition: { currency: "EUR",
        prices: { premium: "45", stalls: "35", circle: "20" },
        fees: [{ text: "Booking fee", amount: "1.50", per: "ticket" }] } });
    const productions = [
        ["hamlet", { title: "Hamlet", text: "A prince, a ghost and a question.", picture: await picture(page, "#27384f") },
            { from: "2086-03-01", to: "2086-05-31", days: "tue,sat", times: "19:30" }],
        ["cabaret", { title: "Cabaret", picture: await picture(page, "#7c1d33"), presale: "2020-01-01 10:00",
            on_sale: "2085-11-05 10:00", presale_code: "FRIENDS" }, { dates: ["2086-03-07 20:00"] }],
        ["later", { title: MARKUP, text: MARKUP, on_sale: "2085-12-01 10:00" }, { dates: ["2086-03-08 20:00"] }],
        ["secret", { title: "Secret" }, { dates: ["2086-03-06 20:00"] }],
    ];
    for (const [id, fields, dates] of productions) {
        await must("add-production", { id, chart: "hall", currency: "EUR", zone: "Europe/London", price_list: "house",
            ...fields });
        await must("add-dates", { id, ...dates });
        if (id !== "secret") await must("set-production", { id, status: "published" });
    }
};

exports.search = async (/** @type {any} */ { buyer, open, shown }) => {
    /** @type {Page} */
    const page = await buyer(), dates = page.locator("a.event");
    await open(page, "/");
    assert.match(await dates.first().innerText(), /Hamlet/, "the list begins with a date that is gone");
    await page.getByLabel("Choose a day").fill("2086-03-02");
    await page.waitForURL(/date=2086-03-02/);
    assert.equal(await dates.count(), 2);
    await page.getByLabel("Search by title").fill("jazz");
    await page.waitForURL(/title=jazz/);
    await page.reload();
    await shown(page);
    assert.match(await dates.innerText(), /Late Jazz/);
    await inspect(page, "programme-search");
    await page.getByRole("button", { name: "Apr 2086" }).click();
    await page.getByText("No date matches your search.").waitFor();
    assert.equal(await page.getByLabel("Choose a day").inputValue(), "");
};

exports.browse = async (/** @type {any} */ { buyer, open, shown }) => {
    /** @type {Page} */
    const page = await buyer(), dates = page.locator("a.event");
    /** @type {Promise<string>[]} */
    const downloads = [];
    page.on("response", (response) => { if (/\/shop\/(usher:|events)/.test(response.url())) downloads.push(response.text()); });
    await open(page, "/");
    const cards = page.getByRole("list", { name: "Productions" }).getByRole("link");
    assert.equal(await cards.count(), 3);
    assert.match(await cards.filter({ hasText: "Hamlet" }).innerText(),
        /2 March\s–\s28 May 2086\s+from €21\.50\s+Places available/);
    assert.match(await cards.filter({ hasText: MARKUP }).innerText(), /On sale from 1 Dec( 2085)?, 10:00/);
    assert.equal(await cards.locator("img").first().evaluate((image) => image.decode().then(() => image.naturalWidth)), 600);
    assert.equal(await dates.count(), 24);
    assert.equal(await dates.filter({ hasText: "Late Jazz" }).count(), 1, "an event without a production is missing");
    assert.doesNotMatch((await Promise.all(downloads)).join(), /Last Season|Secret|FRIENDS|hamlet-26/);
    page.removeAllListeners("response");
    await inspect(page, "programme");

    await page.getByRole("button", { name: "Show more dates" }).press("Enter");
    await page.locator("a.event:focus").waitFor();
    assert.equal(await dates.count(), 29);
    assert.deepEqual(await page.getByRole("heading", { level: 3 }).allInnerTexts(), ["March 2086", "April 2086", "May 2086"]);
    await page.getByRole("button", { name: "Apr 2086" }).press("Enter");
    await page.getByRole("button", { name: "Apr 2086", pressed: true }).waitFor();
    await page.reload();
    await shown(page);
    assert.equal(await dates.count(), 9);

    await cards.filter({ hasText: "Hamlet" }).press("Enter");
    await page.getByText("A prince, a ghost and a question.").waitFor();
    await inspect(page, "production");
    await open(page, "/?production=secret");
    await page.getByRole("heading", { name: "Page not found" }).waitFor();
    await open(page, "/events/past");
    await page.getByText("This event has ended.").waitFor();
};

exports.changeDate = async (/** @type {any} */ { buyer, open, command }) => {
    /** @type {Page} */
    const page = await buyer(), basket = page.getByRole("region", { name: "Your seats" });
    await open(page, "/events/hamlet-1");
    await page.getByRole("gridcell", { name: /^Row E, seat 8,/ }).click();
    await basket.getByRole("definition").getByText("€36.50").waitFor();
    await page.getByRole("button", { name: "Change date" }).press("Enter");
    await page.getByRole("dialog").getByRole("button", { name: "Apr 2086" }).press("Enter");
    await page.getByRole("button", { name: "Apr 2086", pressed: true }).waitFor();
    await inspect(page, "change-date");
    await page.getByRole("dialog").getByRole("link").first().press("Enter");
    await page.getByText(/You still have seats reserved for Saturday,? 2 March 2086 at 19:30: Stalls, Row E, seat 8/).waitFor();
    await inspect(page, "other-date");
    await page.getByRole("button", { name: "Move them to this date" }).press("Enter");
    await page.getByText("You still have seats").waitFor({ state: "detached" });
    await basket.getByText("Stalls, Row E, seat 8").waitFor();
    const taken = async (/** @type {string} */ event) => (await command("seats", { event })).taken;
    assert.deepEqual([await taken("hamlet-1"), await taken("hamlet-10")], [{}, { E8: "held" }]);
};

exports.presale = async (/** @type {any} */ { buyer, open, command }) => {
    /** @type {Page} */
    const page = await buyer(), seat = page.getByRole("gridcell", { name: /^Row E, seat 8,/ });
    await open(page, "/events/cabaret-1");
    await page.getByText(/The general sale starts on Monday,? 5 November 2085 at 10:00/).waitFor();
    assert.equal(await seat.getAttribute("aria-disabled"), "true");
    await inspect(page, "presale");
    await page.getByRole("textbox", { name: "Presale code" }).fill("WRONG");
    await page.keyboard.press("Enter");
    await page.getByText("“WRONG” is not a valid presale code.").waitFor();
    await seat.and(page.locator("[aria-disabled=true]")).waitFor();
    await page.getByRole("textbox", { name: "Presale code" }).fill("friends");
    await Promise.all([page.waitForResponse(/programme\?.*code=friends/), page.keyboard.press("Enter")]);
    assert.deepEqual(await command("orders", { event: "cabaret-1" }), [], "checking a code creates no order");
    await seat.click();
    await page.getByText("The code “friends” has been applied.").waitFor();
    await page.getByRole("gridcell", { name: /^Row E, seat 9,/ }).click();
    await page.getByRole("definition").first().getByText("€73.00").waitFor();
    await seat.click(); // Removing a seat needs no code, which must not lock the map again.
    await page.getByRole("definition").first().getByText("€36.50").waitFor();
    assert.equal(await page.getByText("has no effect").count(), 0);
    await page.getByRole("button", { name: "Continue" }).click();
    await checkOut(page, "Ann");
};

exports.scheduled = async (/** @type {any} */ { buyer, open, command }) => {
    /** @type {Page} */
    const page = await buyer();
    await open(page, "/events/later-1");
    await page.getByText(/Tickets go on sale on Saturday,? 1 December 2085 at 10:00/).waitFor();
    await inspect(page, "scheduled");
    // The page must have loaded before the sale opens, however long that takes.
    for (let leadMs = 3000, opensAt = 0; Date.now() >= opensAt; leadMs *= 2) {
        opensAt = Date.now() + leadMs;
        await command("set-production", { id: "later", on_sale: new Date(opensAt).toISOString() });
        await open(page, "/events/later-1");
    }
    await page.getByRole("button", { name: "Find seats" }).waitFor(); // This needs neither a reload nor a write.
};

exports.queued = async (/** @type {any} */ { buyer, open }) => {
    const page = await buyer();
    await open(page, "/");
    assert.match(await page.locator("a.event[href$='/hamlet-1']").innerText(), /On sale from 1 Feb/);
};
