// Usage: node purchases.mjs OPTIONS, where OPTIONS is JSON with `purchases`, `seed`, `key`, `secret`, `staffKey`, the
// `webPorts` of the nodes, `stripePort` and `molliePort`.
// Runs both fake providers with faults, buys tickets through the shop's routes, and checks where the money ended up.
// It prints "bought" when the nodes should no longer be killed, and exits with status 0 if everything agrees.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { FakeMollie } from "./fake_mollie.mjs";
import { HEALTHY, seededRandom, send, sum } from "./fake_provider.mjs";
import { FakeStripe } from "./fake_stripe.mjs";

const options = JSON.parse(process.argv[2]), random = seededRandom(options.seed);
const BUYERS = options.purchases > 10000 ? 160 : 64, JOBS_LATE_MS_MAX = 10000, SEATS_PER_EVENT = 2000, PATIENCE_MS = 180000;
const DAY_MS = 86400000, CHECKOUT_MS = 30000;
const FAULTS = { ...HEALTHY, delayed: 0.1, delayMs: 100, lostRequests: 0.02, lostResponses: 0.02, errors: 0.01,
    rateLimited: 0.02, lostWebhooks: 0.1, repeatedWebhooks: 0.2, refundMs: 1000 };
const fakes = { stripe: new FakeStripe(options.key, options.seed + 1), mollie: new FakeMollie(options.key, options.seed + 2) };

const pick = (list) => list[Math.floor(random() * list.length)];
const anyNode = () => `http://127.0.0.1:${pick(options.webPorts)}`;
const isTemporary = ({ status }) => status === 0 || status >= 500;

/** Calls `check` until it returns a true value, and returns that value. The pauses grow to `pauseMs`. */
async function until(what, check, pauseMs = 300) {
    const deadline = Date.now() + PATIENCE_MS;
    for (let tries = 1; ; tries++) {
        const result = await check();
        if (result) return result;
        assert.ok(Date.now() < deadline, `timed out: ${what}`);
        if (tries === 24000 / pauseMs) console.log(`still waiting: ${what}`);
        await sleep(Math.min(tries * 30, pauseMs));
    }
}

/** Posts JSON to any node until the outcome is known. */
function post(path, fields, headers = { Authorization: `Bearer ${options.staffKey}` }) {
    return until(path, async () => {
        const response = await send("POST", anyNode() + path, { "Content-Type": "application/json", ...headers },
            JSON.stringify(fields));
        return !isTemporary(response) && { ...response, body: JSON.parse(response.text) };
    });
}

function bodyOf(response) {
    assert.ok(response.status < 300, response.text);
    return response.body;
}

let requestCount = 0;
const write = (name, fields) => post(`/v1/${name}`, { ...fields, request: `proof-${++requestCount}` });
const run = async (name, fields = {}) => bodyOf(await post(`/v1/${name}`, fields));
const orderOf = (purchase) => run("order", { order: purchase.order, linearizable: true });
const skipBackoff = (target) => write("jobs", { action: "retry", target, state: "failing" }).then(bodyOf);

let failures = 0;

/** Prints a failure. A long run continues after the first few, so that it shows all of its problems at once. */
function reportFailure(error) {
    console.log(error);
    if (++failures === 20) process.exit(1);
}

/** Prints the failure of a purchase, with what the provider and Usher know about it. */
async function reportPurchase(error, { kind, order }, payment) {
    const ledger = order && (await post("/v1/ledger", { order })).body;
    const jobs = (await post("/v1/jobs", { state: "failing" })).body;
    console.log(JSON.stringify({ kind, order, payment, ledger, jobs }));
    reportFailure(error);
}

/** Calls `work` for each number below `count`, with many calls in flight. */
async function inParallel(count, work) {
    let next = 0;
    await Promise.all(Array.from({ length: BUYERS }, async () => {
        while (next < count) await work(next++).catch(reportFailure);
    }));
}

// ---- The steps of a purchase ----

const events = {};
let seatsUsed = 0;

const startIn = (days) => ({ start: new Date(Date.now() + days * DAY_MS).toISOString().replace(/\.\d+/, "") });

