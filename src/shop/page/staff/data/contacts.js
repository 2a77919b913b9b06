/* The names and contact details of customers. */
import { randomKey } from "../../shared/api.js";
import { useWords } from "../parts/assets.js";

const t = useWords();

/** The prefix of customer IDs for sales at the box office. Each sale gets a new ID, because per-customer limits would
 * otherwise apply to all counter sales together. */
const COUNTER = "counter-";

/** Returns a new customer ID for a sale at the counter. */
export const newCustomer = () => COUNTER + randomKey().slice(0, 10);

/** Returns a new customer ID for a reservation with an email address. Only a guest of the shop gets a link to the order. */
export const newGuest = () => `guest-${randomKey()}`;

/** Returns the contact details of an order, or of a row in a list of orders. A missing detail is "".
 * @param {any} order @returns {{ name: string, email: string, phone: string }} */
export function contactOf(order) {
    // Depending on the source, a detail is a field of the object itself, of its `contact` or of its `metadata`.
    const detail = (/** @type {string} */ key) => String(order[key] ?? order.contact?.[key] ?? order.metadata?.[key] ?? "");
    return { name: detail("name"), email: detail("email"), phone: detail("phone") };
}

/** Returns the best available name for an order's customer: their name, their email address or their customer ID.
 * @param {{ customer: string }} order */
export function nameOf(order) {
    const { name, email } = contactOf(order);
    if (name || email) return name || email;
    // Usher generates the IDs of erased customers and of sales at the counter. Such an ID means nothing to staff, so
    // return a description instead.
    if (order.customer.startsWith("forgotten-")) return t("erased-customer");
    return order.customer.startsWith(COUNTER) ? t("counter-sale") : order.customer;
}
