/* The panel for selling, reserving and holding a basket. After each change, a dry run fetches the price and checks the rules, so
 * that staff see a problem before they take payment. */
import { Problem, RETRYABLE, randomKey } from "../../shared/api.js";
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { language } from "../../shared/text.js";
import { can } from "../data/access.js";
import { dryRun, runAsQuoted, runChecked, runCommand } from "../data/ask.js";
import { newCustomer, newGuest } from "../data/contacts.js";
import { shortSeats } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { runAction, errorBox } from "../parts/problem.js";
import { settlementNotes, settlementText } from "../parts/settlement.js";
import { areaOf, chooseTypes, focusNextStep, goodsArgument, lacksValue, seatArguments, untypedArguments } from "./basket.js";
import { basketLines } from "./basket_lines.js";
import { brokenButton } from "./broken_seat.js";
import { cardExchange } from "./card_exchange.js";
import { cashField } from "./cash.js";
import { contactFields, deadlineField, focusFault, methodChoice, panelForm, usualDeadline, usualMethod } from "./fields.js";
import { printChoice, printOrder, printsSales } from "./printout.js";
import { questionFields } from "./questions.js";
import { overrideButton, overrideNote, priceLines } from "./quote.js";
import words from "../words/counter.js";

/** @typedef {import("./counter.js").Desk} Desk */
/** The state of the side panel during a sale. @typedef {Extract<import("./counter.js").Task, { kind: "sale" }>} Sale */
/** What staff have entered into the sale form so far. @typedef {ReturnType<typeof newDraft>} Draft */

const t = useWords(words);

const QUOTE_DELAY_MS = 120, TYPING_DELAY_MS = 400;

/** Returns an empty draft of a sale, which holds what staff enter into the form. The draft is kept outside the panel,
 * because the panel is rebuilt whenever the selection changes.
 *
 * In the draft, `method` is a payment method or "reserve", and `until` is the deadline of a reservation. `types` has
 * the chosen ticket type for each seat. `answers` has the answers to the event's booking questions. `given` is the customer's
 * cash. `key` is the request ID, which is kept while a response is missing, so that no sale is made twice. */
export function newDraft() {
    return { customer: newCustomer(), contact: { name: "", email: "", phone: "" }, code: "", method: usualMethod(), until: "",
        listOpen: false, given: "", key: randomKey(), guest: newGuest(),
        types: /** @type {Map<string, string>} */ (new Map()),
        answers: /** @type {Map<string, import("./questions.js").Answer>} */ (new Map()) };
}

/** Returns a unique key and a display name for each ticket of a sale: first the seats, then the standing tickets.
 * @param {Desk} desk @param {Sale} task */
function ticketsOf(desk, task) {
    const seated = task.seats.map((label) => ({ key: label, name: desk.nameOf(label) }));
    const standing = [...task.places].flatMap(([key, count]) =>
        Array.from({ length: count }, (_, i) => ({ key: `${key}*${i}`, name: areaOf(key) })));
    return [...seated, ...standing];
}

/** Returns the field for a voucher or a gift card.
 * @param {Draft} draft @param {() => void} typed */
function codeField(draft, typed) {
    const code = h("input", { id: "code", value: draft.code, autocomplete: "off", autocapitalize: "none",
        oninput() {
            draft.code = code.value.trim();
            typed();
        } });
    const details = h("details", { open: draft.code !== "", ontoggle() { if (details.open && !code.value) code.focus(); } },
        h("summary", null, t("code-summary")), h("label", null, h("span", { class: "unseen" }, t("code")), code),
        cardExchange(code));
    return details;
}

