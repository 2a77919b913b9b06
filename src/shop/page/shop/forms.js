/* Forms for the commands that a venue lets guests run, on an event's page or on the page of the guest's order. */
import { Problem, request } from "../shared/api.js";
import { announce, fill, h } from "../shared/dom.js";
import { localized, translate } from "../shared/text.js";
import { errorMessage } from "./event/notice.js";
import { contactFields, declaredFields, focusInvalid } from "./fields.js";
import { orderPath } from "./payment/attempts.js";
import { seatsField } from "./seats_field.js";
import { settlementSentences } from "./settlement.js";
import { venueName } from "./what.js";

/** @typedef {import("../shared/text.js").Label} Label */
/** The form for one custom command that guests can run, as the command `guest-forms` describes it. `values` has the
 * arguments that the page sends without prompting the guest. With `dry_run`, the guest sees the amounts before confirming.
 * A plugin's module may add `send`, which replaces the request to `route`, and `errors`, with a text for an error's code.
 * @typedef {{ route: string, title: Label, text?: Label, button?: Label, done?: Label, contact?: boolean,
 *   dry_run?: true, as_quoted?: true, step?: "required"|"optional"|"payment", saved?: true, values?: Record<string, any>,
 *   keeps_contact?: true, fields?: (import("./fields.js").Question|import("./seats_field.js").SeatsField)[],
 *   send?: (values: Record<string, any>) => Promise<any>, errors?: Record<string, Label> }} Form */
/** The options of createForm(). `done` is called with the confirmation text after the form's command has succeeded.
 * Without `done`, the form shows that text itself. With `untitled`, the page has the form's heading. `refetch`
 * gets the page's forms again.
 * @typedef {{ currency?: string|null, done?: (text: string) => Promise<void>, untitled?: boolean,
 *   refetch?: () => Promise<Form[]> }} Options */
/** What a dry run has shown: as a text, and as the value of `as_quoted`.
 * @typedef {{ text: string, shown: { preview?: string, settlement?: object } }} Quote */

/** Fetches the forms for an order's page, or for the event's page if `order` is omitted. Each form lets guests run one
 * of the venue's custom commands. Resolves to an empty list if the request fails.
 * @param {string} event @param {string} [order] @returns {Promise<Form[]>} */
export function fetchForms(event, order) {
    return request("GET", `/shop/usher:guest-forms?${new URLSearchParams({ ...event && { event }, ...order && { order } })}`)
        .catch(() => []);
}

/** Returns the message that a guest sees when a venue's command fails. For an input error, the command's own message is
 * used, because such messages are written for guests.
 * @param {Problem} problem @param {(label: string) => string} [nameOf] Returns a seat's display name. */
export function failureText(problem, nameOf = (label) => label) {
    const isInputError = !problem.rule && !problem.seat && ["BADARG", "NOTFOUND", "TAKEN", "EXPIRED"].includes(problem.code);
    return isInputError && problem.detail ? problem.detail : errorMessage(problem, nameOf);
}

/** Creates the fields of a guest's form. If it asks only one required question, with a single choice, that is chosen.
 * @param {Form} definition @param {string|null} currency */
export function createFields(definition, currency) {
    const { fields = [], values, step } = definition, [first] = fields;
    const only = !step && fields.length === 1 && first.type !== "seats" && first.required && first.choices?.length === 1
        && [{ ...first, default: first.choices[0].value }];
    return declaredFields({ fields: only || fields, values }, currency, { seats: seatsField });
}

/** Creates the form with which a guest runs one of the venue's custom commands.
 * @param {Form} definition @param {Options} [options] */
