/* The page's words, in the reader's language. A language is a module with an object of texts; English is what
 * others lack. `{name}` in a text is replaced; a text that depends on `count` has a form for each: one, other, ... */
import { browserStore } from "./storage.js";

/** @typedef {string|Record<string, string>} Text */
/** @typedef {Record<string, Text>} Words */

/** @type {Words} */
const words = {};
let chosen = "en";
let plural = new Intl.PluralRules("en");

const KEPT = "usher-language";

/** @param {string[]} offered */
function choose(offered) {
    const wanted = [browserStore.getItem(KEPT) ?? "", ...navigator.languages];
    for (const one of wanted) {
        const found = offered.find((code) => one.toLowerCase().split("-")[0] === code);
        if (found) return found;
    }
    return offered[0] ?? "en";
}

/** Chooses among the languages that are offered and loads its words. `load` imports one; it is called for each
 * set of words: `await speak(["en", "de"], (language) => import(`./words/${language}.js`))`.
 * @param {string[]} offered
 * @param {...((language: string) => Promise<{ default: Words }>)} load */
export async function speak(offered, ...load) {
    chosen = choose(offered);
    plural = new Intl.PluralRules(chosen);
    document.documentElement.lang = chosen;
    const english = load.map((one) => one("en"));
    const own = chosen === "en" ? [] : load.map((one) => one(chosen));
    for (const set of await Promise.all(english)) Object.assign(words, set.default);
    for (const set of await Promise.all(own)) Object.assign(words, set.default);
}

/** The language of the page. */
export function language() { return chosen; }

/** The same with the reader's country, as numbers and dates are written there: "en-GB". */
export function locale() {
    return navigator.languages.find((one) => one.toLowerCase().split("-")[0] === chosen) ?? chosen;
}

/** Reads the page in another language from now on.
 * @param {string} one */
export function changeLanguage(one) {
    browserStore.setItem(KEPT, one);
    location.reload();
}

/** A text by its name. An unknown name is shown as it is.
 * @param {string} name
 * @param {Record<string, string|number>} [values]
 * @returns {string} */
export function say(name, values = {}) {
    const text = words[name] ?? name;
    const form = typeof text === "string" ? text : text[plural.select(Number(values.count))] ?? text.other;
    return form.replace(/\{(\w+)\}/g, (whole, key) => String(values[key] ?? whole));
}
