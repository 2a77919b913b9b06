/* The panels for selling, holding and blocking seats. After each change to the selection, a dry run fetches the price and checks
 * the rules, so that staff see a problem before they take payment. */
import { randomKey, Problem } from "../../shared/api.js";
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { runCommand, dryRun } from "../data/ask.js";
import { COUNTER, plural } from "../data/words.js";
import { runAction, errorBox } from "../parts/problem.js";

/** @typedef {import("./counter.js").Desk} Desk */
/** @typedef {import("./counter.js").Task} Task */
/** @typedef {Extract<Task, { kind: "sale" }>} Sale */

const QUOTE_DELAY_MS = 120;

const newCustomer = () => COUNTER + randomKey().slice(0, 10);

/** The details of the sale in progress. They are kept here because the panel is rebuilt whenever the selection changes. */
const draft = { customer: newCustomer(), name: "", code: "", types: /** @type {Map<string, string>} */ (new Map()) };

export function resetDraft() {
    Object.assign(draft, { customer: newCustomer(), name: "", code: "" });
    draft.types.clear();
}

/** Returns the selected seats and standing places as command arguments, such as "A1=child" and "FLOOR*2".
 * @param {Sale} task */
function seatArguments(task) {
    const typed = (/** @type {string} */ word, /** @type {string} */ label) =>
        draft.types.get(label) ? `${word}=${draft.types.get(label)}` : word;
    return [...task.seats.map((label) => typed(label, label)),
        ...[...task.places].map(([area, count]) => typed(`${area}*${count}`, area))];
}

/** Returns the arguments of `book` or `hold` for the current sale. @param {Desk} desk @param {Sale} task */
function saleArguments(desk, task) {
    const name = draft.name.trim();
    return { event: desk.event.event, customer: draft.customer, seats: seatArguments(task),
        code: draft.code ? [draft.code] : undefined,
        metadata: name ? { name } : undefined };
}

/** Returns a table with the price breakdown of an order.
 * @param {import("../data/ask.js").Line[]} lines @param {string|null} currency */
export function priceLines(lines, currency) {
    return h("table", { class: "price-lines" }, h("tbody", null, lines.map((line) => h("tr", null,
        h("td", null, line.text ?? [line.category, line.type].filter((word) => word && word !== "default").join(", ") ?? ""),
        h("td", { class: "number" }, line.count > 1 || !line.text ? `${line.count} × ${money(line.price, currency)}` : ""),
        h("td", { class: "number" }, money(line.included ?? line.total, currency))))));
}

/** Returns a menu of ticket types for a seat or an area, or null if all types cost the same.
 * @param {Desk} desk @param {string} label @param {string} category @param {() => void} changed */
function typeChoice(desk, label, category, changed) {
    const kinds = (desk.prices?.prices ?? []).filter((/** @type {any} */ one) => one.category === category);
    if (new Set(kinds.map((/** @type {any} */ one) => one.price)).size < 2) return null;
    const select = h("select", { id: `type-${label}`, "aria-label": `Ticket type for ${label}`, onchange() {
        draft.types.set(label, select.value);
        changed();
    } }, kinds.map((/** @type {any} */ one) => h("option", { value: one.type ?? "",
        selected: (draft.types.get(label) ?? "") === (one.type ?? "") },
        `${one.type ?? "full price"} ${money(one.price, desk.prices.currency)}`)));
    return select;
}

/** Returns the editable list of selected seats and standing places.
 * @param {Desk} desk @param {Sale} task @param {() => void} changed */
