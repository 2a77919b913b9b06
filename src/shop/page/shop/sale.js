/* Whether an event is on sale, according to the `programme` command, and the texts that explain the state of the sale
 * to buyers. */
import { request, serverTime } from "../shared/api.js";
import { h } from "../shared/dom.js";
import { money } from "../shared/money.js";
import { translate } from "../shared/text.js";
import { formatMoment } from "./what.js";

/** The state of an event's ticket sale. `at` is when the general sale opens, and `presale_at` is when the presale
 * opens.
 * @typedef {{ state: "draft"|"scheduled"|"presale"|"on_sale"|"sold_out"|"closed"|"over"|"cancelled", at?: number,
 *   presale_at?: number, early_access?: boolean, queue_opens_at?: number }} Sale */
/** The lowest and the highest ticket price.
 * @typedef {{ currency?: string|null, price_from?: number, price_to?: number }} PriceRange */
/** One performance in the venue's programme.
 * @typedef {PriceRange & { event: string, production?: string, attributes: Record<string, any>, starts_at?: number,
 *   time_zone?: string, utc_offset_ms?: number, free: number, capacity: number, picture?: string, sale: Sale }} Performance */

// The shop shows how many tickets are left once that number is below FEW_SEATS, or below FEW_SHARE of the capacity.
const FEW_SEATS = 20, FEW_SHARE = 0.1;
const HALF_YEAR_MS = 183 * 86400 * 1000; // A label shows the year of a date that is further away than this.

/** Fetches a page of the programme, which is the venue's list of performances. Empty filter values are not sent.
 * @param {Record<string, string|number|undefined>} filter
 * @returns {Promise<{ dates: Performance[], months: string[], days?: string[], after?: string }>} */
export function fetchProgramme(filter) {
    const given = Object.entries(filter).flatMap(([name, value]) => value ? [[name, String(value)]] : []);
    return request("GET", `/shop/usher:programme?${new URLSearchParams(given)}`);
}

/** Returns whether a date has begun and is not on sale. @param {Performance} date */
export const isGone = (date) => Number(date.starts_at) <= serverTime() && date.sale.state !== "on_sale";

/** Fetches one event from the shop's list of events. Resolves to undefined if the request fails.
 * @param {string} event @returns {Promise<Performance|undefined>} */
export const fetchPerformance = (event) => fetchProgramme({ event }).then((page) => page.dates[0], () => undefined);

/** Returns a label such as "from €22.00", or "" if the tickets cost nothing. @param {PriceRange} range */
export function priceRangeLabel({ price_from: from = 0, price_to: to = from, currency }) {
    return to > 0 ? translate(from < to ? "from-price" : "one-price", { price: money(from, currency) }) : "";
}

/** Returns the short label for a sale's state, such as "Sold out", "Only 3 left" or "On sale from 5 Mar, 10:00".
 * @param {{ sale: Sale, time_zone?: string, free?: number, capacity?: number }} entry A performance or a production. */
export function saleLabel({ sale, time_zone: zone, free = Infinity, capacity = 0 }) {
    /** Returns a label with the translation of `key`. `tone` is the CSS class that sets its color.
     * @param {string} tone @param {string} key @param {Record<string, string|number>} [values] */
    const label = (tone, key, values) => h("span", { class: `left ${tone}` }, translate(key, values));
    // Formats a date and time briefly. The year is shown only for a date that is more than half a year away.
    const shortDate = (/** @type {number} */ ms) => formatMoment(ms, zone, { day: "numeric", month: "short",
        hour: "numeric", minute: "2-digit", ...ms - serverTime() > HALF_YEAR_MS && { year: "numeric" } });
    if (sale.queue_opens_at) return label("soon", "sale-from", { date: shortDate(sale.queue_opens_at) });
    if (sale.state === "on_sale") {
        const isScarce = free < FEW_SEATS || free < capacity * FEW_SHARE;
        return isScarce ? label("few", "few-left", { count: free }) : label("plenty", "left");
    }
    if (sale.state === "presale") return label("soon", "sale-presale");
    if (sale.state === "scheduled" && sale.at) return label("soon", "sale-from", { date: shortDate(sale.at) });
    if (sale.state === "sold_out") return label("none", "sold-out");
    if (sale.state === "over") return label("none", "over");
    return label("none", `sale-${sale.state}`);
}

/** Returns the sentences that explain why tickets are not on general sale. Returns "" if the general sale is open,
 * even if the tickets are sold out.
 * @param {{ sale: Sale, time_zone?: string }} entry A performance or a production. */
export function saleText({ sale: { state, at, presale_at: presaleAt }, time_zone: zone }) {
    if (state === "on_sale" || state === "sold_out") return "";
    if (state === "over") return translate("over-text");
    // This sentence says when the general sale opens, if that time is known.
    const generalSaleText = at && translate(state === "presale" ? "sale-general-text" : "sale-from-text",
        { date: formatMoment(at, zone) });
    if (state === "presale") return [translate("sale-presale-text"), generalSaleText].filter(Boolean).join(" ");
    if (state !== "scheduled" || !generalSaleText) return translate(`sale-${state}-text`);
    if (!presaleAt) return generalSaleText;
    return `${generalSaleText} ${translate("sale-presale-from-text", { date: formatMoment(presaleAt, zone) })}`;
}
