/* Browser scenes for the counter, the door's payments and the customer pages. Except for the seat map, which has its own
 * scenes, every control is operated with the keyboard. */
const assert = require("node:assert");
const { delay } = require("../buyer/buying.js");
const { inspect } = require("../../support/inspect.js");
const { middayZone } = require("../../support/clock.js");

const HOUR = 3600000;

/** Adds this file's helpers to a scene's tools. */
function desk(tools) {
    /** Runs a command and fails if it is rejected. */
    async function must(name, values) {
        const response = await tools.command(name, values);
        assert.equal(response.code, undefined, JSON.stringify(response));
        return response;
    }
    return { ...tools, must,
        show: (id, title, hours, more) => must("add-event", { id, chart: "hall", currency: "GBP", ...more,
            attributes: { title, start: Date.now() + hours * HOUR } }),
        async visit(path, options) {
            const page = await tools.buyer(options);
            await tools.open(page, path);
            return page;
        },
        /** Returns an order's payments and refunds as text such as "payment cash 4350". */
        moneyOf: async (order) => (await must("ledger", { order })).filter(({ kind }) => kind === "payment" || kind === "refund")
            .map(({ kind, method, amount }) => `${kind} ${method} ${amount}`),
    };
}

async function select(page, ...labels) {
    for (const label of labels) await page.getByRole("gridcell", { name: `${label.replace("-", " ")},` }).press("Enter");
}
/** Presses a button as soon as it is enabled. */
const press = (scope, name) => scope.getByRole("button", { name, exact: true, disabled: false }).press("Enter");
const follow = (scope, name) => scope.getByRole("link", { name }).first().press("Enter");
const choose = (page, name) => page.getByRole("radio", { name, exact: true }).press("Space");
const heading = (page, name) => page.getByRole("heading", { name, exact: true }).waitFor();
const shownOrder = (page) => page.locator(".order-head .id").textContent();

async function startCheckIn(visit, event) {
    const page = await visit("/staff/door", { timezoneId: middayZone() });
    await page.getByLabel("Event").selectOption(event);
    await press(page, "Start check-in");
    return page;
}
async function lookUp(page, text) {
    await page.getByLabel("Ticket, seat or name").fill(text);
    await page.keyboard.press("Enter");
}

exports.sells = async (tools) => {
    const { visit, must, show, moneyOf } = desk(tools);
    await show("dinner", "Dinner <i>with</i> Friends", 3, { rules: "dinner" });
    const page = await visit("/staff/events/dinner");
    await select(page, "Stalls-A1");
    await page.getByLabel("Meal").selectOption("fish");
    await select(page, "Stalls-A2");
    await page.getByLabel("Ticket type for Stalls A2").selectOption("child");
    await page.getByRole("button", { name: "Remove Stalls A2" }).waitFor();
    await page.getByLabel("Name").fill("Ina <b>Burg</b>");
    await page.getByText("Voucher or promo code").press("Enter");
    await page.getByLabel("Code", { exact: true }).fill("WINTER");
    await page.locator(".panel").getByText(/WINTER/).waitFor();
    await page.getByLabel("Code", { exact: true }).fill("SPRING");
    await choose(page, "Card");
    await page.getByLabel("Meal").last().selectOption("tofu");
    await inspect(page, "counter-sale");
    await press(page, "Sell 2 for £59.70");
    await heading(page, "Ina <b>Burg</b>");
    const id = await shownOrder(page);
    assert.deepEqual(await moneyOf(id), ["payment card 5970"]);
    assert.deepEqual((await must("order", { order: id })).ticket_answers, [{ meal: "fish" }, { meal: "tofu" }]);

    await press(page, "Edit details");
    await page.getByLabel("Name").fill("Ina <b>Berg</b>");
    await page.keyboard.press("Enter");
    await heading(page, "Ina <b>Berg</b>");
    await page.getByText("Stalls, Row A, seat 2 (child)").waitFor();
    await inspect(page, "counter-order");
    await follow(page, "Print tickets");
    await page.locator(".ticket").getByText("Stalls, Row A, seat 1").waitFor();
    await inspect(page, "counter-tickets");

    await page.goto("/staff/events/dinner");
    await select(page, "Balcony-A1");
    await page.getByLabel("Meal").selectOption("fish");
    await choose(page, "No charge");
    await press(page, "Give away 1 ticket");
    assert.deepEqual(await moneyOf(await shownOrder(page)), []);

    const german = await visit("/staff/events/dinner", { locale: "de-DE" });
    await select(german, "Stalls-B1");
    await german.getByRole("button", { name: /^1 für 43,50\s£ verkaufen$/ }).waitFor();
    assert.match(await german.locator(".legend").textContent(), /^Stalls43,50\s£Balcony26,50\s£$/);
    await must("close-event", { event: "dinner" });
    await select(german, "Stalls-B2");
    await german.getByRole("alert").getByText("Der Verkauf für diesen Termin ist geschlossen.").waitFor();
    await must("open-event", { event: "dinner" });
};

