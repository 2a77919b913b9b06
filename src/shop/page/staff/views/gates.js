/* An event's offline devices, its gates for strict mode, and the conflicts that the devices have reported. */
import { announce, fill, h } from "../../shared/dom.js";
import { can } from "../data/access.js";
import { fetchAll, fetchEvents, runCommand } from "../data/ask.js";
import { findTables } from "../data/seat_names.js";
import { dateAndTime, shortSeats, shortTime, startOf, titleOf } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { poll, staffUrl } from "../parts/go.js";
import { runAction } from "../parts/problem.js";
import { dataTable, tableRow } from "../parts/table.js";
import words from "../words/gates.js";

/** @typedef {{ name: string, sections: string[], seen_at?: number }} Door */
/** @typedef {import("../../shared/dom.js").Child} Child */

const t = useWords(words), POLL_MS = 10000;

/** @param {string[]} headings @param {Child[][]} rows */
function table(headings, rows) {
    const columns = headings.map((key) => /** @type {[string]} */ ([t(key)]));
    return rows.length === 0 ? h("p", { class: "soft" }, t("nothing"))
        : dataTable(columns, h("tbody", null, rows.map((cells) => tableRow(columns, cells))));
}

/** @param {string} name The start of the keys of its texts. @param {Child[]} fields @param {() => Promise<void>} submit */
function form(name, fields, submit) {
    const button = h("button", null, t(`${name}-button`)), errorSlot = h("div");
    return h("form", { class: "card stack", onsubmit(/** @type {SubmitEvent} */ event) {
        event.preventDefault();
        void runAction(button, errorSlot, submit);
    } }, h("h2", null, t(`${name}-title`)), h("p", { class: "soft" }, t(`${name}-text`)), fields, errorSlot, button);
}

/** @param {{ kind: string, at: number, door: string, order?: string, seat?: string, other_at?: number,
 *   other_door?: string }} conflict */
function conflictCells({ kind, at, door, order, seat = "?", other_at: otherAt = 0, other_door: otherDoor }) {
    const name = shortSeats(seat);
    return [order && can("orders") ? h("a", { href: staffUrl("orders", order) }, name) : name, `${shortTime(at)}, ${door}`,
        t(`kind-${kind}`, { other: [shortTime(otherAt), otherDoor].filter(Boolean).join(", ") })];
}

/** @param {string} event @returns {Promise<import("../staff.js").View>} */
export async function openGates(event) {
    const overview = h("div", { class: "stack" }), conflictList = h("div"), gates = h("textarea", { rows: 4 });
    const lost = h("select", { required: true }), reason = h("input", { required: true, maxlength: 200 });
    const gatesForm = form("gates", [h("label", null, t("gates-label"), gates)], async () => {
        await runCommand("usher:set-gates", { event, gates: gates.value.split("\n").filter((line) => line.trim()) });
        gates.defaultValue = gates.value;
        announce(t((await refresh()).strict ? "strict" : "not-strict"));
    });
    const releaseForm = form("lost", [h("label", null, t("door"), lost), h("label", null, t("why"), reason)], async () => {
        await runCommand("usher:release-door", { event, door: lost.value, reason: reason.value });
        reason.value = "";
        await refresh();
        announce(t("overridden"));
    });
    let shownConflicts = -1;
    async function refresh() {
        /** @type {{ strict: boolean, overridden: boolean, doors: Door[], conflicts: number }} */
        const plan = await runCommand("usher:doors", { event });
        fill(overview, h("p", null, t(plan.strict ? "strict" : "not-strict")),
            plan.strict && plan.overridden && h("p", { class: "note bad" }, t("overridden")), h("h2", null, t("devices")),
            table(["door", "seen"], plan.doors.map(({ name, seen_at: at }) => [name, at ? shortTime(at) : t("no-device")])));
        const chosen = lost.value, taken = plan.doors.filter((door) => door.seen_at);
        fill(lost, h("option"), taken.map(({ name }) => h("option", { value: name, selected: name === chosen }, name)));
        releaseForm.hidden = taken.length === 0;
        if (plan.conflicts !== shownConflicts) { // Drawing the links again would lose the focus.
            const conflicts = await fetchAll("usher:door-conflicts", { event });
            await findTables(conflicts, event);
            fill(conflictList, table(["ticket", "entered", "problem"], conflicts.map(conflictCells)));
            shownConflicts = plan.conflicts;
        }
        return plan;
    }
    const { strict, doors } = await refresh(), about = (await fetchEvents([event])).get(event);
    const lines = doors.map(({ name, sections }) => sections.length > 0 ? `${name} = ${sections.join(", ")}` : name);
    gates.defaultValue = strict ? lines.join("\n") : "";
    return { title: t("title"), unsaved: () => gates.value !== gates.defaultValue,
        close: poll(POLL_MS, async () => { await refresh(); }),
        element: h("div", { class: "door stack" }, h("h1", null, t("title")),
            about && h("p", { class: "soft" }, h("bdi", null, titleOf(about)), " · ", dateAndTime(startOf(about))), overview,
            h("h2", null, t("conflicts")), conflictList, can("release-door") && releaseForm, can("set-gates") && gatesForm) };
}
