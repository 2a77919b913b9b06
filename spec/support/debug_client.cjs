// Drives `usher policy debug --dap` with Microsoft's test client for debug adapters.
// Usage: node debug_client.cjs SCENARIO ADAPTER TARGET POLICY-FILE. ADAPTER is a shell script that starts the adapter.
const assert = require("node:assert/strict");
const fs = require("node:fs");
const { DebugClient } = require("@vscode/debugadapter-testsupport");

const [scenario, adapter, target, path] = process.argv.slice(2);
const client = new DebugClient("/bin/sh", adapter, "usher", undefined, true);
client.defaultTimeout = 60000;
const thread = { threadId: 1 };
let output = "";
client.on("output", (event) => { output += event.body.output; });

/** Sends a request that moves, and returns the stack once the adapter has stopped at the expected line. */
async function move(command, reason, line) {
    const [, response] = await Promise.all([client.send(command, thread), client.assertStoppedLocation(reason, { line })]);
    return response.body.stackFrames;
}

/** Returns the members of a scope or a value, by name. */
async function members({ variablesReference }) {
    const { body } = await client.variablesRequest({ variablesReference });
    return Object.fromEntries(body.variables.map((variable) => [variable.name, variable]));
}

async function locals(frameId) {
    return members((await client.scopesRequest({ frameId })).body.scopes[0]);
}

const scenarios = {
    async steps() {
        await client.hitBreakpoint({ target }, { path, line: 15 });
        assert.match(output, /reproduces the recorded decision/);
        assert.equal((await locals(1)).adults, undefined);
        await move("next", "step", 16);
        assert.equal((await locals(1)).adults.value, "3");
        await move("stepBack", "breakpoint", 15);
        assert.equal((await locals(1)).adults, undefined);

        const stack = await move("stepIn", "step", 5);
        assert.deepEqual(stack.map((frame) => [frame.source.path, frame.line]), [[path, 5], [path, 15]]);
        const places = await members((await locals(stack[0].id)).places);
        assert.equal((await members(places["[2]"])).label.value, '"A2"');
        const { body } = await client.evaluateRequest({ expression: "ask.customer", frameId: stack[1].id });
        assert.equal(body.result, '"bob"');
        await assert.rejects(client.evaluateRequest({ expression: "nothing.here", frameId: 1 }), /no variable/);
        await move("stepOut", "step", 16);

        await client.setExceptionBreakpointsRequest({ filters: ["rejection"] });
        await move("continue", "exception", 19);
        assert.match(output, /adults\t3\n/);
        await client.setBreakpointsRequest({ source: { path }, breakpoints: [{ line: 7, condition: "adults == 1" }] });
        await move("reverseContinue", "breakpoint", 7);
        assert.equal((await locals(1)).adults.value, "1");
        await move("reverseContinue", "entry", 15);

        await client.setBreakpointsRequest({ source: { path }, breakpoints: [] });
        await client.setExceptionBreakpointsRequest({ filters: [] });
        await Promise.all([client.continueRequest(thread), client.waitForEvent("terminated")]);
        assert.match(output, /The request was rejected by the rule party/);
    },

    async "without local files"() {
        const [, , response] = await Promise.all([client.configurationSequence(), client.launch({ target }),
            client.assertStoppedLocation("entry", { line: 15 })]);
        const { source } = response.body.stackFrames[0];
        assert.equal(source.path, undefined);
        const { body } = await client.sourceRequest({ source, sourceReference: source.sourceReference });
        assert.equal(body.content, fs.readFileSync(path, "utf8"));
        const verified = async (file, line) =>
            (await client.setBreakpointsRequest({ source: file, breakpoints: [{ line }] })).body.breakpoints[0].verified;
        assert.equal(await verified({ path: __filename }, 17), false);
        assert.equal(await verified(source, 2), false);
        assert.equal(await verified(source, 17), true);
        await move("continue", "breakpoint", 17);
    },

    async "failing spec"() {
        await assert.rejects(client.launch({ target: "99999.1" }), /NOTFOUND/);
        await assert.rejects(client.stackTraceRequest(thread), /CONFLICT/);
        await client.hitBreakpoint({ target }, { path, line: 17 });
        assert.equal((await locals(1)).adults.value, "3");
    },
};

client.start().then(scenarios[scenario]).then(() => client.stop()).catch((error) => {
    console.error(error, output);
    client.stopAdapter();
    process.exit(1);
});
