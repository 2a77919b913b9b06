/* The shop's page for one event: the live seat map, a form that finds seats without the map, and the buyer's basket. */
import { Problem, request } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { follow } from "../../shared/live.js";
import { money } from "../../shared/money.js";
import { createSeatMap } from "../../shared/seat_map.js";
import { say } from "../../shared/text.js";
import { publicPath } from "../../shared/paths.js";
import { tellSite } from "../frame.js";
import { rememberOrder } from "../order/own_link.js";
import { categoryName, describeSeat, freeOf, isOver, placeName, priceOf, timeOf, titleOf, typesOf } from "../what.js";
import { createBasket, isHeld } from "./basket.js";
import { createFinder, stepper } from "./finder.js";
import { createNotice } from "./notice.js";
import { createPanel } from "./panel.js";
import { findParty } from "./party.js";
import { createWaiting } from "./waiting.js";

/** @typedef {import("../what.js").ShopEvent} ShopEvent */
/** @typedef {import("../../shared/map/house.js").Layout} Layout */
/** @typedef {import("../../shared/seat_map.js").MapSeat} MapSeat */

/** Returns the map's legend, which shows the color and the price of each category.
 * @param {ShopEvent} event @param {string[]} categories @param {boolean} accessible */
function legend(event, categories, accessible) {
    return h("ul", { class: "legend" }, categories.map((category, i) => {
        const price = priceOf(event.prices, category);
        return h("li", null, h("i", { class: `swatch c${i % 8}` }), categoryName(category),
            price ? h("strong", null, ` ${money(price, event.prices?.currency)}`) : null);
    }), h("li", null, h("i", { class: "swatch taken" }), say("taken")),
    accessible && h("li", null, h("i", { class: "swatch wheelchair" }, "♿\ufe0e"), say("accessible")));
}

/** @param {ShopEvent} event */
function heading(event) {
    return h("header", { class: "event-heading" }, h("h1", null, titleOf(event)),
        h("p", { class: "soft" }, timeOf(event), event.attributes.place && h("br"), event.attributes.place),
        event.attributes.text && h("p", { class: "event-text" }, event.attributes.text));
}

