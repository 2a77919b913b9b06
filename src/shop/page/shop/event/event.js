/* The shop's page for one event: the live seat map, a form that finds seats without the map, the standing tickets, and the
 * buyer's basket. An event without seats has no map. */
import { request } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { follow } from "../../shared/live.js";
import { money } from "../../shared/money.js";
import { offeredType } from "../../shared/offers.js";
import { createSeatMap } from "../../shared/seat_map.js";
import { loadSeats } from "../../shared/seat_states.js";
import { translate } from "../../shared/text.js";
import { createCodeField, hasPendingCode } from "../codes.js";
import { createForm, fetchForms } from "../forms.js";
import { newPlanText } from "../new_plan.js";
import { waitForTurn } from "../room/room.js";
import { slot } from "../slots.js";
import { notifyEmbedder } from "../frame.js";
import { mayContinue, openedOrder, rememberOrder } from "../order/own_link.js";
import { isBeingPaid, orderPath } from "../payment/attempts.js";
import { fetchPerformance } from "../sale.js";
import { areaName, codeNote, describeSeat, isCompanion, placeName, priceOf, rememberTypeNames, titleOf, typeName,
    typesOf } from "../what.js";
import { Basket, isBasket, isHeld, isReservation, isSamePlace, onQueueRejection } from "./basket.js";
import { createFinder } from "./finder.js";
import { feeNote, heading, legend } from "./heading.js";
import { layoutOf } from "./layout.js";
import { createNotice } from "./notice.js";
import { keptNote, otherDateNote, pendingNote } from "./other_holds.js";
import { createPanel } from "./panel.js";
import { findParty } from "./party.js";
import { SaleNote, checkPresaleCodes } from "./sale_note.js";
import { createTicketList } from "./ticket_list.js";
import { createWaiting, savedRequests } from "./waiting.js";

/** @typedef {import("../what.js").ShopEvent} ShopEvent */
/** @typedef {import("../../shared/map/house.js").Layout} Layout */
/** @typedef {import("../../shared/live.js").Change} Change */
/** @typedef {import("../../shared/seat_states.js").Seats} Seats */
/** @typedef {import("../what.js").Prices} Prices */
/** @typedef {import("./basket.js").Place} Place */

const NARROW = matchMedia("(max-width: 860px)"); // shop.css uses the same width.

/** Returns the categories that a layout uses, most expensive first. @param {Layout} layout @param {Prices} [prices] */
function categoriesByPrice(layout, prices) {
    const used = new Set([...layout.rows.flatMap((row) => row.seats.map((seat) => seat.category)),
        ...layout.areas.map((area) => area.category)]);
    return [...used].sort((a, b) => (priceOf(prices, b) ?? 0) - (priceOf(prices, a) ?? 0));
}

/** Removes the online fees from an event's prices if the order is a reservation, which keeps those of the box office.
 * @param {Prices|undefined} prices @param {import("../what.js").Order|null|undefined} order */
function removeFees(prices, order) {
    if (!order || !isReservation(order)) return;
    for (const one of prices?.prices ?? []) Object.assign(one, { all_in: one.price, fees: 0, per_order: 0 });
}

/** Tracks which seats of an event are taken and how many tickets are left, as updates arrive. */
class Availability {
    /** @type {Map<string, string>} */
    taken = new Map();
    /** @type {Map<string, number>} */
    freeByArea = new Map();
    /** The number of available seats and standing tickets together. */
    free = 0;

    /** @param {Seats} seats */
    constructor({ taken, counts, areas = [] }) {
        this.taken = new Map(Object.entries(taken));
        this.free = areas.reduce((sum, area) => sum + area.free, counts.free);
        for (const area of areas) this.freeByArea.set(area.area, area.free);
    }

    /** Applies a status change of a seat or a standing area. Returns true if the change made an available seat
     * unavailable.
     * @param {Change} change */
    apply({ seat, area, status, free = 0 }) {
        if (area) {
            this.free += free - (this.freeByArea.get(area) ?? 0);
            this.freeByArea.set(area, free);
            return false;
        }
        if (!seat) return false;
        const wasFree = (this.taken.get(seat) ?? "free") === "free";
        this.free += Number(status === "free") - Number(wasFree);
        if (status === "free") this.taken.delete(seat); else this.taken.set(seat, status);
        return wasFree && status !== "free";
    }
}

