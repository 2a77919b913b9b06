#!/usr/bin/env node
/* An example payment page that takes a payment and confirms the order. To send buyers here, set `web.checkout =
 * "http://localhost:9000/"` in the profile, and run:
 *
 *     USHER=http://localhost:8000 USHER_KEY=usher_... node contrib/example-shop/shop.mjs 9000
 *
 * The API key needs `client` access (docs/guides/http.md). A local node without `users` needs no key. Behind a reverse proxy, set
 * USHER_URL to the profile's `web.url`, so that buyers return to the public address. */
import { createServer } from "node:http";

const usher = process.env.USHER ?? "http://localhost:8000", key = process.env.USHER_KEY;
const publicUrl = process.env.USHER_URL ?? usher;

/** Calls Usher's HTTP API and returns the JSON response. Throws if the request is rejected.
 * @param {string} path @param {object} [body] @param {string} [idempotencyKey] The idempotency key, which makes retries safe. */
async function callUsher(path, body, idempotencyKey) {
    const reply = await fetch(usher + path, { method: body ? "POST" : "GET", body: body && JSON.stringify(body), headers: {
        "Content-Type": "application/json", ...key && { Authorization: `Bearer ${key}` },
            ...idempotencyKey && { "Idempotency-Key": idempotencyKey } } });
    const json = await reply.json();
    if (!reply.ok) throw new Error(json.detail);
    return json;
}

/** Escapes a value for use in HTML. @param {unknown} value */
const escapeHtml = (value) => String(value).replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);

createServer(async (request, response) => {
    response.setHeader("Content-Type", "text/html; charset=utf-8");
    try {
        const id = new URL(request.url ?? "/", usher).searchParams.get("order") ?? "";
        const order = await callUsher(`/v1/orders/${encodeURIComponent(id)}`);
        if (request.method === "POST") {
            const paid = order.price; // A real shop asks its payment provider how much was paid for this order.
            await callUsher("/v1/confirm", { order: id, price: paid }, `paid-${id}`);
            response.writeHead(303, { Location: `${publicUrl}/orders/${encodeURIComponent(id)}` }).end();
            return;
        }
        const seats = order.seats.map((/** @type {any} */ place) => place.seat).join(", ");
        // Prices are in minor units. Intl's own number of decimals differs from ISO 4217 for HUF, IDR and others.
        const { currency_exponent: digits = 2 } = await callUsher("/v1/prices", { event: order.seats[0].event });
        const money = new Intl.NumberFormat("en", { style: "currency", currency: order.currency ?? "EUR",
            minimumFractionDigits: digits, maximumFractionDigits: digits });
        response.end(`<!doctype html><html lang="en"><title>Pay</title><meta name="viewport" content="width=device-width">
            <h1>${escapeHtml(money.format(order.price / 10 ** digits))}</h1><p>${escapeHtml(seats)}</p>
            <form method="post"><button>Pay</button></form>`);
    } catch (error) { // If the payment was already taken, a real shop must refund it here.
        const reason = error instanceof Error ? error.message : error;
        response.writeHead(409).end(`<!doctype html><title>Payment failed</title><p>${escapeHtml(reason)}</p>`);
    }
}).listen(Number(process.argv[2] ?? 9000), "localhost");
