/* From view to view. */
import { publicPath } from "../../shared/paths.js";

/** Goes to another view without loading the page anew.
 * @param {string} address @param {any} [state] kept with this visit, also when the page is loaded again */
export function go(address, state = null) {
    history.pushState(state, "", address);
    window.dispatchEvent(new PopStateEvent("popstate"));
}

/** An address below /staff, of any ids. @param {...string} parts */
export const addressOf = (...parts) => publicPath(["/staff", ...parts.map(encodeURIComponent)].join("/"));

/** Calls again and again while the page is seen. @param {number} ms @param {() => Promise<void>} work
 * @returns {() => void} ends it */
export function repeat(ms, work) {
    let busy = false;
    const timer = setInterval(async () => {
        if (busy || document.hidden) return;
        busy = true;
        await work().catch(() => {}); // what is shown stays; the bar above tells that no answer comes
        busy = false;
    }, ms);
    return () => clearInterval(timer);
}
