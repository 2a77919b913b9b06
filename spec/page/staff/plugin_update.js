/* An admin reads what a shipped plugin's new version may do, and updates it. */
"use strict";
const assert = require("node:assert");
const { inspect } = require("../support/inspect.js");

exports.update = async ({ buyer, open }) => {
    const page = await buyer(), dialog = page.getByRole("dialog");
    await open(page, "/staff/plugins");
    await page.getByText("Update available").waitFor();
    await inspect(page, "plugin-outdated");
    await page.getByRole("button", { name: "Update" }).click();
    await dialog.getByText("Read all orders, including contact details, ticket codes").waitFor();
    await Promise.all([page.waitForEvent("load"), dialog.getByRole("button", { name: "Update" }).click()]);
    assert.equal(await page.getByLabel("Message").inputValue(), "call us");
    assert.equal(await page.getByText("Update available").count(), 0);
};
