/* The waiting list of an event that has no seats for a party. When seats become available, the node holds them for the first
 * customer on the list whose request can be met with these seats. */
import { Problem, request } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { language, translate } from "../../shared/text.js";
import { browserStore } from "../../shared/storage.js";
import { featureRoute } from "../features.js";
import { emailField } from "../fields.js";
import { categoryName, typeName } from "../what.js";
import { requestSeats } from "./basket.js";
import { countedTypes, priceLabel, stepper } from "./finder.js";
import { errorMessage } from "./notice.js";

/** What a buyer waits for. `count` is the whole party, of which `types` have a ticket type. `mailed` is true if they left
 * an email address.
 * @typedef {{ count: number, types?: Record<string, number>, category?: string, mailed?: boolean }} Criteria */

const STORAGE_KEY = "usher-waits";
const DEFAULT_SEAT_COUNT = 2;

/** Returns the buyer's waiting list requests by event ID. They are kept in localStorage so that they survive a reload.
 * @returns {Record<string, Criteria>} */
export function savedRequests() { return JSON.parse(browserStore.getItem(STORAGE_KEY) ?? "{}"); }

/** Returns whether this browser has put the buyer on an event's waiting list. @param {string} event */
export const isOnWaitingList = (event) => Object.hasOwn(savedRequests(), event);

/** Saves the buyer's waiting list request for an event, or deletes the saved request if `criteria` is null.
 * @param {string} event @param {Criteria|null} criteria */
function saveRequest(event, criteria) {
    const all = savedRequests();
    if (criteria) all[event] = criteria; else delete all[event];
    browserStore.setItem(STORAGE_KEY, JSON.stringify(all));
}

/** Creates the waiting list section. The callback `offered` is called with the order once seats are held for the buyer.
 * @param {string} event @param {string[]} categories @param {(order: import("../what.js").Order) => void} offered
 * @param {boolean} hasSeats @param {import("../what.js").Prices|undefined} prices
 * @param {Criteria} [party] The party that does not fit, if the event is not sold out. The form starts with it. */
export function createWaiting(event, categories, offered, hasSeats, prices, party) {
    const element = h("section", { class: "waiting stack", "aria-labelledby": "waiting" });
    // The form has an email field only if the server provides a route that registers the buyer's address.
    const addressRoute = featureRoute("waiting_route"), email = addressRoute ? emailField() : null;
    if (email) email.input.required = false;

    /** Joins the waiting list, or refreshes the buyer's position if they have already joined.
     * @param {Criteria} criteria @param {string} [address] The email address to notify when seats are offered. */
    async function join(criteria, address) {
        try {
            const typed = Object.entries(criteria.types ?? {});
            const response = await requestSeats("wait", { event, category: criteria.category,
                count: typed.reduce((left, [, count]) => left - count, criteria.count),
                ...typed.length > 0 && { tickets: typed.map(([type, count]) => `${count}=${type}`) } });
            // `response.place` is the buyer's position on the waiting list. It is absent if they are not on the list.
            saveRequest(event, response.place ? { ...criteria, mailed: criteria.mailed && !address } : null);
            if (response.order) return offered(response);
            if (!response.place) return showForm();
            // The route accepts an address only from a buyer who is on the list.
            if (address && addressRoute) await request("POST", addressRoute, { event, email: address, language: language() });
            saveRequest(event, criteria);
            fill(element, h("h2", { id: "waiting" }, translate("in-line", { place: response.place })),
                h("p", null, translate(criteria.mailed ? "in-line-mail" : "in-line-text", { count: criteria.count })),
                h("button", { type: "button", onclick: leave }, translate("leave-line")));
            announce(translate("in-line", { place: response.place }));
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            // The rule "queue" rejects a buyer whom the event's waiting room has not admitted. Such a buyer cannot join
            // the waiting list, so forget the saved request.
            if (error.rule === "queue") saveRequest(event, null);
            showForm(errorMessage(error, (label) => label));
        }
    }
    async function leave() {
        await request("POST", "/shop/leave", { event }).catch(() => { /* The buyer may already be off the list. */ });
        saveRequest(event, null);
        showForm();
    }
    /** Shows the form for joining the list, with an optional error message. @param {string} [errorText] */
    function showForm(errorText) {
        // An early-bird price may have ended by the time of an offer.
        const others = countedTypes(prices, categories)
            .filter((type) => !prices?.prices.some((one) => one.type === type && one.instead_of !== undefined))
            .map((type) => ({ type: String(type), field: stepper(typeName(type), priceLabel(prices, type),
                party?.types?.[String(type)] ?? 0) }));
        const untyped = others.reduce((left, { field }) => left - field.value(), party?.count ?? DEFAULT_SEAT_COUNT);
        const count = others.length > 0 ? stepper(typeName(null), priceLabel(prices, null), untyped)
            : stepper(translate(hasSeats ? "seats" : "tickets"), "", untyped);
        const categorySelect = h("select", null, h("option", { value: "" }, translate("anywhere")),
            categories.map((category) => h("option", { value: category, selected: category === party?.category },
                categoryName(category))));
        function submit() {
            const address = email?.read();
            const isAddressInvalid = address && email?.validate();
            if (isAddressInvalid) return email?.input.focus();
            const wanted = others.filter(({ field }) => field.value() > 0);
            return join({ count: wanted.reduce((sum, { field }) => sum + field.value(), count.value()),
                types: Object.fromEntries(wanted.map(({ type, field }) => [type, field.value()])),
                category: categorySelect.value || undefined, mailed: Boolean(address) }, address);
        }
        fill(element, h("h2", { id: "waiting" }, translate(party ? "waiting-list" : "sold-out")),
            h("p", null, translate("waiting-text")), count.element, others.map(({ field }) => field.element),
            categories.length > 1 && h("label", null, translate("where"), categorySelect),
            email?.element, email && h("p", { class: "soft small" }, translate("waiting-mail")),
            errorText && h("p", { class: "fault", role: "alert" }, errorText),
            h("button", { type: "button", class: "primary", onclick: submit }, translate("wait")));
    }
    const savedCriteria = savedRequests()[event];
    if (savedCriteria) join(savedCriteria); else showForm();
    return {
        element,
        /** Checks whether seats are now held for the buyer. Does nothing if the buyer is not on the list. */
        refresh() {
            const criteria = savedRequests()[event];
            return criteria ? join(criteria) : undefined;
        },
    };
}
