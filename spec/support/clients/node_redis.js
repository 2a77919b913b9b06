// node-redis with its defaults: see ../clients.lua for what each scenario prints.
const { randomUUID } = require("crypto");
const { setTimeout } = require("timers/promises");
const { createClient } = require("redis");

const [scenario, row, port] = process.argv.slice(2);
const client = createClient({ url: `redis://localhost:${port}` });
client.on("error", () => {}); // The library reconnects automatically.
const write = (...words) => client.sendCommand([...words, "--request", randomUUID()]);
const status = (answer) => JSON.parse(answer).status;
const hold = (n, who = "node") => ["HOLD", "1", who, row + n];

async function again(...words) {
    words.push("--request", randomUUID());
    for (;;) {
        try {
            return await client.sendCommand(words);
        } catch (e) {
            if (e.message.includes(" ") && /^[A-Z]+ /.test(e.message)) throw e;
        }
    }
}

const scenarios = {
    async talk() {
        console.log("connect", await client.ping());
        console.log("hold", status(await write(...hold(1))));
        await write(...hold(1, "other")).catch((e) => console.log("conflict", e.message.split(" ")[0]));
        let held = await Promise.all([client.sendCommand(hold(2)), client.sendCommand(hold(3))]);
        console.log("pipeline", ...held.map(status));
        held = await client.multi().addCommand(hold(4)).addCommand(hold(5)).exec();
        console.log("transaction", ...held.map(status));
    },
    async subscribe() {
        let told;
        const message = new Promise((resolve) => (told = resolve));
        await client.subscribe("event:1", told);
        console.log("subscribed");
        console.log(JSON.parse(await message).changes[0].seat);
    },
    async again() {
        for (let i = 0; i < 8; i++) {
            console.log(status(await again("BEST", "1", row, "1")));
            await setTimeout(250);
        }
    },
};
client.connect().then(scenarios[scenario]).then(() => process.exit(0));
