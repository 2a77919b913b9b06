/* Browser scenes for a club with numbered tables. A seat costs €24, a student's €15 and a pizza €9. */
"use strict";
const assert = require("node:assert/strict");

const LAPTOP = { width: 1366, height: 768 };

const button = (page, name) => page.getByRole("button", { name, exact: true });

async function picture(page, name) {
    if (process.env.USHER_SCREENSHOTS) await page.screenshot({ path: `${process.env.USHER_SCREENSHOTS}/${name}.png` });
}

exports.names = async ({ buyer, open, command }) => {
    const { order } = await command("sell",
        { event: "club-1", customer: "ann", seats: ["2-2", "2-3", "2-4"], method: "card", name: "Ann Abel" });
    const page = await buyer({ viewport: LAPTOP });
    for (const [path, name] of [[`/staff/events/club-1?order=${order}`, "Table 2, seat 3"],
        ["/staff/events/club-1/list", "Table 2, seats 2, 3, 4"], [`/staff/customers/${order}`, "Table 2, seats 2, 3, 4"]]) {
        await open(page, path);
        await page.getByText(name).first().waitFor();
        await picture(page, `tables-${path.replace(/\W+/g, "-")}`);
    }
    await open(page, "/events/club-1");
    await page.getByRole("button", { name: "Find seats" }).click();
    await page.locator(".basket").getByText(/^Table 1, seat \d$/).first().waitFor();
    await picture(page, "tables-shop");
};

exports.enter = async ({ buyer, open, command }) => {
    const page = await buyer({ viewport: LAPTOP });
    await open(page, "/staff/events/club-2");
    await button(page, "2").click();
    await button(page, "Gift card").click();
    await page.keyboard.type("10");
    const sell = button(page, "Sell for €58.00").and(page.locator(":enabled"));
    await sell.waitFor();
    for (const field of await page.locator("form.sale").locator("input:visible, select:visible").all()) {
        await field.press("Enter");
        await sell.and(page.locator(":focus")).waitFor();
    }
    assert.deepEqual(await command("orders", { event: "club-2" }), []);
    await page.keyboard.press("Enter");
    await page.getByText("Paid: €58.00.").waitFor();
};

exports.onePizza = async ({ buyer, open, command }) => {
    const { order } = await command("sell", { event: "club-1", customer: "bob", seats: ["3-1"], method: "card",
        goods: [{ good: "extras.pizza", count: 2 }] });
    const page = await buyer({ viewport: LAPTOP });
    await open(page, `/staff/events/club-1?order=${order}`);
    await page.locator("#cancel-item-0").click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("€18.00").waitFor();
    await dialog.getByLabel(/^Number of Pizza/).selectOption("1");
    await dialog.getByText("€9.00").waitFor();
    await picture(page, "tables-pizza");
    await dialog.getByRole("button", { name: /^Cancel .*Pizza/ }).click();
    await page.getByText("Saved").first().waitFor();
    const { items, refund_owed: owed } = await command("order", { order });
    assert.deepEqual([items[0].count, owed], [1, 900]);
};

exports.rename = async ({ buyer, open, command }) => {
    const page = await buyer({ viewport: LAPTOP });
    await open(page, "/staff/productions/club/edit");
    await page.getByRole("group", { name: "Ticket type 1" }).getByLabel("Ticket type", { exact: true }).fill("Concession");
    await button(page, "Save").click();
    await page.waitForURL(/club$/);
    const { prices } = await command("prices", { event: "club-1" });
    assert.deepEqual(prices.filter(({ type }) => type).map((one) => [one.type, one.type_name]), [["student", "Concession"]]);
    await open(page, "/events/club-1");
    await page.getByRole("spinbutton", { name: "Concession" }).waitFor();
};