/** Builds the parts of the page and keeps them consistent with the basket and with the event's availability. */
class EventPage {
    #expiredNote = h("div", { class: "note stack", hidden: true });
    /** Holds two kinds of notes: the status of the sale, and reminders of the buyer's other holds. */
    notes = h("div", { class: "event-notes" });
    #waitingSlot = h("div", { class: "stack" });
    /** Says why a search has found no seats. */
    #noFitNote = h("div", { class: "note stack", tabindex: -1, hidden: true });
    /** The party that does not fit, although tickets are left. @type {import("./waiting.js").Criteria|undefined} */
    #unseated;
    /** On a phone, the waiting list is below the map, so this note says above it that no seat is left. */
    #soldOutNote = h("p", { class: "note", hidden: true }, h("strong", null, translate("sold-out")));
    /** On a phone, the finder is below the map too. */
    #mapHelp = h("p", { class: "map-help soft small" }, translate("map-help"));
    #codeSlot = h("div");
    /** Whether the code field asks for a presale code. It is undefined until the field exists. @type {boolean|undefined} */
    #asksForPresale;
    #wasOpen;
    /** The waiting list, which is created when it is first needed. @type {ReturnType<typeof createWaiting>|null} */
    #waitingList = null;
    #lastAnnouncement = "";
    #refreshTimer = 0;
    /** The basket's ticket types when the prices were last read. */
    #pricedTypes = "";
    #hasQuota = false;
    #legend = h("div");
    /** @type {HTMLElement} */
    finder = h("div");