exports.reserves = async (tools) => {
    const { visit, must, show, moneyOf } = desk(tools);
    await show("phone", "The Seagull", 2);
    const page = await visit("/staff/events/phone"), nextYear = new Date().getFullYear() + 1;
    await select(page, "Stalls-A13", "Stalls-A14", "Stalls-A15");
    await choose(page, "Reserve");
    await press(page, "Reserve 3 seats");
    await page.locator("#name:focus[aria-invalid=true]").fill("Ann Lee");
    await page.getByLabel("Phone").fill("020 7946 0000");
    await page.getByLabel("Reserved until").fill(`${nextYear}-07-01T18:00`);
    await press(page, "Reserve 3 seats");
    await page.getByText("The reservation must end by the start").waitFor();
    const inLondon = (ms) => new Date(ms).toLocaleString("sv", { timeZone: "Europe/London" }).slice(0, 16).replace(" ", "T");
    const until = inLondon((await must("event", { event: "phone" })).starts_at);
    await page.getByLabel("Reserved until").fill(until);
    await inspect(page, "counter-reserve");
    await press(page, "Reserve 3 seats");
    await heading(page, "Ann Lee");
    const id = await shownOrder(page), order = await must("order", { order: id });
    assert.deepEqual([order.status, order.contact, inLondon(order.expires_at)],
        ["held", { name: "Ann Lee", phone: "020 7946 0000" }, until]);

    const other = await must("sell", { event: "phone", customer: "bo", seats: ["Balcony-A13"], unpaid: true, name: "Bo <i>" });
    const door = await startCheckIn(visit, "phone");
    await lookUp(door, "a13");
    await door.getByRole("link", { name: "Bo <i> Balcony, Row A, seat 13" }).waitFor();
    await inspect(door, "door-matches");
    await follow(door, "Ann Lee Stalls, Row A, seat 13");
    await heading(door, "Collect £130.50");
    await inspect(door, "door-collect");
    await press(door, "Paid in cash");
    await heading(door, "Admit 3");
    await door.getByText("3 of 4 checked in").waitFor();
    await inspect(door, "door-admit");
    assert.deepEqual(await moneyOf(id), ["payment cash 13050"]);

    await lookUp(door, (await must("tickets", { order: other.order })).tickets[0].code);
    await heading(door, "Collect £26.50");
    await press(door, "Paid by card");
    await heading(door, "Admit 1");
    await door.getByText("Balcony, Row A, seat 13").waitFor();
    assert.deepEqual(await moneyOf(other.order), ["payment card 2650"]);
};

exports.refunds = async (tools) => {
    const { visit, must, show, moneyOf } = desk(tools);
    await show("gift", "Lear", 24);
    // These responses have a field `code`, which `must` takes for an error.
    assert.equal((await tools.command("set-code", { code: "GIFT-2026", kind: "gift-card", amount: 5000 })).left, 5000);
    const { order } = await must("book", { event: "gift", customer: "gil", seats: ["Balcony-A1"], code: ["GIFT-2026"] });
    assert.ok((await tools.command("remove-code", { code: "GIFT-2026" })).removed);
    await must("cancel", { order });
    const page = await visit(`/staff/orders/${order}`);
    await press(page, "Mark as refunded");
    await page.getByRole("alert").getByText("has been removed").waitFor();
    await press(page, "Refunded in cash");
    await page.locator("#refund").waitFor({ state: "detached" });
    assert.deepEqual(await moneyOf(order), ["payment gift-card 2650", "refund cash 2650"]);
};

