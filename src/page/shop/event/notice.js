/* The notice that explains why a selection was rejected. If the node suggests other seats, a button selects them. */
import { announce, fill, h } from "../../shared/dom.js";
import { say } from "../../shared/text.js";
import { placeOf } from "./basket.js";

const SPOKEN = new Set(["DENIED", "LIMIT", "CONFLICT", "TAKEN"]);

/** Returns the message that a buyer sees for an error. Built-in rules and common error codes are translated.
 * @param {import("../../shared/api.js").Problem} problem @param {(label: string) => string} nameOf */
export function textOf(problem, nameOf) {
    const seat = problem.seat ? nameOf(problem.seat) : "";
    const known = say(problem.rule ? `rule-${problem.rule}` : `code-${problem.code}`, { seat });
    if (!/^(rule|code)-/.test(known)) return known;
    if (SPOKEN.has(problem.code) && problem.detail) return problem.detail; // A venue's custom rule supplies its own message.
    console.error(problem.code, problem.detail);
    return say("fault-here");
}

/** Creates the notice, which is hidden at first. `on.nameOf` returns a seat's display name, and `on.take` is called when the
 * buyer accepts the suggested seats.
 * @param {{ nameOf(label: string): string, take(places: import("./basket.js").Place[]): void }} on */
export function createNotice(on) {
    const element = h("div", { class: "notice", hidden: true, role: "group", "aria-label": say("refused") });
    function hide() { element.hidden = true; }
    return {
        element, hide,
        /** Shows why a request was rejected. @param {import("../../shared/api.js").Problem} problem */
        show(problem) {
            const text = textOf(problem, on.nameOf);
            const places = problem.instead.map(placeOf);
            const names = places.map((place) => place.count ? `${place.count} × ${place.seat}`
                : on.nameOf(place.seat)).join(", ");
            fill(element, h("p", null, text), places.length > 0 && h("button", { type: "button", class: "primary",
                onclick: () => {
                    hide();
                    on.take(places);
                } }, say("take-instead", { seats: names })),
            h("button", { type: "button", class: "quiet", "aria-label": say("close"), onclick: hide }, "×"));
            element.hidden = false;
            announce(places.length > 0 ? `${text} ${say("possible-instead", { seats: names })}` : text, "assertive");
        },
        /** Shows a message without suggested seats. @param {string} text */
        tell(text) {
            fill(element, h("p", null, text), h("button", { type: "button", class: "quiet", "aria-label": say("close"),
                onclick: hide }, "×"));
            element.hidden = false;
            announce(text);
        },
    };
}
