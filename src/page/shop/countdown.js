/* The countdown for a hold. Shortly before the hold expires, it offers an extension. It also announces the remaining time to
 * screen readers. */
import { Problem, serverTime } from "../shared/api.js";
import { announce, h } from "../shared/dom.js";
import { say } from "../shared/text.js";

const ASK_MS = 120000; // An extension is offered this long before expiry, or in the last third of a shorter hold.
const TOLD_S = [300, 60];

/** Formats a duration as minutes and seconds, such as "9:05". @param {number} ms */
function clock(ms) {
    const seconds = Math.max(0, Math.ceil(ms / 1000));
    return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
}

/** Creates a countdown, which starts when set() is called. `on.extend` requests more time and must call set() with the new
 * expiry. `on.ended` is called when the time runs out.
 * @param {{ extend(): Promise<void>, ended(): void }} on */
export function createCountdown(on) {
    const left = h("strong", { class: "clock" });
    const element = h("p", { class: "countdown", role: "timer" }, h("span", null, say("held-until")), " ", left);
    const more = h("button", { type: "button", class: "primary", onclick: extend }, say("more-time-yes"));
    const question = h("div", { class: "note more-time", role: "group", "aria-label": say("more-time"), hidden: true },
        h("p", null, say("more-time")), more);
    /** @type {ReturnType<typeof setInterval>|undefined} */
    let timer;
    let end = 0, length = 0, told = Infinity, final = false;

    async function extend() {
        const before = end;
        more.disabled = true;
        try {
            await on.extend();
            announce(say("more-time-given", { time: clock(end - serverTime()) }));
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
        }
        more.disabled = false;
        final = end <= before + 1000; // The venue's policy did not allow an extension.
        if (final) {
            question.firstElementChild?.replaceChildren(say("more-time-no"));
            more.hidden = true;
            announce(say("more-time-no"));
        }
        tick();
    }
    function tick() {
        const rest = end - serverTime();
        left.textContent = clock(rest);
        const asks = rest < Math.min(ASK_MS, length / 3);
        if (asks && question.hidden) announce(`${say("more-time")} ${say("more-time-yes")}`, "assertive");
        question.hidden = !asks && !final;
        element.classList.toggle("soon", rest < 60000);
        const mark = TOLD_S.find((one) => rest <= one * 1000 && told > one);
        if (mark && !asks) announce(say("time-left", { time: clock(rest) }));
        if (mark) told = mark;
        if (rest <= 0) {
            stop();
            on.ended();
        }
    }
    function stop() {
        clearInterval(timer);
        timer = undefined;
    }
    return {
        element, question, stop,
        /** Starts or updates the countdown. @param {number|null} expires The hold's expiry in Unix ms, or null to stop. */
        set(expires) {
            if (!expires) return stop();
            if (expires !== end) {
                length = Math.max(expires - serverTime(), timer ? length : 0);
                end = expires;
                told = (end - serverTime()) / 1000;
                final = false;
                more.hidden = false;
                question.firstElementChild?.replaceChildren(say("more-time"));
            }
            timer ??= setInterval(tick, 1000);
            tick();
        },
    };
}