exports.exchanges = async (tools) => {
    const { visit, must, show, moneyOf } = desk(tools);
    await show("first", "Hamlet", 24);
    await show("second", "Hamlet", 48);
    const { order } = await must("sell", { event: "first", customer: "ed", seats: ["Balcony-A1", "Balcony-A2"], method: "card",
        name: "Ed Park" });
    const page = await visit(`/staff/orders/${order}`);
    await press(page, "Change date");
    await page.locator(".dates a").waitFor();
    await inspect(page, "counter-dates");
    await page.locator(".dates a").press("Enter");
    await page.getByText("The price stays the same.").waitFor(); // The same seats are preselected.
    await select(page, "Stalls-B1", "Stalls-B2");
    await page.getByText("Collect £34.00").waitFor();
    await inspect(page, "counter-exchange");
    await press(page, "Exchange");
    await heading(page, "Ed Park");

    await press(page, "Change date");
    await page.locator(".dates a").press("Enter");
    await page.waitForURL(/events\/first/);
    await page.getByText("The price stays the same.").waitFor();
    await select(page, "Balcony-B1");
    await page.getByText("Refund £17.00").waitFor();
    await choose(page, "Cash");
    await press(page, "Exchange");
    await heading(page, "Ed Park");
    assert.deepEqual(await moneyOf(order), ["payment card 5300", "payment card 3400", "refund cash 1700"]);
    assert.deepEqual((await must("order", { order })).seats.map((place) => place.event), ["first", "first"]);

    await press(page, "Admit 2");
    await page.getByText(/^2 of 2 checked in/).waitFor();
    await press(page, "Change date");
    await page.getByRole("alert").getByText("already been checked in").waitFor();

    // The open order has a seat with the same label at another event.
    await must("sell", { event: "first", customer: "flo", seats: ["Stalls-D1", "second:Stalls-D2"], method: "card",
        name: "Flo" });
    await must("sell", { event: "first", customer: "gus", seats: ["Stalls-D2"], method: "card", name: "Gus" });
    await tools.open(page, "/staff/events/first");
    await select(page, "Stalls-D1");
    await heading(page, "Flo");
    await select(page, "Stalls-D2");
    await heading(page, "Gus");
};

exports.overrides = async (tools) => {
    const { visit, buyer, open, must, show } = desk(tools);
    await show("filmed", "Macbeth", 5);
    const { key } = await must("key", { action: "create", name: "cara", staff_role: "cashier" });
    const cashier = await buyer({ phone: true, extraHTTPHeaders: { Authorization: `Bearer ${key}` } });
    await open(cashier, "/staff/events/filmed");
    await select(cashier, "Stalls-C1");
    const hint = await cashier.getByRole("alert").getByText("Offer row B instead").boundingBox();
    assert.ok(hint.y >= 0 && hint.y + hint.height <= cashier.viewportSize().height, "the hint is on the screen");
    assert.equal(await cashier.getByRole("button", { name: /Override|Close/ }).count(), 0);
    await select(cashier, "Stalls-C1", "Stalls-B1");
    await press(cashier, "Sell 1 for £43.50");
    await heading(cashier, "Counter sale");

    const page = await visit("/staff/events/filmed");
    await select(page, "Stalls-C1");
    await page.getByRole("alert").getByText("is kept for the camera").waitFor();
    await inspect(page, "counter-rejected");
    await press(page, "Override the rule");
    await page.getByLabel("Reason").fill("no <b>filming</b> tonight");
    await page.keyboard.press("Enter");
    await press(page, "Sell 1 for £43.50");
    const id = await shownOrder(page), audit = JSON.stringify(await must("audit", { kind: "override" }));
    assert.ok(audit.includes(id) && audit.includes("filming"), audit);
};

