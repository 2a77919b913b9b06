/* The dry run of a change to an order: the new price, the money to collect or hand back, and how it is paid. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { dryRun, runAsQuoted, runCommand } from "../data/ask.js";
import { nameOf } from "../data/contacts.js";
import { placeNames } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { settlementLines } from "../parts/settlement.js";
import { methodChoice, usualMethod } from "./fields.js";
import words from "../words/counter.js";

/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../data/ask.js").Settlement} Settlement */
/** The amounts on the screen. `run` makes the change with the chosen method, and shows the new amounts if it is rejected
 * because they have changed.
 * @typedef {{ method?: string, price: number, run(values: Record<string, any>): Promise<any> }} Quote */

const t = useWords(words);

/** Returns how an order's price changes, and what that means for the till.
 * @param {Order} order The order after the change. @param {Settlement|undefined} settlement */
function outcome(order, settlement) {
    // A hold is only a quote, so nothing is sold or paid yet.
    if (!settlement || order.status === "held") {
        return [h("p", null, t("price-new", { amount: money(order.price, order.currency) }))];
    }
    const { sold, currency } = settlement, key = sold === 0 ? "price-same" : sold > 0 ? "price-up" : "price-down";
    return [h("p", null, t(key, { amount: money(Math.abs(sold), currency) })), ...settlementLines(settlement)];
}

/** Returns the outcome for the order of a response, or for each of the two orders of a swap. @param {any} response */
function outcomes(response) {
    /** @type {Settlement|undefined} */
    const settlement = response.settlement;
    if (!response.orders || !settlement?.orders?.some((part) => part.sold !== 0)) {
        return outcome(response.orders?.[0] ?? response, settlement);
    }
    return response.orders.flatMap((/** @type {Order} */ order) => [h("h3", null, h("bdi", null, nameOf(order))),
        ...outcome(order, settlement.orders?.find((part) => part.order === order.order))]);
}

/** Returns whether staff can settle a change at the counter. They may pay out what a provider would refund, but a gift
 * card has already been credited.
 * @param {Order} order */
function canSettle({ status, settlement }) {
    return status !== "held" && settlement !== undefined && (settlement.collect > 0 || settlement.hand_back > 0
        || settlement.automatic.some(({ method }) => method !== "gift-card"));
}

/** Returns how an order is likely to pay for a change: later if it has a balance or has paid by transfer, and otherwise as it
 * has paid at the counter.
 * @param {Order} order The dry run's response. */
async function ownMethod({ order, settlement }) {
    if (settlement && settlement.due > settlement.collect) return "open";
    /** @type {{ kind: string, method?: string }[]} */
    const entries = await runCommand("usher:ledger", { order }, { retry: false }).catch(() => []);
    const method = entries.filter(({ kind }) => kind === "payment").at(-1)?.method;
    if (method === "cash" || method === "card") return method;
    return method === "transfer" ? "open" : usualMethod();
}

/** Returns an element that shows the dry run of a change.
 * @param {string} command @param {Record<string, any>} request
 * @param {{ takesMethod: boolean, ready(quote: Quote|null): void, failed(error: unknown): void }}
 * options `takesMethod` says whether the command has the option `method`. `ready` receives null while the amounts on
 * the screen are not current. */
export function changeQuote(command, request, { takesMethod, ready, failed }) {
    const amounts = h("div", { class: "stack", "aria-live": "polite" }), element = h("div", { class: "stack" }, amounts);
    let generation = 0;
    /** Shows the amounts for a choice of the method, where "open" leaves them outstanding. @param {string} choice */
    async function show(choice) {
        const started = ++generation, method = choice === "open" ? undefined : choice;
        ready(null);
        const response = await dryRun(command, { ...request, method });
        if (started !== generation) return undefined;
        fill(amounts, outcomes(response), response.used_tickets
            && h("p", { class: "note" }, t("used-tickets", { seats: placeNames(response.used_tickets) })));
        ready({ method, price: response.price,
            run: (values) => runAsQuoted(command, { ...values, method }, response).catch(async (error) => {
                if (error.reason === "amount_changed") await show(choice);
                throw error;
            }) });
        return response;
    }
    async function start() {
        const response = await show("open");
        if (!takesMethod || !canSettle(response)) return;
        const collects = response.settlement.collect > 0, usual = collects ? await ownMethod(response) : "open";
        element.append(methodChoice(t("payment"), [["cash", t("method-cash")], ["card", t("method-card")],
            ["open", t(collects ? "method-later" : "method-original")]], usual, (choice) => { show(choice).catch(failed); }));
        if (collects) await show(usual);
    }
    start().catch(failed);
    return element;
}
