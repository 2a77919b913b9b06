/* Browser scenes for a door that has only a phone. */
"use strict";
const assert = require("node:assert");
const box = require("../staff/box.js");
const { middayZone } = require("../../support/clock.js");
const { inspect } = require("../../support/inspect.js");
const { wifi } = require("../../support/wifi.js");
const { book } = require("./audience.js");
const { barcode, installLens, ticketPicture } = require("./lens.js");

const READY = "Ready to work without a network.", DECODER = /\/(camera|decoder\w*|zxing)\.(js|wasm)/;
/** How many of Usher's tickets the camera scans, and how many imported ones. The default has each symbology twice. */
const TICKETS = Number(process.env.USHER_CAMERA_TICKETS ?? 18);
const click = (page, name) => page.getByRole("button", { name, exact: true }).click();
const heading = (page, name) => page.getByRole("heading", { name, exact: true }).waitFor();
const present = (page, pictures) => page.evaluate((urls) => window.lens.present(urls), pictures);
const admitted = async ({ command }, event) => (await command("event-totals", { event })).admitted;

/** @param {string} digits Twelve of them. */
const withCheckDigit = (digits) => digits + (10 - [...digits].reduce((sum, one, i) => sum + one * (i % 2 ? 3 : 1), 0) % 10) % 10;
/** The symbologies, each with the barcode of a number. */
const KINDS = Object.entries({ CODE128: (n) => `Tk-${n}`, CODE39: (n) => n, CODE93: (n) => `TK${n}`,
    EANX: (n) => withCheckDigit(`400638${n}`),
    C25INTER: (n) => `0077${n}`, PDF417: (n) => `PDF-${n}`, AZTEC: (n) => `az${n}`, DATAMATRIX: (n) => `DM/${n}`,
    QRCODE: (n) => `https://old.example/e/${n}` });

/** Sells seats in row A, imports seats in row B with numbers from `first` on, and returns the picture of each ticket.
 * The numbers are fixed, because the decoder's results depend on them. It finds a second, wrong code in Tk-204748 and in
 * Tk-212948. */
async function fullHouse(tools, event, first) {
    const { codes } = await book(tools, event, `A1..A${TICKETS}`);
    const own = await Promise.all(codes.map(async (code, i) => [`A${i + 1}`, await ticketPicture(tools.urls[0], code)]));
    const old = Array.from({ length: TICKETS }, (_, i) => {
        const [symbology, textOf] = KINDS[i % KINDS.length];
        return { seat: `B${i + 1}`, symbology, text: textOf(String(first + i)) };
    });
    const report = await tools.command("import", { kind: "bookings", write: true, set: [`event=${event}`],
        file: `Order,Seat,Price,Barcode\n${old.map(({ seat, text }, i) => `${event}-${i},${seat},9.00,${text}\n`).join("")}` });
    assert.ok(report.written, report.detail);
    return [...own, ...old.map(({ seat, symbology, text }) => [seat, barcode(symbology, text)])];
}

async function admitsAll(page, tickets) {
    const results = await present(page, tickets.map(([, picture]) => picture));
    tickets.forEach(([seat], i) =>
        assert.match(results[i], new RegExp(`Admit 1\\s[^]*(${seat}|${seat[0]}, seat ${seat.slice(1)})\\b`)));
}

/** Starts check-in on a phone. With `network`, it also works offline. `loaded` lists its requests for the camera's files. */
async function startDoor(tools, event, { network, prepare, ...options } = {}) {
    const page = await tools.buyer({ phone: true, timezoneId: middayZone(), ...network && { baseURL: network.url }, ...options });
    const loaded = [];
    page.context().on("request", (request) => { if (DECODER.test(request.url())) loaded.push(request.url()); });
    await page.addInitScript(installLens);
    await prepare?.(page);
    await tools.open(page, `/staff/door#key=${process.env.USHER_KEY}`);
    await page.locator("#event").selectOption(event);
    await page.getByLabel("Door name").fill("North");
    if (network) await page.getByRole("checkbox", { name: "without a network" }).check();
    await click(page, "Start check-in");
    await (network ? page.getByText(READY) : page.locator("#ticket")).waitFor();
    return { page, loaded };
}

async function startCamera(page) {
    await click(page, "Scan with the camera");
    await page.locator("video").waitFor();
}

