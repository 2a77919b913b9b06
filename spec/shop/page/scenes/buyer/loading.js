/* Scenes for loading_spec.lua. */
"use strict";
const assert = require("node:assert/strict");

const FIRST_MAP_BYTES = 43000; // With Brotli. Version 0.5.0 needed 41,336.
const seats = (page) => page.getByRole("gridcell").first().waitFor();
const isPrefetch = (request) => request.resourceType() === "fetch" && /main\.js|shop\.css/.test(request.url());

exports.requests = async ({ buyer, shown }) => {
    const page = await buyer({ locale: "de-DE" }), requested = [];
    page.on("request", (request) => {
        if (!isPrefetch(request)) requested.push(request.url().replace(/^\w+:\/\/[^/]+|\?v=.*/g, ""));
    });
    const lastPreloaded = page.waitForRequest(/guest-forms/);
    await page.route(/main\.js|shop\/events\/1$/, (route) => lastPreloaded.then(() => route.continue()));
    await page.goto("/events/1", { waitUntil: "commit" });
    await shown(page);
    await seats(page);
    assert.deepEqual(requested.filter((path) => !path.includes("/stream")).sort(), ["/events/1", "/page/shared/style.css",
        "/page/shop/main.js", "/page/shop/shop.css", "/shop/events/1", "/shop/events/1/layout?compact=true",
        "/shop/events/1/map", "/shop/orders", "/shop/usher:guest-forms?event=1", "/shop/usher:programme?event=1",
        "/shop/usher:shop-features"]);
    assert.equal(await page.locator(".site-name").textContent(), "Ann's </script><!-- hall");
    assert.equal(await page.locator(".stage-name").textContent(), "Bühne");
};

exports.light = async ({ buyer, open }) => {
    const page = await buyer();
    /** Opens a page, and returns its script's URL, the size of script and styles, and the bytes that the network carried. */
    async function scriptOf(path) {
        await open(page, path);
        return page.evaluate(() => {
            const url = document.querySelector("[type=module]").src;
            const [{ encodedBodySize, transferSize }] = performance.getEntriesByName(url);
            const [styles] = performance.getEntriesByName(document.querySelector("link[href*='shop.css']").href);
            return { url, size: encodedBodySize + styles.encodedBodySize, transferred: transferSize + styles.transferSize };
        });
    }
    const prefetched = Promise.all(["main.js", "shop.css"].map((name) =>
        page.waitForEvent("requestfinished", (request) => isPrefetch(request) && request.url().includes(name))));
    const light = await scriptOf("/events/1");
    await prefetched;
    const full = await scriptOf("/orders/5Y31KG22REDAN");
    assert.ok(light.size <= FIRST_MAP_BYTES && light.size < full.size - 10000, `${light.size} and ${full.size} bytes`);
    assert.equal(full.transferred, 0);
    assert.equal((await scriptOf("/")).url, light.url);
    assert.equal((await scriptOf("/?payment=1")).url, full.url);
};

exports.newRoom = async ({ buyer, open, command }) => {
    const page = await buyer(), response = await page.request.get("/events/4");
    assert.match(await response.text(), /<meta name="usher-no-waiting-room"/);
    const changed = await command("set-event", { event: "4", attributes: { title: "Jazz", queue_at: Date.now() + 3600000 } });
    assert.equal(changed.code, undefined, JSON.stringify(changed));
    await page.route((url) => url.pathname === "/events/4", (route) => route.fulfill({ response }));
    await open(page, "/events/4");
    await page.getByRole("button", { name: "Join the queue" }).waitFor();
    assert.equal(await page.getByRole("main").count(), 1);
    assert.deepEqual(await page.evaluate(() => [...window.usherPreloaded.keys()]), []);
};

exports.fallbacks = async ({ buyer, open }) => {
    const cases = {
        // A node of version 0.2.0 ignores these queries.
        Stage: (page) => page.route(/\?(v=|compact)/, (route) => route.continue({ url: route.request().url().split("?")[0] })),
        "Scène": (page) => page.addInitScript(() => localStorage.setItem("usher-language", "fr")),
    };
    for (const [stage, prepare] of Object.entries(cases)) {
        const page = await buyer();
        await prepare(page);
        await open(page, "/events/1");
        await seats(page);
        assert.equal(await page.locator(".stage-name").textContent(), stage);
    }
    const page = await buyer();
    await page.route("**/events/2", async (route) => {
        const response = await route.fetch();
        await route.fulfill({ response, body: (await response.text()).replace(/<script data-root.*?<\/script>/s, "") });
    });
    await open(page, "/events/2");
    await seats(page);
    assert.equal(await page.evaluate(() => window.usherPreloaded), undefined);
};

exports.layouts = async ({ buyer, open }) => {
    const page = await buyer();
    await open(page, "/");
    for (const id of ["1", "4", "odd"]) {
        const [full, compact] = await page.evaluate(async (path) => {
            const { fetchLayout } = await import("/page/shop/event/layout.js");
            return [await (await fetch(`${path}/layout`)).json(), await fetchLayout(path)];
        }, `/shop/events/${id}`);
        const withoutPositions = (layout) => ({ ...layout,
            rows: layout.rows.map((row) => [row.row, row.section, row.seats.map((seat) => ({ ...seat, x: 0, y: 0 }))]) });
        assert.deepEqual(withoutPositions(compact), withoutPositions(full));
        assert.equal(full.coordinates, id === "odd");
        assert.ok(compact.rows[0].runs.length < full.rows[0].seats.length);
        for (const [i, seat] of full.coordinates ? full.rows[0].seats.entries() : []) {
            const { x, y } = compact.rows[0].seats[i];
            assert.ok(Math.hypot(x - seat.x, y - seat.y) < 0.01, seat.seat);
        }
    }
};
