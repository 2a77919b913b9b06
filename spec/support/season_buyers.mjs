// Buys in the shop with the plugin test-pay. The plan lists days, to which this sets the node's clock.
import fs from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const [port, planFile, faultsFile] = process.argv.slice(2);

async function buy({ n, event, seats }) {
    const headers = { "X-Forwarded-For": `2001:db8:${(n >> 16).toString(16)}:${(n & 0xffff).toString(16)}::1` };
    async function send(path, fields) {
        const isForm = typeof fields === "string";
        const response = await fetch(`http://localhost:${port}${path.replace(/^.*?\/x\//, "/x/")}`, {
            method: fields ? "POST" : "GET", redirect: "manual", body: isForm ? fields : JSON.stringify(fields),
            headers: { ...headers, "Content-Type": `application/${isForm ? "x-www-form-urlencoded" : "json"}` } });
        const text = await response.text();
        if (response.status >= 400) throw new Error(`${path}: ${text}`);
        headers.Cookie ??= response.headers.get("Set-Cookie").split(";")[0];
        return response.headers.get("Location") ?? JSON.parse(text);
    }
    const { order, price } = await send("/shop/hold", { event, seats });
    await send("/shop/contact", { order, contact: { name: `Buyer ${n}`, email: `b${n}@example.org`, consent: true } });
    const attempt = await send("/x/test-pay/pay", { orders: [order], amount: price });
    await send(await send(attempt.url, "outcome=paid"));
    while ((await send(`/x/test-pay/status/${attempt.payment}`)).status !== "paid") await sleep(20);
}

for (const { time, purchases } of JSON.parse(fs.readFileSync(planFile, "utf8"))) {
    fs.writeFileSync(`${faultsFile}.new`, `clock ${time - Math.floor(Date.now() / 1000)} wall\n`);
    fs.renameSync(`${faultsFile}.new`, faultsFile);
    await Promise.all(purchases.map(buy));
}
