/* The dialog for the rarer changes to an order, such as a goodwill refund. Each needs a reason for the audit trail. */
import { fill, h } from "../../shared/dom.js";
import { faultSlot, menu } from "../../shared/form.js";
import { minorUnits } from "../../shared/money.js";
import { can } from "../data/access.js";
import { runCommand } from "../data/ask.js";
import { countOf, formatNumber, placeName, placeNames } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { errorBox, runAction } from "../parts/problem.js";
import { settlementText } from "../parts/settlement.js";
import { changeQuote } from "./change_quote.js";
import { focusFault, panelForm, placeArguments, textField } from "./fields.js";
import { ticketLabel } from "./quote.js";
import words from "../words/money.js";

/** @typedef {import("../data/ask.js").Order} Order */
/** A row of `wrong-taxes`. @typedef {{ name: string, percent: number, wrong: "amount"|"rate" }} WrongTax */
/** What a change applies to. `places` are the selected tickets. `moveFree` lets staff choose the new seats on the map, and
 * is absent if no seat is selected.
 * @typedef {{ desk: import("./counter.js").OrderDesk, order: Order, places: import("../data/ask.js").Place[],
 *   moveFree?: (reason: string) => void, wrongTax?: WrongTax }} Target */
/** The fields of one change. `read` returns the command's arguments, or null while they are incomplete.
 * @typedef {{ element: import("../../shared/dom.js").Child, validate?(): void, read(): Record<string, any>|null }} Fields */

const t = useWords(words);

const QUOTE_DELAY_MS = 250;
const NO_CHOICE = "="; // No type has this name, and "" is the full price.

/** @param {Order} order @param {string} label @param {number} minimum @param {Record<string, any>} [more] Further arguments.
 * @returns {Fields} */
function amountField({ currency }, label, minimum, more) {
    const amount = (/** @type {string} */ text) => minorUnits(text, currency) ?? -1;
    const field = textField("amount", label, { inputmode: "decimal" }, (text) => amount(text) < minimum ? t("amount-fault") : "");
    return { ...field, read: () => amount(field.input.value) < minimum ? null : { amount: amount(field.input.value), ...more } };
}

/** @param {string} label @param {[value: string, label: string][]} choices
 * @param {(value: string) => Record<string, any>} argumentsOf @returns {Fields} */
function choiceField(label, choices, argumentsOf) {
    const select = menu(choices, null, { id: "choice" });
    return { element: h("label", null, label, select), read: () => argumentsOf(select.value) };
}

/** Returns the ticket types that all of the selected tickets can have, as [type, name]. @param {Target} target
 * @returns {[string, string][]} */
function ticketTypes({ desk }) {
    /** @type {{ type: string|null, type_name?: string }[]} */
    const prices = desk.prices?.prices ?? [];
    return [...new Map(prices.map(({ type, type_name: name }) => [type ?? "", name ?? type ?? t("full-price")]))];
}

/** Returns the type that all of these tickets have, which tells them from others in their standing area.
 * @param {Target["places"]} places */
function sharedType(places) {
    const [type, ...others] = new Set(places.map((place) => place.type ?? ""));
    return others.length === 0 ? type : undefined;
}

/** Warns that the order has other dates than that of the selected tickets. @param {Target} target */
const dateNote = ({ order, places }) => order.seats.some(({ event }) => event !== places[0].event)
    && h("p", { class: "note" }, t("one-date"));

/** Asks for a new ticket type. Tickets that have it already stay as they are. @param {Target} target @returns {Fields} */
function typeFields(target) {
    const { desk, places } = target, types = ticketTypes(target).filter(([type]) => type !== sharedType(places));
    const select = menu([[NO_CHOICE, t("choose-type")], ...types], null, { id: "choice" }), fault = faultSlot("p");
    const seats = places.map((place) =>
        placeName({ ...place, type: ticketLabel({ type: place.type }, desk.prices) || undefined }));
    const validate = () => fault.show(select, select.value === NO_CHOICE ? t("type-fault") : "");
    select.onchange = validate;
    const label = h("label", null, t("type-of", { seats: seats.join(", ") }), select);
    return { validate, element: h("div", { class: "stack" }, dateNote(target), label, fault.element), read() {
        const type = select.value, changed = places.filter((place) => (place.type ?? "") !== type);
        return type === NO_CHOICE ? null : { from: sharedType(changed),
            seats: placeArguments(changed.map((place) => ({ ...place, type: undefined })))
                .map((word) => word + (type && `=${type}`)) };
    } };
}

