/* The shop's list of events, with each event's date, lowest price and availability. */
import { readAll, request } from "../shared/api.js";
import { fill, h } from "../shared/dom.js";
import { money } from "../shared/money.js";
import { translate } from "../shared/text.js";
import { startOf } from "../shared/time.js";
import { publicPath } from "../shared/paths.js";
import { isBeingPaid } from "./payment/attempts.js";
import { createResendForm } from "./resend.js";
import { availableCount, isOver, timeOf, titleOf } from "./what.js";

/** @typedef {import("./what.js").ShopEvent} ShopEvent */

/** Returns the date badge of an event: weekday, day and month. @param {ShopEvent} event */
function dateBadge(event) {
    if (!startOf(event)) return h("span", { class: "day" });
    return h("span", { class: "day" }, h("span", null, timeOf(event, { weekday: "short" })), " ",
        h("strong", null, timeOf(event, { day: "numeric" })), " ", h("span", null, timeOf(event, { month: "short" })));
}

/** Returns the availability label of an event, such as "Sold out" or "Only 3 left". @param {ShopEvent} event */
function availabilityLabel(event) {
    const free = availableCount(event);
    const all = free + event.counts.held + event.counts.booked;
    if (isOver(event)) return h("span", { class: "left none" }, translate("over"));
    if (free === 0) return h("span", { class: "left none" }, translate("sold-out"));
    return h("span", { class: free < 20 || free < all * 0.1 ? "left few" : "left" },
        free < 20 || free < all * 0.1 ? translate("few-left", { count: free }) : translate("left"));
}

/** @param {ShopEvent} event */
function entry(event) {
    const price = h("span", { class: "from" }, "\u00a0");
    const item = h("li", null, h("a", { class: "event", href: publicPath(`/events/${encodeURIComponent(event.event)}`) },
        dateBadge(event),
        h("span", { class: "event-name" }, h("strong", null, titleOf(event)),
            h("span", { class: "soft" }, [timeOf(event, { hour: "numeric", minute: "2-digit" }),
                event.attributes.place].filter(Boolean).join(" · "))),
        h("span", { class: "event-side" }, price, availabilityLabel(event))));
    return { item, event, price };
}

/** Loads each event's price when its entry scrolls into view, because a venue may have hundreds of events.
 * @param {ReturnType<typeof entry>[]} entries */
function loadPricesWhenVisible(entries) {
    const observer = new IntersectionObserver((seen) => {
        for (const { target } of seen.filter((one) => one.isIntersecting)) {
            observer.unobserve(target);
            const one = entries.find((candidate) => candidate.item === target);
            if (one) loadPrice(one).catch(() => { /* The price is optional here. The event's page also shows it. */ });
        }
    }, { rootMargin: "200px" });
    for (const { item } of entries) observer.observe(item);
}

/** Fetches an event's prices and shows the lowest full price in its list entry.
 * @param {ReturnType<typeof entry>} entry */
async function loadPrice({ event, price }) {
    /** @type {ShopEvent} */
    const details = await request("GET", `/shop/events/${encodeURIComponent(event.event)}`);
    const fullPrices = details.prices?.prices.filter((one) => one.type === null).map((one) => one.price) ?? [];
    if (fullPrices.length > 0 && Math.max(...fullPrices) > 0) {
        price.textContent = translate(Math.min(...fullPrices) < Math.max(...fullPrices) ? "from-price" : "one-price",
            { price: money(Math.min(...fullPrices), details.prices?.currency) });
    }
}

/** Returns a section with the buyer's held and booked orders, or null if there are none.
 * @param {import("./what.js").Order[]} orders @param {ShopEvent[]} events */
async function ownOrders(orders, events) {
    const live = orders.filter((order) => order.status === "booked" || order.status === "held");
    if (live.length === 0) return null;
    const beingPaid = await Promise.all(live.map((order) => order.status === "held" && isBeingPaid(order).catch(() => false)));
    return h("section", { class: "own", "aria-labelledby": "own" }, h("h2", { id: "own" }, translate("your-tickets")),
        h("ul", { class: "own-list" }, live.map((order, i) => {
            const event = events.find((one) => one.event === order.seats[0]?.event);
            const count = order.seats.reduce((sum, seat) => sum + (seat.count ?? 1), 0);
            const label = beingPaid[i] ? "pending" : order.status === "held" ? "held-for-you" : "tickets-count";
            return h("li", null, h("a", { class: "button", href: publicPath(`/orders/${encodeURIComponent(order.order)}`) },
                h("strong", null, event ? titleOf(event) : order.order), " ",
                h("span", { class: "soft" }, translate(label, { count }))));
        })));
}

/** @param {HTMLElement} main @param {import("./main.js").Settings} settings */
export async function showList(main, settings) {
    const [list, orders] = await Promise.all([readAll("/shop/events"), request("GET", "/shop/orders").catch(() => [])]);
    /** @type {ShopEvent[]} */
    const all = list.filter((/** @type {any} */ one) => one.event && one.status === "open");
    const events = all.some((one) => !isOver(one)) ? all.filter((one) => !isOver(one)) : all;
    const start = (/** @type {ShopEvent} */ event) => startOf(event)?.getTime() ?? Infinity;
    events.sort((a, b) => start(a) - start(b));
    const entries = events.map(entry);
    document.title = [translate("programme"), settings.name].filter(Boolean).join(" · ");
    fill(main, h("div", { class: "programme" }, await ownOrders(orders, all), h("h1", null, translate("programme")),
        entries.length > 0 ? h("ul", { class: "events" }, entries.map((one) => one.item))
            : h("p", { class: "soft" }, translate("no-events")), createResendForm()));
    loadPricesWhenVisible(entries);
}
