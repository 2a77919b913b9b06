/* Lists a booking's invoices and credit notes on its page. */

/** @type {Record<string, Record<string, string>>} */
const words = {
    en: {
        "title": "Invoices",
    },
    // Usher adds the translations of plugins/invoices/page here.
};

/** @param {any} kit */
export default async function ({ element, h, request, language, order, dueLater }) {
    if (!order.mine) return;
    const url = (/** @type {string} */ file) => new URL(`../mine/${file}`, import.meta.url).href;
    /** @type {{ id: string, title: string, xml: boolean, due_text?: string }[]} */
    const documents = await request("GET", `/shop/my-invoices?${new URLSearchParams({ order: order.order, language })}`);
    for (const { due_text: text } of documents) if (text) dueLater(text);
    const rows = documents.map(({ id, title, xml }) => h("li", { class: "apart" }, h("a", { href: url(`${id}.html`) }, title),
        h("span", { class: "line" }, (xml ? ["PDF", "XML"] : ["PDF"]).map((format) =>
            h("a", { class: "button", href: url(`${id}.${format.toLowerCase()}`), "aria-label": `${format}: ${title}` },
                format)))));
    if (rows.length === 0) return;
    element.append(h("section", { class: "card stack" }, h("h2", null, words[language]?.title ?? words.en.title),
        h("ul", { class: "stack" }, rows)));
}
