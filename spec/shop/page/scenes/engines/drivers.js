/* Starts Debian's Firefox and WebKitGTK, which Playwright cannot control. Both understand the commands of WebDriver: WebKit
 * over HTTP, and Firefox over its own protocol, Marionette, because Debian has no geckodriver. */
"use strict";
const { spawn } = require("node:child_process");
const { once } = require("node:events");
const { mkdirSync, writeFileSync } = require("node:fs");
const net = require("node:net");
const { setTimeout: pause } = require("node:timers/promises");

const PATIENCE_MS = 60000;

/** Calls `check` until it resolves to a true value, and returns that. A failure counts as "not yet". */
async function until(what, check) {
    const deadline = Date.now() + PATIENCE_MS;
    for (let failure = ""; ; await pause(100)) {
        const result = await check().catch((error) => { failure = ` (${error.message})`; });
        if (result) return result;
        if (Date.now() > deadline) throw new Error(`${what}: not within ${PATIENCE_MS} ms${failure}`);
    }
}

/** Starts a program that keeps its files in `home` and sees no desktop. It ends with this process, however that ends. */
function start(home, argv, env, stdio = ["ignore", "inherit", "inherit"]) {
    return spawn("setpriv", ["--pdeathsig", "TERM", ...argv], { stdio, env: { PATH: process.env.PATH, HOME: home,
        LANG: "C.UTF-8", DBUS_SESSION_BUS_ADDRESS: "disabled:", NO_AT_BRIDGE: "1", ...env } });
}

async function stop(child) {
    if (child.exitCode === null && child.kill()) await once(child, "exit");
}

/** Each command's name in Marionette, and its method and path in WebDriver. */
const COMMANDS = {
    go: ["Navigate", "POST /url"],
    run: ["ExecuteScript", "POST /execute/sync"],
    click: ["ElementClick", "POST /element/ID/click"],
    type: ["ElementSendKeys", "POST /element/ID/value"],
    frame: ["SwitchToFrame", "POST /frame"],
    newWindow: ["NewWindow", "POST /window/new"],
    toWindow: ["SwitchToWindow", "POST /window"],
    picture: ["TakeScreenshot", "GET /screenshot"],
};

async function firefox(home, port) {
    const preferences = { "marionette.port": port, "intl.accept_languages": "en-GB", "dom.ipc.processPrelaunch.enabled": false,
        "network.dns.disabled": true }; // Keeps Firefox from contacting its maker.
    writeFileSync(`${home}/user.js`, Object.entries(preferences)
        .map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`).join(""));
    const child = start(home, ["firefox-esr", "--headless", "--marionette", "--no-remote", "--profile", home]);
    const socket = await until("Firefox listens", async () => {
        const attempt = net.connect(port, "127.0.0.1");
        await once(attempt, "connect");
        return attempt;
    });
    // A message is its length, a colon and JSON. Firefox greets, and then responds to one request after another.
    let received = Buffer.alloc(0), serial = 0;
    const chunks = socket[Symbol.asyncIterator]();
    async function receive() {
        for (;;) {
            const from = received.indexOf(":") + 1, to = from + parseInt(received.toString("latin1", 0, from));
            if (received.length >= to) {
                const json = received.toString("utf8", from, to);
                received = received.subarray(to);
                return JSON.parse(json);
            }
            const { done, value } = await chunks.next();
            if (done) throw new Error("Firefox has ended");
            received = Buffer.concat([received, value]);
        }
    }
    async function ask(name, values) {
        const json = JSON.stringify([0, ++serial, `WebDriver:${name}`, values]);
        socket.write(`${Buffer.byteLength(json)}:${json}`);
        const [, , error, result] = await receive();
        if (error) throw new Error(`${error.error}: ${error.message}`);
        return result && "value" in result ? result.value : result;
    }
    await receive();
    await ask("NewSession", {});
    await ask("SetWindowRect", { width: 1280, height: 900 });
    return { send: (command, values, id) => ask(COMMANDS[command][0], { id, ...values }), async close() {
        socket.destroy();
        await stop(child);
    } };
}

async function webkit(home, port) {
    const screen = start(home, ["Xvfb", "-displayfd", "3", "-screen", "0", "1280x900x24", "-nolisten", "tcp"], {},
        ["ignore", "inherit", "inherit", "pipe"]);
    const display = String((await once(screen.stdio[3], "data"))[0]).trim();
    const driver = start(home, ["WebKitWebDriver", `--port=${port}`],
        { DISPLAY: `:${display}`, WEBKIT_DISABLE_COMPOSITING_MODE: "1" });
    async function ask(method, path, values) {
        const response = await fetch(`http://127.0.0.1:${port}${path}`, { method, body: values && JSON.stringify(values) });
        const { value } = await response.json();
        if (!response.ok) throw new Error(`${value.error}: ${value.message}`);
        return value;
    }
    await until("WebKit's driver listens", () => ask("GET", "/status"));
    const session = `/session/${(await ask("POST", "/session", { capabilities: {} })).sessionId}`;
    await ask("POST", `${session}/window/rect`, { width: 1280, height: 900 });
    return { send(command, values, id) {
        const [method, path] = COMMANDS[command][1].split(" ");
        return ask(method, session + path.replace("ID", id), method === "POST" ? values : undefined);
    }, async close() {
        await ask("DELETE", session).catch(() => {}); // The browser may have crashed.
        await stop(driver);
        await stop(screen);
    } };
}