/** @param {Target} target @returns {Fields} */
function priceFields(target) {
    const { order, places } = target;
    if (countOf(places) === countOf(order.seats)) return amountField(order, t("new-total"), 0);
    const field = amountField(order, t("new-price-of", { seats: placeNames(places) }), 0, { seats: placeArguments(places) });
    return { ...field, element: h("div", { class: "stack" }, dateNote(target), field.element) };
}

/** In an order with several dates, staff choose which tickets become free. @param {Target} target @returns {Fields} */
function freeFields(target) {
    const seats = placeNames(target.places), selected = { seats: placeArguments(target.places) };
    if (!dateNote(target)) return { element: h("p", null, seats), read: () => selected };
    return choiceField(t("applies-to"), [["date", t("this-date", { seats })], ["order", t("whole-order")]],
        (scope) => scope === "date" ? selected : { seats: placeArguments(target.order.seats) });
}

/** Says what is wrong with a tax, and asks for the right rate if that is the fault. @param {WrongTax} tax @returns {Fields} */
function taxFields({ name, percent, wrong }) {
    const note = h("p", null, t(`wrong-tax-${wrong}`, { name, percent: formatNumber(percent) }));
    if (wrong === "amount") return { element: note, read: () => ({}) };
    /** @param {string} text */
    function rateOf(text) {
        const rate = Number(/^(\d+(?:[.,]\d{1,3})?)\s*%?$/.exec(text.trim())?.[1].replace(",", "."));
        return rate > 0 && rate <= 100 ? String(rate) : null;
    }
    const field = textField("rate", t("right-rate"), { inputmode: "decimal" }, (text) => rateOf(text) ? "" : t("rate-fault"));
    return { validate: field.validate, element: h("div", { class: "stack" }, note, field.element), read() {
        const rate = rateOf(field.input.value);
        return rate ? { tax: name, percent: rate, from: String(percent) } : null;
    } };
}

/** The changes by command. `applies` says whether the dialog offers one.
 * @type {Record<string, { applies(target: Target): unknown, fields(target: Target): Fields, takesMethod?: false }>} */
const CHANGES = {
    "change-type": {
        applies: (target) => target.places.length > 0 && ticketTypes(target).length > 1,
        fields: typeFields,
    },
    "move-free": { applies: ({ moveFree }) => moveFree, fields: (target) => ({ element: dateNote(target), read: () => null }) },
    "goodwill": {
        applies: ({ order }) => order.status !== "held" && (order.paid || order.balance),
        fields: ({ order }) => amountField(order, t("amount"), 1),
    },
    "set-price": {
        applies: ({ places }) => places.length > 0,
        fields: priceFields,
    },
    "waive-price": {
        applies: ({ order, places }) => places.length > 0 && order.price > 0
            && (order.balance === order.price || can("set-price")),
        fields: freeFields,
    },
    "waive-fee": {
        applies: ({ order }) => order.paid || order.balance,
        fields: ({ order }) => choiceField(t("fee"), [["", t("all-fees")], ...order.lines.flatMap(({ text, item, total }) =>
            text && !item && total > 0 && text !== "adjustment" ? [/** @type {[string, string]} */ ([text, text])] : [])],
        (text) => ({ text: text || undefined })),
    },
    "waive-refund": {
        applies: ({ order }) => order.refund_owed, takesMethod: false,
        fields: ({ order }) => amountField(order, t("amount"), 1),
    },
    "correct-tax": {
        applies: ({ wrongTax }) => wrongTax,
        fields: ({ wrongTax }) => taxFields(/** @type {WrongTax} */ (wrongTax)),
    },
};
/** The changes that have a button and a dialog of their own. */
const SEPARATE = ["goodwill", "correct-tax"];

