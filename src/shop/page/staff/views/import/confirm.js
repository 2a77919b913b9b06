/* The last step of an import: staff give the old system's totals, or say that they lack them. */
import { h } from "../../../shared/dom.js";
import { faultSlot, field } from "../../../shared/form.js";
import { localized } from "../../../shared/text.js";
import { actionButton, panelForm } from "../../counter/fields.js";
import { runAction } from "../../parts/problem.js";
import { card, t } from "./reading.js";

/** @typedef {{ count?: number, sum: string[], without_totals: boolean }} Stated */

/** @param {import("./reading.js").Control} control
 * @param {Record<string, string>} typed What the inputs have, by their IDs. It outlasts a new reading.
 * @param {(stated: Stated) => Promise<void>} write @param {import("../../../shared/dom.js").Child} more
 * @param {HTMLElement|false} earlier What the file does to earlier imports, which staff must confirm. */
export function confirmForm({ title, sums }, typed, write, more, earlier) {
    const agreed = h("input", { type: "checkbox", id: "import-agreed" }), notAgreed = faultSlot();
    agreed.onchange = () => notAgreed.show(agreed, "");
    /** @param {string} id @param {string} label @param {string} inputmode @param {RegExp} pattern */
    function figure(id, label, inputmode, pattern) {
        const input = h("input", { id, inputmode, autocomplete: "off", value: typed[id] ?? "" }), fault = faultSlot();
        const value = () => input.value.trim();
        input.oninput = () => {
            typed[id] = input.value;
            fault.show(input, "");
            nameLacking();
        };
        return { input, value, element: field(label, input, { fault }), check(/** @type {boolean} */ mayLack) {
            const isValid = value() ? pattern.test(value()) : mayLack;
            fault.show(input, isValid ? "" : t("needs-figure"));
            return isValid;
        } };
    }
    const count = figure("import-count", t("old-count", { title: localized(title) }), "numeric", /^\d{1,9}$/);
    const amounts = sums.map(({ currency = "" }) =>
        figure(`import-sum-${currency}`, currency ? t("old-sum-in", { currency }) : t("old-sum"), "decimal", /\d/));
    const figures = [count, ...amounts], errorSlot = h("div");
    const lacking = actionButton({}, "", errorSlot, () => submit(true));
    function nameLacking() {
        lacking.textContent = t(figures.some((one) => one.value()) ? "with-some-totals" : "without-totals");
    }
    nameLacking();

    async function submit(/** @type {boolean} */ mayLack) {
        const [invalid] = figures.filter((one) => !one.check(mayLack));
        if (invalid) {
            invalid.input.focus();
            return;
        }
        if (earlier && !agreed.checked) {
            notAgreed.show(agreed, t("needs-agreement"));
            agreed.focus();
            return;
        }
        const sum = amounts.flatMap((one, i) => one.value() ? `${one.value()} ${sums[1] && sums[i].currency || ""}`.trim() : []);
        try {
            await write({ count: count.value() ? Number(count.value()) : undefined, sum, without_totals: mayLack });
        } catch (error) {
            count.input.focus();
            throw error;
        }
    }
    const compare = h("button", { class: "primary" }, t("compare"));
    return card(t("old-totals"), panelForm(() => runAction(compare, errorSlot, () => submit(false)),
        h("p", null, t("old-totals-help")), h("div", { class: "form-grid" }, figures.map((one) => one.element)), more,
        earlier && [earlier, h("label", { class: "choice" }, agreed, h("span", null, t("agree"))), notAgreed.element], errorSlot,
        h("div", { class: "actions" }, compare, lacking)));
}