    /** @param {ShopEvent} event @param {import("../sale.js").Performance|undefined} performance @param {Layout} layout
     * @param {Seats} seats @param {HTMLElement[]} forms The forms of the custom commands that the
     * venue offers to buyers. */
    constructor(event, performance, layout, seats, forms) {
        const id = this.id = event.event;
        this.event = event;
        this.layout = layout;
        this.sale = new SaleNote(event, performance, () => this.#render());
        this.#wasOpen = this.sale.isOpen();
        this.categories = categoriesByPrice(layout, event.prices);
        this.availability = new Availability(seats);

        this.notice = createNotice({ nameOf: (label) => this.#seatName(label), onAccept: (places) => this.addPlaces(places),
            isChosen: (label) => this.basket.selection().some(({ seat }) => seat === label),
            onCode: () => this.#openCodeField() });
        this.basket = new Basket(id, { changed: () => this.#render(), rejected: (problem) => this.#showRejection(problem),
            placeAt: (label, chosen) => this.#placeAt(label, chosen), expired: (places) => this.#showExpired(places) });
        const map = this.map = layout.rows.length > 0 ? this.#createMap(seats.taken) : null;
        this.tickets = createTicketList(translate(map ? "areas" : "choose-tickets"), layout.areas, { prices: event.prices,
            onChange: (tickets) => {
                this.#moveNotice(this.tickets.element);
                this.basket.setCount(tickets);
            } });
        /** What the buyer chooses from first. @type {HTMLElement} */
        this.mapBox = map ? h("div", { class: "house-map" }, map.element, this.#mapHelp) : this.tickets.element;
        this.panel = this.#createPanel();
        this.#showPrices();
        this.element = h("div", { class: "event-view" },
            h("section", { class: map ? "house" : "house no-seats", "aria-label": translate(map ? "map" : "tickets") },
                heading(event, performance),
                map ? [this.#legend, this.mapBox] : [this.mapBox, this.#legend]),
            h("div", { class: "side stack" }, this.#expiredNote, map && this.tickets.element, this.panel.element,
                map && this.finder, this.#waitingSlot, this.#codeSlot, forms));
        this.notes.append(this.sale.element, this.#soldOutNote);
        this.#placeNotes();
        NARROW.addEventListener("change", () => this.#placeNotes());
        this.#showAreaCounts();
    }

    /** Draws the parts that show the event's prices. */
    #showPrices() {
        const { event, categories, finder: old } = this;
        const accessible = this.layout.rows.some((row) => row.seats.some((seat) => seat.accessible));
        fill(this.#legend, this.map ? legend(event, categories, accessible) : feeNote(event.prices));
        this.finder = createFinder({ prices: event.prices, categories, accessible,
            find: (criteria) => this.#findSeats(criteria) });
        if (this.notice.element.parentElement === old) this.finder.append(this.notice.element);
        const hadFocus = old.contains(document.activeElement);
        old.replaceWith(this.finder);
        if (hadFocus) this.finder.querySelector("input")?.focus();
    }

    /** Reads the prices again, because an early-bird price may have ended or have fewer tickets left. */
    async #refreshPrices() {
        const { prices } = this.event;
        const now = await request("GET", `/shop/events/${encodeURIComponent(this.id)}`).catch(() => null);
        removeFees(now?.prices, this.basket.order());
        if (!prices || !now?.prices || JSON.stringify(now.prices) === JSON.stringify(prices)) return;
        Object.assign(prices, now.prices); // The parts of the page share this object.
        rememberTypeNames(this.event);
        this.#showPrices();
        this.#render();
    }

    /** Keeps the quotas up to date with the buyer's own tickets. */
    #followQuotas() {
        const types = this.basket.selection().flatMap(({ type, count }) => type ? [type, count] : []).join();
        if (types === this.#pricedTypes) return;
        this.#hasQuota ||= Boolean(this.event.prices?.prices.some((one) => one.left));
        this.#pricedTypes = types;
        if (this.#hasQuota) this.#refreshPrices();
    }

    /** Moves the notes about the sale to where buyers see them first: above the map on a phone, and beside the map on a
     * wider screen. */
    #placeNotes() {
        if (NARROW.matches) this.element.querySelector(".event-top")?.after(this.notes);
        else this.element.querySelector(".side")?.prepend(this.notes);
    }

    /** Creates the event's seat map. `taken` has the state of each unavailable seat, by label.
     * @param {Record<string, string>} taken @returns {ReturnType<typeof createSeatMap>} */
    #createMap(taken) {
        const { event, layout, categories } = this;
        return createSeatMap({
            layout, taken, categories, name: translate("map-of", { event: titleOf(event) }),
            canSelect: (seat) => seat.selected || (this.sale.isOpen() && (seat.mine || seat.state === "free")),
            describe: (seat) => describeSeat(seat, event.prices),
            hint: (seat) => describeSeat(seat, event.prices, false),
            onSelect: (seat) => {
                this.#moveNotice(this.mapBox);
                this.basket.toggle(this.#placeAt(seat.label, []));
            },
            onArea: ({ area }) => {
                this.tickets.element.querySelector(`[data-area="${CSS.escape(area)}"]`)?.scrollIntoView({ block: "center" });
            },
        });
    }

    /** Returns a seat with the ticket type that a click gives it.
     * @param {string} label @param {Place[]} chosen The seats that the same click has taken. @returns {Place} */
    #placeAt(label, chosen) {
        const { category = "", accessible } = this.map?.seats.get(label) ?? {};
        const type = offeredType(this.event.prices?.prices, category, accessible ? this.#wheelchairType(category) : null,
            chosen.map((place) => place.type));
        return { seat: label, ...type && { type } };
    }

    /** Creates the panel that shows the buyer's basket. @returns {ReturnType<typeof createPanel>} */
    #createPanel() {
        const seats = this.map?.seats;
        return createPanel({
            basket: this.basket, prices: this.event.prices, title: translate(seats ? "your-seats" : "your-tickets"),
            nameOf: (label) => this.#seatName(label),
            categoryOf: (label) => seats?.get(label)?.category
                ?? this.layout.areas.find((area) => area.area === label)?.category ?? "default",
            isAccessible: (label) => seats?.get(label)?.accessible ?? false,
            onContinue(order) {
                notifyEmbedder("checkout", { order: order.order, price: order.price, currency: order.currency });
                location.href = orderPath(order.order);
            },
        });
    }

    /** Returns the display name of a seat or a standing area. @param {string} label @returns {string} */
    #seatName(label) {
        const seat = this.map?.seats.get(label);
        return seat ? placeName(seat) : areaName(label);
    }

    /** Returns a category's ticket type for wheelchair users, or null if it has none. @param {string} category */
    #wheelchairType(category) {
        return typesOf(this.event.prices, category).includes("wheelchair") ? "wheelchair" : null;
    }

    /** Hides the notice that explains a rejected selection, and moves its element into `parent`, so that the next
     * rejection appears beside the control that the buyer is using.
     * @param {Element} parent */
    #moveNotice(parent) {
        this.notice.hide();
        parent.append(this.notice.element);
    }

    /** Adds seats or standing tickets to the basket. Resolves to true if all of them are now held.
     * @param {Place[]} places */
    async addPlaces(places) {
        if (!this.notice.element.isConnected) this.#moveNotice(this.mapBox);
        const selection = this.basket.selection();
        await this.basket.select([...selection, ...places.filter((place) => !selection.some((one) => isSamePlace(one, place)))]);
        if (this.basket.order()) this.panel.focus();
        return places.every((place) => this.basket.selection().some((one) => isSamePlace(one, place)));
    }

    /** Shows the buyer why a selection was rejected. If the sale has closed or needs a presale code, the page uses its
     * own message, because the node's message is written for staff.
     * @param {import("../../shared/api.js").Problem} problem */
    async #showRejection(problem) {
        if (problem.code === "NOTFOUND") { // The stream may not have reported a new chart yet.
            const now = await request("GET", `/shop/events/${encodeURIComponent(this.id)}`).catch(() => this.event);
            if (now.chart !== this.event.chart) location.reload();
        }
        const mayConcernSale = ["sale_dates", "window"].includes(problem.rule ?? "")
            || (problem.code === "DENIED" && !problem.rule);
        if (mayConcernSale) await this.sale.refresh();
        if (problem.rule === "ticket_limits") await this.#refreshPrices();
        if (!this.notice.element.isConnected || this.notice.element.parentElement?.hidden) this.#moveNotice(this.mapBox);
        if (!mayConcernSale || this.sale.isGeneral()) this.notice.show(problem);
        else this.notice.showMessage(this.sale.isPresale() ? translate("presale-rejected") : this.sale.text());
    }

    /** Shows the field for presale and discount codes. During a presale, the field is part of the note that explains
     * the presale. Otherwise the field is below the basket. */
    #renderCodeField() {
        const forPresale = this.sale.isPresale();
        this.#codeSlot.hidden = !this.sale.isGeneral();
        if (this.#asksForPresale === forPresale) return;
        this.#asksForPresale = forPresale;
        this.element.querySelector(".code-field")?.remove();
        (forPresale ? this.sale.element : this.#codeSlot).append(createCodeField(() => {
            this.#moveNotice(this.mapBox);
            this.#render();
            return this.applyCodes();
        }, forPresale));
    }

    #openCodeField() {
        this.element.querySelector(".code-field details")?.setAttribute("open", "");
        this.element.querySelector(".code-field")?.querySelector("input")?.focus();
    }

    /** Applies the buyer's presale and discount codes to the basket. During a presale, the codes are checked even if
     * the basket is empty. */
    async applyCodes() {
        if (!this.sale.isPresale() || this.basket.selection().length > 0) return this.basket.applyCodes();
        await checkPresaleCodes(this.id);
        return this.#render();
    }

    /** Finds and reserves seats that match the buyer's criteria. Then it shows the seats on the map.
     * @param {import("./finder.js").Wish} wish */
    async #findSeats({ count, types, wheelchairs, category }) {
        const { basket, map } = this;
        if (!map) return;
        this.#moveNotice(this.finder);
        this.#noFitNote.hidden = true;
        const others = Object.values(types).reduce((sum, one) => sum + one, count);
        let isSplit = false;
        if (wheelchairs > 0) {
            const places = findParty(map.seats.values(), wheelchairs, others,
                (seat) => !this.availability.taken.has(seat.label) && (!category || seat.category === category),
                (name) => this.#wheelchairType(name));
            // The seats nearest to the wheelchair spaces follow them in the list.
            for (const place of places?.slice(wheelchairs, 2 * wheelchairs) ?? []) {
                place.type = typesOf(this.event.prices, map.seats.get(place.seat)?.category ?? "")
                    .find((type) => isCompanion(this.event.prices, type)) ?? undefined;
            }
            const chosen = /** @type {(string|null)[]} */ ([]);
            for (const place of places ?? []) {
                const seatCategory = map.seats.get(place.seat)?.category ?? "";
                chosen.push(place.type = offeredType(this.event.prices?.prices, seatCategory, place.type ?? null, chosen));
            }
            if (places) await basket.select(places); else this.notice.showMessage(translate("no-party"));
        } else {
            const criteria = { count, tickets: Object.entries(types).map(([type, n]) => `${n}=${type}`),
                ...category && { category } };
            isSplit = !await basket.holdBest(criteria);
            if (isSplit && !await basket.holdBest({ ...criteria, split: true })) {
                this.#showNoFit({ count: others, types, category: category ?? undefined });
            }
        }
        if (basket.selection().length === 0) return;
        map.show(basket.selection().map((place) => place.seat));
        this.panel.focus();
        if (!isSplit) return;
        this.#moveNotice(this.mapBox);
        this.notice.showMessage(translate("party-split"));
    }

    /** Tells a party that it cannot sit together even in groups, and offers the waiting list. The node's search seats
     * nobody alone, so the page itself offers single seats if there are enough.
     * @param {import("./waiting.js").Criteria} party */
    #showNoFit(party) {
        const { count, category } = party, { free, taken } = this.availability, { prices } = this.event;
        const seats = [...this.map?.seats.values() ?? []].filter((seat) => !taken.has(seat.label) && !seat.accessible
            && !seat.companion && (category ? seat.category === category : !codeNote(prices, seat.category))).slice(0, count);
        const types = Object.entries(party.types ?? {}).flatMap(([type, n]) => Array(n).fill(type));
        const places = seats.map(({ label }, i) => ({ seat: label, type: types[i] }));
        const isPossible = seats.length === count;
        const text = count > free ? translate("too-few-left", { count: free })
            : translate(isPossible ? "only-apart" : "no-party");
        fill(this.#noFitNote, h("p", null, text), isPossible && h("button", { type: "button", class: "primary",
            onclick: () => this.addPlaces(places) }, translate("take-apart")));
        this.#unseated = party;
        this.#waitingList = null;
        this.#render();
        this.#noFitNote.hidden = false;
        this.#noFitNote.focus();
        this.#waitingSlot.scrollIntoView({ block: "nearest" });
    }

    /** Tells the buyer that their hold has expired, and offers to hold the same seats or standing tickets again.
     * @param {Place[]} places */
    #showExpired(places) {
        const note = this.#expiredNote;
        fill(note, h("p", null, translate("hold-ended")), h("button", { type: "button", class: "primary", onclick: () => {
            note.hidden = true;
            this.basket.select(places);
        } }, translate("take-again")));
        note.hidden = false;
        announce(translate("hold-ended"), "assertive");
    }

