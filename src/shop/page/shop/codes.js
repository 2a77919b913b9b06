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
/** Redraws the input field for presale and discount codes. `failure` is an error message to show to the buyer.
 * @type {(failure?: string) => void} */
let render = () => {};
/** Whether the sale requires a presale code. During a presale, the page marks a code as invalid only if the server
 * rejects the request. */
let isPresale = false;

/** Saves the buyer's presale and discount codes for this tab, and updates the field that shows them.
 * @param {string} [failure] An error message for the buyer that explains why codes were removed. */
function changed(failure) {
    tabStore.setItem(STORAGE_KEY, JSON.stringify([...codes]));
    render(failure);
}

/** Adds a code, unless the buyer has entered it in another spelling. @param {string} code */
function add(code) {
    const plain = (/** @type {string} */ text) => text.toUpperCase().replace(/[\s-]/g, "");
    if (![...codes.keys()].some((known) => plain(known) === plain(code))) codes.set(code, "pending");
}

/** Removes those of the buyer's presale and discount codes that have had no effect so far. */
function dropUnapplied() {
    for (const [code, state] of codes) if (state !== "applied") codes.delete(code);
}

/** Moves the URL's `?code=` parameters from the address bar to the buyer's list of presale and discount codes. The new
 * codes replace any earlier codes that are not in the state "applied". */
export function adoptLinkedCodes() {
    const url = new URL(location.href), linked = url.searchParams.getAll("code").map((code) => code.trim()).filter(Boolean);
    if (linked.length === 0) return;
    dropUnapplied();
    linked.forEach(add);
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

/** Marks the buyer's presale and discount codes as applied or ignored, according to the server's response. Returns the
 * response unchanged.
 * @template {{ codes_applied?: string[], codes_ignored?: string[] }} T @param {T} response */
export function recordCodes(response) {
    for (const code of response.codes_applied ?? []) if (codes.has(code)) codes.set(code, "applied");
    // Do not mark codes as ignored during a presale. `codes_ignored` can include a valid presale code that this
    // particular request did not need.
    for (const code of response.codes_ignored ?? []) if (codes.has(code) && !isPresale) codes.set(code, "ignored");
    changed();
    return response;
}

/** Marks every code that the buyer has entered as ignored. Call this when the server reports that the sale is not open
 * despite those codes. */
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
    // A rejected code would make every further request fail. Remove the codes that have never been applied, because
    // they are the likely cause. If all codes have been applied before, remove them all.
    const allApplied = [...codes.values()].every((state) => state === "applied");
    if (allApplied) codes.clear();
    else dropUnapplied();
    changed(problem.reason === "code_not_for_category" ? translate("code-categories", problem.json.values)
        : translate(problem.rule ? "rule-codes" : "code-BUSY"));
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
        add(input.value.trim());
        input.value = "";
        changed();
        await apply();
    }
    let shownJson = ""; // The status lines that are on screen, as JSON.
    // Redraws the status line of each code. This function is called whenever the codes change.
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
