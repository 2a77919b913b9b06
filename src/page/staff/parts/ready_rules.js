/* Common rules that staff can add to the policy with one click. See docs/reference/lua-api.md. */
import { h } from "../../shared/dom.js";

/** The label and the Lua source of each rule. @type {[string, string][]} */
export const COMMON_RULES = [
    ["Limit each customer to 6 seats", "rules.online(rules.max_per_customer(6))"],
    ["Prevent single empty seats", "rules.online(rules.no_orphans { aisles = true })"],
    ["Require adjacent seats", "rules.online(rules.adjacent {})"],
    ["Limit student tickets to 20", "rules.quota { student = 20 }"],
    ["End sales 30 minutes before the start", "rules.online(rules.window { to = \"-30m\" })"],
    ["Limit sales to 90% of capacity", "rules.occupancy { percent = 90 }"],
    ["Sell whole tables only", "rules.online(rules.whole_tables {})"],
];

/** Returns the policy source with a rule inserted at the start of its `rules` list, which is created if necessary. Returns null
 * if the source has neither a `rules` list nor a `policy` table.
 * @param {string} source @param {string} rule */
export function withRule(source, rule) {
    const code = source.replace(/--[^\n]*/g, (comment) => " ".repeat(comment.length));
    const list = /(\brules\s*=\s*\{)(\s*)(\}?)/.exec(code);
    let text = source;
    if (list) {
        const at = list.index + list[1].length;
        text = `${source.slice(0, at)} ${rule}${list[3] ? " " : ", "}${source.slice(at + list[2].length)}`;
    } else {
        const policy = /\bpolicy\s*\{/.exec(code);
        if (!policy) return null;
        const at = policy.index + policy[0].length;
        text = `${source.slice(0, at)}\n    rules = { ${rule} },${source.slice(at)}`;
    }
    return /\blocal rules\b/.test(code) ? text : `local rules = require "usher.rules"\n\n${text}`;
}

/** @param {(rule: string) => void} onChoose */
export function commonRules(onChoose) {
    return h("details", { class: "ready" }, h("summary", null, "Common rules"), h("ul", null, COMMON_RULES.map(([label, rule]) =>
        h("li", null, h("button", { class: "quiet", title: rule, onclick: () => onChoose(rule) }, label)))));
}
