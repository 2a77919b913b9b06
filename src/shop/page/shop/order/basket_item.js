/* One held order at the checkout, with its seats, price and questions. */
import { request } from "../../shared/api.js";
import { fill, h } from "../../shared/dom.js";
import { isFarOff } from "../countdown.js";
import { isHeld } from "../event/basket.js";
import { amountDue, isBeingPaid } from "../payment/attempts.js";
import { packagedReceipt } from "./packages.js";
import { eventPath } from "../what.js";
import { datesTitle, fetchEventsOf } from "./dates.js";
import { createQuestions, fetchQuestions } from "./questions.js";

/** @typedef {import("../what.js").Order} Order */
/** @typedef {import("../what.js").ShopEvent} ShopEvent */

/** Returns the buyer's other holds that can be paid together with this order in a single payment. A long hold is a
 * separate decision, so it joins no other basket.
 * @param {Order} order */
export async function fetchOtherHolds(order) {
    /** @type {Order[]} */
    const orders = await request("GET", "/shop/orders");
    const holds = orders.filter((one) => one.order !== order.order && isHeld(one) && one.customer === order.customer
        && one.currency === order.currency && amountDue(one) > 0 && !isFarOff(one.expires_at));
    const beingPaid = await Promise.all(holds.map(isBeingPaid));
    return holds.filter((_, i) => !beingPaid[i]);
}

export class BasketItem {
    /** The order's receipt. */
    cost = h("div");
    /** The order's title in the checkout's heading. A package gives it its name. */
    heading = h("bdi");
    #savedAnswers = "";
    #totalKey = "total";
    /** @type {import("./packages.js").Package[]} */
    #packages = [];

    /** @param {Order} order @param {ShopEvent[]} events
     * @param {Map<string, import("../fields.js").Question[]>} questions The venue's questions, by event ID. */
    constructor(order, events, questions) {
        this.order = order;
        this.events = events;
        this.title = datesTitle(events[0], events.length);
        this.heading.textContent = this.title;
        this.questions = createQuestions(order, questions, events);
        this.setOrder(order);
    }

    /** Creates the item for an order, after fetching the venue's questions. Also fetches the events if they are not given.
     * @param {Order} order @param {ShopEvent[]} [events] */
    static async load(order, events) {
        return new BasketItem(order, ...await Promise.all([events ?? fetchEventsOf(order), fetchQuestions(order)]));
    }

    /** Returns the path of the seat map on which the buyer changes this order, or null unless it has exactly one date. */
    mapPath() {
        if (this.events.length > 1 || this.order.seats.length === 0) return null;
        return eventPath(this.events[0]) + (isFarOff(this.order.expires_at) ? `?order=${this.order.order}` : "");
    }

    /** Replaces the order with a newer state of it. @param {Order} order */
    setOrder(order) {
        this.order = order;
        fill(this.cost, packagedReceipt(order, this.#packages, this.#totalKey));
    }

    /** Calls the order's price a subtotal, for a basket with several orders. */
    showAsPart() {
        this.#totalKey = "subtotal";
        this.setOrder(this.order);
    }

    /** @param {import("./packages.js").Package[]} packages */
    priceAs = (packages) => {
        this.#packages = packages;
        this.heading.textContent = [...new Set(packages.map((one) => one.text))].join(", ") || this.title;
        this.setOrder(this.order);
    };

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
