/* The notice that explains why a selection was rejected. If the server suggests other seats, a button selects them. */
import { announce, fill, h } from "../../shared/dom.js";
import { translate } from "../../shared/text.js";
import { parsePlace } from "./basket.js";

const CODES_WITH_USER_MESSAGE = new Set(["DENIED", "LIMIT", "CONFLICT", "TAKEN"]);

/** Returns the message of a venue's rule, followed by its advice, as full sentences.
 * @param {import("../../shared/api.js").Problem} problem */
function withHint(problem) {
    const { detail } = problem, advice = problem.advice();
    if (!advice) return detail;
    const asSentence = (/** @type {string} */ text) =>
        text.charAt(0).toLocaleUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".");
    return [detail, advice].map(asSentence).join(" ");
}

/** Returns the message that a buyer sees for an error. Built-in rules and common error codes are translated.
 * @param {import("../../shared/api.js").Problem} problem @param {(label: string) => string} nameOf */
export function errorMessage(problem, nameOf) {
    if (problem.reason === "storage_full") return translate("storage-full");
    if (problem.reason === "customer_limit" && problem.rule === "max_per_customer" && problem.json.values?.max) {
        return `${translate("rule-max_per_customer")} ${translate("limit-is", { count: problem.json.values.max })}`;
    }
    if (problem.rule === "ticket_limits") {
        const { name, left } = problem.json.values;
        return translate(left ? "price-few" : "price-ended", { name, count: left });
    }
    const seat = problem.seat ? nameOf(problem.seat) : "";
    if (problem.reason === "area_full" && Number(problem.json.values?.left) > 0) {
        return `${nameOf(String(problem.json.values?.area))}: ${translate("few-left", { count: problem.json.values?.left })}.`;
    }
    const key = problem.rule ? `rule-${problem.rule}` : `code-${problem.code}`, translated = translate(key, { seat });
    // A search that has found nothing names no seat, which most texts need.
    if (!seat && translated !== translate(key, { seat: key })) {
        return translate(problem.rule === "channels" ? "first-a-code" : "none-suits");
    }
    // translate() returns the key itself if there is no translation.
    if (!/^(rule|code)-/.test(translated)) return translated;
    // For some error codes, the server's message is suitable for buyers. If the error comes from a venue's own rule
    // (it names a rule, or its code is DENIED), the hint is shown too.
    if (CODES_WITH_USER_MESSAGE.has(problem.code) && problem.detail) {
        return problem.rule || problem.code === "DENIED" ? withHint(problem) : problem.detail;
    }
    // Log any other error, and show the buyer a generic message.
    console.error(problem.code, problem.detail);
    return translate("fault-here");
}

/** Creates the notice that explains why a selection of seats was rejected. It is hidden at first. `on.nameOf`
 * returns a seat's display name, `on.onAccept` is called when the buyer accepts the suggested seats, and `on.onCode`
 * when the buyer wants to enter a code.
 * @param {{ nameOf(label: string): string, isChosen?(label?: string): boolean,
 *   onAccept(places: import("./basket.js").Place[]): void, onCode?(): void }} on */
export function createNotice(on) {
    const element = h("div", { class: "notice", hidden: true, role: "group", "aria-label": translate("refused") });
    function hide() { element.hidden = true; }
    function reveal() {
        element.hidden = false;
        element.scrollIntoView({ block: "nearest" });
    }
    return {
        element, hide,
        /** Shows why a request was rejected. @param {import("../../shared/api.js").Problem} problem */
        show(problem) {
            const isInTheWay = problem.rule === "only_category" && on.isChosen?.(problem.seat);
            const text = errorMessage(problem, on.nameOf) + (isInTheWay ? ` ${translate("remove-first")}` : "");
            // Whoever wants the away end has no use for the home end.
            const needsCode = problem.rule === "channels", places = needsCode ? [] : problem.alternatives.map(parsePlace);
            const names = places.map((place) => (place.count ? `${place.count} × ` : "") + on.nameOf(place.seat)).join("; ");
            const acceptSuggestion = () => {
                hide();
                on.onAccept(places);
            };
            fill(element, h("p", null, text),
                needsCode && on.onCode && h("button", { type: "button", class: "primary", onclick() {
                    hide();
                    on.onCode?.();
                } }, translate("enter-code")),
                places.length > 0 && h("button", { type: "button", class: "primary", onclick: acceptSuggestion },
                    translate("take-instead", { seats: names })),
                h("button", { type: "button", class: "quiet", "aria-label": translate("close"), onclick: hide }, "×"));
            reveal();
            announce(places.length > 0 ? `${text} ${translate("possible-instead", { seats: names })}` : text, "assertive");
        },
        /** Shows a message without suggested seats. @param {string} text */
        showMessage(text) {
            fill(element, h("p", null, text), h("button", { type: "button", class: "quiet", "aria-label": translate("close"),
                onclick: hide }, "×"));
            reveal();
            announce(text);
        },
    };
}
