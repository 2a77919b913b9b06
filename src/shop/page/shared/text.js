/* Translations. Each language is a module that exports a table of messages, and missing messages fall back to English. A message
 * may contain placeholders such as `{name}`, and may have plural forms, among which `count` chooses. */
import { browserStore } from "./storage.js";

/** A translated message, or its plural forms by category, such as `one` and `other`. From a PO file come lists, whose first item
 * has the form for each number (lua/base/languages/plural_forms.lua), and whose other items are the forms.
 * @typedef {string|Record<string, string>|string[]} Text */
/** The translated messages of one language, by key. @typedef {Record<string, Text>} Messages */

/** @type {Messages} */
const messages = {};
let current = "en";
let plural = new Intl.PluralRules("en");

const STORAGE_KEY = "usher-language";

/** Returns the offered language that best matches the user's saved choice or browser settings.
 * @param {string[]} offered */
function pickLanguage(offered) {
    const wanted = [browserStore.getItem(STORAGE_KEY) ?? "", ...navigator.languages];
    for (const one of wanted) {
        const found = offered.find((code) => one.toLowerCase().split("-")[0] === code);
        if (found) return found;
    }
    return offered[0] ?? "en";
}

/** Makes one of the offered languages the page's language. @param {string[]} offered */
export function chooseLanguage(offered) {
    current = pickLanguage(offered);
    plural = new Intl.PluralRules(current);
    document.documentElement.lang = current;
}

/** Picks one of the offered languages and loads its messages. Each `load` function receives a language code and imports
 * one table of messages in that language.
 * @param {string[]} offered
 * @param {...((language: string) => Promise<{ default: Messages }>)} load */
export async function loadTranslations(offered, ...load) {
    chooseLanguage(offered);
    const english = load.map((one) => one("en"));
    const translations = current === "en" ? [] : load.map((one) => one(current));
    // Load English first, so that it is the fallback for any message without a translation.
    for (const set of await Promise.all(english)) Object.assign(messages, set.default);
    for (const set of await Promise.all(translations)) Object.assign(messages, set.default);
    const root = document.documentElement.dataset;
    if (root.copy) root.copy = translate("staging-copy");
}

/** Returns the code of the page's language, such as "en". */
export function language() { return current; }

/** Text from a venue: a string, or its translations by language code. @typedef {string|Record<string, string>} Label */

/** Returns a venue's text in the page's language. If that translation is missing, it returns the English text. If that
 * is missing too, it returns the first translation.
 * @param {Label} label */
export function localized(label) {
    return String(typeof label === "object" ? label[current] ?? label.en ?? Object.values(label)[0] : label);
}

/** Returns the locale for numbers and dates: the page's language with the user's region, such as "en-GB". If the
 * browser's preferred languages do not include the page's language, it returns the language without a region. */
export function locale() {
    return navigator.languages.find((one) => one.toLowerCase().split("-")[0] === current) ?? current;
}

/** Saves the user's choice of language and reloads the page. @param {string} languageCode */
export function changeLanguage(languageCode) {
    browserStore.setItem(STORAGE_KEY, languageCode);
    location.reload();
}

/** Returns the translated message for a key, with its placeholders filled in. An unknown key is returned unchanged.
 * @param {string} messageKey
 * @param {Record<string, string|number>} [values]
 * @returns {string} */
export const translate = (messageKey, values) => fillText(messages[messageKey] ?? messageKey, values);

/** Fills in the placeholders of a message. @param {Text} text @param {Record<string, string|number>} [values] */
export function fillText(text, values = {}) {
    const count = Number(values.count);
    const form = typeof text === "string" ? text
        : Array.isArray(text) ? text[Number(text[0][count < 100 ? count : 100 + count % 100]) + 1] ?? text[text.length - 1]
        : text[plural.select(count)] ?? text.other;
    return form.replace(/\{(\w+)\}/g, (placeholder, key) => String(values[key] ?? placeholder));
}
