/* Checks every box office view with axe-core and for horizontal overflow, in light mode on a desktop and in dark mode on a
 * phone. */
const assert = require("node:assert");
const box = require("./box.js");
const { readFile } = require("node:fs/promises");

exports.everywhere = async (tools) => {
    const { buyer, open, command, seat, show } = box(tools);
    const event = await show("Measure for Measure"), axe = await readFile(require.resolve("axe-core/axe.min.js"), "utf8");
    const { order } = await command("book", { event, customer: "ann", seats: ["A1", "A2"], metadata: { name: "Ann Baker" } });
    await command("hold", { event, customer: "bob", seats: ["A3"] });
    await command("block", { event, seats: ["D1"] });
    const views = ["", `/events/${event}`, `/orders/${order}`, `/events/${event}/list`, `/events/${event}/waiting`,
        "/orders?q=ann",
        `/tickets?order=${order}`, "/door", "/new", "/rules", "/cluster", "/nowhere"];
    await command("wait", { event, customer: "carl", count: 30 });
    const found = [];
    for (const [colorScheme, phone] of [["light", false], ["dark", true]]) {
        const page = await buyer({ colorScheme, phone, bypassCSP: true });
        /** @param {string} view */
        const check = async (view) => {
            for (const fault of await page.evaluate(`${axe}; axe.run().then((result) => result.violations)`)) {
                const where = fault.nodes.map((/** @type {any} */ node) => node.html).join(" ");
                found.push(`${view}, ${colorScheme}: ${fault.help}: ${where}`);
            }
            const over = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
            if (over > 0) found.push(`${view}, ${colorScheme}: ${over} px are cut off`);
        };
        for (const view of views) {
            await open(page, `/staff${view}`);
            await check(view);
        }
        await open(page, `/staff/events/${event}`);
        await seat(page, "B1").press("Enter");
        await page.getByRole("button", { name: "Sell 1" }).waitFor();
        await check("a sale");
    }
    assert.deepEqual(found, []);
};
