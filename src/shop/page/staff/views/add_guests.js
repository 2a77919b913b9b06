/* The form that turns a pasted list of names into free tickets. */
import { Problem } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { field, menu } from "../../shared/form.js";
import { actionButton } from "../counter/fields.js";
import { dryRun, fetchEvent, runCommand } from "../data/ask.js";
import { findTables } from "../data/seat_names.js";
import { categoryName, dateAndTime, placeNames, startOf, titleOf } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { eventHeaderWithCounts } from "../parts/event_bar.js";
import { navigate, staffUrl } from "../parts/go.js";
import { errorBox, runAction } from "../parts/problem.js";
import { dataTable, tableRow } from "../parts/table.js";
import words from "../words/guests.js";

/** @typedef {{ name: string, count: number, email?: string, seats: import("../data/ask.js").Place[],
 *   already?: string, earlier_count?: number, earlier_name?: string, kept_because?: string, new_address?: boolean,
 *   same_as_line?: number }} Guest */
/** @typedef {import("../data/ask.js").Event} Event */

const t = useWords(words);

const OTHER_DATES_MAX = 60;
const MEANINGS = ["quantity", "companions", "name", "first_name", "last_name", "email", "ignore"];

/** @param {Event} event */
const dateName = (event) => dateAndTime(startOf(event)) || event.event;

/** @param {Guest} guest */
const isChanged = ({ already, new_address: isNew }) => isNew || ["raised", "lowered"].includes(already ?? "");

/** Returns what happens to the tickets from an earlier list. @param {Partial<Guest>} guest */
const earlierNotes = ({ already, earlier_count: earlier = 0, earlier_name: name, kept_because: why, new_address: isNew,
    same_as_line: line }) => [line && t("same-as-line", { line }),
    name && t("earlier-name", { name }), already && t(`already-${already}`, { earlier }), why && t(`kept-${why}`),
    isNew && t("new-address")].map((text) => text && h("strong", { class: "below" }, text));

/** @param {Guest[]} guests @param {Event[]} dates */
function guestTable(guests, dates) {
    /** @param {Guest["seats"]} seats */
    const seatLines = (seats) => dates.length === 1 ? placeNames(seats) : dates.map((date) =>
        h("div", null, `${dateName(date)}: ${placeNames(seats.filter((place) => place.event === date.event))}`));
    /** @type {import("../parts/table.js").Column[]} */
    const columns = [[t("name")], [t("tickets"), "number"], [t("seats")]];
    return dataTable(columns, h("tbody", null, guests.map(({ name, count, email, seats, ...was }) => tableRow(columns,
        [[h("bdi", null, name), email && h("span", { class: "below" }, email), ...earlierNotes(was)],
        count, seatLines(seats)]))));
}

/** Returns the notes about what the list leaves out.
 * @param {{ titles?: string[], left_over?: { name: string, count: number, id: string }[] }} planned */
const omissions = ({ titles, left_over: left }) => [
    titles && h("p", { class: "note" }, t("titles", { text: titles.join(" / ") })),
    left && h("div", { class: "note" }, t("left-over"), h("ul", null, left.map(({ name, count, id }) =>
        h("li", null, h("a", { href: staffUrl("orders", id), target: "_blank" }, `${count} × `, h("bdi", null, name))))))];

