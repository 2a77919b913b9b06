/* Browser scenes in which a manager changes the published production `lear`, by keyboard. */
const assert = require("node:assert");
const { readFile } = require("node:fs/promises");
const box = require("./box.js");
const { inspect } = require("../../support/inspect.js");

const press = (within, name, role = "button") => within.getByRole(role, { name, exact: true }).press("Enter");
const quote = (tools, event, seats, code) => tools.command("book", { event, customer: "ann", seats, code, dry_run: true });

exports.dates = async (tools) => {
    const page = await box(tools).visit("/staff/productions/lear", { timezoneId: "Asia/Tokyo" });
    const date = (i) => page.locator(".production-date").nth(i);
    await date(1).getByRole("button").press("Enter");
    await inspect(page, "date-dialog");
    await press(page, "Prices for this date", "link");
    const stalls = page.getByRole("group", { name: "Full price" }).getByLabel("Stalls");
    await stalls.fill("1,000");
    await press(page, "Save");
    await page.getByText("Enter an amount such as 12.50").waitFor();
    await stalls.fill("17,5");
    await page.getByRole("group", { name: "<b>Child" }).getByLabel("Stalls").fill("0");
    await page.getByText("Use these prices for other dates too").press("Enter");
    await page.getByLabel("3 Jul").press("Space");
    await inspect(page, "date-prices");
    await press(page, "Save");
    await date(2).getByText("£17.50 – £20.00").waitFor();
    for (const [event, price] of [["lear-1", 6200], ["lear-2", 3750], ["lear-3", 3750]]) {
        assert.equal((await quote(tools, event, ["A5", "A6=b-child", "C1"])).price, price);
    }

    await date(3).getByRole("button").press("Enter");
    await press(page, "Waiting room", "link");
    await page.getByLabel("Opening time").fill("2099-06-01T10:00");
    await inspect(page, "room-new");
    await press(page, "Add waiting room");
    await page.getByLabel("Admissions per minute").waitFor();
    await inspect(page, "room-added");
    assert.equal((await tools.command("waiting-room", { event: "lear-4" })).opens, Date.parse("2099-06-01T09:00Z"));
    const buyer = await box(tools).visit("/events/lear-4");
    await buyer.getByText("1 June 2099").first().waitFor();
    await press(page, "Remove waiting room");
    await press(page.getByRole("dialog"), "Remove waiting room");
    await page.getByRole("button", { name: "Add waiting room" }).waitFor();
};

exports.codes = async (tools) => {
    const page = await box(tools).visit("/staff/productions");
    await press(page, "Gift cards and codes", "link");
    await page.getByLabel("Name of the list").fill("=<b>Raffle");
    await page.getByLabel("Amount in GBP").fill("40");
    await page.getByLabel("Number of codes").fill("210");
    await page.getByLabel("Valid until").fill("2099-06-30");
    await press(page, "Create codes");
    await page.getByText("100 of 210").waitFor();
    const [file] = await Promise.all([page.waitForEvent("download"), press(page, "Download CSV")]);
    const lines = (await readFile(await file.path(), "utf8")).trim().split("\r\n"), [card, ...cells] = lines[210].split(",");
    assert.deepEqual(cells, ["'=<b>Raffle", "Gift card £40.00", "£40.00", "30 Jun 2099"]);
    await tools.command("book", { event: "lear-1", customer: "bob", seats: ["B8"], code: [card] });

    await page.getByLabel("Name of the list").fill("Press");
    await page.getByLabel("Kind").selectOption("percent");
    await page.getByLabel("Percentage").fill("12.5");
    await page.getByLabel("Valid for").selectOption("lear");
    await page.getByText("Use your own codes").press("Enter");
    await page.getByLabel("One code on each line").fill(`times\n${card}`);
    await press(page, "Create codes");
    await page.getByText("Code 2 of the list already exists").waitFor();
    await page.getByLabel("One code on each line").fill("times\n<u>post\n");
    await press(page, "Create codes");
    await page.getByRole("rowheader", { name: "<U>POST" }).waitFor();
    assert.equal((await quote(tools, "lear-1", ["C1"], ["times"])).price, 1750);
    await press(page, "Remove this list");
    await press(page.getByRole("dialog"), "Remove");
    await page.getByText("100 of 210").waitFor();
    await page.getByLabel("Find a code").fill(card.toLowerCase());
    await page.getByRole("cell", { name: "£10.00" }).waitFor();
    await inspect(page, "codes");

    const definition = { name: "Gift card", price: 1000, currency: "GBP", gift_card: true };
    await tools.command("set-item", { id: "card", definition });
    const { order } = await tools.command("book", { event: "lear-1", customer: "di", seats: ["B7"] });
    await tools.command("add-items", { order, items: ["card"], method: "card" });
    const [{ code }] = await tools.command("gift-cards", { order });
    await tools.command("refund", { order, amount: 1000, method: "card", reference: "re_1" });
    await page.reload();
    await page.getByLabel("Find a code").fill(code);
    await page.getByRole("cell", { name: "£10.00, suspended" }).waitFor();
    await page.goto(new URL(`/staff/orders/${order}`, page.url()).href);
    await page.getByText("Gift card with £10.00 left, suspended until this order is paid").waitFor();
    await inspect(page, "suspended-card");
    await page.goto(new URL("/staff/reports/changes", page.url()).href);
    await page.getByText("price: £10.00").waitFor();
};

