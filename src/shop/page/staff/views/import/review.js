/* The review of a file. It shows the reading, sends each correction back, and writes when staff agree. */
import { Problem } from "../../../shared/api.js";
import { fill, h } from "../../../shared/dom.js";
import { field } from "../../../shared/form.js";
import { localized } from "../../../shared/text.js";
import { actionButton } from "../../counter/fields.js";
import { can } from "../../data/access.js";
import { runCommand } from "../../data/ask.js";
import { dataUrlOf } from "../../parts/plan_picker.js";
import { runAction } from "../../parts/problem.js";
import { calculations } from "./calculations.js";
import { asideChoice, columnChoices, fileChoices, fixedValues, valueChoices } from "./choices.js";
import { confirmForm } from "./confirm.js";
import { consequences, earlierLines, earlierNote, firstRows, remarks, t, totals } from "./reading.js";

/** @typedef {import("./reading.js").Reading} Reading */
/** @typedef {{ kind: string, title: import("../../../shared/text.js").Label }} Kind */
/** @typedef {{ kind: string, source: string, choices: object }} Source */
/** A view that shows a file's entries, and writes them, in its own way. `preview` gets a reading without open points, and
 * returns what replaces the consequences. `write` is called once the totals agree, and returns what replaces the review.
 * @typedef {(content: string, reading: Reading) => Promise<HTMLElement>} Step
 * @typedef {{ preview: Step, write: Step }} Presenter */

/** Returns the parts of the review, for a view to arrange. `list` has the kinds and their saved sources.
 * @param {Kind[]} kinds @param {string|undefined} wanted @param {{ bytes: number, message: string }} limit
 * @param {Presenter} [presenter] */
