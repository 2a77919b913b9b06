/* Browser scenes for the door on a phone with a handheld scanner. */
"use strict";
const assert = require("node:assert");
const box = require("../staff/box.js");
const { middayZone } = require("../../support/clock.js");
const { inspect } = require("../../support/inspect.js");
const { wifi } = require("../../support/wifi.js");
const { TICKETS, book, fillHouse } = require("./audience.js");

const NORTH = "<b>North", READY = "Ready to work without a network.";
const verdict = (page, text) => page.locator(".verdict", { hasText: text }).waitFor();
const press = (page, name) => page.getByRole("button", { name }).press("Enter");

async function scan(page, code, text) {
    await page.keyboard.type(`${code}\n`);
    await verdict(page, text);
}

/** The status lags behind a scan, so it could still be the one from before the outage. */
async function reconnect(page, network) {
    const ready = page.getByText(READY, { exact: true });
    await ready.waitFor({ state: "detached" });
    network.set(true);
    await ready.waitFor();
}

async function openForm(tools, event, options) {
    const page = await box(tools).visit(`/staff/door#key=${process.env.USHER_KEY}`, { timezoneId: middayZone(), ...options });
    await page.locator("#event").selectOption(event);
    return page;
}

async function start(page) {
    await press(page, "Start check-in");
    await page.locator("#ticket").focus();
}

exports.touch = async (tools) => {
    const event = await box(tools).show("Touch"), { codes } = await book(tools, event, "A1", "A2", "A3");
    const page = await openForm(tools, event, { phone: true });
    await start(page);
    await scan(page, codes[0], "Admit 1");
    await scan(page, codes[0], "Already checked in");
    await page.getByRole("button", { name: "Stop check-in" }).focus();
    await scan(page, codes[1], "Admit 1");
    await page.route("**/usher:scan", () => {}); // The response never comes.
    await page.keyboard.type(`${codes[2]}\n`);
    assert.equal(await page.locator(".verdict").count(), 0);
};

exports.recovers = async (tools) => {
    const event = await box(tools).show("Outage"), { codes } = await book(tools, event, "A1");
    const page = await openForm(tools, event);
    await start(page);
    await page.evaluate(() => { // Shorten the ten seconds of retries.
        const later = window.setTimeout;
        window.setTimeout = (work, ms, ...rest) => later(work, navigator.onLine ? ms : 0, ...rest);
    });
    await page.context().setOffline(true);
    await scan(page, codes[0], "Check-in failed");
    await page.context().setOffline(false);
    await scan(page, codes[0], "Admit 1");
    await page.locator(".trouble").waitFor({ state: "hidden" });
};

/** Runs in the page. Returns the ms from the submission of each code to the frame that shows it admitted. */
async function timeScans(codes) {
    const field = document.querySelector("#ticket"), times = [];
    for (const code of codes) {
        const begin = performance.now();
        field.value = code;
        field.form.requestSubmit();
        do await new Promise(requestAnimationFrame); while (!document.querySelector(".verdict"));
        if (document.querySelector(".verdict.go")) times.push(Math.round(performance.now() - begin));
    }
    return times.sort((a, b) => a - b);
}

/** Runs in the page. Returns the contents of its database and of the HTML in its caches. */
async function storedText() {
    const result = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result); });
    const table = (await result(indexedDB.open("usher-door"))).transaction("entries").objectStore("entries");
    const texts = (await Promise.all([table.getAllKeys(), table.getAll()].map(result))).flat();
    for (const name of await caches.keys()) {
        for (const file of await (await caches.open(name)).matchAll()) {
            if (file.headers.get("Content-Type").includes("html")) texts.push(await file.text());
        }
    }
    return JSON.stringify(texts);
}

/** Starts a device that works offline, behind a network that the scene can cut. */
async function startOffline(tools, event) {
    const network = await wifi(tools.urls[0]), page = await openForm(tools, event, { phone: true, baseURL: network.url });
    await page.evaluate(() => delete AbortSignal.timeout); // Safari 15 lacks it.
    await page.getByLabel("Door name").fill("North");
    await page.getByRole("checkbox", { name: "without a network" }).check();
    await start(page);
    await page.getByText(READY).waitFor();
    return { page, network };
}

exports.closedDatabase = async (tools) => {
    const event = await box(tools).show("Asleep"), { codes } = await book(tools, event, "A1..A3");
    const { page, network } = await startOffline(tools, event);
    // iOS closes the database of a page in the background, without the event `close`.
    const closeDatabase = (times) => page.evaluate((left) => {
        const own = window.ownTransaction ??= IDBDatabase.prototype.transaction;
        IDBDatabase.prototype.transaction = function (...values) {
            if (left-- > 0) this.close();
            return own.apply(this, values);
        };
    }, times);
    await closeDatabase(1);
    await scan(page, codes[0], "Admit 1");
    await closeDatabase(1e9);
    await scan(page, codes[1], "Check-in failed");
    await page.getByText("This device cannot read its list.").waitFor();
    network.set(false);
    await closeDatabase(1);
    await scan(page, codes[1], "Admit 1");
    await scan(page, codes[0], "Already checked in");
};