function chosenList(desk, task, changed) {
    const drop = (/** @type {string} */ label) => {
        const seats = task.seats.filter((one) => one !== label), places = new Map(task.places);
        places.delete(label);
        desk.set(seats.length + places.size > 0 ? { ...task, seats, places } : { kind: "start" });
    };
    const remove = (/** @type {string} */ label) => h("button", { class: "small-button", id: `drop-${label}`,
        "aria-label": `Remove ${label}`, onclick: () => drop(label) }, "×");
    const areas = desk.event.areas ?? [];
    return h("ul", { class: "chosen" }, task.seats.map((label) => h("li", null, h("strong", null, label),
        typeChoice(desk, label, desk.categoryOf(label), changed), remove(label))),
        [...task.places].map(([area, count]) => {
            const field = h("input", { id: `count-${area}`, type: "number", min: 1, value: String(count),
                "aria-label": `Number of tickets for ${area}`,
                onchange() {
                    const next = Math.max(1, Math.trunc(Number(field.value)) || 1);
                    desk.set({ ...task, places: new Map(task.places).set(area, next) });
                } });
            return h("li", null, h("strong", null, area), field,
                typeChoice(desk, area, areas.find((one) => one.area === area)?.category ?? "", changed), remove(area));
        }));
}

/** @param {Desk} desk @param {Sale} task */
export function salePanel(desk, task) {
    const size = task.seats.length + [...task.places.values()].reduce((sum, count) => sum + count, 0);
    const quote = h("div", { class: "quote", "aria-live": "polite" }), errorSlot = h("div");
    const sell = h("button", { class: "primary large", id: "sell" }, `Sell ${size}`);
    const hold = h("button", { id: "hold" }, "Hold");
    const block = h("button", { id: "block" }, "Block");
    /** @type {ReturnType<typeof setTimeout>|undefined} */
    let timer;
    let generation = 0;

    /** Returns a button that selects the seats that the node suggests, unless they include standing places.
     * @param {string[]} words */
    const alternatives = (words) => words.length > 0 && words.every((word) => !/[:*]/.test(word))
        && h("button", { id: "instead", onclick() {
        desk.set({ ...task, seats: words.map((word) => word.split("=")[0]) });
    } }, `Select ${words.join(", ")}`);

    async function price() {
        const started = ++generation;
        try {
            const response = await dryRun("book", saleArguments(desk, task));
            if (started !== generation) return;
            fill(quote, response.lines.length > 1 && priceLines(response.lines, response.currency),
                response.price > 0 && h("p", { class: "sum" }, money(response.price, response.currency)));
            sell.textContent = response.price > 0
                ? `Sell ${size} for ${money(response.price, response.currency)}` : `Sell ${size}`;
            sell.disabled = hold.disabled = false;
        } catch (error) {
            if (started !== generation) return;
            fill(quote, errorBox(error, error instanceof Problem && alternatives(error.alternatives)));
            sell.disabled = hold.disabled = true;
        }
    }
    function changed() {
        clearTimeout(timer);
        timer = setTimeout(price, QUOTE_DELAY_MS);
    }
    /** Runs a button's action and marks the panel as busy. The stream may report the seats as taken before the response arrives,
     * and the mark stops the view from treating that as another customer's purchase.
     * @param {HTMLButtonElement} button @param {() => Promise<void>} work */
    const runBusy = (button, work) => runAction(button, errorSlot, async () => {
        sell.dataset.busy = "";
        await work().finally(() => delete sell.dataset.busy);
    });
    /** @param {"book"|"hold"} command @param {HTMLButtonElement} button */
    const placeOrder = (command, button) => runBusy(button, async () => {
        const order = await runCommand(command, saleArguments(desk, task));
        resetDraft();
        desk.set({ kind: "order", order, seats: order.seats.filter((/** @type {any} */ one) => !one.count)
            .map((/** @type {any} */ one) => one.seat) });
        desk.announce(command === "book" ? `Sold ${plural(size, "seat")}` : `Held ${plural(size, "seat")}`);
        await desk.refresh();
    });
    sell.onclick = () => placeOrder("book", sell);
    hold.onclick = () => placeOrder("hold", hold);
    block.onclick = () => runBusy(block, async () => {
        await runCommand("block", { event: desk.event.event, seats: task.seats, reason: draft.name.trim() || undefined });
        resetDraft();
        desk.set({ kind: "start" });
        desk.announce(`Blocked ${task.seats.join(", ")}`);
    });
    block.hidden = task.places.size > 0;

    const name = h("input", { id: "name", value: draft.name, autocomplete: "off", maxlength: 200,
        oninput() { draft.name = name.value; } });
    const code = h("input", { id: "code", value: draft.code, autocomplete: "off", oninput() {
        draft.code = code.value.trim();
        changed();
    } });
    changed();
    return h("form", { class: "stack", onsubmit: (/** @type {Event} */ event) => event.preventDefault() },
        h("div", { class: "apart" }, h("h2", null, plural(size, "seat")),
            h("button", { class: "quiet", type: "button", id: "clear",
            onclick: () => desk.set({ kind: "start" }) }, "Clear")),
        chosenList(desk, task, changed), h("label", null, "Name", h("small", null, " (optional)"), name),
        h("details", { open: draft.code !== "" }, h("summary", null, "Voucher or promo code"),
            h("label", null, h("span", { class: "unseen" }, "Code"), code)),
        quote, h("div", { class: "foot stack" }, errorSlot, sell, h("div", { class: "line pair" }, hold, block)));
}

