/* The names under which the box office shows plugins and their settings. Those of the shipped plugins are translated. */
import { useWords } from "../parts/assets.js";
import { capitalize } from "./words.js";

const t = useWords("catalog");

/** The settings of the shipped plugins, in the order of their forms. */
const ORDER = ["venue", "reply_to", "language", "remind", "remind_before", "label", "holder", "iban", "bic", "cancel",
    "cancel_fee", "change", "change_fee", "resale", "resale_for", "pass", "deadline", "pay_at_door"];
/** The settings of the shipped plugins that few venues change. */
const ADVANCED = ["resend_every", "poll", "webhooks", "api", "layout", "texts"];

/** Returns the first of the keys that has a translation, translated. @param {...string} keys */
const translated = (...keys) => keys.map((key) => t(key)).find((text, i) => text !== keys[i]);

/** Returns the title of a shipped plugin, or the name of any other. @param {string} name */
export const pluginTitle = (name) => translated(`title-${name}`) ?? name;

/** Returns what a plugin does. @param {{ name: string, summary: string }} plugin */
export const pluginSummary = ({ name, summary }) => translated(`about-${name}`) ?? summary;

/** Returns a setting's label, its help text, its position in the form, and whether it belongs to the advanced settings.
 * @param {string} plugin @param {{ name: string, type: string, help?: string }} setting */
export function describeSetting(plugin, { name, type, help = "" }) {
    const label = translated(`title-${plugin}`) && translated(`setting-${plugin}-${name}`, `setting-${name}`);
    if (!label) return { label: capitalize(name.replace(/[_-]/g, " ")), help: capitalize(help), position: 0, advanced: false };
    const isCode = name === "texts" || name === "layout"; // Their help shows the syntax.
    return { label, position: [...ORDER, ...ADVANCED].indexOf(name), advanced: ADVANCED.includes(name),
        help: type === "duration" ? t("help-duration") : name.endsWith("_fee") ? t("help-fee") : isCode ? capitalize(help) : "" };
}