/** Returns the contact details that staff have entered, or undefined if there are none. @param {Draft} draft */
function enteredContact({ contact }) {
    const entries = Object.entries(contact).filter(([, value]) => value);
    return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

/** @param {Draft} draft */
const contactOptions = (draft) => ({ ...enteredContact(draft), language: draft.contact.email ? language() : undefined });

/** Creates the fields of a sale, and the functions that turn them into requests.
 * @param {Desk} desk @param {Sale} task @param {(delay?: number) => void} changed Called when a field that affects the price
 * changes. */
function saleFields(desk, task, changed) {
    const { draft, event } = desk, reserving = draft.method === "reserve", tickets = ticketsOf(desk, task);
    const typed = () => changed(TYPING_DELAY_MS), lines = basketLines(desk, task, typed);
    const contact = contactFields(draft.contact, () => reserving);
    const deadline = deadlineField(draft.until || usualDeadline(event.starts_at), event);
    deadline.input.addEventListener("change", () => { draft.until = deadline.input.value; });
    const questions = desk.questions && tickets.length > 0
        ? questionFields(desk.questions, tickets, draft.answers, event.currency, changed) : null;
    const basket = () => ({ event: event.event, customer: draft.customer, goods: goodsArgument(task), unblock: task.unblock,
        seats: tickets.length > 0 ? seatArguments(task, draft.types) : undefined,
        code: draft.code ? [draft.code] : undefined, answers: questions?.read(), override: task.override });
    const withContact = () => ({ ...basket(), ...contactOptions(draft),
        ...reserving && draft.contact.email.trim() && { customer: draft.guest } });
    return {
        elements: [lines.element, h("div", { class: "beside" }, contact.name),
            // A reservation always shows the phone and email fields. A sale puts them in a collapsible section.
            ...reserving ? [contact.phone, contact.email, deadline.element]
                : [h("details", { open: draft.contact.email + draft.contact.phone !== "" },
                    h("summary", null, t("email-and-phone")), h("div", { class: "stack" }, contact.email, contact.phone))],
            questions?.element, codeField(draft, typed)],
        basket, withContact,
        quote() { return dryRun(...this.request()); },
        /** @param {boolean} [isHold] A hold needs neither answers nor a deadline yet. */
        validate(isHold) {
            lines.validate();
            contact.validate();
            if (isHold) return;
            questions?.validate();
            if (reserving) deadline.validate();
        },
        /** Returns the command and the arguments of the sale or reservation. `quoted` is the total price on the
         * screen. Omit `quoted` to get a request for a dry run, which ignores the contact and deadline fields because
         * staff may still be filling them in.
         * @param {number} [quoted] @returns {[string, Record<string, any>]} */
        request(quoted) {
            const isDryRun = quoted === undefined, values = isDryRun ? basket() : withContact();
            if (draft.method === "comp") return ["usher:sell", { ...values, waive_price: true, price: quoted }];
            if (!reserving) return ["usher:sell", { ...values, method: draft.method, price: quoted }];
            // Any valid deadline is good enough for a dry run, so use one hour from now.
            return ["usher:reserve", { ...values, until: isDryRun ? Date.now() + 3600000 : deadline.read() }];
        },
    };
}

/** Returns what the customer pays at the counter.
 * @param {import("../data/ask.js").Order} order */
const toCollect = (order) => order.settlement?.collect ?? order.price;

/** Returns the label of the button that completes a sale.
 * @param {string} method A payment method, "reserve", or "comp" for free tickets.
 * @param {number} count The number of tickets. @param {boolean} hasGoods @param {import("../data/ask.js").Order} [quote] */
function submitLabel(method, count, hasGoods, quote) {
    if (method === "reserve") return t("submit-reserve", { count });
    if (method === "comp") return t(hasGoods ? "give-basket" : "submit-comp", { count });
    const verb = hasGoods ? "sell-basket" : "sell";
    return quote && toCollect(quote) > 0 ? t(`${verb}-for`, { count, price: money(toCollect(quote), quote.currency) })
        : t(verb, { count });
}

/** Returns the alert for a rejected sale, with up to two buttons. One selects the seats that the server suggests
 * instead. The other lets a manager override the rule that rejected the sale.
 * @param {Desk} desk @param {Sale} task @param {unknown} error */
function rejection(desk, task, error) {
    const suggested = error instanceof Problem ? error.alternatives : []; // Such as "A1" or "A2=child".
    // Offer to select the suggested seats, unless one is at another event ("2:A1") or is a standing area ("FLOOR*2").
    const canSelect = suggested.length > 0 && suggested.every((seat) => !/[:*]/.test(seat));
    const selectButton = canSelect && h("button", { type: "button", id: "instead", onclick() {
        desk.set({ ...task, seats: suggested.map((seat) => seat.split("=")[0]) });
    } }, t("select-instead", { seats: shortSeats(...suggested) }));
    return errorBox(error, h("div", { class: "line" }, selectButton,
        !task.override && overrideButton(error, (override) => desk.set({ ...task, override }))));
}

/** Returns the buttons that take the selected seats off sale without selling them. One blocks the seats. The other
 * opens the panel for house seats, which are set aside for the venue's own guests until shortly before the start.
 * @param {Desk} desk @param {Sale} task
 * @param {(id: string, work: () => Promise<void>) => HTMLElement} button Creates a button that runs `work`. */
function blockButtons(desk, task, button) {
    if (task.goods?.length) return [];
    const seats = untypedArguments(task);
    return [can("block") && button("block", async () => {
        // Any text in the customer's name field is stored as the reason why the seats are blocked.
        await runCommand("block", { event: desk.event.event, seats, reason: desk.draft.contact.name || undefined });
        desk.draft = newDraft();
        desk.set({ kind: "start" });
        desk.announce(t("blocked", { seats: shortSeats(...seats) }));
        await desk.refresh();
    }), can("keep-house-seats") && desk.event.starts_at !== undefined
        && button("house-seats", async () => desk.set({ kind: "house", seats: task.seats, sale: task }))];
}

/** Starts the next draft, and shows the order that a basket has become.
 * @param {Desk} desk @param {import("../data/ask.js").Order} order @param {string} text @param {string} todo */
async function showPlaced(desk, order, text, todo) {
    desk.draft = newDraft();
    const printing = order.status === "booked" && printsSales() && printOrder(order, desk.venue)
        .catch((error) => document.querySelector(".panel")?.prepend(errorBox(error)));
    await Promise.all([desk.showOrder(order, text, todo), printing, desk.reloadOffers()]);
}

/** Returns the panel that sells or reserves the basket, with the quoted price. @param {Desk} desk @param {Sale} task */
export function salePanel(desk, task) {
    const count = ticketsOf(desk, task).length, hasGoods = Boolean(task.goods?.length), { draft } = desk;
    chooseTypes(desk, task);
    const canReserve = task.seats.length + task.places.size > 0;
    if (!canReserve && draft.method === "reserve") draft.method = usualMethod();
    const { method } = draft, cash = method === "cash" && desk.event.currency ? cashField(draft, desk.event.currency) : null;
    const quoteSlot = h("div", { class: "quote", "aria-live": "polite" }), errorSlot = h("div", { class: "foot-error" });
    // The method stays chosen for the next customer, so the button repeats it. Screen readers have it from the radio buttons.
    const methodNote = ["cash", "card"].includes(method) && h("small", { "aria-hidden": "true" }, t(`method-${method}`));
    const submit = h("button", { class: "primary large", id: "sell" }, submitLabel(method, count, hasGoods), methodNote);
    const cardNote = h("p", { class: "quote", "aria-live": "polite" });
    const fields = saleFields(desk, task, scheduleQuote);
    /** @type {ReturnType<typeof setTimeout>|undefined} */
    let timer;
    // Increases with each edit and each request for a quote, so that an outdated response can be ignored.
    let generation = 0, isOutdated = true;
    /** The dry run on the screen. @type {import("../data/ask.js").Order|undefined} */
    let quote;

    /** Sends the sale as a dry run, and shows either its price or the reason why it is rejected. */
    async function fetchQuote() {
        clearTimeout(timer);
        const started = ++generation;
        const hasPrice = !lacksValue(task) && (count > 0 || goodsArgument(task));
        const response = !hasPrice ? undefined : await fields.quote().catch((error) => error);
        if (started !== generation) return;
        const rejected = response instanceof Error;
        [quote, isOutdated] = [rejected ? undefined : response, false];
        submit.disabled = rejected;
        fill(submit, submitLabel(method, count, hasGoods, quote), methodNote);
        cash?.setDue(quote && toCollect(quote));
        fill(errorSlot, rejected && rejection(desk, task, response));
        fill(quoteSlot, quote && [
            response.codes_ignored?.length > 0 && h("p", { class: "fault" }, t("code-ignored", { code: draft.code })),
            (quote.lines.length > 1 || hasGoods) && priceLines(quote, desk.prices),
            quote.price > 0 && h("p", { class: "sum" }, money(quote.price, quote.currency))]);
        cardNote.textContent = quote?.settlement ? settlementNotes(quote.settlement).join(" ") : "";
    }
    function scheduleQuote(delay = QUOTE_DELAY_MS) {
        clearTimeout(timer);
        generation++;
        [isOutdated, submit.disabled] = [true, "busy" in submit.dataset];
        timer = setTimeout(fetchQuote, delay);
    }
    /** Runs a button's action and marks the panel as busy meanwhile. While the panel is busy, the view does not
     * deselect seats that become unavailable. The action reserves the selected seats, so a live update can show
     * them as unavailable before the action has finished.
     * @param {HTMLButtonElement} element @param {() => Promise<void>} work */
    const runBusy = (element, work) => runAction(element, errorSlot, async () => {
        submit.dataset.busy = "";
        await work().finally(() => delete submit.dataset.busy);
    });
    /** Returns a button that runs `work`. `id` is both the element's ID and the translation key of its label.
     * @param {string} id @param {() => Promise<void>} work */
    function button(id, work) {
        const element = h("button", { type: "button", id }, t(id));
        element.onclick = () => runBusy(element, work);
        return element;
    }
    /** Runs a command that creates an order, and returns the order.
     * @param {string} command @param {Record<string, any>} values @param {typeof quote} [shown] Its amounts must still apply. */
    function createOrder(command, values, shown) {
        const options = { key: draft.key };
        return (shown ? runAsQuoted(command, values, shown, options) : runCommand(command, values, options))
            .catch((error) => {
                if (!RETRYABLE.has(error.code)) draft.key = randomKey(); // The node would repeat its rejection.
                throw error;
            });
    }
    /** Creates an order, and shows it. @type {(...request: Parameters<typeof createOrder>) => Promise<void>} */
    async function placeOrder(command, values, shown) {
        const order = await createOrder(command, values, shown);
        const isSold = order.status === "booked";
        // A gift card may pay only a part, so staff see again what they collect.
        const todo = isSold ? [values.code && settlementText(order.settlement), cash?.changeText()] : [];
        await showPlaced(desk, order, t(`${isSold ? "sold" : "held"}${hasGoods ? "-basket" : ""}`, { count }),
            todo.filter(Boolean).join(" "));
    }
    /** Validates the form and places the order at the quoted price. */
    function submitSale() {
        fields.validate();
        return focusFault(form) || runBusy(submit, async () => {
            const seen = quote;
            if (isOutdated || !quote) await fetchQuote();
            // Stop if the dry run failed, if staff have edited the form meanwhile, or if they saw another amount.
            if (!quote || isOutdated || seen && toCollect(seen) !== toCollect(quote)) return;
            cash?.validate();
            if (focusFault(form)) return;
            await placeOrder(...fields.request(quote.price), method === "reserve" ? undefined : quote).catch(async (error) => {
                await fetchQuote(); // The sale may have failed because the price changed, so show the current price.
                throw error;
            });
        });
    }
    /** Tickets alone need only `hold`. The mail with the tickets does not read its metadata. */
    async function hold() {
        fields.validate(true);
        if (focusFault(form)) return undefined;
        if (hasGoods) return placeOrder("usher:sell", { ...fields.withContact(), hold: true });
        const metadata = enteredContact(draft), held = await createOrder("hold", { ...fields.basket(), metadata });
        const named = metadata && await runChecked("usher:set-contact",
            { order: held.order, ...contactOptions(draft) }, { override: task.override }).catch((error) => error);
        const hasFailed = named instanceof Error;
        await showPlaced(desk, named && !hasFailed ? named : held, t("held", { count }), "");
        return hasFailed ? document.querySelector(".panel")?.prepend(errorBox(named)) : undefined;
    }
    const header = h("div", { class: "apart" }, h("h2", null, hasGoods ? t("basket") : t("seats", { count })),
        h("button", { class: "quiet", type: "button", id: "clear", onclick() {
            desk.draft = newDraft();
            desk.set({ kind: "start" });
        } }, t("clear")));
    const methods = ["cash", "card", "comp", ...canReserve ? ["reserve"] : []];
    const methodPicker = methodChoice(t("payment"), methods.map((one) => [one, t(`method-${one}`)]), method, (chosen) => {
        draft.method = chosen;
        desk.set(task);
    });
    const freeTicketHelp = method === "comp" && h("p", { class: "soft small" }, t("comp-help"));
    // `task.unblock` is set when staff sell blocked seats. The panel then offers no buttons to hold or block them.
    const otherButtons = !task.unblock && h("div", { class: "minor" }, button("hold", hold), blockButtons(desk, task, button));
    const broken = count === 1 && !hasGoods && brokenButton(desk, task.seats);
    const form = panelForm(submitSale,
        h("div", { class: "stack basket" }, header, fields.elements, overrideNote(task.override), printChoice(), broken),
        h("div", { class: "stack till" }, quoteSlot, h("div", { class: "foot stack" }, errorSlot, cardNote, methodPicker,
            freeTicketHelp, cash?.element, submit, otherButtons)));
    form.classList.add("sale");
    // Only the button takes money. Enter in a field, also from a scanner, leads on to it.
    form.onkeydown = (event) => {
        if (event.key !== "Enter" || !(event.target instanceof HTMLElement && event.target.matches("input, select"))) return;
        event.preventDefault();
        focusNextStep();
    };
    scheduleQuote();
    return form;
}
