/* Tells a buyer what a change to an order costs or refunds. All amounts come from the server. */
import { lineText } from "../shared/line_text.js";
import { money } from "../shared/money.js";
import { translate } from "../shared/text.js";

/** The field `settlement` of a response.
 * @typedef {{ collect: number, hand_back: number, automatic: { method: string, amount: number }[],
 *   covered: { method: string, amount: number }[], elsewhere: number, due: number, currency?: string,
 *   fees?: { text: string, amount: number }[] }} Settlement */

/** Returns one sentence for each amount. @param {Settlement} settlement */
export function settlementSentences({ collect, hand_back: handBack, automatic, covered, elsewhere, due, currency, fees = [] }) {
    const sentence = (/** @type {string} */ key, /** @type {number} */ amount) =>
        amount > 0 ? [translate(key, { price: money(amount, currency) })] : [];
    const sentences = [...sentence("change-costs", collect), ...sentence("change-costs", elsewhere),
        ...covered.flatMap(({ method, amount }) => method === "gift-card" ? sentence("change-card-pays", amount) : []),
        ...automatic.flatMap(({ method, amount }) =>
            sentence(method === "gift-card" ? "change-to-card" : "change-to-payment", amount)),
        ...sentence("change-refund", handBack), ...sentence("change-refund", -elsewhere)];
    const named = fees.map((fee) => translate("change-named-fee", { name: lineText(fee), price: money(fee.amount, currency) }));
    return [...named, ...sentences.length > 0 ? sentences : [translate("change-nothing")],
        ...due === collect ? [] : sentence("change-due", due)];
}
