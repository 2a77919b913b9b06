/* What the pickers of a plugin's form share: a heading, a help text and a place for the error. */
import { h } from "../../shared/dom.js";
import { faultSlot } from "../../shared/form.js";
import { localized } from "../../shared/text.js";

/** A picker's declaration, as lua/shop/features/plugin_pages/pickers.lua returns it.
 * @typedef {{ name: string, type: string, label: import("../../shared/text.js").Label, required: boolean, default?: any,
 *   help?: import("../../shared/text.js").Label, many?: boolean, of?: string, event?: string, flat?: boolean,
 *   types?: boolean, max?: number, free_at?: string[] }} Spec */

let count = 0;

/** `changed` tells the form's other fields about a new value, and `fault` shows an error, or clears it if it is "".
 * @param {Spec} spec @param {...import("../../shared/dom.js").Child} content */
export function fieldFrame(spec, ...content) {
    const id = `picker-${++count}`, error = faultSlot("p");
    const element = h("fieldset", { class: `picker ${spec.type}-picker`, name: spec.name },
        h("legend", null, h("bdi", null, localized(spec.label))),
        spec.help ? h("p", { class: "soft small" }, localized(spec.help)) : null, content, error.element);
    return { id, element, fault: error.show, changed: () => { element.dispatchEvent(new Event("picked", { bubbles: true })); } };
}