/** @param {Desk} desk @param {Extract<Task, { kind: "blocked" }>} task */
export function blockedPanel(desk, task) {
    const errorSlot = h("div"), button = h("button", { class: "primary large", id: "unblock" }, `Unblock ${task.seats.length}`);
    button.onclick = () => runAction(button, errorSlot, async () => {
        await runCommand("unblock", { event: desk.event.event, seats: task.seats });
        desk.set({ kind: "start" });
        desk.announce(`Unblocked ${task.seats.join(", ")}`);
    });
    return h("div", { class: "stack" }, h("h2", null, plural(task.seats.length, "blocked seat")),
        h("p", null, task.seats.join(", ")), errorSlot, button);
}

/** Returns the panel that is shown while nothing is selected. It finds the best available seats, and closes or reopens sales.
 * @param {Desk} desk */
export function startPanel(desk) {
    const errorSlot = h("div");
    const count = h("input", { id: "count", type: "number", min: 1, max: 50, value: "2", inputmode: "numeric" });
    const categories = (desk.event.categories ?? []).filter((name) => name !== "default");
    const category = h("select", { id: "category" }, h("option", { value: "" }, "Best available"),
        categories.map((name) => h("option", { value: name }, name)));
    const button = h("button", { class: "primary", id: "find" }, "Find seats");
    const find = () => runAction(button, errorSlot, async () => {
        const order = await dryRun("best", { events: desk.event.event, customer: draft.customer,
            count: Math.trunc(Number(count.value)) || 1,
            category: category.value || undefined });
        /** @type {import("../data/ask.js").Place[]} */
        const found = order.seats;
        desk.set({ kind: "sale", seats: found.filter((one) => !one.count).map((one) => one.seat),
            places: new Map(found.flatMap((one) => one.count ? [[one.seat, one.count]] : [])) });
        document.getElementById("sell")?.focus();
    });
    const closed = desk.event.status !== "open";
    const salesToggle = h("button", { class: "quiet", id: "door" }, closed ? "Reopen sales" : "Close sales");
    salesToggle.onclick = () => runAction(salesToggle, errorSlot, async () => {
        await runCommand(closed ? "open-event" : "close-event", { event: desk.event.event });
        await desk.refresh();
        desk.set({ kind: "start" });
    });
    return h("form", { class: "stack", onsubmit(/** @type {Event} */ event) {
        event.preventDefault();
        void find();
    } }, h("h2", null, closed ? "Sales are closed" : "Choose seats"),
    h("p", { class: "soft" }, "Click available seats to sell them. Click a sold or held seat to open its order."),
    h("div", { class: "line fields" }, h("label", null, "Number of seats", count),
        categories.length > 1 && h("label", null, "Category", category)), button, errorSlot, salesToggle);
}