    /** Updates all parts of the page to match the basket. */
    #render() {
        const { basket, map } = this, selection = basket.selection(), labels = [...new Set(selection.map((place) => place.seat))];
        map?.select(labels, [...labels, ...basket.order()?.seats.map((place) => place.seat) ?? []]);
        this.panel.update();
        const isOpen = this.sale.isOpen(), soldOut = isOpen && this.availability.free <= 0 && selection.length === 0
            && !basket.hasSpare();
        if (isOpen !== this.#wasOpen) map?.redraw();
        this.#wasOpen = isOpen;
        this.#renderCodeField();
        this.tickets.element.hidden = Boolean(map) && (!isOpen || this.layout.areas.length === 0);
        this.#showAreaCounts();
        this.#mapHelp.hidden = this.finder.hidden = !isOpen || selection.length > 0 || soldOut;
        // A party that waits sees its place in the queue and its offer, whichever seats are free.
        const party = this.#unseated ?? (soldOut ? undefined : savedRequests()[this.id]);
        const mayWait = soldOut || isOpen && party && selection.length === 0;
        if (mayWait && !this.#waitingList) {
            this.#waitingList = createWaiting(this.id, this.categories, (order) => basket.setOrder(order), Boolean(map),
                this.event.prices, party);
            fill(this.#waitingSlot, this.#noFitNote, this.#waitingList.element);
        }
        this.#waitingSlot.hidden = !mayWait;
        if (soldOut || !mayWait) this.#noFitNote.hidden = true;
        this.#soldOutNote.hidden = !soldOut || !NARROW.matches;
        if (basket.isPending()) return;
        if (basket.order()) this.#unseated = undefined;
        this.#reportOrder(labels);
        this.#followQuotas();
    }

