/* The page for a browser that keeps no cookie for the shop (cookies.js). */
import { request } from "../shared/api.js";
import { fill, h } from "../shared/dom.js";
import { translate } from "../shared/text.js";
import { wayOut } from "./cookies.js";
import { heading } from "./event/heading.js";

/** Renders what replaces the page of an event or an order. @param {HTMLElement} main @param {string} [eventId] */
export async function showWayOut(main, eventId) {
    const event = eventId && await request("GET", `/shop/events/${encodeURIComponent(eventId)}`);
    fill(main, h("section", { class: "middle stack" }, event ? heading(event) : h("h1", null, translate("your-order")),
        wayOut(event ? "choose-tickets" : "open-shop")));
}
