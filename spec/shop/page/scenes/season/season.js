/* A season from its set-up to the month's report. Everything is done on the pages, by people with the roles of real staff. */
"use strict";
const assert = require("node:assert");
const { readFileSync } = require("node:fs");
const { totalShown } = require("../buyer/buying.js");
const { inspect } = require("../../support/inspect.js");
const { Accounts, amountsOf, pounds } = require("./accounts.js");
const { Calendar, TIMEOUT_MS } = require("./people.js");

const ACTIONS_MAX = 60, ONLINE = "Online (Test payments)", PROVIDER = "Test payments";
const PLAN = ["section,row,seat,category",
    ...[..."ABCDEFGHJKLMNP"].map((row, i) => `Stalls,${row},1-22,${i < 3 ? "premium" : "stalls"}`),
    ...[..."ABCD"].map((row) => `Balcony,${row},1-28,balcony`)].join("\n");

/** Saves a picture of a view in $USHER_SCREENSHOTS, if that is set. */
const look = ({ page }, view) => process.env.USHER_SCREENSHOTS
    && page.screenshot({ path: `${process.env.USHER_SCREENSHOTS}/season-${view}.png`, fullPage: true });

/** Returns the texts of the cells of a report's table. */
const rowsOf = ({ page }, name) => page.getByRole("table", { name }).locator("tbody tr:not(.subtotal)")
    .evaluateAll((rows) => rows.map((row) => [...row.cells].map((cell) => cell.textContent)));

/** Repeats a check until it passes, or throws its last error at the deadline. */
async function eventually(check) {
    for (const deadline = Date.now() + TIMEOUT_MS; ;) {
        try {
            return await check();
        } catch (error) {
            if (!(error instanceof assert.AssertionError) || Date.now() > deadline) throw error;
        }
    }
}

// ---- The set-up ----

/** Creates a login on the Team view, and returns its link. */
async function createLogin(person, name, role) {
    await person.fill("Name", name);
    await person.pick(new RegExp(`^${role}`));
    // The form keeps this choice for the next login.
    const kind = "Key For a shared device";
    if (!await person.page.getByRole("radio", { name: kind }).isChecked()) await person.pick(kind);
    await person.press("Create login");
    await person.seesHeading(`The login for ${name} is ready`);
    return person.page.getByLabel("Login link", { exact: true }).inputValue();
}

/** The owner turns on payments and mail, and returns the manager's login link. */
async function prepareVenue(owner) {
    await owner.page.goto("/staff");
    await owner.fill("Username or email address", "owner");
    await owner.fill("Password", "stage door");
    await owner.press("Log in");
    await owner.go("Plugins");
    for (const title of ["Test payments", "Email"]) {
        await owner.press(`Install: ${title}`);
        await owner.confirm("Install");
        await owner.page.getByRole("region", { name: title }).waitFor();
    }
    await owner.go("Team");
    return createLogin(owner, "Maria", "Manager");
}

/** Adds and publishes a production with twelve dates. `fillRest` completes the form. */
async function addProduction(manager, title, first, last, fillRest) {
    await manager.go("Productions");
    await manager.follow("New production");
    await manager.fill("Title", title);
    await manager.fill("First date", first);
    await manager.fill("Last date", last);
    await fillRest();
    await manager.sees("12 dates will be added");
    await manager.sees("420 seats");
    await manager.press("Publish");
    await manager.seesHeading(title);
    await manager.sees("0 of 420 taken");
    await manager.sees("View in the shop");
}

/** Each production plays for three weeks, from Thursday to Sunday. */
async function addProductions(manager) {
    async function fillPrices(...amounts) {
        for (const [i, category] of ["Premium", "Stalls", "Balcony"].entries()) {
            await manager.fill(`Full price, ${category}`, amounts[i]);
        }
    }
    await addProduction(manager, "Hamlet", "2087-03-20", "2087-04-06", async () => {
        for (const day of ["Mon", "Tue", "Wed"]) await manager.click("checkbox", day);
        await manager.upload("Upload a plan", { name: "hall.csv", mimeType: "text/csv", buffer: Buffer.from(PLAN) });
        await manager.choose("Currency", "GBP");
        await fillPrices("45", "32.50", "18");
        await manager.press("Add ticket type");
        await manager.fill("Ticket type", "Child", manager.page.getByRole("group", { name: "Ticket type" }).last());
        await manager.fill("Child, Stalls", "16");
        await manager.press("Add fee");
        await manager.fill("Amount", "1.50");
        await manager.press("Add promotion code");
        await manager.fill("Promotion code", "SPRING");
        await manager.fill("Discount", "10");
    });
    await addProduction(manager, "The Seagull", "2087-04-10", "2087-04-27", async () => {
        await manager.choose("Price list", "Hamlet");
        await manager.sees("Changes to this list apply to: Hamlet."); // The form has loaded the list.
    });
    await addProduction(manager, "Cabaret", "2087-05-01", "2087-05-18", () => fillPrices("59", "41", "24"));
}

