/* The dialog that reschedules, closes, cancels or removes one performance of a production, and the dialog that confirms
 * a cancellation. */
import { h } from "../../../shared/dom.js";
import { field } from "../../../shared/form.js";
import { money } from "../../../shared/money.js";
import { fetchTotals, runCommand } from "../../data/ask.js";
import { fetchCharts } from "../../data/halls.js";
import { useWords } from "../../parts/assets.js";
import { staffUrl } from "../../parts/go.js";
import { confirmDialog, runAction } from "../../parts/problem.js";
import { settlementLines } from "../../parts/settlement.js";
import { formatLocal } from "./parts.js";
import words from "../../words/productions.js";

/** @typedef {import("./parts.js").ProgrammeDate} ProgrammeDate */

const t = useWords(words);

/** Returns the local start time of a performance as the value of a datetime-local input. @param {ProgrammeDate} date */
export const localStartOf = (date) => new Date(date.starts_at + date.utc_offset_ms).toISOString().slice(0, 16);

/** Resolves to a message that tells staff whether buyers will get an email about a rescheduled or cancelled
 * performance. */
export async function mailNote() {
    /** @type {{ sends_mail?: boolean }[]} */
    const plugins = await runCommand("usher:shop-features");
    return t(plugins.some((one) => one.sends_mail) ? "cancel-mails" : "cancel-no-mails");
}

/** The response of a dry run of `cancel-event`, or with `events` that of `cancel-production`.
 * @typedef {{ cancelled: number, restorable_until?: number, events?: DryRun[], refund?: number,
 *     settlement?: import("../../data/ask.js").Settlement,
 *     preview?: { refund: number, currency?: string, over: boolean } }} DryRun */

/** Returns the paragraphs that say what a cancellation would do. @param {DryRun} dryRun */
async function consequences(dryRun) {
    const previews = (dryRun.events ?? [dryRun]).flatMap(({ preview }) => preview ?? []);
    const amount = money(dryRun.refund ?? previews[0]?.refund ?? 0, previews[0]?.currency);
    return h("div", { class: "stack" },
        previews.some(({ over }) => over) && h("p", { class: "note bad" }, t("cancel-over")),
        previews.length > 0 && h("p", null, h("strong", null, t("cancel-sum", { count: dryRun.cancelled, amount }))),
        settlementLines(dryRun.settlement),
        h("p", null, t("cancel-text"), " ", await mailNote()),
        h("p", null, t(dryRun.restorable_until ? "cancel-wait" : "cancel-final")));
}

/** Asks the user to confirm a cancellation, and then runs `command` with the arguments `values`. Resolves to a summary
 * of the result, or to undefined if the user declines.
 * @param {string} question @param {string} confirmLabel The text of the button that confirms.
 * @param {string} command @param {Record<string, string>} values */
export async function cancelAfterConfirmation(question, confirmLabel, command, values) {
    const text = await consequences(await runCommand(command, { ...values, "dry-run": true }));
    if (!await confirmDialog(question, confirmLabel, { text, danger: true, dismiss: t("keep") })) return undefined;
    const { cancelled, failed_count: failed } = await runCommand(command, values);
    return [t("cancelled-orders", { count: cancelled }), cancelled > 0 && t("see-refunds"),
        failed > 0 && t("failed-orders", { count: failed })].filter(Boolean).join(" ");
}

/** Returns the actions that staff can take on one performance, such as cancelling it. Rescheduling is not among them.
 * An action's `run` function resolves to a success message for the user, or to undefined if the user backs out.
 * @param {ProgrammeDate} date @returns {{ label: string, danger?: boolean, run: () => Promise<string|undefined> }[]} */
