/* Browser scenes for the basket at the counter. A ticket costs €12, a concession €8 and a child's ticket €5. */
"use strict";
const assert = require("node:assert/strict");
const { inspect } = require("../../support/inspect.js");

const LAPTOP = { width: 1366, height: 650 };

const button = (page, name) => page.getByRole("button", { name, exact: true });

/** Returns why a person could not use an element without scrolling, or "". This runs in the browser. */
function obstacle(element) {
    const { left, top, right, bottom } = element.getBoundingClientRect(), middle = (left + right) / 2;
    if (left < 0 || top < 0 || right > innerWidth || bottom > innerHeight) return "it is off the screen";
    const isSeen = (y) => element.parentElement.contains(document.elementFromPoint(middle, y));
    if (!isSeen(top + 2) || !isSeen(bottom - 2)) return "it is covered or cut off";
    return [...document.querySelectorAll("*")].some((one) => one.scrollTop > 0) ? "something has scrolled" : "";
}

/** A cashier who uses only what is on the screen. Each click, key press and filled field is one action. */
function cashierAt(page) {
    const cashier = { actions: 0,
        async sees(target) {
            await target.waitFor();
            assert.equal(await target.evaluate(obstacle), "", String(target));
        },
        async click(target) {
            await cashier.sees(target);
            await target.click();
            cashier.actions++;
        },
        /** A field that lacks the focus needs a click first. */
        async type(label, text) {
            const field = page.getByLabel(label, { exact: true });
            await cashier.sees(field);
            if (!await field.evaluate((one) => one === document.activeElement)) await cashier.click(field);
            await page.keyboard.type(text);
            cashier.actions++;
        },
        /** One click opens a menu, and another chooses. */
        async choose(menu, value) {
            await cashier.sees(menu);
            await menu.selectOption(value);
            cashier.actions += 2;
        },
        async key(name) {
            await cashier.click(button(page, name));
            await page.locator("#sell:focus, .chosen input:focus").waitFor();
        },
        pay: (method) => cashier.click(page.getByRole("radio", { name: method })),
        /** Completes the sale, all of which must be in view, and waits until it has been printed. */
        async sell(label) {
            await button(page, label).waitFor();
            assert.deepEqual(await page.evaluate(() => [document.documentElement, document.querySelector(".panel")]
                .map((one) => one.scrollHeight > one.clientHeight)), [false, false], `"${label}" needs scrolling`);
            const before = await page.evaluate("printed.length");
            await cashier.click(button(page, label));
            await page.locator(".badge.booked").waitFor();
            await page.waitForFunction((count) => window.printed.length > count, before);
        },
    };
    return cashier;
}

/** Records what each printout has, instead of printing. This runs in the browser. */
function fakePrinter() {
    window.printed = [];
    window.print = () => {
        const texts = (selector) => [...document.querySelectorAll(`.printout ${selector}`)].map((one) => one.textContent);
        const codes = [...document.querySelectorAll(".printout figure img")].filter((one) => one.naturalWidth > 0);
        window.printed.push({ codes: codes.length, cards: texts(".gift-card .id"), total: texts(".total td")[0] });
    };
}

async function picture(page, name) {
    if (process.env.USHER_SCREENSHOTS) await page.screenshot({ path: `${process.env.USHER_SCREENSHOTS}/${name}.png` });
}

