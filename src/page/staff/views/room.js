/* An event's waiting room: its figures, and the controls that pause admission and change its limits. */
import { fill, h } from "../../shared/dom.js";
import { actionButton, focusFault, panelForm, textField } from "../counter/fields.js";
import { can } from "../data/access.js";
import { fetchEvent, runCommand } from "../data/ask.js";
import { dateAndTime, formatNumber, titleOf } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { countsLine, eventHeader } from "../parts/event_bar.js";
import { poll } from "../parts/go.js";
import { runAction } from "../parts/problem.js";

/** @typedef {import("../../shop/room/visit.js").Room} Room */

const t = useWords("room");

const POLL_MS = 2000;

/** Returns the rows of the waiting room's statistics, for a description list. @param {Room} room */
function figures(room) {
    const active = formatNumber(room.active);
    return [[t("joined"), formatNumber(room.joined)], [t("waiting"), formatNumber(Math.max(0, room.joined - room.called))],
        [t("active"), room.active_max ? t("of", { number: active, max: formatNumber(room.active_max) }) : active],
        [t("per-minute"), typeof room.per_minute === "number" ? formatNumber(Math.round(room.per_minute)) : "–"],
        [t("left"), formatNumber(room.left)],
    ].map(([name, value]) => h("div", null, h("dt", null, name), h("dd", null, value)));
}

/** Shows a limit in its field, unless the user has edited the field. @param {HTMLInputElement} input @param {number} [limit] */
function showLimit(input, limit) {
    const text = String(limit ?? "");
    // `defaultValue` holds the limit that was shown last. If `value` differs from it, the user has edited the field.
    if (input.value === input.defaultValue && input.value !== text) input.value = text;
    input.defaultValue = text;
}

/** Creates the form that pauses a waiting room and changes its limits. Call update() with each new state of the room.
 * @param {(options: Record<string, any>) => Promise<void>} change Runs `set-waiting-room` with these options. */
function createControls(change) {
    // A limit is a whole number from 1 to 1,000,000, or empty.
    const field = (/** @type {string} */ id, /** @type {string} */ label) => textField(id, label, { type: "number", min: 1 },
        (text) => /^([1-9]\d{0,5}|1000000)?$/.test(text) ? "" : t("limit-fault"));
    const fields = { rate: field("rate", t("rate")), active: field("active", t("active-max")) };
    const errorSlot = h("div"), saved = h("p", { class: "soft", role: "status" });
    const save = h("button", { class: "primary" }, t("save-limits"));
    const toggle = actionButton({}, "", errorSlot, () => change(isPaused ? { resume: true } : { pause: true }));
    let isPaused = false;
    const form = panelForm(async () => {
        saved.textContent = "";
        for (const one of Object.values(fields)) one.validate();
        if (focusFault(form)) return;
        await runAction(save, errorSlot, async () => {
            // Only edited limits are sent, so the others still follow the policy. An empty field sends 0, which resets it.
            const edited = Object.entries(fields).filter(([, { input }]) => input.value !== input.defaultValue);
            const limits = Object.fromEntries(edited.map(([name, { input }]) => [name, Number(input.value)]));
            if (edited.length > 0) await change(limits);
            // change() has stored the node's limits in `defaultValue`. Show them, which also marks the fields as
            // unedited.
            for (const [, { input }] of edited) input.value = input.defaultValue;
            saved.textContent = t("limits-saved");
        });
    }, h("div", { class: "form-grid" }, fields.rate.element, fields.active.element),
    h("p", { class: "soft small" }, t("limits-help")), errorSlot, h("div", { class: "actions" }, save, toggle, saved));
    form.classList.add("card");
    return {
        element: form,
        /** @param {Room} room */
        update(room) {
            isPaused = Boolean(room.paused);
            toggle.textContent = t(isPaused ? "resume" : "pause");
            showLimit(fields.rate.input, room.rate);
            showLimit(fields.active.input, room.active_max);
        },
    };
}

/** Opens the waiting room of an event. @param {import("../staff.js").Context} context */
export async function open({ params: [id] }) {
    const fetchRoom = () => runCommand("usher:waiting-room", { event: id });
    const [event, initialRoom] = await Promise.all([fetchEvent(id), fetchRoom()]);
    const status = h("p", { role: "status" }), list = h("dl", { class: "figures" }), counts = countsLine(event);
    const controls = createControls(async (options) => {
        show(await runCommand("usher:set-waiting-room", { event: id, ...options }));
    });
    let shownAt = 0;

    /** Shows a state of the room, unless a newer one is already shown. @param {Room} room */
    function show(room) {
        if (room.now < shownAt) return;
        shownAt = room.now;
        // A room can be paused in any status. Add the sentence for "paused", unless that is already the status.
        const text = [...new Set([room.status, ...room.paused ? ["paused"] : []])]
            .map((one) => t(`status-${one}`, { date: dateAndTime(room.opens) })).join(" ");
        if (status.textContent !== text) status.textContent = text;
        status.className = room.paused ? "note" : "";
        fill(list, figures(room));
        controls.update(room);
    }
    async function refresh() {
        const [latestEvent, room] = await Promise.all([fetchEvent(id), fetchRoom()]);
        counts.update(latestEvent);
        show(room);
    }
    show(initialRoom);
    return { wide: true, title: `${titleOf(event)}: ${t("tab-room")}`, close: poll(POLL_MS, refresh),
        element: h("div", { class: "stack" }, h("div", { class: "desk-top" }, eventHeader(event, "room"), counts.element),
            status, list, can("set-waiting-room") && controls.element) };
}
