/* The field in which staff pick seats on a date's map. It reserves nothing. */
import { h } from "../../shared/dom.js";
import { createSeatMap } from "../../shared/seat_map.js";
import { loadSeats } from "../../shared/seat_states.js";
import { localized } from "../../shared/text.js";
import { actionButton } from "../counter/fields.js";
import { fetchEvent, fetchEvents } from "../data/ask.js";
import { fetchLayout } from "../data/layout.js";
import { noteMap } from "../data/table_seats.js";
import { shortSeats } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { poll } from "../parts/go.js";
import { fieldFrame } from "./field_frame.js";
import words from "../words/pickers.js";

const t = useWords(words);

/** Returns the states of the seats that are taken at any of these events.
 * @param {string[]} [ids] @returns {Promise<Record<string, string>>} */
async function takenAt(ids) {
    const events = ids ? [...(await fetchEvents(ids)).values()] : [];
    const maps = await Promise.all(events.map(({ event, chart }) =>
        loadSeats(`/v1/events/${encodeURIComponent(event)}`, chart, fetchLayout(chart))));
    return Object.fromEntries(maps.flatMap(({ taken }) => Object.entries(taken)).filter(([, state]) => state !== "free"));
}

/** Creates a field of the type "seats". Its value is a list of labels.
 * @param {import("./field_frame.js").Spec} spec @param {(name: string) => any} valueOf Reads another field of the form. */
export function seatPicker(spec, valueOf) {
    /** @type {string[]} */
    let picked = spec.default ?? [];
    const name = localized(spec.label), pickedText = () => shortSeats(...picked) || t("no-seats");
    const summary = h("span", null, pickedText()), errorSlot = h("div");
    const button = actionButton({}, t("pick-seats"), errorSlot, async () => {
        const id = spec.event ?? [valueOf(spec.of ?? "")].flat()[0];
        frame.fault(button, id ? "" : t("dates-first"));
        if (!id) return;
        const status = h("p", { role: "status" }, pickedText()), { chart } = await fetchEvent(id);
        const map = createSeatMap({ layout: await fetchLayout(chart), taken: await takenAt(spec.free_at), name,
            selected: new Set(picked), describe: (seat) => shortSeats(seat.label),
            onSelect({ label }) {
                // With too many seats, the one that was picked first makes room.
                picked = picked.includes(label) ? picked.filter((one) => one !== label)
                    : [...picked, label].slice(-(spec.max ?? 0));
                map.select(picked);
                status.textContent = summary.textContent = pickedText();
            } });
        noteMap(id, map.seats.values());
        const stopPolling = poll(2000, async () => {
            if ((await fetchEvent(id)).chart === chart) return;
            picked = [];
            summary.textContent = pickedText();
            dialog.close();
            frame.fault(button, t("new-plan"));
        });
        const dialog = h("dialog", { class: "stack seat-dialog", "aria-label": name, onclose() {
            stopPolling();
            map.destroy();
            dialog.remove();
            button.focus();
        } }, h("h2", null, h("bdi", null, name)), h("div", { class: "map-place" }, map.element),
        h("div", { class: "apart" }, status, h("button", { class: "primary", onclick: () => dialog.close() }, t("pick-done"))));
        document.body.append(dialog);
        dialog.showModal();
    });
    const frame = fieldFrame(spec, h("div", { class: "line" }, button, summary), errorSlot);
    return { name: spec.name, element: frame.element, read: () => picked.length > 0 ? picked : null,
        validate: () => frame.fault(button, spec.required && picked.length === 0 ? t("pick-fault", { name }) : "") };
}
