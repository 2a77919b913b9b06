/* Loads the translations and the stylesheet of a view on demand. A view's module calls useWords() and useStyles() at
 * its top level, and staff.js waits for the requested files before it opens the view. The modules do not use
 * top-level `await`, because Safari fails when several modules import a module that contains one. */
import { h } from "../../shared/dom.js";
import { publicPath } from "../../shared/paths.js";
import { loadTranslations, translate } from "../../shared/text.js";

/** The languages of the box office, each with its name in that language. Every folder in words/ has one file per
 * language. */
export const LANGUAGES = { en: "English", de: "Deutsch", fr: "Français", es: "Español" };

/** @type {Map<string, Promise<unknown>>} */
const loading = new Map();
/** @type {Set<string>} */
const loadedAreas = new Set();

/** Loads the translations for one part of the box office from words/AREA/. The keys get the prefix AREA, so two parts
 * may use the same key.
 * @param {string} area */
async function loadArea(area) {
    await loadTranslations(Object.keys(LANGUAGES), async (language) => {
        const messages = (await import(`../words/${area}/${language}.js`)).default;
        return { default: Object.fromEntries(Object.entries(messages).map(([key, text]) => [`${area}:${key}`, text])) };
    });
    loadedAreas.add(area);
}

/** Starts loading the messages in words/AREA/, and returns a function that translates their keys like translate(). A
 * key that is missing there is looked up in words/common/, and an unknown key is returned unchanged. Do not call the
 * returned function at the top level of a module, because the messages arrive later.
 * @param {string} area @returns {(key: string, values?: Record<string, string|number>) => string} */
export function useWords(area) {
    for (const name of ["common", area]) if (!loading.has(name)) loading.set(name, loadArea(name));
    return (key, values) => {
        if (!loadedAreas.has(area)) throw new Error(`the text "${key}" was requested before words/${area}/ had loaded`);
        for (const fullKey of [`${area}:${key}`, `common:${key}`]) {
            const text = translate(fullKey, values);
            if (text !== fullKey) return text;
        }
        return key;
    };
}

/** Starts loading styles/NAME.css. The stylesheet stays active in later views, so its selectors must be specific to the
 * view that loads it.
 * @param {string} name */
export function useStyles(name) {
    const href = publicPath(`/page/staff/styles/${name}.css`);
    if (loading.has(href)) return;
    loading.set(href, new Promise((resolve) => {
        const link = h("link", { rel: "stylesheet", href, onload: resolve, onerror: resolve });
        document.head.insertBefore(link, document.querySelector("link[media=print]")); // The print styles must come last.
    }));
}

/** Resolves when everything that useWords() and useStyles() have requested has loaded. */
export const assetsLoaded = () => Promise.all(loading.values());
