/* Browser scenes of the view that imports lists. */
"use strict";
const assert = require("node:assert/strict");
const { inspect } = require("../../support/inspect.js");
const box = require("./box.js");

const FILE = "Old codes\nKupon;Wert;Stand;Notiz\nOLD-1;5,00;active;<img src=x>\nOLD-2;7,50;gone;\nOLD-3;7,50;active;\n";

exports.corrects = async (/** @type {any} */ tools) => {
    const { visit, command } = box(tools);
    await command("set-price-list", { id: "imports", definition: { currency: "EUR", prices: { default: "10" } } });
    const page = await visit("/staff/import");
    const upload = (/** @type {string} */ text) => page.getByLabel("File (CSV")
        .setInputFiles({ name: "codes.csv", mimeType: "text/csv", buffer: Buffer.from(text) });
    const answer = async (/** @type {() => Promise<unknown>} */ action) => {
        await Promise.all([page.waitForResponse("**/v1/usher:import"), action()]);
        await page.locator("#reading:not([aria-busy])").waitFor();
    };
    await page.getByLabel("Kind of list").selectOption("codes");
    await upload(FILE);
    await page.getByText("Line 1: Old codes").waitFor();
    await page.getByText("Rows with a value: 1 of 3").waitFor();
    assert.equal(await page.getByRole("button", { name: "Compare and import" }).count(), 0);
    await answer(() => page.getByLabel("Read as: Kupon").selectOption("code"));
    await answer(() => page.getByLabel("Read as: Stand").selectOption("status"));
    await page.getByText("What does “gone” mean").waitFor();
    await inspect(page, "import");
    assert.equal(await page.locator("img[src=x]").count(), 0);
    await answer(() => page.getByLabel("Status: gone").selectOption("ended"));
    await answer(() => page.getByLabel("Kind of code").selectOption("voucher"));
    for (const [id, value] of [["list", "Old"], ["currency", "EUR"]]) {
        await page.locator(`#import-set-${id}`).fill(value);
        await answer(() => page.keyboard.press("Tab"));
    }
    await page.getByText("Empty (line 4, OLD-2)").waitFor();
    await answer(() => page.getByRole("button", { name: "Set aside this column" }).click());
    await page.getByText("With the code OLD-3, a ticket of €40.00 costs €32.50.").waitFor();
    assert.equal(await page.locator("img[src=x]").count(), 0);
    await page.getByLabel("Name of this source").fill("Old shop");
    await page.getByRole("button", { name: "Save the choices" }).click();
    await page.getByText("Saved for the next file.").waitFor();
    assert.deepEqual(await command("codes", { list: "Old" }), []);
    await page.getByRole("button", { name: "Import anyway" }).click();
    await page.getByText("The file has been imported.").waitFor();

    await upload(FILE.replaceAll("OLD", "NEW"));
    await page.getByRole("button", { name: "Import anyway" }).click();
    await page.getByText("The file has been imported.").waitFor();
    assert.deepEqual((await command("codes", { list: "Old" })).map((/** @type {any} */ one) => [one.code, one.amount]),
        [["NEW-1", 500], ["NEW-3", 750], ["OLD-1", 500], ["OLD-3", 750]]);
    const german = await visit("/staff/import/codes", { locale: "de-DE" });
    await german.locator("input[type=file]")
        .setInputFiles({ name: "a.pdf", mimeType: "text/csv", buffer: Buffer.from("%PDF-1.7") });
    await german.getByText("Die Datei ist ein PDF.").waitFor();
    await command("remove-price-list", { id: "imports" });
};
exports.corrects.title = "correct the reading of a list, import it, and use the saved choices for the next one";

const EXTRAS = { "Street": "High Street 1", "City": "Leeds", "Postcode": "LS1 4AB", "Country": "United Kingdom",
    "Company": "Acme Ltd", "Newsletter": "yes", "Sales channel": "Web", "Language": "English", "Notes": "Aisle, please",
    "Delivery method": "Print at home" };

/** Returns a clean export of 20 columns with three tickets for 75.00. @param {string} event @param {string} row */
const wideExport = (event, row) => [
    ["Order", "Event", "Row", "Seat", "Price", "Barcode", "Status", "Name", "Email", "Phone", ...Object.keys(EXTRAS)],
    ...["Ann Lee", "Bob Ray", "Cy Young"].map((name, i) => [`${row}7${i}`, event, row, i + 1, `${20 + 5 * i}.00`,
        `${row}K${(i + 3) * 7919}QX${(i + 5) * 104729}`, "paid", name, `buyer${i}@example.org`, `0113 496000${i}`,
        ...Object.values(EXTRAS)])].map((cells) => cells.map((cell) => `"${cell}"`).join(",")).join("\n");