exports.keeps = async (tools) => {
    const { visit, must, show } = desk(tools);
    await show("house", "King Lear", 30);
    const page = await visit("/staff/events/house");
    await select(page, "Stalls-D1", "Stalls-D2");
    await press(page, "House seats");
    await page.getByLabel("Release this many hours").fill("1.5");
    await inspect(page, "counter-house");
    await press(page, "Keep 2 house seats");
    await page.getByText("House seats are kept at 1 date.").waitFor();
    assert.deepEqual((await must("house-seats", { event: "house" })).map((one) => one.release_ms), [1.5 * HOUR, 1.5 * HOUR]);

    await press(page, "Close online sales");
    await page.getByText("Online sales are closed.").waitFor();
    await inspect(page, "counter-start");
    await page.getByRole("gridcell", { name: /^Stalls D1,.*blocked/ }).press("Enter");
    await page.getByText(/^House seat until/).waitFor();
    await press(page, "Sell or reserve");
    await press(page, "Sell 1 for £43.50");
    await heading(page, "Counter sale");

    await follow(page, "Waiting list");
    await page.getByLabel("Name").fill("Mary <u>Ann</u> Evans");
    await page.getByLabel("Phone").fill("0123 456");
    await page.getByLabel("Number of seats").fill("20");
    await page.keyboard.press("Enter");
    await page.getByRole("rowheader", { name: "Mary <u>Ann</u> Evans 0123 456" }).waitFor();
    await inspect(page, "waiting");
};

exports.finds = async (tools) => {
    const { visit, must, show } = desk(tools);
    for (let i = 0; i < 13; i++) await show(`near-${i}`, "Matinee", 100 + i);
    await show("far", "Far <b>Away</b>", 40000);
    const book = async (customer, seat, metadata, event = "far") =>
        (await must("book", { event, customer, seats: [`Stalls-${seat}`], metadata })).order;
    const ines = await book("c1", "A1", { name: "Inés Muñoz" }), jorg = await book("c2", "A2", { name: "Jörg Weiß" });
    const brien = await book("c3", "A3", { name: "Pat O’Brien" }), gone = await book("c4", "A4", { name: "Gus Gone" });
    const ann = await book("c5", "A5", { name: "Ann <i>Example</i>", email: "ann@xn--bcher-kva.example" });
    const again = await book("c6", "A6", { name: "A. Example", email: "Ann@bücher.example" }, "near-1");
    const namesake = await book("c7", "A7", { name: "Jo Example", email: "joann@bücher.example" });
    await must("cancel", { order: gone });
    const page = await visit("/staff/customers");
    for (const [text, order] of [["munoz ines", ines], ["weiss jorg", jorg], ["o'brien", brien], ["obrien", brien],
        ["gus gone", gone], ["ann@xn--bcher-kva.example", again], ["ann@bücher.example", ann]]) {
        await page.getByRole("searchbox").fill(text);
        await page.keyboard.press("Enter");
        await page.getByRole("row", { name: order }).waitFor();
    }
    await inspect(page, "customers-search");
    await follow(page, "Ann <i>Example</i>");
    await heading(page, "2 orders");
    await page.getByRole("link", { name: "Far <b>Away</b>" }).waitFor();
    assert.equal(await page.getByRole("button", { name: "Resend tickets" }).count(), 0, "no plugin sends mail");
    await inspect(page, "customer");
    await press(page, "Erase personal data");
    await press(page.getByRole("dialog"), "Erase");
    await page.getByText("personal data was erased").waitFor();
    assert.deepEqual((await must("search", { text: ["bücher.example"] })).map((row) => row.order), [namesake]);
    assert.match(JSON.stringify(await must("erasures")), /"email"/, "the address is erased from jobs and plugins too");
};

exports.erasesRegular = async (tools) => {
    const { visit, must } = desk(tools);
    await must("add-chart", { id: "field", plan: { areas: [{ name: "LAWN", category: "stalls", capacity: 300 }] } });
    await must("add-event", { id: "fair", chart: "field", currency: "GBP" });
    const stand = async (name) => (await must("book", { event: "fair", customer: "club", seats: ["LAWN*1"],
        metadata: { name, email: `${name}@club.example` } })).order;
    const [regular] = await Promise.all(Array.from({ length: 201 }, () => stand("rita"))), other = await stand("otto");
    const long = await visit(`/staff/customers/${regular}`);
    await press(long, "Erase personal data");
    await press(long.getByRole("dialog"), "Erase");
    await long.getByText("personal data was erased").waitFor();
    assert.deepEqual((await must("search", { text: ["club.example"] })).map((row) => row.order), [other]);
};

