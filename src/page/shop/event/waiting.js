/* The waiting list of a sold-out event. When seats become available, the node holds them for the first customer on the list whose
 * request they satisfy. */
import { Problem, request } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { say } from "../../shared/text.js";
import { browserStore } from "../../shared/storage.js";
import { categoryName } from "../what.js";
import { stepper } from "./finder.js";
import { textOf } from "./notice.js";

const KEPT = "usher-waits";

/** Returns the buyer's waiting list requests by event ID. They are kept in localStorage so that they survive a reload.
 * @returns {Record<string, { count: number, category?: string }>} */
function kept() { return JSON.parse(browserStore.getItem(KEPT) ?? "{}"); }

/** Saves the buyer's waiting list request for an event, or deletes it if it is null.
 * @param {string} event @param {{ count: number, category?: string }|null} wish */
function keep(event, wish) {
    const all = kept();
    if (wish) all[event] = wish; else delete all[event];
    browserStore.setItem(KEPT, JSON.stringify(all));
}

/** Creates the waiting list section. `offered` is called with the order once seats are held for the buyer.
 * @param {string} event @param {string[]} categories @param {(order: import("../what.js").Order) => void} offered */
export function createWaiting(event, categories, offered) {
    const element = h("section", { class: "waiting stack", "aria-labelledby": "waiting" });

    /** Joins the waiting list, or refreshes the buyer's position if they have already joined.
     * @param {{ count: number, category?: string }} wish */
    async function wait(wish) {
        try {
            const answer = await request("POST", "/shop/wait", { event, ...wish });
            keep(event, answer.place ? wish : null);
            if (answer.order) return offered(answer);
            if (!answer.place) return ask();
            fill(element, h("h2", { id: "waiting" }, say("in-line", { place: answer.place })),
                h("p", null, say("in-line-text", { count: wish.count })),
                h("button", { type: "button", onclick: leave }, say("leave-line")));
            announce(say("in-line", { place: answer.place }));
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            ask(textOf(error, (label) => label));
        }
    }
    async function leave() {
        await request("POST", "/shop/leave", { event }).catch(() => { /* The buyer may already be off the list. */ });
        keep(event, null);
        ask();
    }
    /** Shows the form for joining the list, with an optional error message. @param {string} [fault] */
    function ask(fault) {
        const count = stepper(say("seats"), "", 2);
        const where = h("select", null, h("option", { value: "" }, say("anywhere")),
            categories.map((category) => h("option", { value: category }, categoryName(category))));
        fill(element, h("h2", { id: "waiting" }, say("sold-out")), h("p", null, say("waiting-text")), count.element,
            categories.length > 1 && h("label", null, say("where"), where),
            fault && h("p", { class: "fault", role: "alert" }, fault),
            h("button", { type: "button", class: "primary",
                onclick: () => wait({ count: count.value(), ...where.value && { category: where.value } }) }, say("wait")));
    }
    const before = kept()[event];
    if (before) wait(before); else ask();
    return {
        element,
        /** Checks whether seats are now held for the buyer. Does nothing if the buyer is not on the list. */
        look() {
            const wish = kept()[event];
            return wish ? wait(wish) : undefined;
        },
    };
}