/** Holds two seats that nobody has tried yet, as a new guest with an address of its own. */
async function holdSeats(purchase) {
    const { days = 60, ownEvent } = KINDS[purchase.kind][3] ?? {}, first = ownEvent ? 0 : seatsUsed % SEATS_PER_EVENT;
    const event = ownEvent ? `own-${seatsUsed}` : `${days}-${Math.floor(seatsUsed / SEATS_PER_EVENT)}`;
    seatsUsed += 2;
    const address = `10.${seatsUsed >> 17 & 255}.${seatsUsed >> 9 & 255}.${seatsUsed >> 1 & 255}`;
    await (events[event] ??= write("add-event", { id: event, chart: ownEvent ? "box" : "hall", currency: "EUR",
        attributes: startIn(days) }).then(bodyOf));
    const seats = [`A${first + 1}`, `A${first + 2}`], headers = { "X-Forwarded-For": address };
    const held = await post("/shop/hold", { event, seats }, headers);
    if (held.body.code === "TAKEN") return holdSeats(purchase); // A response was lost, and with it the guest's cookie.
    headers.Cookie = held.headers["set-cookie"][0].split(";")[0];
    Object.assign(purchase, { event, seats, headers, order: bodyOf(held).order, price: held.body.price });
    const contact = { name: "Ann", email: "ann@example.org", consent: true };
    return bodyOf(await post("/shop/contact", { order: purchase.order, contact }, headers));
}

/** Starts a payment. Returns the checkout, or null if the hold has expired or has had too many attempts. */
async function checkOut(purchase, name = pick(Object.keys(fakes))) {
    // The providers' refusals lower the pace, so a buyer may have to come back for a turn.
    const response = await until(`${purchase.order} has its turn`, async () => {
        const tried = await post(`/x/${name}/pay`, { orders: [purchase.order], amount: purchase.price }, purchase.headers);
        return tried.body.reason === "payment_turn" ? sleep(tried.body.retry_ms, null) : tried;
    });
    if (["EXPIRED", "LIMIT"].includes(response.body.code)) return null;
    if (response.body.code === "NOTFOUND") return checkOut(purchase, name); // This node has not seen the hold yet.
    const attempt = bodyOf(response), fake = fakes[name], payment = fake.find(attempt.url.split("/").pop());
    return { name, fake, payment, id: payment.id, attempt: attempt.payment };
}

/** Pays at the provider. Some buyers close the tab instead of returning to the shop. */
async function pay(purchase, checkout) {
    assert.ok(checkout.fake.finish(checkout.id, "paid"));
    purchase.paid.push(checkout);
    if (random() < 0.7) await send("GET", checkout.payment.returnUrl, purchase.headers);
}

async function payAndWait(purchase, checkout) {
    await pay(purchase, checkout);
    await until(`${purchase.order} is booked`, async () => (await orderOf(purchase)).status === "booked");
}

/** Ends the attempt and the hold in Usher, while the buyer is still on the provider's page. */
async function letHoldExpire(purchase) {
    let remainingMs = 50;
    await until(`${purchase.order} expires`, async () => {
        // A node that was killed can have left a further attempt open.
        for (const { payment } of await run("payments", { order: purchase.order })) {
            bodyOf(await write("expire-payment", { payment }));
        }
        remainingMs = Math.min(remainingMs * 2, 3000); // A deadline that has passed on arrival is rejected.
        await write("extend", { order: purchase.order, until: Date.now() + remainingMs });
        await sleep(remainingMs);
        return (await orderOf(purchase)).status === "expired";
    });
}

/** Lets the buyer return to the shop until `check` accepts the order, because any one request can fail. */
function returnUntil(purchase, checkout, what, check) {
    return until(`${purchase.order} ${what}`, async () => {
        await send("GET", checkout.payment.returnUrl, purchase.headers);
        return check(await orderOf(purchase));
    });
}

async function chooseSlowMethod(purchase, checkout) {
    assert.ok(checkout.fake.choose(checkout.id, checkout.fake.slowMethod));
    await returnUntil(purchase, checkout, "is held for days", (order) => order.expires_at > Date.now() + 13 * DAY_MS);
}

let chargebackCount = 0, refusedCount = 0, wonCount = 0;

function chargeBack(checkout) {
    chargebackCount++;
    checkout.fake.chargeBack(checkout.id);
}

/** Waits until the provider has `count` refunds of a payment. A provider replays a status 500 until the job changes its
 * idempotency key, which takes hours unless the job's backoff is skipped. */
function awaitRefunds(purchase, { name, payment }, count) {
    const skipsFrom = Date.now() + 500;
    return until(`refund ${count} of ${purchase.order} starts`, async () => {
        if (payment.refunds.length >= count) return true;
        if (Date.now() > skipsFrom) await skipBackoff(`${name}/refund`);
        return false;
    }, 40);
}

