// Valkey GLIDE with its defaults: see ../clients.lua for what each scenario prints.
const { randomUUID } = require("crypto");
const { setTimeout } = require("timers/promises");
const { GlideClient, GlideClientConfiguration, Batch, Logger } = require("@valkey/valkey-glide");

const [scenario, row, port] = process.argv.slice(2);
const addresses = [{ host: "localhost", port: Number(port) }];
const status = (answer) => JSON.parse(answer).status;
const hold = (n, who = "glide") => ["HOLD", "1", who, row + n];
let client;
Logger.init("off"); // Otherwise it logs rejected requests.
const write = (...words) => client.customCommand([...words, "--request", randomUUID()]);

async function again(...words) {
    words.push("--request", randomUUID());
    for (;;) {
        try {
            return await client.customCommand(words);
        } catch (e) {
            if (/\b(BADARG|NOTFOUND|TAKEN|LIMIT|CONFLICT)\b/.test(e.message)) throw e;
        }
    }
}

const scenarios = {
    async talk() {
        console.log("connect", await client.customCommand(["PING"]));
        console.log("hold", status(await write(...hold(1))));
        await write(...hold(1, "other")).catch((e) => console.log("conflict", e.message.match(/TAKEN/)[0]));
        let held = await client.exec(new Batch(false).customCommand(hold(2)).customCommand(hold(3)), true);
        console.log("pipeline", ...held.map(status));
        held = await client.exec(new Batch(true).customCommand(hold(4)).customCommand(hold(5)), true);
        console.log("transaction", ...held.map(status));
    },
    async subscribe() {
        const exact = GlideClientConfiguration.PubSubChannelModes.Exact;
        const { index } = JSON.parse(await client.customCommand(["SEATS", "1", "--linearizable"]));
        const reader = await GlideClient.createClient({ addresses,
            pubsubSubscriptions: { channelsAndPatterns: { [exact]: new Set([`event:1:${index}`]) } } });
        console.log("subscribed");
        console.log(JSON.parse((await reader.getPubSubMessage()).message).changes[0].seat);
    },
    async again() {
        for (let i = 0; i < 8; i++) {
            console.log(status(await again("BEST", "1", row, "1")));
            await setTimeout(250);
        }
    },
};
GlideClient.createClient({ addresses })
    .then((made) => (client = made))
    .then(scenarios[scenario])
    .then(() => process.exit(0));