exports.pages = async (tools) => {
    const { visit, must, show } = desk(tools);
    for (let i = 0; i < 35; i++) await Promise.all([show(`old-${i}`, "Old", -100 - i), show(`new-${i}`, "New", 500 + i)]);
    await show("last", "Finale", 90000);
    const page = await visit("/staff/events");
    assert.equal(await page.locator(".show").count(), 30);
    await inspect(page, "events");
    await press(page, "Show more");
    await page.locator(".show").nth(30).waitFor();
    await page.getByLabel("Find an event").fill("fina");
    await page.locator(".show").nth(1).waitFor({ state: "detached" });
    await page.getByRole("link", { name: "Finale" }).waitFor();
    await page.getByLabel("Find an event").fill("old");
    await page.getByText("Past events", { exact: true }).press("Enter");
    await page.getByRole("link", { name: "Old" }).nth(29).waitFor();

    for (let i = 0; i < 25; i++) await show(`running-${i}`, "Running", -1 - i / 20);
    await tools.open(page, "/staff/events");
    assert.ok(await page.getByRole("link", { name: "Running" }).count() <= 10, "a busy day begins near the next event");
    await page.goto("/staff/door");
    await page.getByText("Not in the list?").press("Enter");
    assert.equal(await page.locator("#event option").count(), 31, "10 that have started, the next 20, and all showings");
    await page.getByLabel("Filter the list").fill("finale");
    await page.getByLabel("Event").selectOption("last");
    await inspect(page, "door-start");

    const seats = [..."ABDEF"].flatMap((row) => Array.from({ length: 16 }, (_, i) => `Stalls-${row}${i + 1}`))
        .concat([..."AB"].flatMap((row) => Array.from({ length: 16 }, (_, i) => `Balcony-${row}${i + 1}`)));
    await Promise.all(seats.map((seat, i) => must("sell", { event: "last", customer: `p${i}`, seats: [seat], name: `Guest ${i}`,
        ...i % 7 ? { method: "cash" } : { unpaid: true } })));
    await page.goto("/staff/events/last/list");
    await page.getByText("Bookings: 112").waitFor();
    assert.equal(await page.getByRole("rowheader").count(), 100);
    await page.getByLabel("Sort order").selectOption("name");
    await page.getByRole("rowheader").nth(111).waitFor();
    await page.getByLabel("Filter orders").fill("b16");
    await page.getByRole("rowheader").nth(2).waitFor({ state: "detached" });
    assert.deepEqual(await page.getByRole("rowheader").allTextContents(), ["Guest 31", "Guest 111"]);
    await inspect(page, "orders");
};

exports.resends = async (tools) => {
    const { visit, show } = desk(tools);
    await show("mailed", "Othello", 6);
    const page = await visit("/staff/events/mailed");
    await select(page, "Stalls-A1");
    await page.getByText("Email and phone").press("Enter");
    await page.getByLabel("Email", { exact: true }).fill("rita@example.org");
    await press(page, "Hold");
    await press(page, "Paid in cash");
    await page.locator(".badge.booked").waitFor();
    await follow(page, "All orders");
    await heading(page, "1 order");
    await page.getByRole("button", { name: "Resend tickets" }).press("Enter");
    await page.getByText("The mail is on its way.").waitFor();
    await inspect(page, "customer-mail");
};

