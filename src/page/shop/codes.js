/* The buyer's presale and discount codes. They come from the code field or from `?code=` in a link. They are kept for this tab,
 * and sent with every request for seats, because a code may start to apply when the selection changes. */
import { fill, h } from "../shared/dom.js";
import { tabStore } from "../shared/storage.js";
import { translate } from "../shared/text.js";

/** Whether a code had an effect, as the node last reported. "pending" means that the node has not evaluated it yet.
 * @typedef {"pending"|"applied"|"ignored"} State */

const STORAGE_KEY = "usher-codes";

/** @type {Map<string, State>} */
const codes = new Map(JSON.parse(tabStore.getItem(STORAGE_KEY) ?? "[]"));
/** Updates the page's code field. `failure` explains why codes were dropped. @type {(failure?: string) => void} */
let render = () => {};
/** Whether the sale requires a presale code. During such a sale, an unused code is not necessarily invalid, because
 * some requests, such as removing a seat, succeed without it. The code counts as invalid only if the node rejects the
 * request. */
let isPresale = false;

/** Saves the buyer's presale and discount codes for this tab, and updates the field that shows them.
 * @param {string} [failure] An error message for the buyer that explains why codes were removed. */
function changed(failure) {
    tabStore.setItem(STORAGE_KEY, JSON.stringify([...codes]));
    render(failure);
}

/** Removes those of the buyer's presale and discount codes that have had no effect so far. */
function dropUnapplied() {
    for (const [code, state] of codes) if (state !== "applied") codes.delete(code);
}

/** Adds the `?code=` parameters of the page's URL to the buyer's presale and discount codes, and removes them from
 * the address bar. If there are such parameters, earlier codes that have had no effect are discarded. */
export function adoptLinkedCodes() {
    const url = new URL(location.href), linked = url.searchParams.getAll("code").map((code) => code.trim()).filter(Boolean);
    if (linked.length === 0) return;
    dropUnapplied();
    for (const code of linked) codes.set(code, "pending");
    url.searchParams.delete("code");
    history.replaceState(null, "", url);
    changed();
}

/** Returns the buyer's presale and discount codes as `{ code: [...] }`, or `{}` if there are none. Callers spread the
 * result into a request's arguments. */
export const codeArgument = () => codes.size > 0 ? { code: [...codes.keys()] } : {};

/** Returns whether the buyer has entered a code that the node has not evaluated yet. */
export const hasPendingCode = () => [...codes.values()].includes("pending");

/** Returns whether the buyer has a presale or discount code that was applied or has not been evaluated yet. */
export const hasUsableCode = () => [...codes.values()].some((state) => state !== "ignored");

/** Forgets all of the buyer's presale and discount codes, for example after a booking has used them. */
export function clearCodes() {
    codes.clear();
    changed();
}

/** Reads from a response which presale and discount codes the node applied or ignored, and updates the state of those
 * codes. Returns the response unchanged.
 * @template {{ codes_applied?: string[], codes_ignored?: string[] }} T @param {T} response */
export function recordCodes(response) {
    for (const code of response.codes_applied ?? []) if (codes.has(code)) codes.set(code, "applied");
    // Skip `codes_ignored` during a presale, because the node also lists a valid code there if the request did not
    // need the code.
    for (const code of response.codes_ignored ?? []) if (codes.has(code) && !isPresale) codes.set(code, "ignored");
    changed();
    return response;
}

/** Marks all of the buyer's presale and discount codes as ignored. It is called when the node reports that the sale is
 * not open, which shows that none of them is a valid presale code. */
export function ignoreCodes() {
    for (const code of codes.keys()) codes.set(code, "ignored");
    changed();
}

/** Updates the state of the buyer's codes after the node has rejected a request that included them. Codes that may have
 * caused the rejection are removed.
 * @param {import("../shared/api.js").Problem} problem */
export function recordRejection(problem) {
    // The rules "window" and "sale_dates" reject a request when the sale is not open. A valid presale code would have
    // prevented that, so mark all codes as ignored.
    if (problem.rule === "window" || problem.rule === "sale_dates") ignoreCodes();
    // The node responds with BUSY if a buyer tries too many new codes. BUSY with `full` set has a different cause: the
    // node is overloaded.
    const triedTooManyCodes = problem.code === "BUSY" && !problem.json.full && hasPendingCode();
    if (problem.rule !== "codes" && !triedTooManyCodes) return;
    // Remove the rejected code, which would make every further request fail. It is probably one that has never been
    // applied, so remove all of those. If there are none, any of the codes may be the cause, so remove every code.
    if ([...codes.values()].every((state) => state === "applied")) codes.clear(); else dropUnapplied();
    changed(translate(problem.rule ? "rule-codes" : "code-BUSY"));
}

/** Creates the field for presale and discount codes. `apply` is called after the buyer has entered a code, and should
 * send the code to the node if the buyer has an order.
 * @param {() => Promise<void>} apply @param {boolean} [forPresale] Whether the field is expanded and asks for a
 * presale code. */
export function createCodeField(apply, forPresale = false) {
    isPresale = forPresale;
    const input = h("input", { id: "code-input", autocomplete: "off", autocapitalize: "none", spellcheck: "false",
        maxlength: 128 });
    const status = h("div", { role: "status", class: "small" });
    /** Applies the code that the buyer has entered, and discards earlier codes that had no effect.
     * @param {SubmitEvent} submitted */
    async function submit(submitted) {
        submitted.preventDefault();
        if (!input.value.trim()) return input.focus();
        dropUnapplied();
        codes.set(input.value.trim(), "pending");
        input.value = "";
        changed();
        await apply();
    }
    let shownJson = ""; // The status lines that are on screen, as JSON.
    // The module calls render() whenever the codes change.
    render = (failure) => {
        const lines = [...codes].map(([code, state]) => [state,
            translate(forPresale && state === "ignored" ? "presale-code-wrong" : `code-is-${state}`, { code })]);
        if (failure) lines.push(["ignored", failure]);
        // Setting the same text would make screen readers repeat it.
        if (shownJson === JSON.stringify(lines)) return;
        shownJson = JSON.stringify(lines);
        fill(status, lines.map(([state, text]) => h("p", { class: `code-${state}` }, text)));
    };
    render();
    const form = h("form", { onsubmit: submit },
        h("label", { for: "code-input", class: !forPresale && "unseen" }, translate(forPresale ? "presale-code" : "code")),
        h("div", { class: "copy" }, input, h("button", { class: forPresale && "primary" }, translate("apply-code"))));
    return h("div", { class: "code-field no-print" },
        forPresale ? form : h("details", null, h("summary", null, translate("have-code")), form), status);
}