/** Starts "firefox" or "webkit", and returns its page. Elements are named by a CSS selector and a part of their text. */
exports.launch = async (engine, home, port) => {
    mkdirSync(home, { recursive: true });
    const { send, close } = await { firefox, webkit }[engine](home, port);
    /** Runs a function in the page. */
    const run = (work, ...args) => send("run", { script: `return (${work})(...arguments)`, args });
    /** Waits for an element, and passes its ID and reference to `work`, again if the page has replaced it meanwhile. */
    const withElement = (selector, text, work) => until(`${selector} with "${text}"`, async () => {
        const element = await run((css, part) => [...document.querySelectorAll(css)]
            .find((one) => one.textContent.includes(part) && one.getClientRects().length > 0), selector, text);
        if (!element) throw new Error(await run(() => `${location.href} shows: ${document.body.innerText.slice(0, 5000)}`));
        await work(Object.values(element)[0], element);
        return true;
    });
    return {
        run, close,
        go: (url) => send("go", { url }),
        see: (selector, text = "") => withElement(selector, text, () => {}),
        /** WebKit's driver misses an element that is only partly in view. */
        click: (selector, text = "") => withElement(selector, text, async (id, element) => {
            await run((target) => target.scrollIntoView({ block: "center", behavior: "instant" }), element);
            return send("click", {}, id);
        }),
        /** Replaces a field's text as an input method does. WebKit's driver has no keys for letters of four bytes. */
        fill: (selector, text) => withElement(selector, "", (_, element) => run((field, value) => {
            field.focus();
            field.select();
            document.execCommand("insertText", false, value);
        }, element, text)),
        /** Types a text and presses Enter. */
        enter: (selector, text) => withElement(selector, "", (id) => send("type", { text: `${text}\ue007` }, id)),
        enterFrame: () => withElement("iframe", "", (_, element) => send("frame", { id: element })),
        leaveFrame: () => send("frame", { id: null }),
        /** Continues in a new window, and leaves the present one open. */
        newWindow: async () => send("toWindow", await send("newWindow", { type: "window" })),
        /** Saves a picture in $USHER_SCREENSHOTS, if that is set. */
        async picture(name) {
            const folder = process.env.USHER_SCREENSHOTS;
            if (folder) writeFileSync(`${folder}/${name}-${engine}.png`, await send("picture", { full: false }), "base64");
        },
    };
};
