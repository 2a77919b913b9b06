/* Keeps a buyer from paying while an entry in another form of the checkout, such as a code or a donation, has not been sent. */
import { h } from "../../shared/dom.js";
import { translate } from "../../shared/text.js";

/** Returns whether a control has an entry that the buyer can clear, which a radio button has not.
 * @param {HTMLInputElement} input */
const hasEntry = ({ type, checked, value }) => type === "checkbox" ? checked : type !== "radio" && value.trim() !== "";

/** Remembers which controls the buyer has changed since their form was last submitted. */
export class UnsentEntries {
    /** @type {Set<HTMLInputElement>} */
    #changed = new Set();
    #note = h("p", { class: "note bad unsent", role: "alert" });

    /** Handles the events `input` and `submit` of the page. @param {Event} event */
    handleEvent({ type, target }) {
        const input = /** @type {HTMLInputElement} */ (target);
        if (type === "input") this.#changed.add(input);
        else for (const one of this.#changed) if (one.form === target) this.#changed.delete(one);
        this.#note.remove();
    }

    /** Moves the focus to the first unsent entry and says how to send it. Returns whether there is one. */
    pointOut() {
        for (const input of this.#changed) {
            const button = input.form?.querySelector("button:not([type=button])");
            if (!button || !input.isConnected || input.closest("[hidden]") || !hasEntry(input)) continue;
            this.#note.textContent = translate("entry-unsent", { button: button.textContent ?? "" });
            input.form?.after(this.#note);
            input.closest("details")?.setAttribute("open", "");
            input.focus();
            this.#note.scrollIntoView({ block: "nearest" });
            return true;
        }
        return false;
    }
}