/** Cancels the order, and disputes its payment while the refund is pending, which makes that refund fail. */
async function disputeDuringRefund(purchase, checkout) {
    checkout.payment.hasSlowRefunds = true;
    await payAndWait(purchase, checkout);
    bodyOf(await write("cancel", { order: purchase.order }));
    await awaitRefunds(purchase, checkout, 1);
    checkout.payment.hasSlowRefunds = false;
    chargeBack(checkout);
}

// Each kind of purchase has a weight, the number of seats that the buyer must have in the end, and what happens after
// the first checkout has started. If that returns false, the purchase starts again. The options are the `provider`, the
// `days` until the event, whether the purchase has its `ownEvent`, and who pays the buyer back if Usher's refund does
// not (`repaidBy`).
const KINDS = {
    "paid": [58, 2, pay],
    "paid by a slow method": [4, 2, (purchase, checkout) =>
        chooseSlowMethod(purchase, checkout).then(() => pay(purchase, checkout))],
    "paid by card, because the event is near": [2, 2, (purchase, checkout) => {
        assert.ok(!checkout.fake.choose(checkout.id, checkout.fake.slowMethod));
        return pay(purchase, checkout);
    }, { days: 2 }],
    "paid after the event": [1, 0, async (purchase, checkout) => {
        await chooseSlowMethod(purchase, checkout);
        bodyOf(await write("set-event", { event: purchase.event, merge: startIn(-1) }));
        assert.ok((await orderOf(purchase)).expires_at < Date.now() + DAY_MS);
        await pay(purchase, checkout);
    }, { ownEvent: true }],
    "lost with the provider's test data": [1, 0, async (purchase, checkout) => {
        checkout.payment.isDeleted = true;
        bodyOf(await write("set-payment", { payment: checkout.attempt, ttl: "1s" }));
        await until(`${checkout.attempt} ends`, async () => (await run("payment", { payment: checkout.attempt })).closed_at);
    }, { provider: "mollie" }],
    "disputed during its refund": [2, 0, disputeDuringRefund, { provider: "stripe", repaidBy: "bank" }],
    "refunded after a dispute was won": [1, 0, async (purchase, checkout) => {
        await disputeDuringRefund(purchase, checkout);
        await until(`the chargeback of ${purchase.order} is recorded`, async () => !(await orderOf(purchase)).refund_owed);
        checkout.payment.failsNextRefund = wonCount++ % 100 === 0;
        checkout.fake.reverseChargeback(checkout.id);
        await until(`the reversal for ${purchase.order} is recorded`, async () => {
            if (checkout.payment.refunds.length > 1 || (await orderOf(purchase)).refund_owed) return true;
            checkout.fake.notify(checkout.payment, "chargeback", checkout.payment.chargebacks[0]); // It may be lost.
            return sleep(500);
        });
        await awaitRefunds(purchase, checkout, 2);
    }, { provider: "stripe" }],
    "cancelled, but the method has no refunds": [1, 0, async (purchase, checkout) => {
        checkout.fake.choose(checkout.id, "paysafecard");
        await payAndWait(purchase, checkout);
        bodyOf(await write("cancel", { order: purchase.order }));
        refusedCount++;
    }, { provider: "mollie", repaidBy: "staff" }],
    "declined, then paid": [8, 2, async (purchase, declined) => {
        declined.fake.decline(declined.id);
        bodyOf(await post(`/x/${declined.name}/cancel/${declined.attempt}`, {}, purchase.headers));
        const second = await checkOut(purchase);
        return second !== null && pay(purchase, second);
    }],
    "paid twice": [4, 2, async (purchase, first) => {
        const second = await checkOut(purchase, first.name === "stripe" ? "mollie" : "stripe");
        return second !== null && Promise.all([pay(purchase, first), pay(purchase, second)]);
    }],
    "paid, and another attempt expired": [3, 2, async (purchase, first) => {
        const second = await checkOut(purchase, first.name === "stripe" ? "mollie" : "stripe");
        return second !== null && pay(purchase, second).then(() => first.fake.finish(first.id, "expired"));
    }],
    "paid late": [3, 2, (purchase, checkout) => letHoldExpire(purchase).then(() => pay(purchase, checkout))],
    "paid after the seats were sold": [3, 0, async (purchase, checkout) => {
        await letHoldExpire(purchase);
        bodyOf(await write("book", { event: purchase.event, customer: "rival", seats: [purchase.seats[0]] }));
        await pay(purchase, checkout);
    }],
    "cancelled": [3, 0, async (purchase, checkout) => {
        await payAndWait(purchase, checkout);
        bodyOf(await write("cancel", { order: purchase.order }));
    }],
    "partly cancelled": [3, 1, async (purchase, checkout) => {
        await payAndWait(purchase, checkout);
        bodyOf(await write("cancel", { order: purchase.order, seats: [purchase.seats[0]] }));
    }],
    "refunded in the dashboard": [1, 2, async (purchase, checkout) => {
        await pay(purchase, checkout);
        checkout.fake.refund(checkout.id, 333);
    }],
    "charged back": [2, 2, async (purchase, checkout) => {
        await pay(purchase, checkout);
        chargeBack(checkout);
        if (random() < 0.5) await sleep(50).then(() => checkout.fake.reverseChargeback(checkout.id));
    }],
};
const LOTS = Object.entries(KINDS).flatMap(([kind, [weight]]) => Array(weight).fill(kind));