exports.lostFiles = async (tools) => {
    const event = await box(tools).show("Evicted"), { codes } = await book(tools, event, "A1");
    const { page, network } = await startOffline(tools, event);
    for (const lose of [
        async () => (await caches.open((await caches.keys())[0])).delete("/page/staff/door/scanner.js"),
        async () => (await navigator.serviceWorker.getRegistration("/t/")).unregister(),
    ]) {
        network.set(false);
        assert.ok(await page.evaluate(lose));
        await page.getByText("Keep this page open").waitFor();
        await inspect(page, "door-unprepared");
        network.set(true);
        await page.getByText(READY).waitFor();
    }
    network.set(false);
    await page.goto(`/t/${codes[0].replaceAll("-", "")}`);
    await verdict(page, "Admit 1");
};

const succeeding = ({ command }) => async (name, values) => {
    const response = await command(name, values);
    assert.ok(!response.code, response.detail);
    return response;
};

/** A subscription has three seats, of which one was split off. */
exports.card = async (tools) => {
    const must = succeeding(tools), event = await box(tools).show("Lear", 1), other = await box(tools).show("Tosca", 48);
    await must("set-series", { series: "fri", title: "Fridays", price: "30", dates: [event, other] });
    const { order } = await must("sell-subscription", { series: "fri", seats: ["A1", "A2", "A3"], method: "card" });
    await must("split", { order, seats: [`${event}:A3`] });
    const card = (await must("subscription", { order })).card.code;
    const { page, network } = await startOffline(tools, event);
    await scan(page, card, "Admit 1");
    network.set(false);
    for (const text of ["Admit 1", "Admit 1", "Already checked in"]) await scan(page, card, text);
    await reconnect(page, network);
    await scan(page, card, "Already checked in");
    assert.deepEqual([(await must("event-totals", { event })).admitted, await must("door-conflicts", { event })], [3, []]);

    // With re-entry, a card uses up no second ticket unless staff say that the guest is new.
    const couple = await must("sell-subscription", { series: "fri", seats: ["A4", "A5"], method: "card" });
    const shared = (await must("subscription", { order: couple.order })).card.code;
    await must("set-reentry", { state: "on" });
    await scan(page, shared, "Admit 1");
    // The second update of the list starts after the device has stored the first, which has the setting.
    for (let i = 0; i < 2; i++) await page.waitForResponse((response) => response.url().includes("sync-door"));
    network.set(false);
    await scan(page, shared, "Re-entry");
    await page.getByRole("button", { name: "A5 not admitted" }).waitFor();
    await reconnect(page, network);
    assert.equal((await must("event-totals", { event })).admitted, 4);
    await scan(page, shared, "1 of 2 in this order");
    await page.getByRole("button", { name: "not admitted" }).click();
    await page.getByText("5 of 5 checked in").waitFor();
};

exports.imported = async (tools) => {
    const must = succeeding(tools), event = await box(tools).show("Faust", 1), other = await box(tools).show("Aida", 48);
    await must("set-series", { series: "sat", title: "Saturdays", price: "30", dates: [event, other] });
    await must("import", { kind: "subscribers", write: true, file: "Series,Number,Seats,Price,Barcode,Status\n"
        + "sat,1,A1 A2,60.00,card-1,active\nsat,2,A3,30.00,card-2,cancelled\n" });
    await must("import", { kind: "bookings", write: true, set: [`event=${event}`, "scan=*/id/{barcode}?*"],
        file: "Order,Seat,Price,Barcode,Status\n1,A4,9.00,0041,paid\n2,A5,9.00,0042,refunded\n3,A6,9.00,0043,paid\n"
            + "4,A7,9.00,0044,paid\n5,A8,9.00,XY45,paid\n" });
    await must("cancel", { order: (await must("ticket", { code: "0043" })).order });
    const { page, network } = await startOffline(tools, event);
    network.set(false);
    for (const [code, text] of [["card-1", "Admit 1"], ["card-2", "Void ticket"], ["card-1", "Admit 1"], ["0042", "Void ticket"],
        ["card-1", "Already checked in"], ["0043", "Void ticket"], ["0041", "Admit 1"], ["0 41", "Already checked in"],
        ["https://old.example/41/id/0044?s=41", "Admit 1"], ["0044", "Already checked in"]]) {
        await scan(page, code, text);
    }
    const session = await page.context().newCDPSession(page); // A US scanner types XY45 on a German device.
    let timestamp = Date.now() / 1000 + 60;
    for (const [code, key] of [["KeyX", "x"], ["KeyY", "z"], ["Digit4", "4"], ["Digit5", "5"]]) {
        await session.send("Input.dispatchKeyEvent", { type: "keyDown", code, key, text: key, timestamp: timestamp += 0.005 });
    }
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "Admit 1" }).waitFor();
    network.set(true);
    await page.getByText(READY, { exact: true }).waitFor();
    assert.deepEqual([(await must("event-totals", { event })).admitted, await must("door-conflicts", { event })], [5, []]);
};

