/* A pretend payment provider for shop.mjs. It charges no money, lets anyone "pay", and keeps its checkouts in memory. */

/** @typedef {{ status: "open"|"paid"|"failed"|"expired", amount?: number, currency?: string }} Checkout */

/** @type {Map<string, Checkout & { expiresAt: number }>} */
const checkouts = new Map();
/** The IDs of the checkouts whose webhook has not succeeded yet. @type {Set<string>} */
const undelivered = new Set();

/** Creates the checkout for a payment attempt. With a real provider, the attempt's ID is the idempotency key.
 * @param {{ payment: string, amount: number, currency: string, expires_at: number }} attempt */
export async function createCheckout({ payment, amount, currency, expires_at: expiresAt }) {
    const id = `checkout-${payment}`;
    if (!checkouts.has(id)) checkouts.set(id, { status: "open", amount, currency, expiresAt });
    return { id, url: `provider?checkout=${id}` };
}

/** Returns the current state of a checkout. @param {string} id @returns {Promise<Checkout>} */
export async function fetchCheckout(id) {
    const checkout = checkouts.get(id);
    return !checkout || checkout.status === "open" && checkout.expiresAt < Date.now() ? { status: "expired" } : checkout;
}

/** Refunds a whole payment, at most once, and returns the refund's ID. @param {string} id */
export async function refund(id) { return `refund-${id}`; }

/** Calls `handler` with the ID of each checkout that has ended, and repeats that until it succeeds. A real provider sends such
 * webhooks over HTTP.
 * @param {(id: string) => Promise<unknown>} handler @param {number} intervalMs */
export function onWebhook(handler, intervalMs) {
    setInterval(() => {
        for (const id of undelivered) handler(id).then(() => undelivered.delete(id), console.error);
    }, intervalMs);
}

/** Returns the page on which the buyer pays, or records their choice and sends them back.
 * @param {string} id @param {string} [outcome] */
export async function hostedPage(id, outcome) {
    const checkout = await fetchCheckout(id);
    if (checkout.status === "open" && !outcome) {
        return { html: `<h1>Pretend provider</h1><form method="post"><button name="outcome" value="paid">Pay now</button>
            <button name="outcome" value="failed">Cancel</button></form>` };
    }
    if (checkout.status === "open") {
        checkout.status = outcome === "paid" ? "paid" : "failed";
        undelivered.add(id);
    }
    return { redirect: `return?checkout=${encodeURIComponent(id)}` };
}