exports.settles = async (tools) => {
    const { visit, must, show, moneyOf } = desk(tools);
    await show("settle", "Othello", 24);
    assert.equal((await tools.command("set-code", { code: "CARD-2000", kind: "gift-card", amount: 2000 })).left, 2000);
    const page = await visit("/staff/events/settle");
    await select(page, "Balcony-A1");
    await page.getByText("Voucher or promo code").press("Enter");
    await page.getByLabel("Code", { exact: true }).fill("CARD-2000");
    await page.getByText("The gift card pays £20.00.").waitFor();
    await inspect(page, "counter-gift-card");
    await press(page, "Sell 1 for £6.50");
    const order = await shownOrder(page);
    await press(page, "Cancel 1 seat");
    const dialog = page.getByRole("dialog");
    await dialog.getByText("Refund £6.50", { exact: true }).waitFor();
    await dialog.getByText("£20.00 goes back to the gift card.").waitFor();
    await inspect(page, "counter-cancel");
    await press(dialog, "Cancel 1 seat");
    await press(page, "Mark as refunded");
    await page.locator("#refund").waitFor({ state: "detached" });
    assert.deepEqual(await moneyOf(order),
        ["payment gift-card 2000", "payment cash 650", "refund gift-card 2000", "refund cash 650"]);

    // Only the cash part of this order is the cashier's to refund.
    const mixed = (await must("sell", { event: "settle", customer: "pia", seats: ["Balcony-A2"], unpaid: true })).order;
    await must("pay", { order: mixed, amount: 650, method: "cash" });
    await must("pay", { order: mixed, amount: 2000, method: "test-pay", reference: "p1" });
    await must("cancel-event", { event: "settle" }); // The provider's refund waits.
    await tools.open(page, `/staff/orders/${mixed}`);
    await page.getByText("£20.00 goes back automatically through Test payments. Do not hand it back.").waitFor();
    await page.getByText("To refund: £6.50 (cash).").waitFor();
    await inspect(page, "counter-owed");
    await press(page, "Mark as refunded");
    await page.getByText("Refund owed: £20.00.").waitFor();
};

/** The amounts change while they are on the screen, so the page shows the new ones and records nothing. */
exports.binds = async (tools) => {
    const { visit, must, show, moneyOf } = desk(tools);
    const setCard = async (amount) => assert.equal(
        (await tools.command("set-code", { code: "CARD-BOUND", kind: "gift-card", amount, yes: true })).amount, amount);
    await show("bound", "Macbeth", 24);
    await setCard(2000);
    const page = await visit("/staff/events/bound"), changed = page.locator(".panel").getByText("The amount has changed.");
    await select(page, "Balcony-A1");
    await page.getByText("Voucher or promo code").press("Enter");
    await page.getByLabel("Code", { exact: true }).fill("CARD-BOUND");
    await page.getByText("The gift card pays £20.00.").waitFor();
    await setCard(1000);
    await press(page, "Sell 1 for £6.50");
    await changed.waitFor();
    await page.getByRole("button", { name: "Sell 1 for £16.50" }).waitFor();

    await setCard(3000);
    await press(page, "Hold");
    const order = await shownOrder(page);
    await must("set-item", { id: "wine", definition: { name: "Wine", price: 600, currency: "GBP" } });
    await must("add-items", { order, items: ["wine"] });
    await setCard(9000);
    await tools.open(page, `/staff/orders/${order}`);
    await page.getByText("Balance due: £2.50.").waitFor();
    await must("pay", { order, amount: 100, method: "card" });
    await press(page, "Paid in cash");
    await changed.waitFor();
    await page.getByText("Balance due: £1.50.").waitFor();
    await inspect(page, "counter-amount-changed");
    await press(page, "Paid in cash");
    await page.locator("#ledger").getByText("Payment: £1.50, cash").waitFor();
    await inspect(page, "counter-collected");
    assert.deepEqual(await moneyOf(order),
        ["payment gift-card 2650", "payment gift-card 350", "payment card 100", "payment cash 150"]);
};

