/* Opens each view of the box office and the shop for season.lua, and prints a JSON line for each:
 *
 *   ms            from the start of a full page load, or from the user's action, until the view's content is shown
 *   node_cpu_ms   the CPU time of the node's event loop
 *   bytes         the uncompressed bodies of the view's requests for data, which excludes scripts, styles and pictures
 *
 * Each view is opened only once, so the node has no warm cache for it. */
"use strict";
const { readFileSync } = require("node:fs");

const DAY_MS = 86400000, TIMEOUT_MS = 120000;

const daysAgo = (days) => new Date(Date.now() - days * DAY_MS).toISOString().slice(0, 10);
const nodeCpuMs = () => parseInt(readFileSync(`/proc/${process.env.USHER_PIDS}/schedstat`, "utf8")) / 1e6;
const press = (name) => (page) => page.getByRole("button", { name }).first().dispatchEvent("click");
const type = (selector, text) => async (page) => {
    await page.fill(selector, text);
    await page.press(selector, "Enter");
};

/** Returns the views. Each has a name, a path or an action on the previous view, and a selector for its content. */
function viewsOf({ event, production, order, code }) {
    const counter = `/staff/events/${event}`, sales = (days, by) => `/staff/reports/sales?from=${daysAgo(days)}&by=${by}`;
    return [
        ["shop: programme", "/", "a.event"],
        ["shop: last month of the programme", (page) => page.locator(".months button").last().dispatchEvent("click"),
            ".months button:last-child[aria-pressed=true]"],
        ["shop: production", `/?production=${production}`, "a.event"],
        ["shop: seat map", `/events/${event}`, "[role=gridcell]"],
        ["shop: change of date", press("Change date"), "dialog a.event"],
        ["shop: order", `/orders/${order}`, ".ticket"],
        ["shop: ticket", `/t/${code}`, ".ticket"],
        ["staff: home", "/staff", "details.small"],
        ["staff: events", "/staff/events", ".show"],
        ["staff: past events", (page) => page.locator("summary").dispatchEvent("click"), "details .show"],
        ["staff: search for a title", type(".events input[type=search]", "no such title"), ".events > .empty:not([hidden])"],
        ["staff: counter", counter, "[role=gridcell]"],
        ["staff: order", `/staff/orders/${order}`, "#ledger li"],
        ["staff: dates for an exchange", press("Change date"), ".dates a"],
        ["staff: orders of an event", `${counter}/list`, "tbody tr"],
        ["staff: waiting list", `${counter}/waiting`, "form"],
        ["staff: tickets of an order", `/staff/tickets?order=${order}`, ".ticket"],
        ["staff: customers", "/staff/customers", "#search"],
        ["staff: search for a customer", type("#search", "buyer7@example.org"), "tbody tr"],
        ["staff: search for a common name", "/staff/customers?q=ann", "tbody tr"],
        ["staff: customer", `/staff/customers/${order}`, "tbody tr"],
        ["staff: productions", "/staff/productions", ".production-entry"],
        ["staff: past productions", "/staff/productions?past", ".production-entry"],
        ["staff: production", `/staff/productions/${production}`, ".production-date"],
        ["staff: new production", "/staff/productions/_new", ".price-row"],
        ["staff: edit a production", `/staff/productions/${production}/edit`, ".price-row"],
        ["staff: add dates", `/staff/productions/${production}/dates`, "form"],
        ["staff: new event", "/staff/new", "form"],
        ["staff: arrange a chart", "/staff/charts/hall/arrange", "h1"],
        ["staff: till", "/staff/reports/till", "tbody tr, .empty"],
        ["staff: refunds", "/staff/reports/refunds", "tbody tr, .empty"],
        ["staff: sales of this month", "/staff/reports/sales", ".bar-chart, .empty"],
        ["staff: sales of a year by production", sales(365, "production"), ".bar-chart"],
        ["staff: sales of all years by production", sales(1500, "production"), ".bar-chart"],
        ["staff: sales of all years by performance", sales(1500, "event"), ".bar-chart"],
        ["staff: changes", "/staff/reports/changes", "tbody tr"],
        ["staff: changes of a rare kind", "/staff/reports/changes?kind=override", ".empty"],
        ["staff: team", "/staff/team", "form"],
        ["staff: rules", "/staff/rules", "h1"],
        ["staff: plugins", "/staff/plugins", "h1"],
        ["staff: cluster", "/staff/cluster", "tbody tr"],
        ["staff: door", "/staff/door", "#event option"],
        ["staff: start of check-in", (page) => page.selectOption("#event", event).then(() => press("Start check-in")(page)),
            ".inside:not(:empty)"],
        ["staff: search at the door", type("#ticket", "buyer"), ".matches a"],
        ["staff: check-in", type("#ticket", code), ".verdict"],
    ];
}

/** Runs in each page, and records its requests for data. Responses that never end, which are streams, are left out. */
function recordRequests() {
    const { fetch } = window;
    window.requests = [];
    window.fetch = (url, ...rest) => {
        const response = fetch(url, ...rest);
        window.requests.push(response.then(async (one) => ({ path: new URL(one.url).pathname,
            bytes: one.headers.get("Content-Type")?.includes("stream") ? 0 : (await one.clone().blob()).size }), () => null));
        return response;
    };
}

/** Opens one view, and returns its figures. */
async function measure(page, [view, opener, content]) {
    if (typeof opener === "string") await page.goto("about:blank"); // This stops the polling of the previous view.
    const cpuBefore = nodeCpuMs();
    const started = typeof opener === "string" ? await page.goto(opener, { waitUntil: "commit" }).then(() => 0)
        : await page.evaluate(() => (window.requests.length = 0, performance.now()));
    if (typeof opener !== "string") await opener(page);
    const shown = await page.waitForFunction((selector) => document.querySelector("main[aria-busy=false]")
        && document.querySelector(`${selector}, main .problem`) && performance.now(), content);
    const requests = (await page.evaluate(() => Promise.all(window.requests))).filter(Boolean);
    const problems = await page.locator("main .problem").allTextContents();
    if (problems.length > 0) throw new Error(`${view}: ${problems}`);
    const largest = requests.reduce((a, b) => b.bytes > a.bytes ? b : a, { bytes: -1 });
    return { view, ms: Math.round(await shown.jsonValue() - started), node_cpu_ms: Math.round(nodeCpuMs() - cpuBefore),
        bytes: requests.reduce((sum, one) => sum + one.bytes, 0), requests: requests.length, largest: largest.path };
}

exports.measure = async ({ buyer, open, command }) => {
    const event = process.env.USHER_EVENT, { productions: [{ production }] } = await command("productions", { limit: 1 });
    const [{ order }] = await command("orders", { event, limit: 1 });
    const { tickets: [{ code }] } = await command("tickets", { order });
    const page = await buyer(), results = [];
    page.setDefaultTimeout(TIMEOUT_MS);
    await page.addInitScript(recordRequests);
    await open(page, "/staff/team"); // The browser's first page load is slower than any later one.
    for (const view of viewsOf({ event, production, order, code })) {
        results.push(await measure(page, view));
        console.log(JSON.stringify(results.at(-1)));
    }
    for (const [figure, name] of [["slowest view", "ms"], ["largest download", "bytes"]]) {
        const worst = results.reduce((a, b) => b[name] > a[name] ? b : a);
        console.log(JSON.stringify({ figure, view: worst.view, [name]: worst[name] }));
    }
};
