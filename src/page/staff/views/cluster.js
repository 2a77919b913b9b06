/* The cluster view. It shows each node's role and replication lag, and the results of the `doctor` checks. */
import { fill, h } from "../../shared/dom.js";
import { ask } from "../data/ask.js";
import { plural } from "../data/words.js";
import { repeat } from "../parts/go.js";
import { carryOut, confirmed, problemBox } from "../parts/problem.js";
import { line, sheet } from "../parts/table.js";

const EVERY_MS = 2000;
const WORDS = /** @type {Record<string, string>} */ ({ ok: "OK", warn: "warning", error: "error" });

/** @type {import("../parts/table.js").Column[]} */
const COLUMNS = [["Node"], ["Role"], ["Lag", "number wide"], ["Write latency", "number wide"], ["Uptime", "wide"],
    ["Version", "wide"], ["", "number"]];

/** Formats a duration in a single unit, such as "5 minutes" or "3 days". @param {number} seconds */
function duration(seconds) {
    if (seconds < 120) return plural(Math.round(seconds), "second");
    if (seconds < 7200) return plural(Math.round(seconds / 60), "minute");
    return seconds < 172800 ? plural(Math.round(seconds / 3600), "hour") : plural(Math.round(seconds / 86400), "day");
}

/** @param {import("../staff.js").Context} context */
export async function open({ user }) {
    const nodes = h("tbody"), checks = h("ul", { class: "checks" }), fault = h("div"),
        sum = h("p", { class: "soft", role: "status" });

    /** Returns a button that transfers leadership to a node. @param {any} node */
    function lead(node) {
        const button = h("button", { id: `lead-${node.address}` }, "Make leader");
        button.onclick = () => carryOut(button, fault, async () => {
            const text = h("p", null, "Sales will continue. Requests in progress may be delayed briefly.");
            if (!await confirmed(`Make ${node.address} the leader?`, "Make leader", { text })) return;
            await ask("transfer-leader", { address: node.address });
            await refresh();
        });
        return button;
    }
    /** @param {any} node */
    function lineOf(node) {
        const away = !node.reachable, behind = node.behind ?? 0;
        const does = away ? h("span", { class: "badge cancelled" }, "unreachable")
            : node.leader ? h("span", { class: "badge leads" }, "Leader") : "Follower";
        const address = h("span", null,
            node.address.split(/(?=[.:])/).flatMap((/** @type {string} */ part) => [h("wbr"), part]));
        return line(COLUMNS, [address, does, away ? "" : behind === 0 ? "none" : plural(behind, "entry", "entries"),
            node.write_ms === undefined ? "" : `${node.write_ms.toFixed(1)} ms`,
                node.uptime_s === undefined ? "" : duration(node.uptime_s),
            node.version, !away && !node.leader && user.access === "admin" && lead(node)], away ? "away" : null);
    }
    /** @param {any} check */
    const found = (check) => h("li", { class: check.status }, h("span", { class: "mark" },
        WORDS[check.status] ?? check.status), h("strong", null, check.check),
        h("span", null, check.text, check.advice && h("small", { class: "below" }, check.advice)));
    async function refresh() {
        const [list, doctor] = await Promise.all([ask("status", { cluster: true }, { patient: false }),
            ask("doctor", {}, { patient: false })]);
        const focused = document.activeElement?.id;
        fill(nodes, list.map(lineOf));
        const rank = ["error", "warn", "ok"];
        fill(checks, [...doctor].sort((a, b) => rank.indexOf(a.status) - rank.indexOf(b.status)).map(found));
        const bad = doctor.filter((/** @type {any} */ one) => one.status !== "ok").length;
        const words = bad === 0 ? "All checks passed." : `${plural(bad, "problem")} found.`;
        if (sum.textContent !== words) sum.textContent = words;
        if (focused) document.getElementById(focused)?.focus();
    }
    await refresh().catch((error) => fill(fault, problemBox(error)));
    return { title: "Cluster", close: repeat(EVERY_MS, refresh), element: h("div", { class: "stack wide-gap" },
        h("div", null, h("h1", null, "Cluster"), sum), fault,
        sheet(COLUMNS, nodes), h("section", null, h("h2", null, "Checks"), checks)) };
}
