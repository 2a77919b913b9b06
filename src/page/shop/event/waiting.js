/* The line of a sold-out event. Whoever is first in line and fits gets the seats that come free, held. */
import { Problem, request } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { say } from "../../shared/text.js";
import { browserStore } from "../../shared/storage.js";
import { categoryName } from "../what.js";
import { stepper } from "./finder.js";
import { textOf } from "./notice.js";

const KEPT = "usher-waits";

/** What the buyer waits for, by event; it outlives a reload.
 * @returns {Record<string, { count: number, category?: string }>} */
function kept() { return JSON.parse(browserStore.getItem(KEPT) ?? "{}"); }

/** @param {string} event @param {{ count: number, category?: string }|null} wish */
function keep(event, wish) {
    const all = kept();
    if (wish) all[event] = wish; else delete all[event];
    browserStore.setItem(KEPT, JSON.stringify(all));
}

/** @param {string} event @param {string[]} categories @param {(order: import("../what.js").Order) => void} offered */
export function createWaiting(event, categories, offered) {
    const element = h("section", { class: "waiting stack", "aria-labelledby": "waiting" });

    /** @param {{ count: number, category?: string }} wish */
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
        await request("POST", "/shop/leave", { event }).catch(() => { /* nobody waits any more */ });
        keep(event, null);
        ask();
    }
    /** @param {string} [fault] */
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
        /** Asks whether seats have come free for the buyer, who waits already. */
        look() {
            const wish = kept()[event];
            return wish ? wait(wish) : undefined;
        },
    };
}
