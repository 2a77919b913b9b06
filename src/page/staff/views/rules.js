/* The policy editor. Admins can edit and check the policy, rehearse it against past requests, deploy it and roll it back. */
import { Problem } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { ask, askAll } from "../data/ask.js";
import { soon } from "../data/words.js";
import { createEditor } from "../parts/editor.js";
import { carryOut, confirmed, problemBox } from "../parts/problem.js";
import { readyRules, withRule } from "../parts/ready_rules.js";
import { rehearsalReport } from "../parts/rehearsal.js";

/** @typedef {{ version: number, name?: string, author: string, time: number, active: boolean, restored?: number }} Version */

const MAIN = "policy.lua", DAY_MS = 86400000;

/** Fetches the source files of a policy version. For version 0, the default, only the policy file is returned, because the
 * default commands are not part of the policy.
 * @param {number} version @returns {Promise<Record<string, string>>} */
async function filesOf(version) {
    const { files } = await ask("policies", { version });
    return version === 0 ? { [MAIN]: files[MAIN] } : files;
}

/** Returns the file and line that an error message refers to, or null if it names none.
 * @param {unknown} error */
function placeOf(error) {
    const found = error instanceof Problem ? /([\w/-]+\.lua):(\d+):/.exec(error.detail) : null;
    return found && { file: found[1], line: Number(found[2]) };
}

export async function open() {
    /** @type {Record<string, string>} */
    let files = {};
    let file = MAIN, version = 0;
    const result = h("div", { class: "stack" }), tabs = h("div", { class: "tabs files", role: "group",
        "aria-label": "Files" }), history = h("ol", { class: "versions" });
    const editor = createEditor({ name: "Policy source (Lua)", changed() { files[file] = editor.value; } });

    /** @param {string} name */
    function edit(name) {
        file = name;
        editor.value = files[name];
        tabs.hidden = Object.keys(files).length < 2;
        fill(tabs, Object.keys(files).sort().map((one) => h("button", { "aria-pressed": String(one === name),
            onclick: () => edit(one) }, one)));
    }
    const source = () => JSON.stringify(files);
    /** A mistake is shown where it is. @param {HTMLButtonElement} button @param {() => Promise<void>} work */
    const run = (button, work) => carryOut(button, result, async () => {
        editor.mark(0);
        try {
            await work();
        } catch (error) {
            const place = placeOf(error);
            if (!place || files[place.file] === undefined) throw error;
            edit(place.file);
            editor.mark(place.line);
            result.replaceChildren(problemBox(error, h("button", { onclick: () => editor.jump(place.line) },
                `Go to line ${place.line}`)));
        }
    });
    async function load() {
        /** @type {Version[]} */
        const versions = await ask("policies");
        version = versions[0]?.version ?? 0;
        fill(history, versions.map(entry), h("li", { class: version === 0 ? "active" : null }, h("strong", null, "default"),
            h("span", { class: "soft small" }, "anyone can book any available seat"), version > 0 && back(0)));
    }
    /** @param {number} to */
    function back(to) {
        const button = h("button", { "aria-label": `Roll back to ${to === 0 ? "the default" : `version ${to}`}` }, "Roll back");
        button.onclick = () => run(button, async () => {
            if (!await confirmed(`Roll back to ${to === 0 ? "the default rules" : `version ${to}`}?`, "Roll back",
                { text: "The change takes effect immediately on all nodes." })) return;
            const answer = await ask("rollback-policy", { version: to, expect: version });
            await load();
            files = await filesOf(answer.version);
            edit(MAIN);
            fill(result, h("p", { class: "note", role: "status" },
                `Version ${answer.version} is active. It is a copy of ${to === 0 ? "the default" : `version ${to}`}.`));
        });
        return button;
    }
    /** @param {Version} one */
    function entry(one) {
        const name = one.restored !== undefined ? `${one.name || "unnamed"} (restored)` : one.name || "unnamed";
        return h("li", { class: one.active ? "active" : null }, h("strong", null, `${one.version}  `, h("bdi", null, name)),
            h("span", { class: "soft small" }, soon(one.time), one.author && [" by ", h("bdi", null, one.author)],
                one.active && ", active"), !one.active && back(one.version));
    }

    const since = h("select", { id: "since", "aria-label": "Requests to rehearse" },
        h("option", { value: "day" }, "Today's requests"),
        h("option", { value: "week" }, "Last 7 days"), h("option", { value: "last" }, "Last 1,000 requests"));
    const check = h("button", { id: "check" }, "Check"), rehearse = h("button", { id: "rehearse" }, "Rehearse"),
        deploy = h("button", { class: "primary", id: "deploy" }, "Deploy");
    check.onclick = () => run(check, async () => {
        await ask("policy", { verb: "check", words: [source()] });
        fill(result, h("p", { class: "note", role: "status" }, "The policy is valid and defines the rules for every event."));
    });
    rehearse.onclick = () => run(rehearse, async () => {
        await ask("policy", { verb: "check", words: [source()] });
        fill(result, h("p", { class: "soft", role: "status" }, "Replaying past requests. Sales are not affected…"));
        const midnight = new Date().setHours(0, 0, 0, 0);
        const range = since.value === "last" ? { last: 1000 } : { since: String(since.value === "day" ? midnight
            : midnight - 6 * DAY_MS) };
        const [report, events] = await Promise.all([ask("policy", { verb: "rehearse", words: [source()], ...range }),
            askAll("events")]);
        const currencies = new Set(events.map((/** @type {any} */ event) => event.currency));
        fill(result, rehearsalReport(report, currencies.size === 1 ? [...currencies][0] : null));
    });
    deploy.onclick = () => run(deploy, async () => {
        await ask("policy", { verb: "check", words: [source()] });
        const changes = await ask("policy", { verb: "diff", words: [source()] });
        const text = h("div", { class: "stack" },
            h("p", null, "The rules will apply to all new requests. Existing bookings are not affected."),
            difference(changes));
        if (!await confirmed("Deploy these rules?", "Deploy", { text })) return;
        const answer = await ask("deploy-policy", { source: source(), expect: version });
        await load();
        fill(result, h("p", { class: "note", role: "status" }, answer.already ? "These rules are already active."
            : `Version ${answer.version} is active on all nodes.`));
    });

    /** @param {string} rule */
    function add(rule) {
        const text = withRule(files[MAIN], rule);
        if (text === null) return;
        files[MAIN] = text;
        edit(MAIN);
        announce(`Added ${rule} to the policy`);
        editor.jump(text.slice(0, text.indexOf(rule)).split("\n").length);
    }

    await load();
    files = await filesOf(version);
    edit(MAIN);
    return { title: "Rules", element: h("div", { class: "stack" }, h("h1", null, "Rules"),
        h("p", { class: "soft" }, "Rules control who can book which seats, how long holds last, and what tickets cost."),
        h("div", { class: "rules-desk" },
            h("div", { class: "stack" }, readyRules(add), tabs, editor.element, h("div", { class: "line" }, check,
                h("span", { class: "line group" }, rehearse, since), h("span", { class: "space" }), deploy), result),
            h("aside", { "aria-label": "Versions" }, h("h2", null, "Versions"), history))) };
}

/** Renders the output of `policy diff`, with added and removed lines highlighted. @param {string} text */
function difference(text) {
    return h("pre", { class: "difference", tabindex: 0 }, text.split("\n").map((line) => {
        const look = /^[+-]{3} /.test(line) ? "file" : line.startsWith("+") ? "added" : line.startsWith("-") ? "gone" : null;
        return h("span", { class: look }, `${line}\n`);
    }));
}