exports.queue = async ({ buyer, open, command }) => {
    const { key } = await command("key", { action: "create", name: "cara", staff_role: "cashier" });
    await command("set-code", { code: "OLD-CARD-10", kind: "gift-card", amount: 1000 });
    const page = await buyer({ viewport: LAPTOP, extraHTTPHeaders: { Authorization: `Bearer ${key}` } });
    await page.addInitScript(fakePrinter);
    await open(page, "/staff/events/film");
    const cara = cashierAt(page);

    await cara.key("2"); // A plain sale, for which she turns the printer on and works out the change.
    await cara.click(page.getByLabel("Print after each sale"));
    await cara.type("Cash given", "50");
    await cara.sees(page.getByText("Change: €26.00"));
    await picture(page, "basket-change");
    await cara.sell("Sell 2 for €24.00");
    await cara.sees(page.locator(".panel").getByText("Change: €26.00"));
    await picture(page, "basket-sold");

    await cara.key("4"); // Another plain sale.
    await cara.sell("Sell 4 for €48.00");

    await cara.key("1");
    await cara.choose(page.getByLabel("Ticket type for"), "concession");
    await cara.sell("Sell 1 for €8.00");

    await cara.key("1");
    await cara.pay("No charge");
    await cara.sell("Give away 1 ticket");

    await cara.key("2");
    await cara.key("Popcorn €4.50");
    await cara.sell("Sell for €28.50");

    await cara.key("Popcorn €4.50");
    await cara.sell("Sell for €4.50");

    await cara.key("Gift card");
    await cara.type("Amount (EUR)", "25");
    await cara.sell("Sell for €25.00");

    await cara.key("Membership €30.00");
    await cara.type("New member’s email address", "noa@example.org");
    await cara.sell("Sell for €30.00");

    await cara.key("2");
    await cara.key("Member’s discount");
    await cara.type("Member’s address or number", "mia@example.org");
    await button(page, "Sell for €21.60").waitFor();
    await picture(page, "basket-discount");
    await cara.sell("Sell for €21.60");

    await cara.key("2"); // A gift card pays for a part, and a bank card for the rest.
    await cara.click(page.getByText("Voucher or promo code"));
    await page.locator("#code:focus").waitFor();
    await cara.type("Code", "OLD-CARD-10");
    await cara.sees(page.getByText("The gift card pays €10.00."));
    await cara.sees(button(page, "Sell 2 for €14.00").getByText("Cash"));
    await cara.pay("Card");
    await cara.sees(button(page, "Sell 2 for €14.00").getByText("Card"));
    await picture(page, "basket-card");
    await cara.sell("Sell 2 for €14.00");

    console.log(`a queue of ten took ${cara.actions} actions`);
    assert.ok(cara.actions <= 35, `${cara.actions} actions`);
    const orders = await command("orders", {}), taken = {};
    for (const { order } of orders) {
        for (const { kind, user, method, amount } of await command("ledger", { order })) {
            const how = `${kind} ${method}`;
            if (kind !== "sale" && user?.endsWith("cara")) taken[how] = (taken[how] ?? 0) + amount;
        }
    }
    const cash = 2400 + 4800 + 800 + 2850 + 450 + 2500 + 3000 + 2160;
    assert.deepEqual(taken, { "payment cash": cash, "payment gift-card": 1000, "payment card": 1400 });
    assert.deepEqual(orders.filter((one) => one.status !== "booked" || one.balance !== 0), []);

    const printed = await page.evaluate("printed"), bought = orders.find((one) => one.items?.[0].gift_card);
    assert.deepEqual(printed.map(({ codes, total }) => `${codes} ${total ?? "no receipt"}`), ["2 €24.00", "4 €48.00",
        "1 €8.00", "1 no receipt", "2 €28.50", "0 €4.50", "1 €25.00", "0 €30.00", "2 €21.60", "2 €24.00"]);
    assert.deepEqual(printed.flatMap(({ cards }) => cards), [(await command("gift-cards", { order: bought.order }))[0].code]);
    await page.emulateMedia({ media: "print" });
    assert.ok(await page.locator(".paper-receipt").isVisible() && await page.locator(".desk").isHidden());
    await picture(page, "basket-printed");
    await page.emulateMedia({ media: "screen" });

    await open(page, "/staff/reports/till");
    await page.getByText(`€${(cash / 100).toFixed(2)}`).first().waitFor();
};

