/* The basket panel. It shows the selected seats with their ticket types, the price including fees, and the time left. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { offeredType } from "../../shared/offers.js";
import { translate } from "../../shared/text.js";
import { createCountdown } from "../countdown.js";
import { receipt } from "../receipt.js";
import { areaName, categoryName, isCompanion, priceOf, typeName } from "../what.js";

/** @typedef {import("./basket.js").Basket} Basket */
/** @typedef {import("./basket.js").Place} Place */

const GROUP_SEATS_MIN = 5; // From this many seats on, one menu sets the type of all.

/** Creates the basket panel, with the chosen seats, their price and the button that continues to the checkout.
 * @param {{ basket: Basket, prices: import("../what.js").Prices|undefined, nameOf(label: string): string,
 *   categoryOf(label: string): string, isAccessible(label: string): boolean, title: string,
 *   onContinue(order: import("../what.js").Order): void }} options */
export function createPanel({ basket, prices, nameOf, categoryOf, isAccessible, title, onContinue }) {
    const list = h("ul", { class: "chosen" });
    const cost = h("div"), forAll = h("label");
    const next = h("button", { type: "button", class: "primary next", onclick: async () => {
        const order = await basket.settledOrder();
        if (order) onContinue(order);
    } }, translate("go-on"));
    // On a phone, this bar stays at the bottom of the screen. Screen readers get the same facts from the list and the receipt.
    const barText = h("p", { class: "basket-bar-text", "aria-hidden": "true" });
    const countdown = createCountdown({ extend: () => basket.extend(), ended: () => basket.expire() });
    const element = h("section", { class: "basket stack", "aria-labelledby": "basket", hidden: true },
        h("div", { class: "apart" }, h("h2", { id: "basket" }, title), countdown.element), countdown.question,
        forAll, list, cost, h("div", { class: "basket-bar" }, barText, next),
        h("button", { type: "button", class: "quiet", onclick: () => basket.select([], true) }, translate("give-back")));

    /** Returns a category's types, with the current early-bird price in place of each that has one. A ticket keeps its
     * `own` type even if that is no longer on sale. @param {string} category @param {string|null} own */
    function offeredTypes(category, own) {
        const regular = prices?.prices.filter((one) => one.category === category && one.instead_of === undefined) ?? [];
        const types = regular.map((one) => offeredType(prices?.prices, category, one.type));
        return types.includes(own) ? types : [own, ...types];
    }
    /** Returns a type's name, with its price while it is on sale. @param {string} category @param {string|null} type */
    function typeLabel(category, type) {
        const price = priceOf(prices, category, type);
        return price === undefined ? typeName(type) : `${typeName(type)} ${money(price, prices?.currency)}`;
    }

    /** Returns a menu of ticket types for a seat in the basket. Returns plain text instead if there is nothing to
     * choose, or if `place` is a number of standing tickets (it then has a `count`).
     * @param {Place} place */
    function typeChoice(place) {
        const category = categoryOf(place.seat);
        const hasSpace = basket.selection().some(({ seat }) => seat !== place.seat && isAccessible(seat));
        // Offer the wheelchair ticket only for a wheelchair space, or if it is already this seat's ticket type.
        const types = offeredTypes(category, place.type ?? null)
            .filter((type) => !isCompanion(prices, type) || type === place.type || hasSpace)
            .filter((type) => type !== "wheelchair" || type === place.type || isAccessible(place.seat));
        if (types.length < 2 || place.count) {
            return h("span", { class: "soft small" }, place.type || types.length > 1 ? typeName(place.type) : "");
        }
        const changeType = (/** @type {Event} */ event) => {
            const type = /** @type {HTMLSelectElement} */ (event.target).value;
            // Change the ticket type of this seat only. Full price has the value "", and gets no `type` field.
            basket.select(basket.selection()
                .map((one) => one.seat === place.seat ? { seat: one.seat, ...type && { type } } : one));
        };
        const label = translate("ticket-for", { seat: nameOf(place.seat) });
        return h("select", { "aria-label": label, onchange: changeType },
            types.map((type) => h("option", { value: type ?? "", selected: (place.type ?? null) === type },
                typeLabel(category, type))));
    }
    /** Returns the menu that gives a group's seats one type, or false if there is no choice. Wheelchair users and their
     * companions keep their types. */
    function groupChoice() {
        const isUsual = (/** @type {string|null} */ type) => type !== "wheelchair" && !isCompanion(prices, type);
        const seats = basket.selection().filter(({ count, type }) => !count && isUsual(type ?? null));
        const regularTypes = (/** @type {Place} */ { seat }) => prices?.prices
            .filter((one) => one.category === categoryOf(seat) && one.instead_of === undefined).map((one) => one.type) ?? [];
        const types = seats.length < GROUP_SEATS_MIN ? [] : seats.map(regularTypes)
            .reduce((shared, own) => shared.filter((type) => own.includes(type))).filter(isUsual);
        const menu = h("select", { onchange() {
            const chosen = /** @type {(string|null)[]} */ ([]), wanted = types[menu.selectedIndex - 1];
            basket.select(basket.selection().map((place) => {
                if (!seats.includes(place)) return place;
                const type = offeredType(prices?.prices, categoryOf(place.seat), wanted, chosen);
                chosen.push(type);
                return { seat: place.seat, ...type && { type } };
            }));
        } }, h("option", null, translate("choose")), types.map((type) => h("option", null, typeName(type))));
        return types.length > 1 && menu;
    }
    /** Returns a seat's category, and its price on the receipt. The price is left out until the node has held the seat,
     * if tickets of this kind differ in price, or if the menu of ticket types shows one.
     * @param {Place} place @param {boolean} hasMenu */
    function priceNote(place, hasMenu) {
        const order = basket.order(), category = categoryOf(place.seat);
        const [price, ...others] = new Set(order?.lines.filter((line) => !line.text && line.category === category
            && (line.type ?? "") === (place.type ?? "")).map((line) => line.price));
        const isKnown = !hasMenu && others.length === 0 && !basket.isPending();
        return h("small", { class: "soft" }, categoryName(category), isKnown && price ? ` ${money(price, order?.currency)}` : "");
    }
    /** Returns the list item for one seat, or for the tickets in one standing area. @param {Place} place */
    function row(place) {
        const choice = typeChoice(place);
        const name = [nameOf(place.seat), place.count && choice.textContent].filter(Boolean).join(", ");
        return h("li", { "data-seat": place.seat },
            h("span", { class: "chosen-name" },
                h("span", null, place.count ? `${place.count} × ${areaName(place.seat)}` : nameOf(place.seat)),
                !place.count && priceNote(place, choice instanceof HTMLSelectElement)),
            choice,
            h("button", { type: "button", class: "quiet", "aria-label": translate("remove", { seat: name }),
                onclick: () => basket.select(basket.selection().filter((one) => one !== place)) }, "×"));
    }
    return {
        element, stop: countdown.stop,
        /** Moves the focus to the Continue button. */
        focus: () => next.focus(),
        /** Redraws the panel from the current contents of the basket. */
        update() {
            const order = basket.order(), wanted = basket.selection();
            element.hidden = wanted.length === 0;
            const hadFocus = element.contains(document.activeElement);
            const focusedSeat = document.activeElement?.closest("[data-seat]")?.getAttribute("data-seat");
            const groupMenu = groupChoice(), wasInGroupMenu = forAll.contains(document.activeElement);
            forAll.hidden = !groupMenu;
            fill(forAll, groupMenu && [translate("one-type"), groupMenu]);
            fill(list, wanted.map(row));
            // Rebuilding the list loses the focus. Give it to the same seat's menu, or else to the Continue button.
            const field = focusedSeat ? list.querySelector(`[data-seat="${CSS.escape(focusedSeat)}"] select`)
                : wasInGroupMenu && groupMenu;
            if (field instanceof HTMLElement) field.focus();
            else if (hadFocus && !element.contains(document.activeElement)) next.focus();
            const isPriced = !basket.hasSpare();
            if (order) fill(cost, isPriced && receipt(order));
            fill(barText, h("strong", null, order?.price && isPriced ? money(order.price, order.currency) : ""), h("span", null,
                translate("tickets-count", { count: wanted.reduce((sum, place) => sum + (place.count ?? 1), 0) })));
            element.classList.toggle("working", basket.isPending());
            countdown.set(order?.expires_at ?? null);
        },
    };
}
