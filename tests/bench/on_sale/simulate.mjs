// Usage: node simulate.mjs OPTIONS, where OPTIONS is JSON with the fields that are read below.
// Simulates the visitors of an on-sale, and writes what they saw to a JSON file. It prints its progress, and the word
// "halfway" once half of the tickets are sold.
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom } from "../../../spec/shop/support/payments/fake_provider.mjs";
import { Browser, bodyOf, counts, durations } from "./browser.mjs";
import { hexHash } from "./draw.mjs";
import { startStripe, testPay } from "./providers.mjs";
import { Proxy } from "./proxy.mjs";
import { Shop } from "./purchase.mjs";
import { startRelay } from "./relay.mjs";
import { Visitor, evidence } from "./visitor.mjs";

const options = JSON.parse(process.argv[2]);
const { ports, staffKey, seats, rowSeats, pollMs, opens, saleMs, deadline, seed, output } = options;
const LATE = 0.1; // The share of visitors who arrive after the opening.
const SAMPLE_MS = 200;

const labels = Array.from({ length: seats }, (_, i) => `R${Math.floor(i / rowSeats) + 1}-${i % rowSeats + 1}`);
const provider = options.stripe ? await startStripe(options.stripe, ports, pollMs) : testPay;
const sale = { proxy: new Proxy(ports), shop: new Shop(labels, provider), random: seededRandom(seed), pollMs, sold: 0 };
const visitors = Array.from({ length: options.visitors }, (_, i) => new Visitor(i + 1, sale));
const staff = new Browser(new Proxy(ports), `Authorization: Bearer ${staffKey}\r\n`);
const startedAt = Date.now(), samples = [], errors = [], mailed = startRelay(options.relayPort);

/** Runs a visitor, who arrives at a random time. */
async function visit(visitor) {
    const [from, to] = sale.random() < LATE ? [opens, opens + saleMs] : [startedAt, opens];
    await sleep(Math.max(0, from + (to - from) * sale.random() - Date.now()));
    await visitor.run().catch((error) => {
        if (errors.push(`visitor ${visitor.id}, ${visitor.state}: ${error.message}`) <= 5) console.log(errors.at(-1));
        visitor.state = "failed";
    });
}

/** Returns the number of visitors in each state. */
function countStates() {
    const states = {};
    for (const { state } of visitors) states[state] = (states[state] ?? 0) + 1;
    return states;
}

/** Samples how far the waiting room has called, and prints the progress. The reads are linearizable, so each one shows
 * everything that happened before the time `at`. */
async function observe() {
    const half = Math.min(seats, visitors.reduce((sum, { party }) => sum + party, 0)) / 2;
    for (let printedAt = Date.now(), isHalfway = false; ; await sleep(SAMPLE_MS)) {
        const at = Date.now();
        const room = bodyOf(await staff.post("/v1/waiting-room", { event: "show-1", linearizable: true }));
        samples.push({ at, called: room.called });
        if (!isHalfway && sale.sold >= half) console.log("halfway");
        isHalfway = sale.sold >= half;
        if (at - printedAt < pollMs / 2) continue;
        printedAt = at;
        console.log(`${((at - startedAt) / 1000).toFixed(0).padStart(4)} s  ${room.status}: ${room.joined} joined, `
            + `${room.called} called, ${room.active} in the shop, ${room.held} seats held, ${sale.sold} sold`);
    }
}

/** Reads the published list of the visitors who joined before the opening, and returns the head of each entry. */
async function readHeads() {
    const heads = [];
    for (let more = true; more;) {
        const page = bodyOf(await staff.post("/v1/draw",
            { event: "show-1", after: heads.length, linearizable: true }));
        for (const entry of page.entries) heads.push(hexHash(`${heads.at(-1) ?? page.commitment}:${entry}`));
        more = page.more;
    }
    return heads;
}

function summarize([step, list]) {
    const sorted = Float64Array.from(list).sort(), quantile = (q) => sorted[Math.ceil(q * sorted.length) - 1];
    return { step, count: list.length, p50: quantile(0.5), p99: quantile(0.99), max: quantile(1) };
}

observe();
await Promise.race([Promise.all(visitors.map(visit)), sleep(deadline - Date.now())]);
const seconds = (Date.now() - startedAt) / 1000, { user, system } = process.cpuUsage();
const totals = { states: countStates(), steps: Object.entries(durations).map(summarize), requests: sale.proxy.requests,
    seconds, cpu_seconds: (user + system) / 1e6 };
const receipts = [...evidence.receipts]; // After a timeout, visitors are still active.
const heads = await readHeads();
await Promise.all(visitors.map((visitor) => visitor.rereadHead(heads.length)));
const lacksMail = ({ tickets }) => tickets.some(({ code }) => !mailed.has(code));
while (evidence.purchases.some(lacksMail) && Date.now() < deadline) await sleep(SAMPLE_MS);
totals.without_mail = evidence.purchases.filter(lacksMail);
for (const [name, value] of Object.entries(provider.counts ?? {})) counts[`requests to Stripe: ${name}`] = value;
writeFileSync(output, JSON.stringify({ ...evidence, ...totals, receipts, heads, samples, errors, counts }));
process.exit(0);