exports.more = async (tools) => {
    const { visit, must, show, moneyOf } = desk(tools);
    await show("more", "Medea", 24);
    const { order } = await must("sell", { event: "more", customer: "mo", seats: ["Balcony-A1"], method: "card", name: "Mo" });
    const page = await visit(`/staff/orders/${order}`), dialog = page.getByRole("dialog");
    async function start(change) {
        await press(page, "More …");
        await dialog.getByRole("combobox", { name: "Change" }).selectOption(change);
    }
    async function apply(amounts) {
        await dialog.getByText(amounts, { exact: true }).waitFor();
        await dialog.getByLabel("Reason").fill("The lift was broken");
        await press(dialog, "Apply");
        await dialog.waitFor({ state: "detached" });
    }
    await press(page, "Goodwill refund");
    await dialog.getByLabel("Amount").fill("2,5");
    await dialog.getByText("Refund £2.50", { exact: true }).waitFor();
    await press(dialog, "Apply");
    await dialog.getByText("Enter a reason.").waitFor();
    const release = await delay(page, "**/v1/usher:goodwill");
    await choose(page, "Cash");
    assert.ok(await dialog.getByRole("button", { name: "Apply" }).isDisabled(), "a click before the new amounts would be lost");
    release();
    await inspect(page, "counter-more");
    await apply("Refund £2.50");
    await page.getByText("£24.00", { exact: true }).waitFor();
    assert.deepEqual(await moneyOf(order), ["payment card 2650", "refund cash 250"]);

    await start("waive-fee");
    await dialog.getByRole("combobox", { name: "Fee" }).selectOption("Booking fee");
    await apply("Refund £1.50");
    await start("waive-refund");
    await dialog.getByLabel("Amount").fill("1.50");
    await apply("Nothing to collect or refund.");
    await start("change-type");
    await dialog.getByRole("combobox", { name: "Ticket type" }).selectOption("child");
    await apply("Refund £13.00");
    await start("set-price");
    await dialog.getByLabel("New total").fill("5");
    await apply("Refund £4.50");

    await start("move-free");
    await dialog.getByLabel("Reason").fill("A pillar is in the way");
    await press(dialog, "Choose seats");
    await select(page, "Stalls-A1");
    await page.getByText("The price stays the same.").waitFor();
    await press(page, "Move");
    await heading(page, "Mo");
    const after = await must("order", { order });
    assert.deepEqual([after.seats[0].seat, after.seats[0].type, after.price], ["Stalls-A1", "child", 500]);

    await press(page, "Add tickets");
    await select(page, "Stalls-A2");
    await page.getByRole("combobox", { name: "Ticket type" }).selectOption("child");
    await choose(page, "Card");
    await press(page, "Add to the order");
    await heading(page, "Mo");
    const { seats, balance } = await must("order", { order });
    assert.deepEqual([seats[1].seat, seats[1].type, balance], ["Stalls-A2", "child", 0]);
};

exports.uncancel = async (tools) => {
    const { visit, must, show } = desk(tools);
    await show("uncancel", "Electra", 24);
    const { order } = await must("sell",
        { event: "uncancel", customer: "ula", seats: ["Balcony-A1"], method: "card", name: "Ula" });
    await must("cancel", { order });
    const { order: other } = await must("hold", { event: "uncancel", customer: "vi", seats: ["Balcony-A1"] });
    const page = await visit(`/staff/orders/${order}`), dialog = page.getByRole("dialog");
    await press(page, "Take back the cancellation");
    await page.getByText("is no longer available").waitFor();
    await inspect(page, "counter-uncancel-refused");
    await must("release", { order: other });
    await press(page, "Take back the cancellation");
    await dialog.getByText("booked again for £26.50").waitFor();
    await inspect(page, "counter-uncancel");
    await press(dialog, "Book again");
    await page.getByRole("button", { name: "Cancel 1 seat" }).waitFor();
    await inspect(page, "counter-uncancelled");
    const { status, balance, refund_owed: owed } = await must("order", { order });
    assert.deepEqual([status, balance, owed ?? 0], ["booked", 0, 0]);
};

exports.taxes = async (tools) => {
    const { visit, must, show } = desk(tools);
    await show("taxes", "Antigone", 24);
    async function forged(seat, field, value) {
        const { order } = await must("sell", { event: "taxes", customer: "ty", seats: ["Stalls-A1"], method: "card" });
        await must("forge", { order, seat: `taxes:${seat}`, field, value });
        return order;
    }
    const rate = await forged("Stalls-A2", "rate", 31000), amount = await forged("Stalls-A3", "price", 100);
    const page = await visit(`/staff/orders/${rate}`), dialog = page.getByRole("dialog");
    async function apply(order) {
        await dialog.getByText("The price stays the same.").waitFor();
        await dialog.getByLabel("Reason").fill("Swapped after a change of rate");
        await inspect(page, `counter-tax-${order === rate ? "rate" : "amount"}`);
        const checked = page.waitForResponse(/wrong-taxes/);
        await press(dialog, "Apply");
        await (await checked).finished();
        const { taxes } = await must("bill", { order });
        assert.equal(await page.getByRole("button", { name: "Correct the tax" }).count(), 0);
        return taxes.map((tax) => [tax.percent, tax.amount]);
    }
    await press(page, "Correct the tax");
    await dialog.getByText("This bill has VAT at 31%").waitFor();
    await dialog.getByLabel("Correct rate").fill("190");
    await press(dialog, "Apply");
    await dialog.getByText("Enter a rate above 0").waitFor();
    await dialog.getByLabel("Correct rate").fill("7,5");
    assert.deepEqual(await apply(rate), [[7.5, 279]]);

    await tools.open(page, `/staff/orders/${amount}`);
    await press(page, "Correct the tax");
    await dialog.getByText("VAT on this bill is not 19%").waitFor();
    await apply(amount);
    assert.deepEqual(await must("wrong-taxes", { order: amount }), []);
};

