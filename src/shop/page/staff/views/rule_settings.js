/* The form for the settings that the policy declares. A manager sees what a change would have done before it applies. */
import { fill, h } from "../../shared/dom.js";
import { can } from "../data/access.js";
import { fetchAll, runCommand } from "../data/ask.js";
import { venueCurrency } from "../data/venue.js";
import { useStyles, useWords } from "../parts/assets.js";
import { staffUrl } from "../parts/go.js";
import { runAction } from "../parts/problem.js";
import { rehearsalReport } from "../parts/rehearsal.js";
import { settingsFields } from "../parts/settings_fields.js";
import { navLabel } from "../routes.js";
import words from "../words/admin.js";

const t = useWords(words);
useStyles("catalog");

/** Returns the card with the limits that the policy does not set.
 * @param {{ limited: boolean, share?: number, seats?: number }} guests */
function otherLimits({ limited, share = 0, seats = 0 }) {
    return h("section", { class: "card stack", id: "other-limits" }, h("h2", null, t("other-limits")),
        limited && h("p", null, t("network-limit", { percent: Math.round(share * 100), seats }), " ",
            h("a", { href: staffUrl("productions", "_codes") }, t("to-codes"))),
        h("p", null, t("list-limits"), " ", h("a", { href: staffUrl("productions") }, navLabel("/staff/productions"))));
}

/** Lets a manager choose the category that needs a code, because a misspelt one protects nothing.
 * @param {import("../parts/settings_fields.js").Setting[]} settings */
async function offerCategories(settings) {
    const setting = settings.find(({ name }) => name === "category_behind_code");
    if (!setting) return;
    /** @type {{ categories: string[] }[]} */
    const charts = await fetchAll("charts");
    setting.choices = [...new Set([...charts.flatMap(({ categories }) => categories), setting.value].filter(Boolean))].sort();
}

/** Opens the view. */
export async function open() {
    const [current, currency, guests] = await Promise.all([runCommand("usher:policy-settings"), venueCurrency(),
        runCommand("usher:guest-share")]);
    await offerCategories(current.settings);
    const fields = settingsFields("", current.settings, currency), result = h("div", { class: "stack" });
    const rehearse = h("button", { class: "primary" }, t("try-change"));
    /** @param {string} text */
    const note = (text) => h("p", { class: "note", role: "status" }, text);

    async function showRehearsal() {
        if (!fields.isChanged()) return void fill(result, note(t("nothing-changed")));
        const { set: assignments, unset } = fields.changes(), pending = note(t("rehearsing"));
        fill(result, pending);
        const report = await runCommand("usher:rehearse-policy-settings", { assignments, unset, quick: true });
        if (!pending.isConnected) return undefined; // A field has changed since.
        const failure = report.refusal, errorSlot = h("div"), apply = h("button", { class: "primary" }, t("apply-change"));
        apply.onclick = () => runAction(apply, errorSlot, async () => {
            /** @type {{ version: number, warnings?: string[] }} */
            const saved = await fields.save(() => runCommand("usher:set-policy-settings",
                { assignments, unset, expect: current.version }));
            current.version = saved.version;
            fill(result, note(t("settings-saved")), // A rule for a misspelt category applies to nothing.
                saved.warnings?.map((text) => h("p", { class: "note bad", role: "alert", lang: "en" }, text)));
            rehearse.focus();
        });
        fill(result, rehearsalReport(report, currency, true), errorSlot, failure
            ? h("p", { class: "note bad", role: "alert" }, t("change-fails"), " ", h("span", { lang: "en" }, failure))
            : h("div", { class: "actions" }, apply));
        return undefined;
    }
    const form = h("form", { class: "card stack", oninput: () => fill(result), onsubmit(/** @type {Event} */ event) {
        event.preventDefault();
        void runAction(rehearse, result, showRehearsal);
    } }, fields.elements, h("div", { class: "actions" }, rehearse));
    const title = navLabel("/staff/limits");
    return { title, unsaved: fields.isChanged, element: h("div", { class: "stack" },
        h("header", { class: "page-head" }, h("div", null, h("h1", null, title), h("p", null, t("about-limits")))),
        current.settings.length > 0 ? [form, result] : h("p", { class: "card empty" }, t("no-limits"), " ",
            can("deploy-policy") && h("a", { href: staffUrl("rules") }, navLabel("/staff/rules"))),
        otherLimits(guests)) };
}
