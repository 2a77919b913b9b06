/* Translations. Each language is a module that exports a table of messages, and missing messages fall back to English. A message
 * may contain placeholders such as `{name}`. A message that depends on `count` is an object with one entry per plural form
 * (`one`, `other` and so on). */
import { browserStore } from "./storage.js";

/** @typedef {string|Record<string, string>} Text */
/** @typedef {Record<string, Text>} Words */

/** @type {Words} */
const words = {};
let chosen = "en";
let plural = new Intl.PluralRules("en");

const KEPT = "usher-language";

/** Returns the offered language that best matches the user's saved choice or browser settings.
 * @param {string[]} offered */
function choose(offered) {
    const wanted = [browserStore.getItem(KEPT) ?? "", ...navigator.languages];
    for (const one of wanted) {
        const found = offered.find((code) => one.toLowerCase().split("-")[0] === code);
        if (found) return found;
    }
    return offered[0] ?? "en";
}

/** Picks one of the offered languages and loads its messages. Each `load` function imports one message table: `await
 * loadTranslations(["en", "de"], (language) => import(`./words/${language}.js`))`.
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

/** Returns the code of the page's language, such as "en". */
export function language() { return chosen; }

/** Returns the locale for numbers and dates: the page's language with the user's region, such as "en-GB". */
export function locale() {
    return navigator.languages.find((one) => one.toLowerCase().split("-")[0] === chosen) ?? chosen;
}

/** Saves the user's choice of language and reloads the page. @param {string} one */
export function changeLanguage(one) {
    browserStore.setItem(KEPT, one);
    location.reload();
}

/** Returns the translated message for a key, with its placeholders filled in. An unknown key is returned unchanged.
 * @param {string} name
 * @param {Record<string, string|number>} [values]
 * @returns {string} */
export function say(name, values = {}) {
    const text = words[name] ?? name;
    const form = typeof text === "string" ? text : text[plural.select(Number(values.count))] ?? text.other;
    return form.replace(/\{(\w+)\}/g, (whole, key) => String(values[key] ?? whole));
}
