/* The camera, the field into which staff and handheld scanners type, and the result between them. The field stays in place
 * between scans, so that no key is lost. */
import { fill, h } from "../../shared/dom.js";
import { isTicket, isTicketCode, ticketOf } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { scannedText } from "../parts/scanned_text.js";
import { cameraSwitch } from "./camera_switch.js";
import { failurePanel } from "./panels.js";
import words from "../words/door.js";

const t = useWords(words);

/** Returns the ticket code or order ID in a link or a code, or "" for other text. Twenty letters with a space are a name.
 * @param {string} text */
export const codeIn = (text) => isTicket(text) || (isTicketCode(text) && /\d|^\S+$/.test(text)) ? ticketOf(text) : "";

/** Creates the result and the form. Texts are checked one after another.
 * @param {(text: string, isCode?: boolean) => Promise<HTMLElement>} check Returns a result panel, or else what to show below
 *   the field. With `isCode`, the camera has read the text, so it is no name or seat.
 * @param {(code: string) => Promise<boolean>} isOldBarcode Returns whether an imported ticket has this barcode.
 * @param {HTMLElement|""} [first] The result to show at the start. */
export function scanner(check, isOldBarcode, first) {
    // The on-screen keyboard would cover the result, so it appears only when the field is tapped.
    const field = h("input", { type: "search", id: "ticket", autocomplete: "off", autocapitalize: "characters",
        enterkeyhint: "go", inputmode: "none", onpointerdown() {
            if (field.inputMode === "none") field.blur();
            field.inputMode = "search";
        } });
    const focus = () => field.focus({ preventScroll: true }), scanned = scannedText(field);
    const result = h("div", { onreplaced: focus }, first), matches = h("div");
    let queue = Promise.resolve(false), waiting = 0;

    /** Resolves to whether the guest may enter. @param {() => Promise<HTMLElement>} outcome */
    function show(outcome) {
        // The result on screen belongs to the previous guest. Scans that overlap keep all their results, the latest first.
        if (waiting++ === 0) fill(result);
        fill(matches);
        const slot = h("p", { class: "note" }, t("checking"));
        result.prepend(slot);
        return queue = queue.then(async () => {
            const element = await outcome().catch(failurePanel);
            waiting--;
            if (element.matches(".verdict")) slot.before(element);
            else fill(matches, element);
            slot.remove();
            element.scrollIntoView({ block: "nearest" });
            return element.matches(".go");
        });
    }
    /** @param {string} text @param {ReturnType<typeof scanned.takeEither>["choose"]} [choose] */
    const submit = (text, choose) => void show(() => choose ? choose(isOldBarcode).then(check) : check(text));
    const camera = cameraSwitch((text) => show(async () => {
        const inner = /^[A-D]([\d$:/.+-]+)[A-D]$/.exec(text)?.[1]; // Most exports lack Codabar's start and stop letters.
        return check(inner && !await isOldBarcode(text) ? inner : text, true);
    }));
    /** A scanner's Enter must not press whichever button was tapped last. @param {KeyboardEvent} event */
    function catchKey(event) {
        const isElsewhere = event.target instanceof Element && event.target.closest("input, select, dialog");
        const isCharacter = /^\w$/.test(event.key) || /^(Key|Digit)/.test(event.code);
        if (!isCharacter || event.ctrlKey || event.metaKey || isElsewhere) return;
        focus();
        scanned.press(event);
    }
    const form = h("form", { class: "stack by-hand", onsubmit(/** @type {SubmitEvent} */ event) {
        event.preventDefault();
        const { text, choose } = scanned.takeEither();
        field.inputMode = "none";
        if (codeIn(text)) field.value = "";
        focus();
        field.select(); // The next scan replaces a name.
        if (text) submit(text, !isTicket(text) && choose);
    } }, camera.controls, h("label", { for: "ticket" }, t("lookup")),
    h("div", { class: "line search" }, field, h("button", { class: "primary" }, t("check-in"))), matches);
    document.addEventListener("keydown", catchKey);
    setTimeout(focus);
    return { elements: [camera.frame, result, form], submit, seenAt: camera.seenAt, close() {
        camera.close();
        document.removeEventListener("keydown", catchKey);
    } };
}