function actionsFor(date) {
    const { event } = date, when = formatLocal(localStartOf(date));
    /** Returns a function that runs a command on the event, and then resolves to the success message `message`.
     * @param {string} command @param {string} message @param {object} [extraArguments] */
    const commandAction = (command, message, extraArguments) => () =>
        runCommand(command, { event, ...extraArguments }).then(() => message);
    const cancel = { label: t("cancel-date"), danger: true,
        run: () => cancelAfterConfirmation(t("cancel-date-question", { when }), t("cancel-date"),
            "usher:cancel-event", { event }) };
    if (date.sale.state === "draft") {
        return [{ label: t("remove-date"), danger: true, run: commandAction("remove-event", t("date-removed")) }];
    }
    // Cancelling again retries any orders that could not be cancelled the first time.
    if (date.sale.state === "cancelled") return [cancel];
    const isStopped = date.status !== "open" || date.attributes.online_sale === "closed";
    const toggleOnlineSale = isStopped
        ? { label: t("resume-online"), run: commandAction("open-event", t("online-resumed")) }
        : { label: t("stop-online"), run: commandAction("close-event", t("online-stopped"), { online: true }) };
    return [toggleOnlineSale, cancel];
}

/** Shows the dialog that reschedules, closes or cancels one performance. Resolves to a message about the change, or
 * to "" if nothing was changed.
 * @param {ProgrammeDate} date @returns {Promise<string>} */
export async function changeDate(date) {
    const hasOtherHall = new Set((await fetchCharts()).map(({ hall }) => hall)).size > 1;
    const start = h("input", { type: "datetime-local", required: true, value: localStartOf(date) });
    const reason = h("input", { maxlength: 150 });
    const { admitted } = await fetchTotals(date.event), keepsUsed = h("input", { type: "checkbox" });
    const usedChoice = admitted > 0 && h("label", { class: "choice" }, keepsUsed,
        h("span", null, t("keep-used"), h("span", { class: "help" }, t("keep-used-help", { admitted }))));
    const move = h("button", { class: "primary" }, t("move-date")), errorSlot = h("div");
    /** Runs a button's action. If the action returns a success message, closes the dialog with that message as its
     * result. Otherwise the dialog stays open, and the focus returns to the button.
     * @param {HTMLButtonElement} button @param {() => Promise<string|undefined>} run */
    const perform = (button, run) => runAction(button, errorSlot, async () => {
        const message = await run();
        if (message) dialog.close(message);
    }).then(() => dialog.open && button.focus());
    const buttons = actionsFor(date).map(({ label, danger, run }) => {
        const button = h("button", { type: "button", class: danger && "danger" }, label);
        button.onclick = () => perform(button, run);
        return button;
    });
    const views = [["prices", "date-prices"], ["room", "tab-room"]];
    if (hasOtherHall && date.sale.state !== "over") views.unshift(["hall", "change-hall"]);
    const links = views.map(([view, key]) =>
        h("a", { class: "button", href: staffUrl("events", date.event, view), onclick: () => dialog.close("") }, t(key)));
    // A draft has no buyers, so it needs no note on how a new date affects them.
    const help = date.sale.state === "draft" ? undefined : `${t("move-help")} ${await mailNote()}`;
    const form = h("form", { class: "stack" }, h("h2", { id: "date-heading" }, formatLocal(localStartOf(date))),
        date.sale.state !== "cancelled"
            && [field(t("new-start"), start, { help }), help && field(t("move-reason"), reason), usedChoice, move, ...links],
        buttons, errorSlot,
        h("button", { type: "button", class: "quiet", onclick: () => dialog.close("") }, t("close")));
    // Submitting the form reschedules the performance.
    form.onsubmit = (submitted) => {
        submitted.preventDefault();
        void perform(move, () => runCommand("set-event", { event: date.event, "keep-check-ins": keepsUsed.checked || undefined,
            merge: { start: `${start.value} ${date.attributes.zone}`, moved_reason: reason.value.trim() || null } })
            .then(() => t("date-moved")));
    };
    const dialog = h("dialog", { "aria-labelledby": "date-heading" }, form);
    document.body.append(dialog);
    dialog.showModal();
    return new Promise((resolve) => {
        dialog.onclose = () => {
            dialog.remove();
            resolve(dialog.returnValue);
        };
    });
}
