/* The rehearsal with which a deployment or an installation begins. */
import { h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { useWords } from "./assets.js";
import { confirmDialog } from "./problem.js";
import words from "../words/deployment_check.js";

const t = useWords(words);

/** Returns the new error that a rehearsal has met, or that of a sample purchase, if there is one.
 * @param {any} report @returns {string|false} */
export function failureOf(report) {
    const failure = report.new_failures > 0 && report.first_failure;
    const sampleError = report.sample?.failed && report.sample.message;
    return report.migration?.error ?? (failure ? `${failure.command}: ${failure.message}` : sampleError);
}

/** Rehearses a policy or a plugin, and resolves to whether to go ahead. After a new error, or one in a sample purchase,
 * only the user can say so. A rehearsal that cannot run prevents nothing.
 * @param {"policy"|"plugin"} kind @param {string} source @param {string[]} [set] A plugin's settings. */
export async function passesRehearsal(kind, source, set) {
    const report = await runCommand(`usher:${kind}`, { verb: "rehearse", words: [source], set, quick: true })
        .catch(() => ({}));
    const error = failureOf(report);
    if (!error) return true;
    const text = h("div", { class: "stack" }, h("p", null, t("fails")), h("p", { class: "note bad", lang: "en" }, error));
    return confirmDialog(t("question"), t("force"), { text, danger: true });
}
