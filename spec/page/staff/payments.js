/* A browser scene in which staff collect a balance and record a refund. */
const assert = require("node:assert");
const box = require("./box.js");

exports.collects = async (tools) => {
    const { visit, command, show } = box(tools);
    const event = await show("The Tempest");
    const { order } = await command("book", { event, customer: "ann", seats: ["A1"], unpaid: true });
    const page = await visit(`/staff/orders/${order}`);
    await page.getByText("Balance due: €30.00.").waitFor();
    await page.getByRole("button", { name: "Paid in cash" }).click();
    await page.locator("#ledger").getByText("Payment: €30.00, cash").waitFor();
    await page.getByRole("button", { name: "Cancel 1 seat" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Cancel 1 seat" }).click();
    await page.getByRole("button", { name: "Mark as refunded" }).click();
    await page.locator("#ledger").getByText("Refund: €30.00, cash").waitFor();
    assert.equal((await command("order", { order })).refund_owed, undefined);
};

/** A manager restores a removed event, and learns which booking is unpaid. */
exports.restores = async (tools) => {
    const { visit, command, show } = box(tools);
    const event = await show("Pericles");
    const paid = await command("book", { event, customer: "ann", seats: ["A1"], method: "cash" });
    const unpaid = await command("book", { event, customer: "bob", seats: ["A2"], unpaid: true });
    const { index } = await command("remove-event", { event, cancel_orders: true });
    await command("removed-events", { min_index: index });
    const page = await visit("/staff");
    await page.getByRole("button", { name: "Restore: Pericles" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Restore" }).click();
    await page.getByText("2 bookings were restored.").waitFor();
    await page.getByRole("link", { name: unpaid.order }).waitFor();
    await page.getByRole("link", { name: "Pericles" }).waitFor();
    await page.getByRole("button", { name: "Restore: Pericles" }).waitFor({ state: "detached" });
    assert.equal((await command("order", { order: paid.order })).status, "booked");
};