exports.standing = async ({ buyer, open, command }) => {
    const page = await buyer({ viewport: LAPTOP });
    await open(page, "/staff/events/fair");
    assert.equal(await page.getByRole("grid").count(), 0, "there is no map");
    for (const name of ["Full price €12.00", "Full price €12.00", "child €5.00", "Gift card"]) {
        await button(page, name).press("Enter");
    }
    await page.keyboard.type("10");
    await page.getByLabel("Number of tickets for Field: child").fill("3");
    await page.keyboard.press("Tab");
    await page.getByLabel("Number of tickets for Field: concession").and(page.locator(":focus")).waitFor();
    await page.getByLabel("Cash given").fill("40");
    await button(page, "Sell for €49.00").press("Enter");
    await page.getByText("That is €9.00 too little.").waitFor();
    await picture(page, "basket-standing");
    await inspect(page, "basket");

    await page.route("**/v1/usher:sell", async (route) => { // The sale is made, but no response arrives.
        if (route.request().postDataJSON().dry_run) return route.fallback();
        await route.fetch();
        return route.abort();
    });
    await page.getByLabel("Cash given").fill("50");
    await page.keyboard.press("Enter");
    await button(page, "Sell for €49.00").and(page.locator(":focus")).press("Enter");
    await page.locator(".panel").getByRole("alert").waitFor({ timeout: 120000 });
    await page.unroute("**/v1/usher:sell");
    await button(page, "Sell for €49.00").and(page.locator(":enabled")).press("Enter");
    await page.locator(".panel .note").getByText("Change: €1.00").waitFor();
    assert.deepEqual((await command("orders", { event: "fair" })).map(({ seats, paid }) =>
        [seats.map(({ count, type }) => [count, type]), paid]), [[[[2, undefined], [3, "child"]], 4900]]);
};

/** One ticket is left for €9, instead of €12. */
exports.earlyBird = async ({ buyer, open }) => {
    const page = await buyer({ viewport: LAPTOP });
    await open(page, "/staff/events/play-1");
    await page.keyboard.press("2"); // A digit finds the best seats.
    await button(page, "Sell 2 for €21.00").and(page.locator(":focus")).waitFor();
    await page.keyboard.press("Enter");
    await page.getByText("Paid: €21.00.").waitFor();
};

/** A basket waits while the cashier is at another event, loses a seat that is taken meanwhile, and ends with its sale. */
exports.kept = async ({ buyer, open, command }) => {
    const page = await buyer({ viewport: LAPTOP });
    async function visit(title) {
        await button(page, "Menu").click();
        await page.getByRole("link", { name: "Events", exact: true }).click();
        await page.getByRole("link", { name: title }).first().click();
        await page.locator(".desk").getByRole("heading", { name: title }).waitFor();
    }
    await open(page, "/staff/events/film");
    for (const label of ["AA2", "AA3"]) await page.getByRole("gridcell", { name: new RegExp(`^${label},`) }).click();
    await button(page, "Popcorn €4.50").click();
    await page.locator(".sale").getByLabel("Name", { exact: true }).fill("Ida");
    await visit("Fern Festival");
    assert.equal(await page.locator(".sale").count(), 0);
    await command("hold", { event: "film", customer: "quick", seats: ["AA3"] });
    await visit("The Third Man");
    await page.locator(".panel").getByRole("status").getByText("AA3").waitFor();
    assert.equal(await page.locator(".sale").getByLabel("Name", { exact: true }).inputValue(), "Ida");
    await button(page, "Sell for €16.50").click();
    await page.locator(".badge.booked").waitFor();
    await visit("The Third Man");
    await page.locator("#find").waitFor();
    assert.equal(await page.locator(".panel .note").count(), 0);
};

exports.onAccount = async ({ buyer, open, command }) => {
    const { order } = await command("reserve", { event: "film", customer: "school", seats: ["AA1"], name: "Hill School",
        email: "office@school.example", until: Date.now() + 3600000 });
    const page = await buyer();
    await open(page, `/staff/orders/${order}`);
    await button(page, "Billing address").click();
    for (const [name, text] of Object.entries({ name: "Hill School", street: "Hill 1", postcode: "20095", city: "Hamburg" })) {
        await page.locator(`.plugin-view [name=${name}]`).fill(text);
    }
    await page.getByLabel("Buy on account").check();
    await button(page, "Save").click();
    await page.locator(".badge.booked").waitFor();
    assert.match(await page.locator(".panel .note").first().textContent(), /^\w+\. €12\.00 is on account\. Collect nothing\.$/);
};
