/* Common rules that staff can add to the policy with one click. See docs/reference/lua-api.md. */
import { h } from "../../shared/dom.js";
import { useWords } from "./assets.js";
import words from "../words/admin.js";

const t = useWords(words);

/** The common rules, each as a pair: the translation key of the rule's label, and the rule's Lua source.
 * @type {[string, string][]} */
export const COMMON_RULES = [
    ["rule-limit", "rules.online(rules.max_per_customer(6))"],
    ["rule-orphans", "rules.online(rules.no_orphans { aisles = true })"],
    ["rule-adjacent", "rules.online(rules.adjacent { on = \"always\" })"],
    ["rule-quota", "rules.quota { student = 20 }"],
    ["rule-window", "rules.online(rules.window { to = \"-30m\" })"],
    ["rule-occupancy", "rules.occupancy { percent = 90 }"],
    ["rule-tables", "rules.online(rules.whole_tables { on = \"always\" })"],
];

/** Returns the policy source with a rule inserted at the start of its `rules` list, which is created if necessary. Returns null
 * if the source has neither a `rules` list nor a `policy` table.
 * @param {string} source @param {string} rule */
export function withRule(source, rule) {
    // Search a copy of `source` without the Lua comments. Each comment is replaced by as many spaces, so an index into
    // the copy is also valid in `source`.
    const uncommented = source.replace(/--[^\n]*/g, (comment) => " ".repeat(comment.length));
    // Match `rules = {`, the whitespace after it, and the closing brace if that follows directly.
    const list = /(\brules\s*=\s*\{)(\s*)(\}?)/.exec(uncommented);
    let edited = source;
    if (list) {
        const [, opening, spaces, closingBrace] = list; // `closingBrace` is "" unless the list is empty.
        const at = list.index + opening.length;
        edited = `${source.slice(0, at)} ${rule}${closingBrace ? " " : ", "}${source.slice(at + spaces.length)}`;
    } else {
        const policy = /\bpolicy\s*\{/.exec(uncommented);
        if (!policy) return null;
        const at = policy.index + policy[0].length;
        edited = `${source.slice(0, at)}\n    rules = { ${rule} },${source.slice(at)}`;
    }
    // The inserted rule needs the Lua module `usher.rules`. Add the `require` line unless the policy already has it.
    return /\blocal rules\b/.test(uncommented) ? edited : `local rules = require "usher.rules"\n\n${edited}`;
}

/** Returns a collapsible list of common policy rules. When the user chooses a rule, its Lua code is passed to
 * `onChoose`.
 * @param {(rule: string) => void} onChoose */
export function commonRules(onChoose) {
    return h("details", { class: "ready" }, h("summary", null, t("common-rules")), h("ul", null, COMMON_RULES.map(([key, rule]) =>
        h("li", null, h("button", { class: "quiet", title: rule, onclick: () => onChoose(rule) }, t(key))))));
}