exports.online = async (tools) => {
    const event = await box(tools).show("Friday", 2), tickets = await fullHouse(tools, event, 204700);
    const { page, loaded } = await startDoor(tools, event, { async prepare(visitor) {
        await tools.open(visitor, `/events/${event}`);
        await visitor.getByRole("grid").first().waitFor({ state: "attached" });
        const files = await visitor.evaluate(() => performance.getEntriesByType("resource").map((file) => file.name));
        assert.deepEqual(files.filter((url) => url.includes("/page/staff/")), []);
    } });
    assert.deepEqual(loaded, []);
    await startCamera(page);
    assert.ok(loaded.some((url) => url.includes("zxing.wasm")));
    await admitsAll(page, tickets);
    assert.equal(await admitted(tools, event), tickets.length);
    await inspect(page, "door-camera");
};

exports.offline = async (tools) => {
    const event = await box(tools).show("Saturday"), tickets = await fullHouse(tools, event, 212900);
    const network = await wifi(tools.urls[0]);
    const { page } = await startDoor(tools, event, { network });
    network.set(false);
    await startCamera(page);
    await admitsAll(page, tickets.filter((_, i) => i % 10 === 0));
    await page.reload();
    await page.waitForURL(/offline\.html/);
    await page.locator("video").waitFor();
    await page.getByText("Ticket, seat or name").click(); // A tap allows sound and vibration.
    await admitsAll(page, tickets.filter((_, i) => i % 10 !== 0));
    const refused = await present(page, [tickets[0][1], barcode("CODE128", "A7")]);
    assert.match(refused.join(), /Already checked in[^]*Not on the list/);
    assert.equal(await admitted(tools, event), 0);
    await page.evaluate(() => window.lens.show());
    network.set(true);
    await page.getByText(`${tickets.length} of ${tickets.length} checked in`).waitFor();
    assert.deepEqual(await tools.command("door-conflicts", { event }), []);
};

exports.handling = async (tools) => {
    const event = await box(tools).show("Sunday"), { codes } = await book(tools, event, "A1..A3");
    const [first, second] = await Promise.all(codes.map((code) => ticketPicture(tools.urls[0], code)));
    const { page } = await startDoor(tools, event), lens = (work, value) => page.evaluate(work, value);
    await lens(() => { window.lens.failure = "NotAllowedError"; });
    await click(page, "Scan with the camera");
    await page.getByRole("alert").getByText("may not use the camera").waitFor();
    await lens(() => { window.lens.failure = ""; });
    await startCamera(page);

    // Of two tickets on a sheet, the one in the middle counts, and only once. An undo does not scan it again.
    await lens((urls) => window.lens.show(...urls), [first, second]);
    await heading(page, "Admit 1");
    await lens(() => { window.lens.isHurried = true; });
    await lens(() => window.lens.pass(20));
    await heading(page, "Admit 1");
    await click(page, "Undo check-in");
    await page.locator(".verdict").waitFor({ state: "detached" });
    await lens((url) => window.lens.show(url).then(() => window.lens.pass(20)), first);
    assert.deepEqual([await admitted(tools, event), await lens(() => window.lens.buzzes)], [0, [60]]);
    await lens(() => window.lens.show().then(() => window.lens.pass(25)));
    // A code that reads like a seat is no ticket.
    assert.match((await present(page, [first, barcode("CODE128", "A2")])).join(), /Admit 1[^]*Ticket not found/);

    await click(page, "Light");
    await page.waitForFunction(() => window.lens.torch);
    for (const isHidden of [true, false]) {
        await lens((value) => {
            Object.defineProperty(document, "hidden", { value, configurable: true });
            document.dispatchEvent(new Event("visibilitychange"));
        }, isHidden);
        await page.waitForFunction((live) => window.lens.tracks.filter((track) => track.readyState === "live").length === live,
            isHidden ? 0 : 1);
    }
    await click(page, "Stop check-in");
    await page.waitForFunction(() => window.lens.tracks.every((track) => track.readyState === "ended"));

    const plain = await startDoor(tools, event, { prepare: (other) => other.addInitScript(() => {
        delete Navigator.prototype.mediaDevices; // As outside a secure context.
    }) });
    await click(plain.page, "Scan with the camera");
    await plain.page.getByRole("alert").getByText("only over HTTPS").waitFor();
};