exports.access = async (tools) => {
    const { visit, command, seat } = box(tools);
    await command("arrange-chart", { chart: "hall", levels: [["Box"], ["Circle", "Stalls"]] });
    await command("book", { event: "lear-1", customer: "cy", seats: ["B1"] });
    await command("set-gates", { event: "lear-1", gates: ["<b>North"] });
    const page = await visit("/staff/productions/lear/edit"), dialog = page.locator(".plan-editor");
    assert.equal(await page.locator("#chart option:checked").textContent(), "Hall (26 seats)");
    await press(page, "Change seats and standing areas");
    await seat(dialog, "A1").press("Enter");
    await dialog.getByLabel("Kind of seat").selectOption("accessible");
    await press(page, "Change seats");
    await dialog.getByLabel("A click selects").selectOption("section");
    await seat(dialog, "D1").click();
    await press(page, "Remove seats");
    await press(page, "Add a standing area");
    for (const text of ["Pit", "50", "standing"]) {
        await page.keyboard.type(text);
        await page.keyboard.press("Tab");
    }
    await press(page, "Use this plan");
    await page.getByLabel("Full price, Standing").fill("5");
    await press(page, "Add free companion ticket");
    await inspect(page, "companion-form");
    await press(page, "Save");
    await page.getByRole("heading", { name: "<i>Lear" }).waitFor();
    const { chart } = await command("event", { event: "lear-1" });
    assert.deepEqual((await command("arrangement", { chart })).levels, [["Circle", "Stalls"]]);
    assert.equal((await quote(tools, "lear-1", ["B1"])).code, "TAKEN");
    assert.equal((await quote(tools, "lear-1", ["Pit*2"])).price, 1000);

    const buyer = await visit("/events/lear-1");
    await buyer.getByRole("spinbutton", { name: "Wheelchair spaces" }).fill("1");
    await buyer.locator(".finder .primary").press("Enter");
    await buyer.locator(".basket-bar").getByText("£60.00").waitFor({ state: "attached" });
    await buyer.locator("li[data-seat=A1] button").press("Enter");
    await buyer.locator(".notice").getByText("Each companion ticket needs a wheelchair space.").waitFor();
    await inspect(buyer, "companion-shop");
    const [{ order }] = await command("orders", { event: "lear-1", status: "held" });
    await command("confirm", { order, method: "cash" });
    await tools.open(buyer, `/orders/${order}`);
    await buyer.getByText("Entrance: <b>North").nth(2).waitFor();
    await tools.open(page, `/staff/tickets?order=${order}`);
    await page.getByText("Entrance: <b>North").nth(2).waitFor();
    assert.match(await page.locator(".tickets").textContent(), /seat \d+ \(Companion\)/);
    assert.doesNotMatch(await page.locator(".tickets").textContent(), /guest-/);
    await page.route("**/v1/*prices", (route) => route.fulfill({ status: 422, json: { code: "LIMIT", detail: "no list" } }));
    for (const paper of ["tickets?order=" + order, `orders/${order}/receipt`]) {
        await tools.open(page, `/staff/${paper}`);
        await page.locator("main").getByText("no list").waitFor();
    }
};