/** @param {string} id The event's ID. @returns {Promise<import("../staff.js").View>} */
export async function openAddGuests(id) {
    const event = await fetchEvent(id), categories = (event.categories ?? []).filter((name) => name !== "default");
    const list = h("textarea", { rows: 8, required: true, spellcheck: "false" });
    const category = menu([["", t("best")],
        ...categories.map((name) => /** @type {[string, string]} */ ([name, categoryName(name)]))], "");
    /** @type {{ events: Event[] }} */
    const { events } = await runCommand("usher:agenda", { like: id, from: Date.now(), limit: OTHER_DATES_MAX });
    const others = events.filter((date) => date.event !== id && date.status === "open")
        .map((date) => ({ date, box: h("input", { type: "checkbox" }) }));
    const button = h("button", null, t("preview")), result = h("div", { class: "stack" });

    const earlier = menu(["keep", "replace", "add"].map((name) => [name, t(`earlier-${name}`)]), "keep");
    const earlierField = h("div", { hidden: true }, field(t("earlier"), earlier));
    earlier.onchange = () => runAction(null, result, preview);

    /** What the user has said about the list's columns, by their numbers. @type {Map<number, string>} */
    const meanings = new Map();
    list.oninput = () => meanings.clear();
    /** @param {number} column */
    function meaningChoice(column) {
        const choice = menu([["", t("choose")], ...MEANINGS.map((name) => [name, t(`as-${name}`)])], "");
        choice.oninput = (input) => input.stopPropagation();
        return h("div", { class: "stack" }, field(t("column"), choice), h("div", { class: "line" },
            h("button", { onclick: () => choice.value && meanings.set(column, choice.value) }, t("apply"))));
    }

    /** Resolves to the response. For a rejection of one line, it shows that line and resolves to nothing.
     * @param {typeof dryRun} send @param {object} values @returns {Promise<any>} */
    const run = (send, values) => send("usher:add-guests", values).catch((error) => {
        const { line, column } = error instanceof Problem && error.json.values || {};
        if (!line) throw error;
        if (error.reason === "guest_differs" && earlierField.hidden) {
            earlierField.hidden = false;
            return preview();
        }
        fill(result, errorBox(error, h("p", null, t("in-line", { line, text: list.value.split("\n")[line - 1] }))),
            column && meaningChoice(column));
        return undefined;
    });
    async function preview() {
        const dates = others.filter(({ box }) => box.checked).map(({ date }) => date), pending = h("div");
        const values = { event: id, earlier: earlierField.hidden ? undefined : earlier.value,
            list: list.value, category: category.value || undefined,
            also: dates.map((date) => date.event),
            column: [...meanings].filter(([, name]) => name !== "ignore").map(([column, name]) => `${name}=${column}`),
            ignore: [...meanings].filter(([, name]) => name === "ignore").map(([column]) => String(column)) };
        fill(result, pending);
        const planned = await run(dryRun, values), errorSlot = h("div");
        if (!planned || !pending.isConnected) return; // The list has changed since.
        if (planned.guests.some((/** @type {Guest} */ one) => one.already)) earlierField.hidden = false;
        const hasChanges = planned.guests.some(isChanged);
        const label = hasChanges ? t("save") : planned.tickets === 0 ? t("nothing-new") : t("book", { count: planned.tickets });
        const book = actionButton({ class: "primary" }, label, errorSlot, async () => {
            if (!await run(runCommand, values)) return;
            list.value = "";
            navigate(staffUrl("events", id, "list"));
        });
        await findTables(planned.guests.flatMap((/** @type {Guest} */ guest) => guest.seats), id);
        fill(result, guestTable(planned.guests, [event, ...dates]), omissions(planned), errorSlot,
            h("div", { class: "line" }, hasChanges || planned.tickets > 0 ? book : label));
        announce(label);
    }
    const form = h("form", { class: "card stack", oninput: () => fill(result), onsubmit(/** @type {SubmitEvent} */ submitted) {
        submitted.preventDefault();
        void runAction(button, result, preview).then(() => button.focus());
    } }, h("div", null, h("h2", null, t("title")), h("p", { class: "soft" }, t("about"))),
    field(t("list"), list, { help: t("list-help") }), (event.categories ?? []).length > 1 && field(t("category"), category),
    others.length > 0 && h("fieldset", null, h("legend", null, h("strong", null, t("also"))),
        others.map(({ date, box }) => h("label", { class: "choice" }, box, h("span", null, dateName(date))))),
    h("div", { class: "line" }, button), earlierField, result);
    return { wide: true, title: `${titleOf(event)}: ${t("title")}`, unsaved: () => list.value.trim() !== "",
        element: h("div", { class: "stack" }, eventHeaderWithCounts(event, "list"), form) };
}
