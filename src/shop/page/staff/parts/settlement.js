/* Tells staff what to do with the money of a change. All amounts come from the server. */
import { h } from "../../shared/dom.js";
import { lineText } from "../../shared/line_text.js";
import { money } from "../../shared/money.js";
import { useWords } from "./assets.js";
import words from "../words/money.js";

/** @typedef {import("../data/ask.js").Settlement} Settlement */

const t = useWords(words);

/** Returns the sentences about the money that staff do not handle, such as a gift card's part.
 * @param {Settlement} settlement */
export function settlementNotes({ covered, automatic, elsewhere, currency }) {
    const paidByCard = covered.filter(({ method }) => method === "gift-card");
    return [...paidByCard.map(({ amount }) => t("card-pays", { amount: money(amount, currency) })),
        ...automatic.map(({ method, amount }) =>
            t(method === "gift-card" ? "back-to-card" : "back-by-provider", { method, amount: money(amount, currency) })),
        ...elsewhere === 0 ? []
            : [t(elsewhere > 0 ? "paid-elsewhere" : "refunded-elsewhere", { amount: money(Math.abs(elsewhere), currency) })]];
}

/** Returns what staff collect or hand back, followed by the notes.
 * @param {Settlement|undefined} settlement */
export function settlementLines(settlement) {
    if (!settlement) return [];
    const { collect, hand_back: handBack, currency } = settlement;
    const task = (/** @type {string} */ key, /** @type {number} */ amount) =>
        amount > 0 && h("p", { class: "difference-due" }, t(key, { amount: money(amount, currency) }));
    const lines = [task("collect", collect), task("refund", handBack),
        ...settlementNotes(settlement).map((text) => h("p", null, text))].filter(Boolean);
    const fees = (settlement.fees ?? []).map((fee) =>
        h("p", null, t("named-fee", { name: lineText(fee), amount: money(fee.amount, currency) })));
    return [...fees, ...lines.length > 0 ? lines : [h("p", { class: "soft" }, t("nothing"))]];
}

/** Returns a reminder of what is left to do after a change, or "".
 * @param {Settlement|undefined} settlement */
export function settlementText(settlement) {
    if (!settlement) return "";
    const { collect, hand_back: handBack, currency } = settlement;
    return [collect > 0 && t("collect-todo", { amount: money(collect, currency) }),
        handBack > 0 && t("refund-todo", { amount: money(handBack, currency) }),
        ...settlementNotes(settlement)].filter(Boolean).join(" ");
}
