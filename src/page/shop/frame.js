/* The layout that all shop pages share: the header, the footer, and a banner that appears when the server is unreachable. */
import { onTrouble } from "../shared/api.js";
import { h, put } from "../shared/dom.js";
import { changeLanguage, language, say } from "../shared/text.js";
import { publicPath } from "../shared/paths.js";
import { ownLink } from "./order/own_link.js";

/** True if the shop runs in an iframe on another site (see embed.js). */
export const embedded = window.parent !== window;

/** Posts a message to the embedding site, if there is one. @param {string} type @param {object} [detail] */
export function tellSite(type, detail = {}) {
    if (embedded) window.parent.postMessage({ usher: type, ...detail }, "*");
}

/** @param {import("./main.js").Settings} settings */
function header(settings) {
    const name = settings.name || "Usher";
    const logo = settings.logo?.startsWith("/page/") ? publicPath(settings.logo) : settings.logo;
    return h("header", { class: "site-header" },
        h("a", { class: "site-name", href: publicPath("/") },
            logo ? h("img", { src: logo, alt: name, height: 32 }) : name));
}

/** @param {import("./main.js").Settings} settings */
function footer(settings) {
    const names = new Intl.DisplayNames(language(), { type: "language" });
    const languages = settings.languages ?? [];
    const choice = h("select", { "aria-label": say("language"),
        onchange: (/** @type {Event} */ event) => changeLanguage(/** @type {HTMLSelectElement} */ (event.target).value) },
    languages.map((code) => h("option", { value: code, lang: code, selected: code === language() },
        new Intl.DisplayNames(code, { type: "language" }).of(code) ?? names.of(code) ?? code)));
    return h("footer", { class: "site-footer no-print" },
        settings.imprint ? /^https?:\/\//.test(settings.imprint) ? h("a", { href: settings.imprint }, say("imprint"))
            : h("p", null, settings.imprint) : h("span"),
        languages.length > 1 ? choice : null);
}

/** Creates the banner that is shown while the node is unreachable. After four seconds it adds a link to another node, which has
 * the same seats and orders.
 * @param {string[]} nodes The URLs of the other nodes. */
function troubleLine(nodes) {
    const others = h("span", { class: "line" });
    const line = h("div", { class: "trouble no-print", role: "status", hidden: true }, h("span", null, say("trouble")), others);
    /** @type {ReturnType<typeof setTimeout>|undefined} */
    let timer;
    onTrouble((trying) => {
        if (line.hidden === !trying) return;
        line.hidden = !trying;
        clearTimeout(timer);
        others.replaceChildren();
        if (trying && nodes.length > 0) {
            timer = setTimeout(() => {
                put(others, nodes.map((node) => h("a", { href: ownLink(node) },
                    say("other-node"))).slice(0, 1));
            }, 4000);
        }
    });
    return line;
}

/** Renders the shared layout and returns the <main> element for the page's content.
 * @param {import("./main.js").Settings} settings */
export function frame(settings) {
    const main = h("main", { id: "main", "aria-busy": "true" });
    document.body.classList.toggle("embedded", embedded);
    document.title = settings.name || say("tickets");
    document.body.replaceChildren(h("a", { class: "skip", href: "#main" }, say("skip")));
    put(document.body, embedded ? null : header(settings), main, embedded ? null : footer(settings),
        troubleLine(settings.nodes ?? []));
    if (embedded) {
        new ResizeObserver(() => tellSite("height", { height: document.body.offsetHeight })).observe(document.body);
    }
    return main;
}