    /** Reports the basket's order to screen readers and to the site that embeds the shop. Also updates the link with
     * which the buyer can open the order on another device.
     * @param {string[]} labels The selected seats. */
    #reportOrder(labels) {
        const order = this.basket.order();
        rememberOrder(order?.order ?? null, order?.order !== openedOrder());
        if (!order) return;
        const names = this.basket.selection().map(({ seat, count, type }) =>
            count ? `${count} × ${areaName(seat)}${type ? `, ${typeName(type)}` : ""}` : this.#seatName(seat));
        const text = translate("held-now", { seats: names.join("; "), price: money(order.price, order.currency) });
        if (text !== this.#lastAnnouncement) announce(text);
        this.#lastAnnouncement = text;
        notifyEmbedder("held", { order: order.order, seats: labels, price: order.price, currency: order.currency });
    }

    #showAreaCounts() {
        this.tickets.update([...this.basket.selection(), ...this.basket.spareAreas()], this.availability.freeByArea,
            this.sale.isOpen());
        for (const [area, count] of this.availability.freeByArea) {
            this.map?.setAreaCaption(area, translate(count > 0 ? "places-left" : "sold-out", { count }));
        }
    }

    /** Announces that another customer took a seat, if that seat is in the row that has the keyboard focus.
     * Nothing is announced if the buyer may have caused the change: the seat is in the basket, or the basket is being
     * updated.
     * @param {string} label */
    #announceTaken(label) {
        if (this.basket.isPending() || this.basket.selection().some((place) => place.seat === label)) return;
        const focusedRow = document.activeElement?.closest("[data-row]")?.getAttribute("data-row");
        const seat = this.map?.seats.get(label);
        if (seat && focusedRow === String(seat.row.index)) announce(translate("was-taken", { seat: placeName(seat) }));
    }

    /** Updates the counts of the standing areas and the waiting list after a short delay, so that a burst of changes
     * causes one update. */
    #scheduleRefresh() {
        if (this.#refreshTimer) return;
        this.#refreshTimer = window.setTimeout(() => {
            this.#refreshTimer = 0;
            this.#showAreaCounts();
            if (this.availability.free <= 0 || !this.#waitingSlot.hidden) this.#render();
            if (!this.#waitingSlot.hidden) this.#waitingList?.refresh();
        }, 400);
    }

    /** Updates the page with the changes in availability that the server has pushed. @param {Change[]} changes */
    applyChanges(changes) {
        /** @type {Record<string, string>} */
        const states = {};
        for (const change of changes) {
            const justTaken = this.availability.apply(change);
            if (change.area || !change.seat) continue;
            states[change.seat] = change.status;
            if (justTaken) this.#announceTaken(change.seat);
        }
        this.map?.update(states);
        this.#scheduleRefresh();
    }
}