export async function review(kinds, wanted, limit, presenter) {
    const list = h("select", { id: "import-kind" }), file = h("input", { type: "file" });
    const status = h("p", { role: "status", tabindex: -1 }), errorSlot = h("div");
    const result = h("div", { class: "stack", id: "reading" });
    let content = "", generation = 0, previewedName = "";
    /** @type {Source[]} */
    let sources = [];
    /** @type {Record<string, string>} */
    let typed = {};
    const kind = () => list.value.split(":")[0], keyOf = (/** @type {Source} */ one) => `${one.kind}:${one.source}`;
    const source = () => sources.find((one) => keyOf(one) === list.value);
    const isReady = (/** @type {Reading} */ reading) => reading.questions.length + reading.problems.length === 0;

    /** Lists each kind, and below it its saved sources. @param {string} [chosen] */
    async function loadSources(chosen) {
        sources = await runCommand("usher:import-sources");
        const options = kinds.flatMap(({ kind: name, title }) => [[name, localized(title)],
            ...sources.filter((one) => one.kind === name)
                .map((one) => [keyOf(one), t("from-source", { kind: localized(title), source: one.source })])]);
        fill(list, [...kinds.length > 1 ? [["", t("choose")]] : [], ...options]
            .map(([value, label]) => h("option", { value, selected: value === chosen }, label)));
    }

    /** @param {string} name @param {object} choices */
    async function save(name, choices) {
        await runCommand("usher:set-import-source", { kind: kind(), source: name, choices });
        await loadSources(`${kind()}:${name}`);
    }

    /** @param {Reading} reading */
    function saveField({ choices }) {
        const name = h("input", { id: "import-name", value: typed.name ?? "", maxlength: 50, autocomplete: "off" });
        const slot = h("div", { role: "status" });
        name.oninput = () => { typed.name = name.value.trim(); };
        return can("set-import-source") && field(t("source-name"), name, { help: t("source-help"), below: slot,
            beside: actionButton({}, t("save-choices"), slot, async () => {
                if (!typed.name) {
                    name.focus();
                    return;
                }
                await save(typed.name, choices);
                fill(slot, t("saved"));
            }) });
    }

    /** A source that is in use learns what the columns and their cells mean, and the calculations. The values for all rows
     * were for this file.
     * @param {Reading} reading */
    async function remember({ choices }) {
        const used = source(), { columns, ignore, constant, values } = choices;
        if (!typed.name || !can("set-import-source")) return;
        const entries = (/** @type {{ set?: object }} */ { set = {} }, /** @type {boolean} */ areRules) => Object.entries(set)
            .filter(([name]) => name.includes(":") === areRules);
        const set = Object.fromEntries([...entries(used?.choices ?? {}, false), ...entries(choices, true)]);
        await save(typed.name,
            used?.source === typed.name ? { ...used.choices, columns, ignore, constant, values, set } : choices);
    }

    /** @param {Reading} reading @param {HTMLElement} [shown] What the presenter shows. */
    function draw(reading, shown) {
        if (shown && !reading.written && reading.columns.length === 0) { // There is nothing to decide.
            fill(status);
            fill(result, shown);
            shown.focus();
            return;
        }
        const { choices, written, control } = reading, focused = result.querySelector(":focus");
        if (focused instanceof HTMLInputElement) focused.onchange = focused.onblur = null; // Its text is carried over below.
        const isOpen = (/** @type {string} */ id) => Boolean(result.querySelector(`#import-${id}[open]`));
        const changed = () => void runAction(null, errorSlot, () => read(choices));
        const write = async (/** @type {object} */ stated) => {
            if (typed.name !== previewedName) { // The source's name decides which earlier entries are the file's own.
                const renamed = await send(choices);
                previewedName = typed.name;
                if (String(earlierLines(renamed)) !== String(earlierLines(reading))) {
                    draw(renamed, shown);
                    fill(status, t("renamed"));
                    return;
                }
            }
            await read(choices, stated);
            await runAction(null, errorSlot, () => remember(reading));
        };
        const outlook = h("div", { class: "stack", tabindex: -1 }, shown ?? consequences(reading), totals(reading));
        const name = saveField(reading);
        /** @type {import("../../../shared/dom.js").Child[]} */
        const last = isReady(reading) && control && reading.rows > 0
            ? [confirmForm(control, typed, write, name, earlierNote(reading))]
            : [earlierNote(reading), name && h("div", { class: "card" }, name)];
        fill(status, h("strong", null, t(written ? "written" : "read", { format: reading.format, count: reading.rows })), " ",
            !written && t(isReady(reading) ? "ready" : "not-ready"));
        fill(result, remarks(reading), written ? [shown ?? totals(reading), name && h("div", { class: "card" }, name)]
            : [fixedValues(reading, changed), columnChoices(reading, changed),
                calculations(reading, changed, isOpen("calculations")), valueChoices(reading, changed),
                fileChoices(reading, changed, isOpen("format")), firstRows(reading), asideChoice(reading, changed),
                outlook, ...last]);
        const successor = written ? status : focused && (document.getElementById(focused.id) ?? outlook);
        if (successor instanceof HTMLInputElement && focused instanceof HTMLInputElement) successor.value = focused.value;
        successor?.focus();
    }

    /** @param {Reading} reading @param {boolean} [write] */
    async function present(reading, write) {
        if (!presenter) return undefined;
        if (!write) return isReady(reading) ? presenter.preview(content, reading) : undefined;
        if (!isReady(reading)) {
            throw new Problem({ code: "BADARG", detail: reading.problems.map((one) => localized(one.message)).join("; ") });
        }
        reading.written = true;
        return presenter.write(content, reading);
    }

    /** @param {object} choices @param {object} [stated] @returns {Promise<Reading>} */
    const send = (choices, stated) => runCommand("usher:import", { kind: kind(), file: content, strict: true,
        choices: { ...choices, source: typed.name || undefined }, write: presenter ? undefined : stated && true, ...stated,
        language: document.documentElement.lang.slice(0, 2) }, { retry: !stated });

    /** @param {object} choices @param {object} [stated] The old system's totals. With them, the rows are written. */
    async function read(choices, stated) {
        const own = ++generation, write = stated && true;
        fill(status, t(write ? "writing" : "reading"));
        result.setAttribute("aria-busy", "true");
        // They would write a reading that is no longer the one on the screen.
        const buttons = [...result.querySelectorAll("form .actions button")];
        for (const button of buttons) button.setAttribute("disabled", "");
        try {
            previewedName = typed.name;
            const reading = await send(choices, stated);
            if (own !== generation) return;
            const shown = await present(reading, write);
            if (own === generation) draw(reading, shown);
        } catch (error) {
            if (own !== generation) return;
            fill(status);
            if (write) for (const button of buttons) button.removeAttribute("disabled");
            throw error;
        } finally {
            if (own === generation) result.removeAttribute("aria-busy");
        }
    }

    const start = () => runAction(null, errorSlot, async () => {
        const chosen = file.files?.[0], own = ++generation;
        fill(result);
        fill(status);
        if (!chosen || !kind()) return;
        if (chosen.size > limit.bytes) {
            fill(errorSlot, h("p", { class: "note bad", role: "alert" }, limit.message));
            return;
        }
        const url = await dataUrlOf(chosen);
        if (own !== generation) return;
        content = url;
        typed = { name: source()?.source ?? "" };
        await read(source()?.choices ?? {});
    });
    file.onchange = list.onchange = start;
    await loadSources(wanted);
    return { list, file, errorSlot, status, result, kind };
}