exports.offline = async (tools) => {
    const event = await box(tools).show("<i>Storm"), network = await wifi(tools.urls[0]);
    const { order, codes } = await book(tools, event, "A1..A5"), circle = await book(tools, event, "B1");
    const cancelled = await book(tools, event, "A6"), byName = await book(tools, event, "A7");
    const crowd = (await fillHouse(tools, event)).flatMap((party) => party.codes).slice(0, TICKETS / 75);

    const manager = await openForm(tools, event);
    await manager.getByRole("link", { name: "Gates and conflicts" }).press("Enter");
    await manager.getByLabel("Gates, one on each line").fill(`${NORTH}\n\n<b>South = Circle\n`);
    await press(manager, "Save the gates");
    await manager.getByRole("row", { name: "<b>South No device" }).waitFor();
    for (const step of ["join", "list"]) {
        await tools.command("sync-door", { event, door: "<b>South", device: "s".repeat(16), step });
    }

    const page = await openForm(tools, event, { phone: true, baseURL: network.url });
    await page.getByRole("checkbox", { name: "without a network", checked: true }).waitFor();
    await page.getByLabel("Door name").fill(NORTH);
    await inspect(page, "door-offline-start");
    await page.setViewportSize({ width: 390, height: 844 });
    await start(page);
    await page.getByText(READY).waitFor({ timeout: 60000 + TICKETS * 10 });
    await scan(page, codes[0], "Admit 1");
    await scan(page, circle.codes[0], "Send the guest to: <b>South");
    await scan(page, "A7", "Admit 1");

    network.set(false);
    await tools.command("cancel", { order: cancelled.order });
    await scan(page, codes[1].toLowerCase().replaceAll("0", "o"), "Admit 1");
    await scan(page, codes[0], "Already checked in");
    await scan(page, "Annabel", "only a ticket’s code");
    await scan(page, byName.codes[0], "Already checked in");
    await page.reload();
    await page.getByText("Scans to send: 1.").waitFor();
    await scan(page, codes[1], `door ${NORTH}`);
    await scan(page, "1".repeat(20), "Not on the list");
    await scan(page, cancelled.codes[0], "Admit 1");
    const times = await page.evaluate(timeScans, crowd);
    assert.equal(times.length, crowd.length);
    console.log(`${times.length} offline scans of ${TICKETS} tickets: median ${times[times.length >> 1]} ms, `
        + `95% ${times[Math.floor(times.length * 0.95)]} ms, slowest ${times.at(-1)} ms`);
    await scan(page, circle.codes[0], "Send the guest to: <b>South");
    await inspect(page, "door-offline");

    // A camera opens a tab for each ticket.
    const tabs = await Promise.all([1, 2].map(() => page.context().newPage()));
    await Promise.all(tabs.map((tab) => tab.goto(`/t/${codes[2].replaceAll("-", "")}`)));
    assert.deepEqual((await Promise.all(tabs.map((tab) => tab.locator(".verdict h1").textContent()))).sort(),
        ["Admit 1", "Already checked in"]);
    await Promise.all(tabs.map((tab) => tab.close()));
    assert.doesNotMatch(await page.evaluate(storedText),
        new RegExp(["annabel", "usher-proof", order, ...codes.map((code) => code.replaceAll("-", "-?"))].join("|"), "i"));

    network.set(true);
    await page.getByText("Ready to work without a network. Conflicts: 1.").waitFor();
    await page.goto(`/t/${codes[3].replaceAll("-", "")}`);
    await verdict(page, "4 of 5 in this order have arrived.");
    await press(page, "Stop check-in");
    await page.getByLabel("Door name").waitFor();
    assert.equal(await page.evaluate(storedText), "[]");

    await manager.reload();
    await manager.getByRole("row", { name: /A6 .*<b>North No longer valid/ }).waitFor();
    await inspect(manager, "door-gates");
    await manager.getByRole("combobox", { name: "Door" }).selectOption("<b>South");
    await manager.getByLabel("Reason").fill("dropped");
    await press(manager, "Release the door");
    await manager.locator(".note", { hasText: "can be admitted twice" }).waitFor();
};
