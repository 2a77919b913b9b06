/* One held order at the checkout, with its seats, price and questions. A basket has one such order for each event. */
import { request } from "../../shared/api.js";
import { fill, h } from "../../shared/dom.js";
import { isHeld } from "../event/basket.js";
import { amountDue, isBeingPaid } from "../payment/attempts.js";
import { receipt } from "../receipt.js";
import { rememberTypeNames } from "../what.js";
import { createQuestions, fetchQuestions } from "./questions.js";
import { loadSeatNames } from "./seats.js";

/** @typedef {import("../what.js").Order} Order */
/** @typedef {import("../what.js").ShopEvent} ShopEvent */

/** Fetches and returns the event of an order's first seat. Also loads the names of the order's seats for later use. If
 * the event cannot be fetched, for example because it was removed, the result contains only the event's ID.
 * @param {Order} order @returns {Promise<ShopEvent>} */
export async function fetchEventOf(order) {
    if (order.seats.length === 0) { // The order has only items, whose names serve as the title.
        const title = order.lines.filter((line) => line.item).map((line) => line.text).join(", ") || order.order;
        return { event: "", status: "", currency: order.currency, attributes: { title }, counts: {} };
    }
    const id = order.seats[0].event;
    const eventRequest = request("GET", `/shop/events/${encodeURIComponent(id ?? "")}`)
        .catch(() => ({ event: id, attributes: {}, counts: {} }));
    const [event] = await Promise.all([eventRequest, loadSeatNames(order.seats)]);
    rememberTypeNames(event);
    return event;
}

/** Returns the buyer's other holds that can be paid together with this order in a single payment.
 * @param {Order} order */
export async function fetchOtherHolds(order) {
    /** @type {Order[]} */
    const orders = await request("GET", "/shop/orders");
    const holds = orders.filter((one) => one.order !== order.order && isHeld(one) && one.customer === order.customer
        && one.currency === order.currency && amountDue([one]) > 0);
    const beingPaid = await Promise.all(holds.map(isBeingPaid));
    return holds.filter((_, i) => !beingPaid[i]);
}

export class BasketItem {
    /** The order's receipt. */
    cost = h("div");
    #savedAnswers = "";

    /** @param {Order} order @param {ShopEvent} event
     * @param {Map<string, import("../fields.js").Question[]>} questions The venue's questions, by event ID. */
    constructor(order, event, questions) {
        this.order = order;
        this.event = event;
        this.questions = createQuestions(order, questions);
        this.setOrder(order);
    }

    /** Creates the item for an order, after fetching the venue's questions. Also fetches the event if it is not given.
     * @param {Order} order @param {ShopEvent} [event] */
    static async load(order, event) {
        return new BasketItem(order, ...await Promise.all([event ?? fetchEventOf(order), fetchQuestions(order)]));
    }

    /** Replaces the order with a newer state of it. @param {Order} order */
    setOrder(order) {
        this.order = order;
        fill(this.cost, receipt(order));
    }

    /** Sends the buyer's valid answers to the venue's questions, unless the node already has those answers. Returns
     * whether it sent anything. */
    async saveAnswers() {
        const answers = this.questions?.read(), text = JSON.stringify(answers);
        if (!answers || text === this.#savedAnswers) return false;
        this.setOrder(await request("POST", "/shop/usher:set-answers", { order: this.order.order, answers }));
        this.#savedAnswers = text;
        return true;
    }
}
