// The buyers of state.lua. Each one begins its next purchase when the last has ended, and any error ends the run.
import { setTimeout as sleep } from "node:timers/promises";
import { bodyOf } from "../on_sale/browser.mjs";
import { Proxy } from "../on_sale/proxy.mjs";

const CLIENTS = 16, PAIRS_PER_ROW = 50;
const options = JSON.parse(process.argv[2]), proxy = new Proxy([options.port]);
let started = 0;

/** Sends a GET, or a POST of an object as JSON or of a string as a form. Throws an error if the request fails. */
async function send(path, headers, fields) {
    const isForm = typeof fields === "string", body = isForm ? fields : JSON.stringify(fields) ?? "";
    const type = `Content-Type: application/${isForm ? "x-www-form-urlencoded" : "json"}\r\n`;
    const response = await proxy.send(`${fields ? "POST" : "GET"} ${path} HTTP/1.1\r\nHost: localhost\r\n${headers}`
        + `${fields ? `${type}Content-Length: ${body.length}\r\n` : ""}\r\n${body}`);
    if (response.status === 0) throw new Error(`${path}: no response`);
    if (response.status === 429 && response.json().full) return sleep(1000).then(() => send(path, headers, fields));
    bodyOf(response);
    return response;
}

const pathOf = (url) => url.slice(url.indexOf("/x/"));

async function purchase(n, event, seats) {
    // A proxy names each buyer's address. These come from the range for documentation.
    let headers = `X-Forwarded-For: 2001:db8:${(n >> 16).toString(16)}:${(n & 0xffff).toString(16)}::1\r\n`;
    const held = await send("/shop/hold", headers, { event, seats }), { order, price } = held.json();
    headers += `Cookie: ${held.header("Set-Cookie").split(";")[0]}\r\n`;
    const contact = { name: `Buyer ${n}`, email: `buyer${n}@example.org`, consent: true };
    await send("/shop/contact", headers, { order, contact });
    const attempt = (await send("/x/test-pay/pay", headers, { orders: [order], amount: price })).json();
    if (options.abandon) return;
    const paid = await send(pathOf(attempt.url), headers, "outcome=paid");
    await send(pathOf(paid.header("Location")), headers);
}

async function buyAll() {
    while (started < options.dates * options.rows * PAIRS_PER_ROW) {
        const n = started++, pair = Math.floor(n / options.dates), row = `R${Math.floor(pair / PAIRS_PER_ROW) + 1}-`;
        const first = 2 * (pair % PAIRS_PER_ROW) + 1;
        await purchase(n, `show-${n % options.dates + 1}`, [row + first, row + (first + 1)]);
    }
}

await Promise.all(Array.from({ length: CLIENTS }, buyAll));
process.exit(0);
