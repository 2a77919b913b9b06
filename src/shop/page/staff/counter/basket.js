/* The basket of a sale: its seats, its standing tickets, and the goods that plugins offer. */
import { offeredType } from "../../shared/offers.js";
import { runCommand } from "../data/ask.js";
import { loadBuilder } from "./questions.js";

/** @typedef {import("./counter.js").Desk} Desk */
/** @typedef {Extract<import("./counter.js").Task, { kind: "sale" }>} Sale */
/** A row of the command `counter-goods`.
 * @typedef {{ good: string, name: import("../../shared/text.js").Label, price?: number, left?: number, once?: boolean,
 *   fields: import("./questions.js").Question[] }} Good */
/** @typedef {{ good: Good, count: number, values: Record<string, import("./questions.js").Answer|undefined> }} GoodsLine */
/** What is on offer, and the module that draws fields if a good has any. `error` is set if the list could not be loaded.
 * @typedef {{ list: Good[], builder?: import("./questions.js").Questions["builder"], error?: unknown }} Goods */

/** Does not throw, so that tickets can be sold although a plugin fails.
 * @param {string} event @returns {Promise<Goods>} */
export async function loadGoods(event) {
    try {
        /** @type {Good[]} */
        const list = await runCommand("usher:counter-goods", { event });
        return { list, builder: list.some((good) => good.fields.length > 0) ? await loadBuilder() : undefined };
    } catch (error) {
        return { list: [], error };
    }
}

/** Resolves to null if the policy cannot list its prices. @param {string} event */
export const loadPrices = (event) => runCommand("usher:prices", { event, staff: true }).catch(() => null);

/** Returns the sale in progress, or an empty one. @param {import("./counter.js").Task} task @returns {Sale} */
export const saleOf = (task) => task.kind === "sale" ? task : { kind: "sale", seats: [], places: new Map() };

/** @param {Sale} sale */
export const isEmpty = ({ seats, places, goods = [] }) => seats.length + places.size + goods.length === 0;

/** Returns the key of a sale's `places`, such as "FLOOR" or "FLOOR=child". @param {string} area @param {string|null} [type] */
export const placeKey = (area, type) => type ? `${area}=${type}` : area;

/** @param {string} key */
export const areaOf = (key) => key.split("=")[0];

/** Returns the prices of the ticket types in a category.
 * @param {Desk} desk @param {string} category
 * @returns {NonNullable<import("./legend.js").Prices>["prices"]} */
export const typesIn = (desk, category) =>
    (desk.prices?.prices ?? []).filter((/** @type {any} */ one) => one.category === category);

/** Returns the sale with another number of standing tickets of one type. A line with 0 stays, as staff may be typing in it.
 * @param {Sale} sale @param {string} key @param {number} count @returns {Sale} */
export const withPlaces = (sale, key, count) => ({ ...sale, places: new Map(sale.places).set(key, count) });

/** Returns the type of one more ticket: the full price, unless an early-bird type is on sale instead.
 * @param {Desk} desk @param {Sale} sale @param {string} category */
function usualType(desk, { seats, places }, category) {
    const standing = [...places].flatMap(([key, count]) => Array(count).fill(key.split("=")[1]));
    return offeredType(desk.prices?.prices, category, null, [...seats.map((label) => desk.draft.types.get(label)), ...standing]);
}

/** Gives the usual type to each seat that has none yet. @param {Desk} desk @param {Sale} sale */
export function chooseTypes(desk, sale) {
    for (const label of sale.seats) {
        if (!desk.draft.types.has(label)) desk.draft.types.set(label, usualType(desk, sale, desk.categoryOf(label)) ?? "");
    }
}

/** Returns the sale with one more standing ticket.
 * @param {Desk} desk @param {Sale} sale @param {string} area @param {string|null} [type] The default is the usual one. */
function withTicket(desk, sale, area, type) {
    const category = desk.event.areas?.find((one) => one.area === area)?.category ?? "";
    const key = placeKey(area, type === undefined ? usualType(desk, sale, category) : type);
    return withPlaces(sale, key, (sale.places.get(key) ?? 0) + 1);
}