/** Sets up the season, checks the number of actions, and returns the staff, who are logged in. */
async function setUp(calendar) {
    const owner = await calendar.person(), manager = await calendar.person();
    await manager.logIn(await prepareVenue(owner));
    await calendar.leave(owner);
    await addProductions(manager);
    await manager.go("Team");
    const links = [await createLogin(manager, "Carl", "Cashier"), await createLogin(manager, "Dora", "Door")];
    const actions = owner.actions + manager.actions;
    console.log(`the set-up took ${actions} actions`);
    assert.ok(actions <= ACTIONS_MAX, `the set-up took ${actions} actions`);

    const cashier = await calendar.person(), door = await calendar.person({ phone: true });
    await cashier.logIn(links[0]);
    await door.logIn(links[1]);
    return { manager: Object.assign(manager, { name: "Maria" }), cashier: Object.assign(cashier, { name: "Carl" }), door };
}

// ---- Selling ----

/** Buys tickets in the shop, and returns their codes. `date` counts the production's upcoming dates from 1. */
async function buyOnline({ calendar, accounts }, sale) {
    const buyer = await calendar.person({ phone: sale.phone }), { page } = buyer, { total } = amountsOf(sale);
    await buyer.open("/");
    await page.getByRole("list", { name: "Productions" }).getByRole("link", { name: sale.title }).click();
    await buyer.seesHeading("Choose a date");
    await page.locator("a.event").nth(sale.date - 1).click();
    for (const seat of sale.seats) {
        const [, section, row, number] = /^(\w+)-(\D)(\d+)$/.exec(seat), name = `Row ${row}, seat ${number}`;
        await page.locator(`[role=gridcell][aria-label^="${name}, ${section},"]`).press("Enter");
        await page.getByRole("region", { name: "Your seats" }).getByText(name).waitFor();
    }
    if (sale.code) {
        await page.getByText("Have a code?").click();
        await buyer.fill("Code", sale.code);
        await buyer.press("Apply");
        await buyer.sees("has been applied");
    }
    await totalShown(page);
    await buyer.press("Continue");
    await page.getByRole("textbox", { name: "Name" }).fill(sale.name);
    await page.getByRole("textbox", { name: "Email" }).fill(`${sale.name.split(" ")[0].toLowerCase()}@example.org`);
    await page.getByRole("checkbox").check();
    await buyer.press(`Pay ${pounds(total)}`);
    await buyer.press(`Pay ${(total / 100).toFixed(2)} GBP`);
    await buyer.sees("Your booking is confirmed.");
    const codes = await page.locator(".ticket-code .order-id").allTextContents();
    await calendar.leave(buyer);
    accounts.book(sale);
    accounts.pay(ONLINE, PROVIDER, total);
    return codes;
}

const selectSeat = ({ page }, seat) => page.locator(`[role=gridcell][aria-label^="${seat.replace("-", " ")},"]`).click();

/** Opens the counter of a date, and selects the seats of a sale for its customer. */
async function startSale(clerk, { title, date, seats, child, name }) {
    await clerk.go("Events");
    await clerk.fill("Find an event by its title", title);
    await clerk.page.locator(".show", { hasNotText: title }).first().waitFor({ state: "detached" });
    await clerk.page.getByRole("link", { name: title }).nth(date - 1).click();
    for (const seat of seats) await selectSeat(clerk, seat);
    if (child) await clerk.choose(`Ticket type for ${child.replace("-", " ")}`, "child");
    await clerk.fill("Name", name);
}

/** Sells tickets at the counter. `method` is "Cash", "Card" or "No charge". */
async function sell({ accounts }, clerk, method, sale) {
    const { tickets, total } = amountsOf(sale);
    await startSale(clerk, sale);
    await clerk.pick(method);
    await clerk.press(method === "No charge" ? `Give away ${tickets} tickets` : `Sell ${tickets} for ${pounds(total)}`);
    await clerk.seesHeading(sale.name);
    accounts.book({ ...sale, isFree: method === "No charge" });
    if (method !== "No charge") accounts.pay(clerk.name, method, total);
}

/** Reserves seats for a caller until the usual deadline. A reservation is not a sale yet. */
async function reserve(clerk, sale) {
    await startSale(clerk, sale);
    await clerk.pick("Reserve");
    await clerk.fill("Phone", "020 7946 0000");
    await clerk.press(`Reserve ${sale.seats.length} seats`);
    await clerk.seesHeading(sale.name);
}

