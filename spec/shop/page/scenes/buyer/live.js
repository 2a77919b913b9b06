/* Browser scenes for the live seat map. Each scene has its own event, whose rows A and B have 30 seats each. */
"use strict";
const assert = require("node:assert");

/** @typedef {import("playwright-core").Page} Page */

/** Waits until the map shows a seat as unavailable. @param {Page} page @param {string} row @param {number} number */
const showsTaken = (page, row, number) =>
    page.getByRole("gridcell", { name: new RegExp(`^Row ${row}, seat ${number},.*unavailable`) }).waitFor();

/** Blocks seats, and fails if the command does. @param {any} command @param {string} event @param {string[]} seats */
async function block(command, event, seats) {
    const result = await command("block", { event, seats });
    assert.ok(result.index, JSON.stringify(result));
}

exports.decodes = async (/** @type {any} */ { buyer, open, command }) => {
    /** @type {Page} */
    const page = await buyer();
    const paths = new Set();
    page.on("request", (request) => paths.add(new URL(request.url()).pathname));
    await open(page, "/events/decodes");
    const taken = new Set();
    let random = 1;
    for (let round = 1; round <= 6; round++) {
        const seats = [..."AB"].flatMap((row) => Array.from({ length: 30 }, (_, i) => `${row}${i + 1}`))
            .filter(() => (random = random * 48271 % 2147483647) % (round % 2 ? 2 : 12) === 0);
        await command("unblock", { event: "decodes", seats: seats.filter((seat) => taken.has(seat)) });
        await command("block", { event: "decodes", seats: seats.filter((seat) => !taken.has(seat)) });
        for (const seat of seats) if (!taken.delete(seat)) taken.add(seat);
        if (round === 4) await page.reload();
        await page.waitForFunction((expected) => [...document.querySelectorAll("[role=gridcell]")]
            .map((cell) => /^Row (.), seat (\d+),.*unavailable/.exec(cell.getAttribute("aria-label")))
            .flatMap((match) => match ? match[1] + match[2] : []).sort().join() === expected, [...taken].sort().join());
    }
    await command("book", { event: "decodes", customer: "ann", seats: ["FLOOR*3"] });
    await page.getByText(/\b17\b.* left/).first().waitFor();
    assert.ok(paths.has("/shop/events/decodes/map/stream") && !paths.has("/shop/events/decodes/seats"), [...paths].join());
};

exports.newChart = async (/** @type {any} */ { buyer, open, command }) => {
    /** @type {Page} */
    const page = await buyer();
    await open(page, "/events/moved");
    await block(command, "moved", ["A2"]);
    await showsTaken(page, "A", 2);
    await command("set-event", { event: "moved", chart: "reversed" });
    await page.getByText("The seating plan has changed.").waitFor();
    await block(command, "moved", ["B7"]);
    await showsTaken(page, "B", 7);
    assert.equal(await page.getByRole("gridcell", { name: /unavailable/ }).count(), 2);
};
