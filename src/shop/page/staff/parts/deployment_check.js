/* The rehearsal with which a deployment or an installation begins. */
import { h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { useWords } from "./assets.js";
import { confirmDialog } from "./problem.js";
import words from "../words/deployment_check.js";

const t = useWords(words);

/** Rehearses a policy or a plugin, and resolves to whether to go ahead. After an error, only the user can say so.
 * A rehearsal that cannot run prevents nothing.
 * @param {"policy"|"plugin"} kind @param {string} source @param {string[]} [set] A plugin's settings. */
export async function passesRehearsal(kind, source, set) {
    const report = await runCommand(`usher:${kind}`, { verb: "rehearse", words: [source], set, quick: true })
        .catch(() => ({}));
    // A sample that fails at a made-up event is only advice, which this page shows nowhere else.
    const error = report.refusal ?? (report.sample?.failed && report.sample.message);
    if (!error) return true;
    const text = h("div", { class: "stack" }, h("p", null, t("fails")), h("p", { class: "note bad", lang: "en" }, error));
    return confirmDialog(t("question"), t("force"), { text, danger: true });
}
