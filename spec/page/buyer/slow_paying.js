/* A browser scene in which a payment takes longer than its seats are held. The event "soon" starts in two hours. */
"use strict";
const assert = require("node:assert");
const { inspect } = require("../support/inspect.js");
const { chooseSeat, enterDetails, payWith } = require("./paying.js");

exports.lapses = async (/** @type {any} */ { buyer, open, command }) => {
    const page = await buyer();
    await open(page, "/events/soon");
    await chooseSeat(page, "A1");
    await page.getByText(/^Test mode: .* does not charge any money/).waitFor();
    assert.equal(await page.getByRole("radio", { name: "Bank transfer" }).count(), 0);
    await inspect(page, "test-mode");
    await enterDetails(page);
    await payWith(page, "€25.00", "Go back without paying");
    await page.getByText("Your seats stay reserved until").waitFor();

    await command("set-event", { event: "soon", merge: { start: "2020-01-01T20:00:00Z" } });
    await page.getByText("Your seats are no longer reserved.").waitFor();
    await inspect(page, "lapsed");
};