/** Returns whether the jobs keep up. On a slow machine, new buyers would otherwise outrun them without limit. */
async function jobsKeepUp() {
    return (await run("jobs")).every((queue) => Date.now() - (queue.due_at ?? Infinity) < JOBS_LATE_MS_MAX);
}

const purchases = [];

/** Makes a purchase and adds it to `purchases`, or reports its failure. */
async function buy(kind) {
    const purchase = { kind, paid: [] };
    let checkout;
    try {
        await holdSeats(purchase);
        checkout = await checkOut(purchase, KINDS[kind][3]?.provider);
        if (checkout && await KINDS[kind][2](purchase, checkout) !== false) return purchases.push(purchase);
    } catch (error) {
        return reportPurchase(error, purchase, checkout?.payment);
    } finally {
        if (checkout) setTimeout(() => checkout.fake.finish(checkout.id, "expired"), CHECKOUT_MS); // If abandoned.
    }
    return buy(kind);
}

// ---- Checks ----

/** Heals the providers, expires their unpaid checkouts, and waits until no webhook or job is left, apart from polls
 * that have slowed down. */
async function drain() {
    let slowPolls = chargebackCount;
    for (const fake of Object.values(fakes)) {
        fake.settings = { ...HEALTHY };
        for (const payment of fake.payments) fake.finish(payment.id, "expired");
    }
    await until("all jobs are done", async () => {
        if (Object.values(fakes).some((fake) => fake.webhooksInFlight > 0)) return false;
        for (const name of Object.keys(fakes)) {
            // A node that was killed can leave an attempt without a checkout, which is polled for half an hour.
            for (const { payment, reference } of await run("payments", { open: name })) {
                if (payment && reference) return false;
                if (payment && bodyOf(await write("expire-payment", { payment }))) slowPolls++;
            }
        }
        const queues = await run("jobs");
        assert.deepEqual(queues.filter((queue) => queue.dead > (queue.queue === "mollie/refund" ? refusedCount : 0)), []);
        if (queues.some((queue) => queue.failing > 0)) await skipBackoff();
        return queues.every(({ queue, waiting, failing }) => failing === 0 && waiting <= (/poll$/.test(queue) ? slowPolls : 0));
    });
}

const ownRefunds = (payment) => payment.refunds.filter((refund) => refund.metadata);

/** Checks an order against the providers' records alone: the money that Usher kept must be the price of the seats. */
async function checkPurchase(purchase) {
    const order = await orderOf(purchase), payments = purchase.paid.map((checkout) => checkout.payment);
    const details = JSON.stringify({ kind: purchase.kind, order, payments }), { repaidBy } = KINDS[purchase.kind][3] ?? {};
    const refunds = payments.flatMap(ownRefunds).filter((refund) => !refund.reason), isBooked = order.status === "booked";
    const owed = order.refund_owed ?? 0, chargedBack = repaidBy === "bank" ? sum(payments[0].chargebacks) : 0;
    assert.equal(isBooked ? order.seats.length : 0, KINDS[purchase.kind][1], details);
    assert.equal(sum(payments) - sum(refunds) - chargedBack - owed, isBooked ? order.price : 0, details);
    assert.ok(refunds.length <= 1 && refunds.every((refund) => refund.status === "made"), details);
    assert.equal(owed, repaidBy === "staff" ? purchase.price : 0, details);
}

/** Waits until the provider's last word on each payment of a purchase has reached Usher. */
async function awaitPayments(purchase) {
    for (const { attempt } of purchase.paid) {
        await until(`${attempt} is settled`, async () => (await run("payment", { payment: attempt })).received);
    }
}