/** Returns the sale with `count` more standing tickets of the usual type.
 * @param {Desk} desk @param {Sale} sale @param {string} area @param {number} count @returns {Sale} */
export function withTickets(desk, sale, area, count) {
    for (let i = 0; i < count; i++) sale = withTicket(desk, sale, area);
    return sale;
}

/** Adds a standing ticket to the sale or the order. During a move, the area becomes its destination instead.
 * @param {Desk} desk @param {string} area @param {string|null} [type] As for `withTicket`. */
export function addPlace(desk, area, type) {
    const task = desk.task();
    if (task.kind === "add") desk.set({ ...task, added: [...task.added, { seat: area, count: 1, type }] });
    else desk.set(task.kind === "move" ? { ...task, area, to: [] } : withTicket(desk, saleOf(task), area, type));
}

/** Adds one of a good. One with fields gets a line of its own. @param {Desk} desk @param {Good} good */
export function addGood(desk, good) {
    const sale = saleOf(desk.task()), goods = sale.goods ?? [];
    if (good.once && goods.some((line) => line.good.good === good.good)) return;
    const same = good.fields.length === 0 && goods.find((line) => line.good.good === good.good);
    desk.set({ ...sale, goods: same ? goods.map((line) => line === same ? { ...line, count: line.count + 1 } : line)
        : [...goods, { good, count: 1, values: {} }] });
}

/** Replaces the basket's tickets with the best ones for a party.
 * @param {Desk} desk @param {{ count: number, category?: string, wheelchairs?: number }} party */
export async function chooseBest(desk, party) {
    /** @type {{ seats: import("../data/ask.js").Place[] }} */
    const { seats: found } = await runCommand("usher:find-seats",
        { event: desk.event.event, customer: desk.draft.customer, ...party });
    desk.draft.types = new Map(found.flatMap(({ seat, type }) => type ? [[seat, type]] : []));
    /** An entry with a `count` is a standing area. @type {Sale} */
    let sale = { kind: "sale", goods: saleOf(desk.task()).goods, seats: found.filter((one) => !one.count).map((one) => one.seat),
        places: new Map() };
    for (const { seat, count = 0 } of found) sale = withTickets(desk, sale, seat, count);
    desk.set(sale);
    focusNextStep();
}

/** Moves the focus to the first field of a good that needs a value, or else to the button that completes the sale. */
export function focusNextStep() {
    const fields = /** @type {HTMLInputElement[]} */ ([...document.querySelectorAll(".chosen [required]")]);
    (fields.find((field) => !field.value) ?? document.getElementById("sell"))?.focus();
}

/** Returns the tickets as command arguments, such as "A1=child" and "FLOOR*2".
 * @param {Sale} sale @param {Map<string, string>} [types] The seats' ticket types. */
export function seatArguments({ seats, places }, types) {
    return [...seats.map((label) => placeKey(label, types?.get(label))),
        ...[...places].filter(([, count]) => count > 0)
            .map(([key, count]) => `${areaOf(key)}*${count}${key.slice(areaOf(key).length)}`)];
}

/** Returns the sale's seats and standing places without their types, such as "A1" and "FLOOR*3". @param {Sale} sale */
export function untypedArguments({ seats, places }) {
    const areas = new Map();
    for (const [key, count] of places) areas.set(areaOf(key), (areas.get(areaOf(key)) ?? 0) + count);
    return seatArguments({ kind: "sale", seats, places: areas });
}

/** Returns the option `goods`, or undefined if there are none. @param {Sale} sale */
export function goodsArgument({ goods = [] }) {
    const given = (/** @type {GoodsLine["values"]} */ values) => Object.entries(values).filter(([, value]) => value !== null);
    const wanted = goods.filter(({ count }) => count > 0);
    return wanted.length === 0 ? undefined
        : wanted.map(({ good, count, values }) => ({ good: good.good, count, values: Object.fromEntries(given(values)) }));
}

/** Returns whether a good still lacks a value, or has an invalid one, so that the basket has no price yet. @param {Sale} sale */
export const lacksValue = ({ goods = [] }) => goods.some(({ good, values }) => good.fields.some(({ name, required }) =>
    values[name] === undefined || required && values[name] === null));