/** @param {HTMLElement} main @param {import("../main.js").Settings} settings @param {string} id */
export async function showEvent(main, settings, id) {
    const at = `/shop/events/${encodeURIComponent(id)}`;
    /** @type {[ShopEvent, Layout, any, import("../what.js").Order[]]} */
    const [event, layout, seats, orders] = await Promise.all([request("GET", at), request("GET", `${at}/layout`),
        request("GET", `${at}/seats`), request("GET", "/shop/orders").catch(() => [])]);
    document.title = [titleOf(event), settings.name].filter(Boolean).join(" · ");

    const { prices } = event;
    const used = new Set([...layout.rows.flatMap((row) => row.seats.map((seat) => seat.category)),
        ...layout.areas.map((area) => area.category)]);
    const categories = [...used].sort((a, b) => (priceOf(prices, b) ?? 0) - (priceOf(prices, a) ?? 0));
    const accessible = layout.rows.some((row) => row.seats.some((seat) => seat.accessible));
    const over = isOver(event);
    let free = freeOf(event);

    // ---- What the buyer holds ------------------------------------------------------------------
    const nameOf = (/** @type {string} */ label) => {
        const seat = map.seats.get(label);
        return seat ? placeName(seat) : label;
    };
    const categoryOf = (/** @type {string} */ label) => map.seats.get(label)?.category
        ?? layout.areas.find((area) => area.area === label)?.category ?? "default";
    const wheelchairType = (/** @type {string} */ category) => typesOf(prices, category).includes("wheelchair")
        ? "wheelchair" : null;
    let told = "";

    const basket = createBasket(id, {
        changed: update,
        refused: (problem) => notice.show(problem),
        ended(places) {
            fill(ended, h("p", null, say("hold-ended")), h("button", { type: "button", class: "primary", onclick: () => {
                ended.hidden = true;
                basket.want(places);
            } }, say("take-again")));
            ended.hidden = false;
            announce(say("hold-ended"), "assertive");
        },
    });
    const notice = createNotice({ nameOf, async take(places) {
        const more = places.filter((place) => !basket.wanted().some((one) => one.seat === place.seat));
        await basket.want([...basket.wanted(), ...more]);
        if (basket.order()) panel.focus();
    } });
    /** What is refused is told where it was wished for. @param {Element} where */
    function placeNotice(where) {
        notice.hide();
        where.append(notice.element);
    }
    const ended = h("div", { class: "note stack", hidden: true });
    const map = createSeatMap({ layout, taken: seats.taken, categories, name: say("map-of", { event: titleOf(event) }),
        ...over && { canSelect: () => false }, describe: (seat) => describeSeat(seat, prices),
            hint: (seat) => describeSeat(seat, prices, false),
        onSelect(seat) {
            placeNotice(houseMap);
            const type = seat.accessible ? wheelchairType(seat.category) : null;
            basket.toggle({ seat: seat.label, ...type && { type } });
        },
        onArea(area) {
            areas.querySelector(`[data-area="${CSS.escape(area.area)}"] input`)?.scrollIntoView({ block: "center" });
        } });
    const houseMap = h("div", { class: "house-map" }, map.element);
    const panel = createPanel({ basket, prices, nameOf, categoryOf,
        isAccessible: (label) => map.seats.get(label)?.accessible ?? false, goOn(order) {
        tellSite("checkout", { order: order.order, price: order.price, currency: order.currency });
        location.href = publicPath(`/orders/${encodeURIComponent(order.order)}`);
    } });

    // ---- The same as a form --------------------------------------------------------------------
    const finder = createFinder({ prices, categories, accessible, async find({ count, types, wheelchairs, category }) {
        placeNotice(finder);
        if (wheelchairs > 0) {
            const others = count + Object.values(types).reduce((sum, one) => sum + one, 0);
            const taken = new Set(takenNow.keys());
            const places = findParty(map.seats.values(), wheelchairs, others, (seat) => !taken.has(seat.label)
                && (!category || seat.category === category), wheelchairType);
            if (places) await basket.want(places); else notice.tell(say("no-party"));
        } else {
            await basket.best({ count, tickets: Object.entries(types).map(([type, n]) => `${n}=${type}`),
                ...category && { category } });
        }
        if (basket.wanted().length === 0) return;
        map.show(basket.wanted().map((place) => place.seat));
        panel.focus();
    } });
    const areas = h("section", { class: "areas stack", hidden: over || layout.areas.length === 0 }, h("h2", null, say("areas")),
        layout.areas.map((area) => {
            const price = priceOf(prices, area.category);
            const field = stepper(area.area, price ? money(price, prices?.currency) : "", 0, (count) => {
                placeNotice(areas);
                basket.want([...basket.wanted().filter((one) => one.seat !== area.area),
                    ...count ? [{ seat: area.area, count }] : []]);
            });
            field.element.setAttribute("data-area", area.area);
            return field.element;
        }));
    const waiting = h("div");
    /** @type {ReturnType<typeof createWaiting>|null} */
    let line = null;

    function update() {
        const wanted = basket.wanted(), labels = wanted.map((place) => place.seat);
        map.select(labels, [...labels, ...basket.order()?.seats.map((place) => place.seat) ?? []]);
        panel.update();
        const soldOut = !over && free <= 0 && wanted.length === 0;
        finder.hidden = over || wanted.length > 0 || soldOut || map.seats.size === 0;
        if (soldOut && !line) fill(waiting, (line = createWaiting(id, categories, basket.take)).element);
        waiting.hidden = !soldOut;
        for (const element of areas.querySelectorAll("[data-area]")) {
            const own = wanted.filter((place) => place.seat === element.getAttribute("data-area"));
            const input = /** @type {HTMLInputElement} */ (element.querySelector("input"));
            if (document.activeElement !== input) input.value = String(own.reduce((sum, place) => sum + (place.count ?? 0), 0));
        }
        const order = basket.order();
        if (basket.isWorking()) return;
        rememberOrder(order?.order ?? null);
        if (!order) return;
        const text = say("held-now", { seats: labels.map(nameOf).join("; "), price: money(order.price, order.currency) });
        if (text !== told) announce(text);
        told = text;
        tellSite("held", { order: order.order, seats: labels, price: order.price, currency: order.currency });
    }

    // ---- What others do ------------------------------------------------------------------------
    const takenNow = new Map(Object.entries(seats.taken));
    const areaFree = new Map((event.areas ?? []).map((area) => [area.area, area.free]));
    const noteAreas = () => areaFree.forEach((count, area) => map.noteArea(area,
        say(count > 0 ? "places-left" : "sold-out", { count })));

    /** @param {import("../../shared/live.js").Change[]} changes */
    function changed(changes) {
        /** @type {Record<string, string>} */
        const states = {};
        for (const change of changes) {
            if (change.area) {
                const sign = Number(change.was === "free" ? -1 : 0) + Number(change.status === "free");
                areaFree.set(change.area, (areaFree.get(change.area) ?? 0) + sign * (change.count ?? 0));
                free += sign * (change.count ?? 0);
            } else if (change.seat) {
                const was = takenNow.get(change.seat) ?? "free";
                free += Number(change.status === "free") - Number(was === "free");
                if (change.status === "free") takenNow.delete(change.seat); else takenNow.set(change.seat, change.status);
                states[change.seat] = change.status;
                tellTaken(change.seat, was, change.status);
            }
        }
        map.update(states);
        settle();
    }
    /** Says so when somebody takes a seat that the buyer is just looking at.
     * @param {string} label @param {string} was @param {string} now */
    function tellTaken(label, was, now) {
        const own = basket.wanted().some((place) => place.seat === label);
        if (was !== "free" || now === "free" || own || basket.isWorking()) return;
        const there = document.activeElement?.closest("[data-row]");
        const seat = map.seats.get(label);
        if (seat && there?.getAttribute("data-row") === String(seat.row.index)) announce(say("was-taken",
            { seat: placeName(seat) }));
    }
    let pending = 0;
    function settle() {
        if (pending) return;
        pending = window.setTimeout(() => {
            pending = 0;
            noteAreas();
            if ((free <= 0) !== !waiting.hidden || !waiting.hidden) update();
            if (line && !waiting.hidden) line.look();
        }, 400);
    }
    follow(at, seats.index, { changed, replaced(all) {
        takenNow.clear();
        for (const [label, state] of Object.entries(all.taken)) takenNow.set(label, String(state));
        free = all.counts.free + (all.areas ?? []).reduce((/** @type {number} */ sum,
            /** @type {any} */ area) => sum + area.free, 0);
        for (const area of all.areas ?? []) areaFree.set(area.area, area.free);
        map.replace(all.taken);
        settle();
    }, removed: () => location.reload() });

    fill(main, h("div", { class: "event-view" },
        h("section", { class: "house", "aria-label": say("map") }, heading(event), legend(event, categories, accessible),
            houseMap),
        h("div", { class: "side stack" }, over && h("p", { class: "note" }, say("over-text")), ended, panel.element,
            areas, finder, waiting)));
    noteAreas();
    basket.take(orders.find((order) => isHeld(order) && order.seats.some((place) => place.event === id)) ?? null);
    document.addEventListener("visibilitychange", async () => { // another tab may have changed the order
        const order = basket.order();
        if (document.hidden || !order || basket.isWorking()) return;
        await request("GET", `/shop/orders/${order.order}`).then(basket.take, (error) => {
            if (!(error instanceof Problem)) throw error;
        });
    });
}