/** Finds a customer's only order by name, and opens it at the counter. */
async function openOrder(clerk, { name, title }) {
    await clerk.go("Customers");
    await clerk.page.getByRole("searchbox").fill(name);
    await clerk.press("Search");
    await clerk.page.getByRole("row", { name }).getByRole("link", { name: title }).click();
    await clerk.seesHeading(name);
}

/** Exchanges an order to better seats at the next date, and collects the difference in cash. */
async function exchange({ accounts }, clerk, sale, seats) {
    const after = { ...sale, seats }, difference = amountsOf(after).total - amountsOf(sale).total;
    await openOrder(clerk, sale);
    await clerk.press("Change date");
    await clerk.page.locator(".dates a").first().click();
    await clerk.sees("The price stays the same.");
    for (const seat of seats) await selectSeat(clerk, seat);
    await clerk.sees(`Collect ${pounds(difference)}`);
    await clerk.pick("Cash");
    await clerk.press("Exchange");
    await clerk.seesHeading(sale.name);
    accounts.book(sale, -1);
    accounts.book(after);
    accounts.pay(clerk.name, "Cash", difference);
}

/** Cancels Hamlet's third night. The provider refunds the online order, and the cashier pays back the cash. */
async function cancelNight({ accounts, calendar }, { manager, cashier }, online, inCash) {
    await manager.go("Productions");
    await manager.follow("Hamlet");
    await manager.press("Change Sat, 22 Mar 2087, 19:30");
    await manager.press("Cancel this date");
    await manager.page.getByText("other dates stay valid. Buyers with an email address are notified.").waitFor();
    await manager.confirm("Cancel this date");
    await manager.sees("The cancellation affected 2 orders. Any refunds that you still owe");
    await calendar.advanceTo("2087-03-20T11:00+00:00"); // Online refunds wait until the cancellation cannot be undone.
    await eventually(async () => {
        await cashier.go("Reports");
        await cashier.follow("Refunds");
        await cashier.seesHeading("Refunds owed");
        assert.deepEqual((await rowsOf(cashier, "Refunds owed")).map(([name, , owed]) => [name, owed]),
            [[inCash.name, pounds(amountsOf(inCash).total)]]);
    });
    await inspect(cashier.page, "season-refunds");
    await cashier.page.getByRole("link", { name: inCash.name }).press("Enter");
    await cashier.sees("22 Mar, 19:30 · cancelled");
    await cashier.press("Mark as refunded");
    await cashier.sees(`Refund: ${pounds(amountsOf(inCash).total)}`);
    for (const [sale, clerk, method] of [[online, ONLINE, PROVIDER], [inCash, cashier.name, "Cash"]]) {
        accounts.book(sale, -1);
        accounts.pay(clerk, method, -amountsOf(sale).total);
    }
}

/** Admits an online buyer's tickets once, and a caller after the counter has collected the payment. */
async function openDoors({ accounts }, { cashier, door }, codes, reservation) {
    async function lookUp(text) {
        await door.fill("Ticket, seat or name", text);
        await door.press("Check in");
    }
    const { tickets, total } = amountsOf(reservation);
    await door.open("/staff");
    assert.deepEqual(await door.page.locator("nav a").allTextContents(), ["Door"]);
    await door.press("Start check-in");
    await door.sees("Stop check-in");
    for (const [i, code] of codes.entries()) {
        await door.open(`/t/${code}`); // The link in the ticket's QR code.
        await door.seesHeading("Admit 1");
        await door.sees(`${i + 1} of `);
    }
    await lookUp(codes[0]);
    await door.seesHeading("Already checked in");
    await door.sees(/^Stalls B10 was admitted at 18:\d\d\.$/);
    await lookUp(reservation.name);
    await door.page.getByRole("link", { name: reservation.name }).click();
    await door.seesHeading(`Collect ${pounds(total)}`);
    await door.sees("Send the customer to the box office.");
    await look(door, "door-collect");

    await openOrder(cashier, reservation);
    await cashier.press("Paid by card");
    await cashier.sees(`Paid: ${pounds(total)}.`);
    accounts.book(reservation);
    accounts.pay(cashier.name, "Card", total);
    await lookUp(reservation.name);
    await door.page.getByRole("link", { name: reservation.name }).click();
    await door.seesHeading(`Admit ${tickets}`);
    await look(door, "door-admit");
}

// ---- The reports ----

/** Compares the till report of the current day with the accounts. */
async function checkTill({ accounts }, clerk) {
    await clerk.go("Reports");
    assert.deepEqual((await rowsOf(clerk, "Till report")).sort(), accounts.till(accounts.day).sort());
}