exports.wraps = async (tools) => {
    const { visit, must, show } = desk(tools);
    const fixture = require("node:fs").readFileSync("spec/support/phone_fee.lua", "utf8");
    await must("deploy-policy", { source: fixture.match(/\[\[\n([^]*)\]\]/)[1] });
    await must("install-plugin", { yes: true, source: JSON.stringify({ "plugin.lua": `return plugin { name = "reasons",
        wrappers = { cancel = { options = { why = { { "ill", "other" }, help = "reason" },
            via = { "string", means = "method", help = "paid back by" } },
            run = function(_, req, proceed) return req.why and proceed(req) or deny "choose a reason" end } } }` }) });
    await show("wrapped", "Macbeth", 24);
    const { order } = await must("sell", { event: "wrapped", customer: "pia", seats: ["Stalls-A1"], method: "cash" });
    const page = await visit(`/staff/orders/${order}`), dialog = page.getByRole("dialog");
    await press(page, "Cancel 1 seat");
    await dialog.getByText("Choose a reason").waitFor();
    const suggestions = await dialog.getByLabel("Paid back by").getAttribute("list");
    await dialog.locator(`#${suggestions} option[value=card]`).waitFor({ state: "attached" });
    await dialog.getByLabel("Reason").selectOption("ill");
    await dialog.getByText("Refund £25.00", { exact: true }).waitFor();
    await dialog.getByLabel("The customer has telephoned").press("Space");
    await dialog.getByText("Refund £23.00", { exact: true }).waitFor();
    await inspect(page, "counter-cancel-options");
    await press(dialog, "Cancel 1 seat");
    await page.getByRole("button", { name: "Mark as refunded" }).waitFor();
    assert.equal((await must("order", { order })).refund_owed, 2300);
    await must("change-plugin", { name: "reasons", verb: "remove" });
    await must("rollback-policy", {});
};

exports.terms = async (tools) => {
    const { must, show, visit } = desk(tools);
    await must("deploy-policy", { source: `return policy { price = function() return 2500 end,
        return_fee = require("usher.rules").fee_schedule { cancel = { { to = "-48h", price = 600 } } } }` });
    const dialogs = [];
    for (const [event, hours] of [["early", 100], ["late", 24]]) {
        await show(event, "Macbeth", hours);
        const { order } = await must("sell", { event, customer: "pia", seats: ["Stalls-A1"], method: "cash" });
        const page = await visit(`/staff/orders/${order}`);
        await press(page, "Cancel 1 seat");
        dialogs.push({ order, page, dialog: page.getByRole("dialog") });
    }
    const [early, { order, page, dialog }] = dialogs;
    await early.dialog.getByText("Cancellation fee: £6.00").waitFor();
    await early.dialog.getByText("Refund £19.00", { exact: true }).waitFor();
    await dialog.getByText("The terms no longer allow this").waitFor();
    await dialog.locator("#override").press("Enter");
    await page.getByLabel("Reason").fill("illness");
    await page.keyboard.press("Enter");
    await dialog.getByText("Refund £25.00", { exact: true }).waitFor();
    await press(dialog, "Cancel 1 seat");
    await page.getByRole("button", { name: "Mark as refunded" }).waitFor();
    assert.equal((await must("order", { order })).refund_owed, 2500);
};
