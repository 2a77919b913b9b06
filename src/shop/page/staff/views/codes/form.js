/* The form that creates a list of gift cards or other codes with the same terms. */
import { Problem } from "../../../shared/api.js";
import { h } from "../../../shared/dom.js";
import { field, menu } from "../../../shared/form.js";
import { focusFault } from "../../counter/fields.js";
import { runCommand } from "../../data/ask.js";
import { venueCurrency } from "../../data/venue.js";
import { localStart } from "../../data/words.js";
import { amountField } from "../../parts/amount_field.js";
import { useWords } from "../../parts/assets.js";
import { runAction } from "../../parts/problem.js";
import { trackEdits } from "../../parts/unsaved.js";
import words from "../../words/codes.js";

const t = useWords(words);

/** Returns the menu of the productions that have dates ahead. */
async function productionSelect() {
    const select = h("select", null, h("option", { value: "" }, t("everything")));
    let after;
    do {
        /** @type {{ productions: import("../productions/parts.js").Production[], after?: string }} */
        const page = await runCommand("usher:productions", { after });
        select.append(...page.productions.filter(({ next_at: next = 0, last_at: last = 0 }) => next && last > Date.now())
            .map(({ production, title }) => h("option", { value: production }, t("dates-of", { title }))));
        after = page.after;
    } while (after);
    return select;
}

/** Creates the fields that say what a code is worth. Only those of the chosen kind are shown. @param {string} currency */
function valueFields(currency) {
    const kind = menu(["gift-card", "amount", "percent", "pass", "group"].map((value) => [value, t(value)]));
    const amount = amountField("code-amount", t("amount-in", { currency }), currency, { required: true });
    const percent = h("input", { type: "number", required: true, min: 0.01, max: 100, step: 0.01 });
    const uses = h("input", { type: "number", required: true, min: 1, value: 1 });
    const percentField = field(t("percentage"), percent), usesField = field(t("uses"), uses, { help: t("uses-help") });
    const size = h("input", { type: "number", required: true, min: 1, max: 1000, value: 35 });
    const sizeField = field(t("group-size"), size, { help: t("group-size-help") });
    function update() {
        sizeField.hidden = size.disabled = kind.value !== "group";
        amount.element.hidden = amount.input.disabled = kind.value !== "gift-card" && kind.value !== "amount";
        percentField.hidden = percent.disabled = kind.value !== "percent";
        usesField.hidden = uses.disabled = kind.value === "gift-card";
    }
    kind.onchange = update;
    update();
    return { elements: [field(t("kind"), kind), amount.element, percentField, sizeField, usesField],
        isValid() {
            if (amount.input.disabled) return true;
            amount.validate();
            return !focusFault(amount.element);
        },
        read: () => ({ kind: { amount: "voucher", percent: "voucher", group: "access" }[kind.value] ?? kind.value,
            ...!size.disabled && { group_size: size.valueAsNumber },
            ...!amount.input.disabled && { amount: amount.read(), currency }, ...!percent.disabled && { percent: percent.value },
            ...!uses.disabled && { uses: uses.valueAsNumber } }) };
}

/** @param {(added: { list: string, codes: string[] }) => Promise<void>} onAdded */
export async function codesForm(onAdded) {
    const [currency, production] = await Promise.all([venueCurrency(), productionSelect()]);
    const list = h("input", { required: true, maxlength: 50, pattern: ".*\\S.*", placeholder: t("list-example") });
    const count = h("input", { type: "number", required: true, min: 1, max: 500, value: 1 });
    const own = h("textarea", { rows: 5, spellcheck: "false" }), until = h("input", { type: "date" });
    own.oninput = () => { count.disabled = own.value.trim() !== ""; };
    const value = valueFields(currency), save = h("button", { class: "primary" }, t("create")), errorSlot = h("div");
    const form = h("form", { class: "card stack no-print", autocomplete: "off" }, h("h2", null, t("new")),
        h("div", { class: "form-grid" }, field(t("list-name"), list), value.elements, field(t("count"), count),
            field(t("valid-for"), production), field(t("until"), until)),
        h("details", null, h("summary", null, t("own")), field(t("own-codes"), own)),
        errorSlot, h("div", { class: "actions" }, save));
    const edits = trackEdits(form);

    async function create() {
        const dates = production.value ? (await runCommand("usher:production", { id: production.value })).upcoming : undefined;
        // The codes would be valid for all events.
        if (dates?.length === 0) throw new Problem({ code: "CONFLICT", detail: t("no-dates-left") });
        const added = await runCommand("usher:add-codes", { list: list.value.trim(), ...value.read(), event: dates,
            to: until.value ? localStart(`${until.value}T23:59:59`).start : undefined,
            // With a heading, the reader need not ask whether the first code is one. It leaves out a repeated heading.
            ...count.disabled ? { codes: [`Code\n${own.value}`] } : { count: count.valueAsNumber } });
        list.value = own.value = "";
        count.disabled = false;
        edits.saved();
        await onAdded(added);
    }
    form.onsubmit = (submitted) => {
        submitted.preventDefault();
        if (value.isValid()) void runAction(save, errorSlot, create);
    };
    return { element: form, unsaved: edits.unsaved };
}