exports.party = async (tools) => {
    const event = await box(tools).show("Tuesday"), network = await wifi(tools.urls[0]);
    const manager = await box(tools).visit(`/staff/events/${event}/list#key=${process.env.USHER_KEY}`);
    await manager.getByRole("link", { name: "Add a guest list" }).click();
    await manager.getByLabel("Guests, one on each line").fill("Test Choir, 12\nAnn, 2, 3");
    await click(manager, "Preview");
    await manager.getByRole("alert").getByText("Line 2: Ann, 2, 3").waitFor();
    await manager.getByLabel("Guests, one on each line").fill("Test Choir, 12\nAnn <b>Baker +1, ann@example.org");
    await manager.getByRole("combobox", { name: "Seats" }).selectOption("field");
    await click(manager, "Preview");
    await manager.getByRole("row", { name: /Ann <b>Baker.*Field × 2/ }).waitFor();
    await inspect(manager, "guest-list");
    await click(manager, "Book 14 free tickets");
    await manager.getByRole("link", { name: "Test Choir" }).waitFor();
    await manager.getByRole("link", { name: "Add a guest list" }).click();
    await manager.getByLabel("Guests, one on each line").fill("Gala\nName,Tickets\nTest Choir,9");
    await click(manager, "Preview");
    await manager.getByText("Differs, and keeps the earlier tickets (12)").waitFor();
    await manager.getByRole("link", { name: "2 × Ann <b>Baker" }).waitFor();
    await manager.getByLabel("Guests who already have tickets").selectOption("replace");
    await manager.getByRole("button", { name: "Apply the list" }).waitFor();
    await inspect(manager, "guest-list-again");
    await manager.getByLabel("Guests, one on each line").fill("");
    await tools.open(manager, "/staff/settings?card=reentry");
    const card = manager.getByRole("region", { name: "Re-entry" });
    await card.getByLabel("Admit a used ticket again").check();
    await card.getByLabel("Minutes between two entries").fill("0");
    await click(card, "Save");
    await card.getByText("Saved").waitFor();
    if (process.env.USHER_SCREENSHOTS) await card.screenshot({ path: `${process.env.USHER_SCREENSHOTS}/reentry.png` });

    const { page } = await startDoor(tools, event, { network }), number = page.getByRole("textbox", { name: "admitted" });
    const enter = (field, text) => field.fill(text).then(() => field.press("Enter"));
    async function findChoir() {
        await enter(page.locator("#ticket"), "choir");
        await page.getByRole("link", { name: "Test Choir" }).click();
    }
    await findChoir();
    await heading(page, "Admit 12");
    await enter(number, "0");
    await heading(page, "Check-in undone");
    assert.equal(await page.locator(".verdict.go").count(), 0);
    await enter(number, "5");
    await heading(page, "Admit 5");
    await inspect(page, "door-party");
    await findChoir();
    await page.getByRole("button", { name: "Admit Field × 7" }).waitFor();
    await inspect(page, "door-party-later");
    await click(page, "One more");
    await heading(page, "Admit 1");
    assert.equal(await admitted(tools, event), 6);

    network.cutAfter("/v1/usher:admit");
    await enter(number, "9");
    await heading(page, "Admit 4");
    assert.equal(await admitted(tools, event), 9);
    await click(page, "One fewer");
    await heading(page, "Admit 3");
    // The check-ins by name have used no code, so the first one still admits its holder, who brings a friend.
    const [{ order }] = await tools.command("guest-list", { event });
    const [{ code }] = (await tools.command("tickets", { order })).tickets;
    await enter(page.locator("#ticket"), code);
    await heading(page, "Admit 1");
    await click(page, "One more");
    await heading(page, "Admit 2");
    await enter(page.locator("#ticket"), code);
    await page.locator(".verdict.go", { hasText: "Re-entry" }).waitFor();
    network.set(true);
    await page.getByText(READY, { exact: true }).waitFor();
    assert.deepEqual([await admitted(tools, event), await tools.command("door-conflicts", { event })], [10, []]);
};