exports.reviews = async (/** @type {any} */ tools) => {
    const { visit, command, show } = box(tools), event = await show("Wide", 48);
    const booked = async () => (await command("event", { event })).counts.booked;
    let page = await visit("/staff/import"), actions = 0;
    const act = async (/** @type {Promise<unknown>} */ action) => {
        await action;
        actions++;
    };
    const upload = (/** @type {string} */ text) => page.locator("input[type=file]")
        .setInputFiles({ name: "orders.csv", mimeType: "text/csv", buffer: Buffer.from(text) });
    const button = (/** @type {string} */ name) => page.getByRole("button", { name });

    // Version 0.5.0 took three actions each time: the kind, the file and the button.
    await act(page.getByLabel("Kind of list").selectOption("bookings"));
    await act(upload(wideExport(event, "A")));
    await page.getByText("Aisle, please (line 2, A70)").waitFor();
    assert.equal(await button("Import anyway").count(), 0);
    await inspect(page, "import-aside");
    await act(button("Set aside these 10 columns").press("Enter"));
    await page.getByLabel("how many?").waitFor();
    assert.match(await page.locator(":focus").innerText(), /The largest\. Line 4: .*Cy Young\) is fully paid, with €30\.00/);
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter"); // This mistake and the next are not counted.
    await page.getByText("Enter the old system’s figure").first().waitFor();
    await act(page.keyboard.type("3"));
    await page.keyboard.press("Tab");
    await page.keyboard.type("0.75\n");
    await page.getByText("sum is 0.75 EUR, but Usher's is 75.00 EUR").waitFor();
    await inspect(page, "import-totals");
    assert.equal(await booked(), 0);
    await act(page.getByLabel("Their sum in EUR").fill("75"));
    await act(page.getByLabel("Name of this source").fill("Wide"));
    await act(page.keyboard.press("Enter"));
    await page.getByRole("option", { name: "Bookings, from “Wide”" }).waitFor({ state: "attached" });
    assert.deepEqual([actions, await booked()], [7, 3]);

    [page, actions] = [await visit("/staff/import"), 0];
    await act(page.getByLabel("Kind of list").selectOption({ label: "Bookings, from “Wide”" }));
    await act(upload(wideExport(event, "B")));
    await button("Import anyway").click(); // This mistake is not counted.
    await page.getByText("Confirm this first.").waitFor();
    await page.getByText(/not in this file: order .*A70, Ann Lee/).waitFor();
    await inspect(page, "import-earlier");
    await act(page.keyboard.press("Space"));
    await act(button("Import anyway").click());
    await page.getByText("The file has been imported.").waitFor();
    assert.deepEqual([actions, await booked()], [4, 6]);

    page = await visit("/staff/import", { locale: "de-DE" });
    await page.locator("#import-kind").selectOption("bookings:Wide");
    await upload(wideExport(event, "C").replace("Language", "Door to use"));
    await button("Diese Spalte weglassen").click();
    await page.getByLabel("Wie viele?").fill("4");
    await page.getByLabel("Das ist richtig").check();
    await button("Meine Angaben vergleichen").click();
    await page.getByText("Das alte System zählt 4, Usher aber 3.").waitFor();
    await page.getByText("ist mit 30,00 € voll bezahlt").waitFor();
    await command("undo-import", { kind: "bookings", write: true });
};
exports.reviews.title = "set columns aside, read the consequences, and compare the totals, in few actions";

exports.calculates = async (/** @type {any} */ tools) => {
    const { visit, command, show } = box(tools), event = await show("Moved", 48), page = await visit("/staff/import");
    const upload = (/** @type {string} */ row) => page.locator("input[type=file]").setInputFiles({ name: `${row}.csv`,
        mimeType: "text/csv", buffer: Buffer.from(`Order,Event,Row,Seat,Price,Moved to,Loaded\n${row}1,${event},${row},1,20.00,`
            + `${row}4,2020-11-14\n${row}2,${event},${row},2,10.00,,2020-11-21\n${row}3,${event},${row},3,10.00,,\n`) });
    const answer = async (/** @type {() => Promise<unknown>} */ action) => {
        await Promise.all([page.waitForResponse("**/v1/usher:import"), action()]);
        await page.locator("#reading:not([aria-busy])").waitFor();
    };
    const choose = (/** @type {string} */ name, /** @type {string} */ value) =>
        page.locator(`#import-${name}`).selectOption(value);
    await page.getByLabel("Kind of list").selectOption("bookings");
    await upload("A");
    await answer(() => page.getByLabel("Read as: Loaded").selectOption("status"));
    await answer(() => page.getByLabel("Any other value in “Loaded”").selectOption("valid"));
    await answer(() => page.getByLabel("Empty cells in “Loaded”").selectOption("unpaid"));
    await answer(() => page.getByLabel("Read as: Moved to").selectOption("seats"));
    await page.getByText("'Moved to' does not count in line 2").waitFor();
    await choose("calculation-field", "seats");
    await choose("calculation-operand", "6");
    await answer(() => page.getByRole("button", { name: "Apply the calculation" }).press("Enter"));
    await choose("calculation-field", "price");
    await choose("calculation-operation", "times");
    await page.getByLabel("The number").press("Enter");
    await page.getByText("Enter a number in digits.").waitFor();
    await answer(() => page.keyboard.type("1,1\n"));
    await page.getByText("A4 (22.00)").waitFor();
    await inspect(page, "import-calculations");
    await answer(() => page.getByRole("button", { name: "Remove: Price" }).press("Enter"));
    await page.getByText("A4 (20.00)").waitFor();
    await page.getByLabel("Name of this source").fill("Moved");
    await page.getByRole("button", { name: "Import anyway" }).click();
    await page.getByRole("option", { name: "Bookings, from “Moved”" }).waitFor({ state: "attached" });

    await upload("B");
    await page.getByText("B4 (20.00)").waitFor();
    await page.getByText("2 · €30.00").waitFor();
    await command("undo-import", { kind: "bookings", write: true });
};
exports.calculates.title = "work out a seat and a price, give the other cells of a status a meaning, and save that";

exports.mails = async (/** @type {any} */ tools) => {
    const { visit, command, show } = box(tools), event = await show("Tosca", 48);
    await command("import", { kind: "bookings", write: true, set: [`event=${event}`],
        file: "Order,Seat,Price,Email\n1,A1,9.00,ann@example.org\n2,A2,9.00,bob@example.org\n3,A3,9.00,\n" });
    const page = await visit(`/staff/events/${event}/mail`), name = "Mail new tickets for 2 orders";
    await page.getByRole("button", { name }).click();
    await page.getByRole("dialog").getByRole("button", { name }).click();
    await page.getByText("2 mails are on their way.").waitFor();
    await inspect(page, "mail-imported");
};