/** Compares the sales report of March, on the page and as a CSV file, with the accounts. */
async function checkMonth({ accounts }, manager, comps) {
    const { page } = manager, { all, productions } = accounts.sales("2087-03");
    await manager.go("Reports");
    await manager.follow("Sales");
    await manager.fill("From", "2087-03-01");
    await manager.fill("To", "2087-03-31");
    await eventually(async () => {
        assert.deepEqual((await rowsOf(manager, "Sales report")).sort(),
            productions.map(([title, tickets, ...amounts]) => [title, String(tickets), ...amounts.map(pounds)]).sort());
        assert.deepEqual(await page.getByRole("definition").allTextContents(),
            [pounds(all[3]), String(all[0]), pounds(all[1]), pounds(all[2])]);
    });
    await manager.page.locator("#free-tickets").getByText(pounds(amountsOf(comps).prices)).waitFor();
    await look(manager, "sales");
    const [download] = await Promise.all([page.waitForEvent("download"), manager.press("Download CSV")]);
    const lines = readFileSync(await download.path(), "utf8").trim().replaceAll('"', "").split("\r\n").slice(1);
    const totals = lines.map((line) => line.split(",").slice(0, -12).join()); // Without the net and gross columns.
    assert.deepEqual(totals.sort(), productions.map(([title, tickets, ...amounts]) =>
        [title, "GBP", tickets, ...amounts.map((pence) => pence / 100)].join()).sort());
    console.log(`March: ${all[0]} tickets for ${pounds(all[3])}`);
}

exports.play = async ({ buyer }) => {
    const calendar = new Calendar(buyer), accounts = new Accounts(), venue = { calendar, accounts };
    /** Moves to a time that is given with the venue's offset from UTC. */
    function advanceTo(time) {
        accounts.day = time.slice(0, 10);
        return calendar.advanceTo(time);
    }
    const hamlet = (date, name, seats, more) => ({ title: "Hamlet", date, name, seats, ...more });

    await advanceTo("2087-02-28T10:00+00:00");
    const staff = await setUp(calendar), { manager, cashier } = staff;
    const codes = await buyOnline(venue, hamlet(1, "Ann Lee", ["Stalls-B10", "Stalls-B11"], { code: "spring" }));

    await advanceTo("2087-03-03T11:00+00:00");
    await cashier.logIn();
    const online = hamlet(3, "Dev Patel", ["Stalls-F5", "Stalls-F6"], { phone: true });
    const inCash = hamlet(3, "Inés Muñoz", ["Balcony-A1", "Balcony-A2", "Balcony-A3"]);
    const exchanged = hamlet(1, "Ed Park", ["Balcony-B7", "Balcony-B8"]);
    await buyOnline(venue, online);
    await sell(venue, cashier, "Cash", inCash);
    await sell(venue, cashier, "Card", exchanged);
    await checkTill(venue, cashier);

    await advanceTo("2087-03-20T10:00+00:00");
    for (const person of Object.values(staff)) await person.logIn();
    const reservation = hamlet(1, "Pat O’Brien", ["Stalls-H1", "Stalls-H2", "Stalls-H3"]);
    const comps = hamlet(1, "The Evening Post", ["Stalls-C11", "Stalls-C12"]);
    await buyOnline(venue, { title: "The Seagull", date: 2, name: "Bo Chen", seats: ["Stalls-D9"], code: "SPRING" });
    await sell(venue, cashier, "Cash", hamlet(1, "Jo Weiß", ["Stalls-E1", "Stalls-E2"], { child: "Stalls-E2" }));
    await sell(venue, cashier, "Card", { title: "Cabaret", date: 12, name: "Sam Roy", seats: ["Stalls-A1", "Balcony-D28"] });
    await sell(venue, manager, "No charge", comps);
    await reserve(cashier, reservation);
    await exchange(venue, cashier, exchanged, ["Stalls-G7", "Stalls-G8"]);
    await cancelNight(venue, staff, online, inCash);

    await advanceTo("2087-03-20T18:30+00:00");
    await openDoors(venue, staff, codes, reservation);
    await checkTill(venue, cashier);
    await look(cashier, "till");
    console.log(`the till of the first night: ${accounts.till(accounts.day).at(-1).at(-1)}`);

    // The clocks have changed. This sale belongs to April, although it is still March in UTC.
    await advanceTo("2087-04-01T00:05+01:00");
    for (const person of [cashier, manager]) await person.logIn();
    await sell(venue, cashier, "Cash", { title: "Cabaret", date: 1, name: "Kim Late", seats: ["Stalls-P22"] });
    await checkTill(venue, cashier);
    await checkMonth(venue, manager, comps);
};