/** Returns the provider's IDs of the payments that `payments` lists with a filter, in order. */
async function listedPayments(filter) {
    const references = [];
    for (let page = [{ more: true }], after; page.at(-1)?.more; after = page.at(-2)?.payment) {
        page = await run("payments", { ...filter, after });
        references.push(...page.filter((row) => row.received).map((row) => row.received.reference));
    }
    return references.sort();
}

/** Checks that Usher knows which payments were tests, and which ones are disputed. */
async function checkMarks(paid) {
    const references = (list) => list.map((payment) => payment.intent ?? payment.id).sort();
    assert.deepEqual(await listedPayments({ test: true }), references(paid.filter((payment) => payment.isTest)));
    assert.deepEqual(await listedPayments({ disputed: true }),
        references(paid.filter((payment) => payment.chargebacks.some((chargeback) => !chargeback.reversed))));
}

/** Adds a payment that another installation has taken on the same account. */
function addForeignPayment() {
    const { stripe } = fakes, [intent, charge] = [stripe.newId("pi_"), stripe.newId("ch_")];
    stripe.addPayment({ id: stripe.newId("cs_live_"), intent, charge, amount: 100, currency: "eur", status: "paid",
        isTest: false, isForeign: true, metadata: { usher_payment: `P${"Z".repeat(25)}` } }, intent, charge);
}

/** Checks `reconcile`. Only a lost webhook about something that began at the provider may leave a difference. */
async function checkReconciliation() {
    const differences = await run("reconcile");
    console.log(`reconcile listed ${differences.length} differences after ${elapsed()}`);
    for (const row of differences) {
        const payment = fakes[row.provider].find(row.reference);
        if (payment.chargebacks.length + payment.refunds.length > ownRefunds(payment).length) continue;
        assert.fail(JSON.stringify({ row, payment, ledger: await run("ledger", { order: row.order }) }));
    }
    assert.deepEqual(await run("reconcile", { record: true }), []);
    return differences.length;
}

/** Adds up the ledger without `reconcile`, and compares it with each provider's balance. Returns the total. */
async function checkBalances() {
    const balances = { stripe: 0, mollie: 0 };
    for (let after = 0, more = true; more;) {
        const page = await run("ledger", { after, limit: 100 }); // The pages are small, so that a short run has several.
        more = Boolean(page.at(-1).more && page.pop());
        for (const { kind, method, amount } of page) {
            if (method in balances) balances[method] += { payment: amount, refund: -amount }[kind] ?? 0;
        }
        after = page.at(-1).entry;
    }
    for (const [name, fake] of Object.entries(fakes)) {
        assert.equal(balances[name], fake.payments.filter((one) => !one.isForeign)
            .reduce((total, one) => total + fake.remaining(one), 0), name);
    }
    return balances.stripe + balances.mollie;
}

Object.defineProperty(fakes.stripe, "webhookUrl", { get: () => `${anyNode()}/x/stripe/webhook` });
fakes.stripe.webhookSecret = options.secret;
for (const [name, fake] of Object.entries(fakes)) {
    fake.settings = FAULTS;
    await fake.listen(options[`${name}Port`]);
}
bodyOf(await write("add-chart", { id: "hall", plan: [{ row: "A", seats: SEATS_PER_EVENT }] }));
bodyOf(await write("add-chart", { id: "box", plan: [{ row: "A", seats: 2 }] }));
addForeignPayment();

const startedAt = Date.now(), elapsed = () => `${Math.round((Date.now() - startedAt) / 1000)} s`;
let room;
await inParallel(options.purchases, async (i) => {
    if (i % 100 === 0) room = until("the jobs catch up", jobsKeepUp);
    await room;
    await buy(LOTS[i * 37 % LOTS.length]);
    if (i % 10000 === 9999) console.log(`${i + 1} purchases after ${elapsed()}`);
});
console.log(`bought ${purchases.length} times in ${elapsed()}`);
await inParallel(purchases.length, (i) => awaitPayments(purchases[i]));
await drain().catch(reportFailure);
await inParallel(purchases.length, (i) => checkPurchase(purchases[i]));
const recorded = await checkReconciliation().catch(reportFailure), balance = await checkBalances().catch(reportFailure);
const paid = Object.values(fakes).flatMap((fake) => fake.payments)
    .filter((payment) => payment.status === "paid" && !payment.isForeign);
await checkMarks(paid).catch(reportFailure);
console.log(`${paid.length} payments, ${paid.flatMap(ownRefunds).length} refunds, ${recorded} corrections by `
    + `reconcile --record, and ${balance} cents both in the ledger and at the providers, after ${elapsed()}`);
process.exit(failures > 0 ? 1 : 0);