exports.foyer = async (tools) => {
    const { show } = box(tools), events = [await show("Fox", 0.2), await show("Owl", -0.5), await show("Elk", 72)], codes = [];
    for (const event of events) codes.push((await book(tools, event, "A1")).codes[0]);
    await tools.command("import", { kind: "bookings", write: true, file: `Order,Event,Seat,Price,Barcode,Name
        F1,${events[0]},B1,9,77001,\nF1,${events[1]},B1,9,77001,\nF2,${events[1]},B2,9,77002,Una Quill` });
    const { page } = await startDoor(tools, "*");
    const enter = (text) => page.locator("#ticket").fill(text).then(() => page.keyboard.press("Enter"));
    const verdict = (hasText) => page.locator(".verdict", { hasText }).waitFor();
    for (const [text, result] of [[codes[1], /Admit 1.*Owl/], [codes[0], /Admit 1.*Fox/], [codes[2], /Wrong event.*Elk/],
        [codes[1], /Already checked in/], ["77001", /Admit 1.*Fox/]]) {
        await enter(text);
        await verdict(result);
    }
    await startCamera(page);
    assert.match((await present(page, [barcode("CODABAR", "A77001B")]))[0], /Already checked in[^]*Fox/);
    assert.equal(await admitted(tools, events[1]), 1);
    await page.getByRole("button", { name: /Also admit to.*Owl/ }).press("Enter");
    await verdict(/Admit 1.*Owl/);
    await enter("quill");
    await page.getByRole("link", { name: /Una Quill.*Owl/ }).press("Enter");
    await verdict(/Admit 1.*Owl.*Una Quill/);
    await inspect(page, "door-all-showings");
    assert.deepEqual(await Promise.all(events.map((event) => admitted(tools, event))), [2, 3, 0]);

    await click(page, "Stop check-in");
    await page.locator("#event").selectOption(events[2]);
    await page.getByText("This event is not today").waitFor();
    await click(page, "Start check-in");
    await page.locator(".door").getByText("This event is not today").waitFor();
};

exports.weekend = async (tools) => {
    const event = await box(tools).show("Weekend"), sunday = await box(tools).show("Weekend", 24);
    const manager = await box(tools).visit(`/staff/events/${event}/list#key=${process.env.USHER_KEY}`);
    await manager.getByRole("link", { name: "Add a guest list" }).click();
    await manager.getByLabel("Guests, one on each line").fill("Name;Campers\nMaddy Prior;12");
    await manager.getByRole("combobox", { name: "Seats" }).selectOption("field");
    await manager.getByRole("group", { name: "Also for these dates" }).getByRole("checkbox").check();
    await click(manager, "Preview");
    await manager.getByRole("alert").getByText("What is “12” in the column “Campers”?").waitFor();
    await manager.getByRole("combobox", { name: "This column has" }).selectOption("quantity");
    await click(manager, "Continue");
    await manager.getByRole("row", { name: /Field × 12.*Field × 12/ }).waitFor();
    await inspect(manager, "guest-list-dates");
    await click(manager, "Book 24 free tickets");
    await manager.getByRole("link", { name: "Maddy Prior" }).waitFor();
    const [{ order }] = await tools.command("guest-list", { event: sunday });
    await tools.command("set-item", { id: "pitch", definition: { name: "Camping pitch", price: 2500, currency: "EUR" } });
    await tools.command("add-items", { order, items: ["pitch"], method: "cash" });

    await tools.open(manager, `/staff/events/${sunday}?order=${order}`);
    await manager.getByLabel("Number of tickets for Field").selectText();
    await manager.keyboard.type("10");
    await click(manager, "Cancel 10 seats");
    await manager.getByRole("dialog").getByRole("button", { name: "Cancel 10 seats" }).waitFor();
    await manager.keyboard.press("Escape");
    await inspect(manager, "standing-count");

    const { page } = await startDoor(tools, event), back = page.locator(".verdict.go", { hasText: "Re-entry" });
    const enter = (field, text) => field.fill(text).then(() => field.press("Enter"));
    async function findMaddy(result) {
        await enter(page.locator("#ticket"), "maddy");
        await page.getByRole("link", { name: "Maddy Prior" }).click();
        await heading(page, result);
    }
    await findMaddy("Admit 12");
    await page.getByText("1 × Camping pitch").waitFor();
    await findMaddy("Already checked in");
    await click(page, "One fewer");
    await heading(page, "Check-in undone");
    await findMaddy("11 of 12 have arrived");
    assert.equal(await page.getByRole("button", { name: "comes back" }).count(), 0);
    await tools.command("set-reentry", { state: "on" });
    await tools.open(page, "/staff/door");
    await findMaddy("11 of 12 have arrived");
    await inspect(page, "door-partly");
    await click(page, "One guest comes back");
    await back.waitFor();
    assert.equal(await admitted(tools, event), 11);
    await click(page, "Admit Field × 1");
    await back.waitFor({ state: "detached" });
    await findMaddy("Admit 1");
    await click(page, "One more comes back");
    await back.getByRole("heading", { name: "Admit 2" }).waitFor();
    await inspect(page, "door-reentry");
    assert.equal(await admitted(tools, event), 12);
};
