/* The results and the status that the door can show without a network. */
import { announce, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { noteSeats } from "../data/table_seats.js";
import { placeName, shortSeats, shortTime } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { errorBox } from "../parts/problem.js";
import words from "../words/door.js";
import { isInstalled } from "./install.js";
import { arrivalsOf, countWith, newcomerControls, partyPanel } from "./party.js";

/** @typedef {import("../../shared/dom.js").Child} Child */

const t = useWords(words);

const SIGNS = { go: "✓", due: "!", stop: "✕", undone: "↩", partly: "…" };

/** Returns the large result panel, and announces its heading to screen readers.
 * @param {keyof typeof SIGNS} className @param {string} heading @param {...(Child|Child[])} more */
export function resultPanel(className, heading, ...more) {
    announce(heading, "assertive");
    return h("section", { class: `verdict ${className}`, "aria-label": heading },
        h("p", { class: "sign", "aria-hidden": "true" }, SIGNS[className]), h("h1", null, heading), ...more);
}

/** @param {unknown} error */
export const failurePanel = (error) => resultPanel("stop", t("failed"), errorBox(error));

export const needsNetworkPanel = () => resultPanel("stop", t("offline"), h("p", null, t("only-codes")));

/** @param {string} gate */
export const gatePanel = (gate) => resultPanel("stop", t("wrong-gate"), h("p", { class: "who" }, t("go-to-gate", { gate })));

/** Returns the line that says when and where a ticket was used. @param {{ seat: string, at?: number, door?: string }} use */
export const usedLine = ({ seat, at = 0, door = "" }) => h("p", { class: "who" },
    t(door ? "admitted-at-door" : "admitted-at", { seat: shortSeats(seat), time: shortTime(at), door }));

export const reentryLine = () => h("p", { class: "who" }, t("reentry"));

/** @param {...(Child|Child[])} details */
export const undonePanel = (...details) => resultPanel("undone", t("undone"), ...details);

/** Returns the panel that admits `count` people at a door that cannot take their money.
 * @param {number} count @param {{ balance?: number, currency?: string }} due @param {Child[]} details */
function admitPanel(count, { balance, currency }, details) {
    if (count === 0) return undonePanel(details);
    return !balance ? resultPanel("go", t("admit", { count }), details)
        : resultPanel("due", t("collect", { amount: money(balance, currency) }),
            h("p", null, t("admit-after-payment", { count })), h("p", null, t("to-counter")), details);
}

/** Returns the panel for what the device has decided by itself.
 * @param {import("./device.js").Verdict} verdict @param {import("./device.js").Device} device */
export function offlinePanel(verdict, device) {
    if (verdict.kind === "ended") return resultPanel("stop", t("offline"), h("p", null, t("device-ended")));
    if (verdict.kind === "unknown") return resultPanel("stop", t("not-listed"), h("p", null, t("not-listed-text")));
    if (verdict.kind === "void") return resultPanel("stop", t("void"), h("p", null, t("void-text")));
    const { kind, ticket, order } = verdict;
    noteSeats("", order.tickets.map((one) => [one.seat, one.at_table]));
    if (kind === "used") return resultPanel("stop", t("already"), usedLine(ticket));
    if (kind === "gate") return gatePanel(ticket.gate ?? "");
    const seat = h("p", { class: "who" }, h("strong", null, placeName(ticket)));
    const moved = ticket.old_seat && h("p", { class: "who" }, t("seat-changed", { seat: ticket.old_seat }));
    const arrivals = arrivalsOf(order), admitted = order.tickets.filter((one) => one.at).length;
    /** @type {import("./party.js").Handling} */
    const handling = {
        change: (place, by) => countWith(device, order.key, place, by),
        panel: (count, party, controls) => admitPanel(count, party,
            [(moved || order.tickets.length > 1) && seat, moved, controls]) };
    if (kind === "reenter") {
        return admitPanel(1, order, [seat, moved, reentryLine(), verdict.canCount && newcomerControls(arrivals, handling)]);
    }
    return verdict.canCount ? partyPanel(arrivals, admitted - 1, handling) : admitPanel(1, order, [seat, moved]);
}

/** Returns the sentences of a device's status. @param {import("./device.js").Device} device */
async function statusOf(device) {
    const [state, { length: count }, isPrepared] = await Promise.all([device.state(), device.unsent(), isInstalled()]);
    let summary = isPrepared && t("device-ready");
    if (!state || state.ended) summary = t("device-ended");
    else if (!state.listedAt) summary = t("device-loading");
    else if (!device.online) summary = t("device-offline", { time: shortTime(state.listedAt) });
    return [summary, !isPrepared && state && !state.ended && t("device-unprepared"), count && t("unsent", { count }),
        state?.conflicts && t("conflicts", { count: state.conflicts })];
}

/** Creates the line that says whether the device is ready, offline or behind. @param {import("./device.js").Device} device */
export function deviceStatus(device) {
    const element = h("p", { id: "device-status", role: "status" });
    let latest = 0;
    async function refresh() {
        const turn = ++latest, text = (await statusOf(device).catch(() => [t("device-broken")])).filter(Boolean).join(" ");
        if (turn !== latest) return;
        element.className = text === t("device-ready") ? "small soft" : "note";
        if (text !== element.textContent) element.textContent = text;
    }
    return { element, refresh };
}
