/* The shop in a browser that keeps no cookie for it. Every request then comes from a new guest, who could hold a seat but
 * never pay for it. Most versions of Safari are like that in a frame of another site, so the buyer leaves the frame. */
import { request } from "../shared/api.js";
import { h } from "../shared/dom.js";
import { translate } from "../shared/text.js";
import { codeArgument } from "./codes.js";
import { embedded } from "./frame.js";

/** Resolves to whether the node recognizes this browser. `navigator.cookieEnabled` does not tell that in a frame. */
export async function keepsCookies() {
    if (!embedded) return navigator.cookieEnabled;
    const fetchKey = async () => (await request("GET", "/shop/key", undefined, { retry: false })).key;
    try {
        return await fetchKey() === await fetchKey();
    } catch {
        return false; // The top window works either way.
    }
}

/** Makes the links of an embedded shop open in the top window, with the buyer's codes. A frame may navigate that window
 * only after a click. */
export function leaveFrameByLinks() {
    document.addEventListener("click", ({ target }) => {
        const link = target instanceof Element && target.closest("a");
        if (!link || link.origin !== location.origin || link.getAttribute("href")?.startsWith("#")) return;
        const url = new URL(link.href);
        url.searchParams.delete("code");
        for (const code of codeArgument().code ?? []) url.searchParams.append("code", code);
        Object.assign(link, { href: url.href, target: "_top" });
    });
}

/** Returns a link to this page in the top window, or advice if this is the top window. @param {string} label */
export const wayOut = (label) => embedded
    ? h("p", null, h("a", { class: "button primary", href: location.href, target: "_top" }, translate(label)))
    : h("p", { class: "note" }, translate("needs-cookies"));