/** Fetches the buyer's holds and groups them for an event's page. `basket` is the editable hold at this event,
 * `beingPaid` lists those with a payment in progress, `kept` its other holds, and `elsewhere` the baskets of other events.
 * @param {string} id The event's ID. @param {string} [current] The ID of the order in the basket. */
async function fetchHolds(id, current) {
    /** @type {import("../what.js").Order[]} */
    const holds = (await request("GET", "/shop/orders")).filter(isHeld).filter(mayContinue);
    const here = holds.filter((order) => order.seats.some((place) => place.event === id));
    const isPaying = await Promise.all(here.map(isBeingPaid));
    const open = here.filter((_, i) => !isPaying[i]), wanted = new URLSearchParams(location.search).get("order");
    // The order that this page has just made stays its basket, however long the venue holds it.
    const basket = open.find((order) => order.order === current || order.order === wanted && isBasket(order))
        ?? open.find(isBasket) ?? null;
    return { basket, beingPaid: here.filter((_, i) => isPaying[i]), kept: open.filter((order) => order !== basket),
        elsewhere: holds.filter((order) => !here.includes(order) && isBasket(order)) };
}

/** Fetches the basket's order whenever the tab becomes visible, because a hidden tab may have missed a change.
 * @param {EventPage} page */
function refreshWhenVisible({ id, basket }) {
    document.addEventListener("visibilitychange", async () => {
        const orderBeforeFetch = basket.order();
        const holds = !document.hidden && await fetchHolds(id, orderBeforeFetch?.order).catch(() => null);
        // Ignore the response if the buyer has changed the basket in the meantime.
        if (holds && !basket.isPending() && basket.order() === orderBeforeFetch) basket.adopt(holds.basket);
    });
}

