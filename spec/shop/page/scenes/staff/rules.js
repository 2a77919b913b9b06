/* Browser scenes that edit, rehearse, deploy and roll back a policy. */
const assert = require("node:assert");
const box = require("./box.js");
const { middayZone } = require("../../support/clock.js");
const { inspect } = require("../../support/inspect.js");
const { go } = require("../../support/menu.js");

const RULE = `local rules = require "usher.rules"
return policy { name = "family", price = rules.price_zones { default = 3000 },
    rules = { rules.max_per_customer(2) } }`;

exports.deploys = async (tools) => {
    const { visit, command, show } = box(tools);
    const event = await show("Pericles");
    for (let i = 1; i <= 3; i++) await command("book", { event, customer: `c${i}`,
        seats: [`A${i * 3 - 2}`, `A${i * 3 - 1}`, `A${i * 3}`].slice(0, i) });
    // A rehearsal replays the requests since the browser's last midnight.
    const page = await visit("/staff/rules", { timezoneId: middayZone() });
    const field = page.getByLabel("Policy source (Lua)"), report = page.getByRole("status");

    // The editor must point to the line that has the error.
    await field.fill(RULE.replace("max_per", "max_pre"));
    await page.getByRole("button", { name: "Check" }).click();
    await page.getByRole("button", { name: "Go to line 3" }).click();
    assert.match(await field.evaluate((area) => area.value.slice(area.selectionStart)),
        /^ {4}rules = /);

    await field.fill("");
    await field.pressSequentially(RULE, { timeout: 90000 }); // Typing key by key exercises the editor's auto-indent.
    await page.getByRole("button", { name: "Rehearse" }).click();
    await report.getByText(/would be rejected/).waitFor({ timeout: 60000 });
    await report.getByText(/max_per_customer/).first().waitFor();
    assert.equal((await command("book", { event, customer: "dan", seats: ["B1", "B2", "B3"] })).status, "booked",
        "a rehearsal changes nothing");

    await page.getByRole("button", { name: "Deploy" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Deploy" }).click();
    await report.getByText(/is active on all nodes/).waitFor({ timeout: 60000 });
    assert.equal((await command("book", { event, customer: "eve", seats: ["C1", "C2", "C3"] }, 1)).rule, "max_per_customer");

    await field.fill("return policy { price = function() return 1999 * 0.9 end }");
    await page.getByRole("button", { name: "Deploy" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Deploy" }).click();
    const warning = page.getByRole("dialog", { name: "This change could stop sales" });
    await warning.getByText(/1799\.1/).waitFor({ timeout: 60000 });
    await warning.getByRole("button", { name: "Cancel" }).click();
    assert.equal((await command("policies"))[0].name, "family");

    await field.fill(`return policy { price = function() return 3000 end,
        rules = { function(tx) return not tx.user.guest or error 'no guests' end } }`);
    await page.getByRole("button", { name: "Deploy" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Deploy" }).click();
    await warning.getByText(/no guests/).waitFor({ timeout: 60000 });
    await warning.getByRole("button", { name: "Cancel" }).click();

    // Roll back to the previous version, which is the second entry in the list.
    await page.getByRole("complementary").getByRole("button", { name: /^Roll back to version/ }).first().click();
    await page.getByRole("dialog").getByRole("button", { name: "Roll back" }).click();
    await report.getByText(/is active\. It is a copy of version/).waitFor();
    assert.equal((await command("book", { event, customer: "eve", seats: ["C1", "C2", "C3"] }, 2)).status, "booked");
};

/** Adds all common rules to a policy and checks that the result is valid. */
exports.ready = async (tools) => {
    const { visit } = box(tools), page = await visit("/staff/rules"), field = page.getByLabel("Policy source (Lua)");
    await field.fill("-- rules = { none yet }\nreturn policy {\n    name = \"ready\",\n    rules = {},\n}\n");
    await page.getByText("Common rules").click();
    const buttons = page.locator(".ready button");
    for (let i = 0; i < await buttons.count(); i++) await buttons.nth(i).click();
    assert.equal(new Set((await field.inputValue()).match(/rules\.(?!online)\w+/g)).size, await buttons.count() - 1);
    await page.getByRole("button", { name: "Check" }).click();
    await page.getByRole("status").getByText("The policy is valid").waitFor();
};
exports.ready.title = "add common rules to the policy";

exports.reports = async (tools) => {
    const { visit, command, show } = box(tools), event = await show("Cymbeline");
    const [{ version }] = await command("policies");
    await command("book", { event, customer: "solo", seats: ["A1"] });
    await command("deploy-policy", { source: `local rules = require "usher.rules" return policy { rules = {
        rules.party { min = 2, on = "always" }, rules.max_per_customer(2, { observe = true }),
        rules.hold_cap(9, { observe = true }),
        rule { name = "typo", observe = true, check = function(_, ask) return ask.sizes end } } }` });
    const { order } = await command("book", { event, customer: "trio", seats: ["B1", "B2", "B3"] });
    const page = await visit("/staff/rules");
    await page.getByText("max_per_customer would have rejected requests: 1").click();
    await page.getByRole("link", { name: order }).waitFor();
    await page.getByText(/^Older bookings that break a rule/).click();
    await page.getByText("a party of 1 is too small").first().waitFor();
    await page.locator("#observed").getByText("hold_cap would have rejected requests: 0").waitFor();
    await page.locator("#observed").getByText("typo would have rejected requests: 0 · Errors: 1").waitFor();
    await command("rollback-policy", { version });
    await page.reload();
    await page.locator("#removed").getByText(/^max_per_customer/).waitFor();
    assert.equal(await page.locator("#observed").count(), 0);
};
exports.reports.title = "show what rules observe, and the bookings that break one";

/** Starting from a fresh demo, sells four seats and then rehearses and deploys a three-line policy that rejects such a sale. */
exports.demo = async (tools) => {
    const { visit, command } = box(tools), page = await visit("/staff/events", { timezoneId: middayZone() });
    await page.getByRole("link", { name: "Inception" }).click();
    /** @param {number} count */
    async function find(count) {
        await page.getByRole("spinbutton", { name: "Seats" }).fill(String(count));
        await page.getByRole("button", { name: "Find seats" }).click();
    }
    await find(4);
    await page.getByRole("button", { name: "Sell 4" }).click();
    await page.getByRole("heading", { name: "Counter sale" }).waitFor();

    await go(page, "Rules");
    const field = page.getByLabel("Policy source (Lua)");
    await field.fill("");
    await field.pressSequentially(RULE, { timeout: 90000 });
    await page.getByRole("button", { name: "Rehearse" }).click();
    await page.getByText(/would be rejected/).waitFor({ timeout: 60000 });
    await page.getByRole("button", { name: "Deploy" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Deploy" }).click();
    await page.getByText(/is active on all nodes/).waitFor({ timeout: 60000 });

    await go(page, "Events");
    await page.getByRole("link", { name: "Inception" }).click();
    await find(4);
    await page.getByRole("alert").getByText(/at most 2 seats for each customer/i).waitFor();
    assert.equal((await command("policies"))[0].name, "family");
};

exports.numbers = async (tools) => {
    const { visit, command } = box(tools);
    const { key } = await command("key", { action: "create", name: "Mara", staff_role: "manager" });
    const page = await visit(`/staff/limits#key=${key}`);
    const three = () => command("book", { event: "1", customer: "bo", seats: ["A5..A7"], dry_run: true });
    await page.getByLabel("Time to pay").fill("2");
    await page.getByRole("combobox", { name: "Unit" }).selectOption({ label: "hours" });
    await page.getByLabel("<b>Tickets per buyer").fill("2");
    await page.keyboard.press("Enter");
    await page.getByText(/would be rejected/).waitFor({ timeout: 60000 });
    assert.match(await page.locator(".report").innerText(), /at most 2 seats/);
    assert.doesNotMatch(await page.locator(".report").innerText(), /max_per_customer|book 1 ann/);
    assert.equal((await three()).status, "booked", "a rehearsal changes nothing");
    await inspect(page, "limits");
    await page.getByRole("button", { name: "Apply the change" }).press("Enter");
    await page.getByRole("main").getByText(/saved/).waitFor();
    assert.equal((await three()).rule, "max_per_customer");
    assert.deepEqual((await command("policy-settings")).settings.map(({ value }) => value), ["2h", 2]);
};

/** A manager changes the default policy's numbers, which the common rules keep. */
exports.firstLimits = async ({ buyer, open, command }) => {
    const page = await buyer(), press = (/** @type {string} */ name) => page.getByRole("button", { name }).last().press("Enter");
    const { key } = await command("key", { action: "create", name: "Nia", staff_role: "manager" }), manager = await buyer();
    await open(manager, `/staff/limits#key=${key}`);
    await manager.getByLabel("Time to pay online").fill("45");
    await inspect(manager, "first-limits");
    await manager.getByLabel("Time to pay online").press("Enter");
    await manager.getByRole("button", { name: "Apply the change" }).press("Enter");
    await manager.getByRole("main").getByText(/saved/).waitFor();

    await open(page, "/staff/rules");
    await page.getByText("Common rules", { exact: true }).click();
    for (const rule of ["Limit each customer", "time to pay", "Limit student"]) await press(rule);
    await press("Deploy");
    await page.getByRole("dialog").getByRole("button", { name: "Deploy" }).click();
    await page.getByRole("main").getByText("is active on all nodes").waitFor();
    const values = (await command("policy-settings")).settings.map((one) => one.value ?? one.default);
    assert.deepEqual(values, [undefined, undefined, false, 6, 20, "45m"]);
    const source = (await command("policies", { version: 2 })).files["policy.lua"];
    assert.equal(source.match(/max_per_customer/g).length, 1);
};

exports.loopholes = async (tools) => {
    const page = await box(tools).visit("/staff/rules");
    await page.locator(".lua-keyword", { hasText: "return" }).waitFor();
    await page.getByRole("button", { name: "Find loopholes" }).press("Enter");
    await page.locator(".report, .problem").waitFor({ timeout: 150000 });
    assert.match(await page.locator(".report, .problem").innerText(), /A rule can be evaded: .*party/);
    assert.match(await page.locator(".report").innerText(), /A rule can be evaded: .*not-third/);
    await inspect(page, "loopholes");
};