export function createForm(definition, { currency = null, done, untitled, refetch } = {}) {
    const fields = createFields(definition, currency);
    const send = definition.send ?? ((/** @type {object} */ body) => request("POST", `/shop/${definition.route}`, body));
    const contact = definition.contact ? contactFields(translate("form-consent", { theatre: venueName() })) : null;
    const errorNote = h("p", { class: "note bad", role: "alert", hidden: true });
    const title = !untitled && h("h2", null, h("bdi", null, localized(definition.title)));
    const label = localized(definition.button ?? translate("form-send")), button = h("button", { class: "primary" }, label);
    const quoteNote = h("p", { class: "note", hidden: true });
    /** `quoted` has the amounts that the button confirms. `edits` tells a late preview that it is out of date. */
    let busy = false, quoted = "", edits = 0;

    /** Shows what the command would cost or refund, or hides that if `text` is empty. @param {string} text */
    function showQuote(text) {
        Object.assign(quoteNote, { textContent: text, hidden: !text });
        button.textContent = text ? translate("form-confirm") : label;
        quoted = text;
        edits++;
    }
    /** @param {Record<string, any>} body @returns {Promise<Quote>} */
    async function fetchQuote(body) {
        const response = await send({ ...body, dry_run: true }), preview = response.preview && localized(response.preview);
        const settlement = response.settlement && { ...response.settlement, orders: undefined };
        const text = [...preview ? [preview] : [], ...settlement ? settlementSentences(settlement) : []].join(" ");
        // A menu may still promise what the preview has replaced, such as seats that are taken by now.
        if (preview && refetch && text !== quoteNote.textContent) {
            fields.relabel((await refetch()).find(({ route }) => route === definition.route));
        }
        return { text, shown: { preview, settlement } };
    }
    /** On an order's page, shows the amounts as soon as every question is answered. The guest still has to confirm them,
     * and sees any error then. */
    async function previewQuote() {
        if (!definition.dry_run || !done || contact) return;
        const values = fields.read(), before = edits;
        if (definition.fields?.some(({ name }) => values[name] === undefined)) return;
        const { text } = await fetchQuote(values).catch((error) => {
            if (!(error instanceof Problem)) throw error;
            return { text: "" };
        });
        if (edits === before) Object.assign(quoteNote, { textContent: text, hidden: !text });
    }
    /** Asks the guest to confirm a quote. @param {string} text @param {boolean} replaces Whether another was confirmed. */
    function ask(text, replaces) {
        showQuote(text);
        if (replaces) Object.assign(errorNote, { textContent: translate("form-changed"), hidden: false });
        announce(text);
    }
    /** Sends a request if the guest has confirmed what it would do now. Otherwise asks the guest, and resolves to null.
     * @param {Record<string, any>} body @returns {Promise<{ response: any }|null>} */
    async function sendConfirmed(body) {
        if (!definition.dry_run) return { response: await send(body) };
        const { text, shown } = await fetchQuote(body);
        if (text !== quoted) {
            ask(text, quoted !== "");
            return null;
        }
        try {
            return { response: await send({ ...body, ...definition.as_quoted && { as_quoted: shown } }) };
        } catch (error) {
            if (!(error instanceof Problem && error.rule === "as_quoted")) throw error;
            ask((await fetchQuote(body)).text, true);
            return null;
        }
    }

    /** Replaces the form's fields with a confirmation message. @param {string} text */
    function showDone(text) {
        const note = h("p", { class: "done", tabindex: -1 }, text);
        fill(form, title, note);
        note.focus();
        announce(text);
    }
    /** Validates the form and sends it, and then shows the confirmation or the error. @param {SubmitEvent} submitted */
    async function submit(submitted) {
        submitted.preventDefault();
        fields.validate();
        contact?.validate();
        if (focusInvalid(form) || busy) return;
        busy = true;
        errorNote.hidden = true;
        try {
            const body = { ...fields.read(), ...contact && { contact: contact.read() } };
            const sent = await sendConfirmed(body);
            if (sent) {
                const { response } = sent;
                if (/^[0-9A-Z]{13}$/.test(response?.checkout)) {
                    location.href = orderPath(response.checkout);
                    return;
                }
                await (done ?? showDone)(localized(response?.message ?? definition.done ?? translate("form-done")));
            }
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            errorNote.textContent = localized(definition.errors?.[error.rule ?? error.code] ?? failureText(error));
            errorNote.hidden = false;
        }
        busy = false;
    }
    const form = h("form", { class: "guest-form stack no-print", "aria-label": localized(definition.title), novalidate: true,
        onsubmit: submit, oninput: contact?.save },
    title, definition.text && h("p", { class: "soft" }, localized(definition.text)),
    fields.elements, contact?.details, contact?.consent, errorNote, quoteNote, button);
    form.addEventListener("input", () => {
        showQuote("");
        fields.refresh();
    });
    form.addEventListener("change", ({ target }) => { if (target instanceof HTMLSelectElement) void previewQuote(); });
    if (untitled) void previewQuote();
    return form;
}

const SHORT_FORM_FIELDS = 3;

/** Returns what an order's page shows of its forms: one short form itself, or else a link to the page of each.
 * @param {Form[]} definitions @param {string} order @param {Options} options @returns {HTMLElement[]} */
export function createFormCards(definitions, order, options) {
    if (definitions.length < 2 && definitions.every(({ fields = [] }) => fields.length <= SHORT_FORM_FIELDS)) {
        return definitions.map((one) => h("div", { class: "card no-print" }, createForm(one, options)));
    }
    return [h("nav", { class: "card form-list no-print", "aria-labelledby": "order-actions" },
        h("h2", { id: "order-actions" }, translate("order-actions")), h("ul", null, definitions.map(({ route, title }) =>
            h("li", null, h("a", { href: `${orderPath(order)}?form=${encodeURIComponent(route)}` }, localized(title))))))];
}