/** Handles a waiting room that is added to the event while this page is open. When the waiting room rejects a request
 * for seats, the page reloads to show the waiting room. The page does not reload if the buyer has seats on hold.
 * @param {string} path The event's path. @param {Basket} basket */
function reloadForWaitingRoom(path, basket) {
    onQueueRejection(async () => {
        const event = await request("GET", path).catch(() => null);
        if (event?.waiting_room && !basket.order()) location.reload();
    });
}

/** Loads an event, renders its page and follows its seat changes. If the event has a waiting room, the seat map is
 * loaded only after the visitor has been admitted.
 * @param {HTMLElement} main @param {import("../main.js").Settings} settings @param {string} id */
export async function showEvent(main, settings, id) {
    const path = `/shop/events/${encodeURIComponent(id)}`;
    let event = await request("GET", path);
    const title = [titleOf(event), settings.name].filter(Boolean).join(" · ");
    document.title = title;
    let addCountdown; // A function that shows how long the visitor may still select seats.
    if (event.waiting_room) addCountdown = await waitForTurn(main, event);
    if (addCountdown) event = await request("GET", path); // The seat counts have changed during the wait.
    const loadingLayout = layoutOf(path, event);
    const loadingMap = Promise.all([loadingLayout, loadSeats(path, event.chart, loadingLayout)]);
    const [[layout, seats], performance, holds, forms] = await Promise.all([loadingMap,
        fetchPerformance(id), fetchHolds(id).catch(() => null), fetchForms(id)]);
    document.title = title; // The waiting room may have changed the title.
    rememberTypeNames(event);
    removeFees(event.prices, holds?.basket);
    const page = new EventPage(event, performance, layout, seats,
        [...forms.map((form) => createForm(form, { currency: event.currency })),
            ...slot("event", { event })]);
    follow(path, seats.index, { changed: (changes) => page.applyChanges(changes),
        removed: () => location.reload(), recharted: () => location.reload() }, seats.decoder);
    const production = performance?.production;
    // Show a note for each of the buyer's holds that is not in the basket.
    const paymentNotes = holds?.beingPaid.map((order) => pendingNote(order, id)) ?? [];
    const otherDateNotes = holds?.elsewhere.map((order) =>
        production ? otherDateNote(order, production, (places) => page.addPlaces(places)) : null) ?? [];
    const keptNotes = holds?.kept.map((order) => keptNote(order, id)) ?? [];
    await page.sale.loadEarlyAccess();
    const notes = await Promise.all([...paymentNotes, ...keptNotes, ...otherDateNotes]);
    page.notes.append(...notes.flatMap((note) => note ?? []));
    const news = newPlanText([event]);
    if (news) page.notes.prepend(h("p", { class: "note", role: "alert" }, news));
    fill(main, page.element);
    page.basket.adopt(holds?.basket ?? null);
    refreshWhenVisible(page);
    reloadForWaitingRoom(path, page.basket);
    if (addCountdown) addCountdown(page);
    if (hasPendingCode()) await page.applyCodes();
}
