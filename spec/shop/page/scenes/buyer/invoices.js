/* A school's invoice from the reservation to the bank statement, and a company's from the checkout. */
"use strict";
const assert = require("node:assert/strict");
const { inspect } = require("../../support/inspect.js");
const { CONFIRMED, press, chooseSeat, enterDetails, payWith } = require("./paying.js");

/** @typedef {import("playwright-core").Page} Page */

/** @param {Page} page @param {string|RegExp} name */
const follow = (page, name) => page.getByRole("link", { name, exact: true }).first().click();

/** @param {Page} page @param {string} name @param {Record<string, string>} [more] */
async function enterAddress(page, name, more = {}) {
    const form = page.locator("form", { has: page.getByRole("textbox", { name: "Postcode" }) });
    const values = { Company: name, Street: "12 Harbour Street", Postcode: "LS1 4AB", City: "Leeds",
        Country: "United Kingdom", "VAT ID": "GB123456789", ...more };
    for (const [label, value] of Object.entries(values)) {
        await (/Country|zone/.test(label) ? form.getByRole("combobox", { name: label }).selectOption(value)
            : form.getByRole("textbox", { name: label }).fill(value));
    }
    return form;
}

/** @param {Parameters<typeof enterAddress>} address */
const saveAddress = async (...address) => (await enterAddress(...address)).getByRole("button", { name: "Save" }).press("Enter");

/** Goes from the home page to the checkout, and returns the order's ID. @param {Page} page @param {string} seat */
async function reserve(page, seat) {
    await page.goto("/");
    await page.locator("a.event", { hasText: "Hamlet" }).click();
    return chooseSeat(page, seat);
}

/** Returns the XML of the invoice on an order's page. @param {Page} page */
async function invoiceXml(page) {
    const path = await page.getByRole("link", { name: "XML" }).getAttribute("href");
    return (await page.request.get(path ?? "")).text();
}

/** Returns the order's ID. @param {Page} page @param {string} code */
async function buyOnAccount(page, code) {
    const order = await reserve(page, "A1");
    await enterDetails(page);
    await page.getByLabel("Buy on account").check();
    assert.ok(await page.getByLabel("Put an address on the invoice").isHidden(), "the account has its own address");
    await page.getByLabel("Account code").fill("wrong");
    await press(page, "Order with obligation to pay");
    await page.locator(".note.bad").getByText(/code/).waitFor();
    await page.getByLabel("Account code").fill(code);
    await inspect(page, "invoice-on-account");
    await page.getByLabel("Account code").press("Enter");
    assert.match(await invoiceXml(page), /Hill School[^]*GB123456789[^]*DuePayableAmount>35\.00/);
    await inspect(page, "invoice-links");
    await follow(page, "Invoice INV-000001");
    await page.getByText("Please transfer €35.00").waitFor();
    await inspect(page, "invoice");
    return order;
}

/** The button that pays also saves the address. @param {Page} page */
async function buyForCompany(page) {
    await reserve(page, "A5");
    await enterDetails(page);
    await page.getByLabel("Put an address on the invoice").check();
    assert.equal(await page.getByLabel("Country").inputValue(), "GB");
    assert.equal(await page.getByLabel("Country").locator("option").count(), 1 + 249);
    await enterAddress(page, "Acme <b>", { Postcode: "", Country: "Austria" });
    assert.equal(await page.getByLabel("Postcode (optional)").count(), 0);
    await press(page, "Pay €35.00");
    await page.locator("[name=postcode][aria-invalid=true]").waitFor();
    await page.getByLabel("Country").selectOption("United Arab Emirates");
    await page.getByLabel("Postcode (optional)").waitFor();
    await inspect(page, "invoice-address");
    await payWith(page, "€35.00", "Pay 35.00 EUR");
    await page.getByText(CONFIRMED).waitFor();
    assert.match(await invoiceXml(page), /Acme &lt;b&gt;[^]*CountryID>AE/);
}

exports.tour = async (/** @type {any} */ tools) => {
    const { key } = await tools.command("key", { action: "create", name: "Mara", staff_role: "manager" });
    /** @type {Page[]} */
    const [staff, school] = [await tools.buyer(), await tools.buyer()];
    await tools.open(staff, `/staff#key=${key}`);
    await follow(staff, "Invoices");
    await saveAddress(staff, "The Playhouse", { "Time zone": "Europe/London" });
    await staff.locator(".note.good").waitFor();
    await follow(staff, "On account");
    await staff.getByRole("heading", { name: "On account", level: 1 }).waitFor();
    await saveAddress(staff, "Hill School", { Email: "office@school.example" });
    const order = await buyOnAccount(school, (await staff.locator(".note.good").innerText()).slice(-24));

    await staff.reload();
    await follow(staff, order);
    await staff.getByRole("button", { name: "Billing address" }).click();
    await saveAddress(staff, "Hill Academy", { Postcode: "", Country: "AE" });
    await staff.getByRole("dialog").getByRole("button", { name: "Save" }).click();
    await staff.getByRole("link", { name: "INV-000003" }).first().waitFor();
    await inspect(staff, "invoice-order");
    await press(staff, "Menu");
    await follow(staff, "Invoices");
    await staff.getByRole("heading", { name: "Invoices", level: 1 }).waitFor(); // The order has links to XML files too.
    const [download] = await Promise.all([staff.waitForEvent("download"), follow(staff, "XML")]);
    assert.equal(download.suggestedFilename(), "INV-000003.xml");

    await follow(staff, "Reports");
    await follow(staff, /transfers/i);
    await staff.getByLabel("Bank statement").setInputFiles({ name: "statement.csv", mimeType: "text/csv",
        buffer: Buffer.from("Date,Reference,Amount\n2030-01-02,Hill Academy INV-000003,35.00\n") });
    await press(staff, /Import anyway$/);
    await staff.getByText("The order is paid.").first().waitFor();
    assert.equal((await tools.command("order", { order })).balance, 0);
    await buyForCompany(await tools.buyer());
};