/** @param {Target} target @param {string[]} commands */
function openDialog(target, commands) {
    const { desk, order } = target, fieldSlot = h("div"), quoteSlot = h("div"), errorSlot = h("div");
    const isSeparate = SEPARATE.includes(commands[0]);
    const command = menu(commands.map((value) => [value, t(value)]), null, { id: "change", onchange: showFields });
    const reason = textField("reason", t("reason"), { maxlength: 200 }, (text) => text ? "" : t("reason-fault"));
    const submit = h("button", { class: "primary", id: "apply" });
    /** @type {Fields} */
    let fields;
    /** @type {import("./change_quote.js").Quote|null} */
    let quoted = null;
    let timer = 0, generation = 0;

    /** The button waits for the amounts. With incomplete fields there are none, and it shows what is missing.
     * @param {import("./change_quote.js").Quote|null} quote */
    function setQuote(quote) {
        quoted = quote;
        submit.disabled = !quote && fields.read() !== null;
    }
    function showQuote() {
        const values = fields.read(), started = generation;
        if (!values) return;
        // The reason does not affect the amounts, and may not have been entered yet.
        fill(quoteSlot, changeQuote(`usher:${command.value}`, { order: order.order, ...values, reason: "-" }, {
            takesMethod: CHANGES[command.value].takesMethod ?? true,
            ready(quote) { if (started === generation) setQuote(quote); },
            failed(error) { if (started === generation) fill(errorSlot, errorBox(error)); },
        }));
    }
    function scheduleQuote() {
        clearTimeout(timer);
        generation++;
        setQuote(null);
        fill(quoteSlot);
        fill(errorSlot);
        timer = window.setTimeout(showQuote, QUOTE_DELAY_MS);
    }
    function showFields() {
        fields = CHANGES[command.value].fields(target);
        fill(fieldSlot, fields.element);
        submit.textContent = t(command.value === "move-free" ? "choose-seats" : "apply");
        scheduleQuote();
    }
    async function apply() {
        fields.validate?.();
        reason.validate();
        if (focusFault(dialog)) return;
        if (command.value === "move-free") {
            dialog.close();
            target.moveFree?.(reason.input.value.trim());
        } else if (quoted) {
            const request = { order: order.order, ...fields.read(), reason: reason.input.value.trim() }, quote = quoted;
            await runAction(submit, errorSlot, async () => {
                const after = await quote.run(request);
                dialog.close();
                await desk.showOrder(after, t("changed"), settlementText(after.settlement));
            });
        }
    }
    fieldSlot.addEventListener("input", scheduleQuote);
    const dialog = h("dialog", { "aria-labelledby": "question", class: "more" }, panelForm(apply,
        h("h2", { id: "question" }, t(isSeparate ? commands[0] : "more-title")),
        h("label", { hidden: isSeparate }, t("change"), command), fieldSlot, reason.element,
        h("p", { class: "small soft" }, t("reason-help")), quoteSlot, errorSlot,
        h("div", { class: "line end" }, h("button", { type: "button", onclick: () => dialog.close() }, t("cancel")), submit)));
    dialog.addEventListener("close", () => {
        clearTimeout(timer);
        dialog.remove();
    });
    showFields();
    document.body.append(dialog);
    dialog.showModal();
}

/** Returns the buttons for the changes that the user can make. The one that corrects a tax appears once the node has found a
 * wrong one.
 * @param {Target} target */
export function exceptionButtons(target) {
    const { order } = target, commands = Object.keys(CHANGES).filter((name) => can(name) && CHANGES[name].applies(target));
    const others = commands.filter((name) => !SEPARATE.includes(name));
    /** @param {string} id @param {string[]} offered */
    const button = (id, offered, subject = target) =>
        h("button", { type: "button", id, onclick: () => openDialog(subject, offered) }, t(id));
    const buttons = [...commands.includes("goodwill") ? [button("goodwill", ["goodwill"])] : [],
        ...others.length > 0 ? [button("more", others)] : []];
    if (order.status !== "booked" || !can("correct-tax")) return buttons;
    const taxSlot = h("span", { hidden: true });
    // Without an answer the order is still usable, and `doctor` goes on naming it.
    void runCommand("usher:wrong-taxes", { order: order.order }).then((/** @type {WrongTax[]} */ taxes) => {
        // A new rate also puts the amounts right.
        const wrongTax = taxes.find(({ wrong }) => wrong === "rate") ?? taxes[0];
        if (wrongTax) taxSlot.replaceWith(button("correct-tax", ["correct-tax"], { ...target, wrongTax }));
    }, () => {});
    return [...buttons, taxSlot];
}
