/* Checks the translations of the pages: `node spec/page/support/check_words.mjs FOLDER`. It prints one line for each key that a
 * language lacks, each message whose placeholders differ from the English ones, and each unknown key that a staff module uses. */
import { readFileSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";

const LANGUAGES = ["de", "fr", "es"];
const root = process.argv[2];
const files = readdirSync(root, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".js")).sort();

/** Returns the messages of a file, which are empty if it does not exist. @param {string} name */
async function messagesOf(name) {
    if (!files.includes(name)) return {};
    return (await import(`data:text/javascript,${encodeURIComponent(readFileSync(join(root, name), "utf8"))}`)).default;
}

/** Returns the sorted placeholders of a message, from all of its plural forms. @param {string|Record<string, string>} text */
const placeholders = (text) => [...new Set(JSON.stringify(text).match(/\{\w+\}/g))].sort().join(" ");

/** Compares each language in a folder with English. @param {string} folder */
async function checkFolder(folder) {
    const english = await messagesOf(join(folder, "en.js"));
    for (const language of LANGUAGES) {
        const name = join(folder, `${language}.js`), messages = await messagesOf(name);
        for (const key of new Set([...Object.keys(english), ...Object.keys(messages)])) {
            const text = messages[key];
            if (!(key in english)) console.log(`${name}: "${key}" is not in English`);
            else if (!(typeof text === "object" ? text.other : text)) console.log(`${name}: "${key}" is missing`);
            else if (placeholders(text) !== placeholders(english[key])) console.log(`${name}: "${key}" has other placeholders`);
        }
    }
}

/** Checks the literal keys that a staff module passes to the function from useWords(). @param {string} name */
async function checkModule(name) {
    const source = readFileSync(join(root, name), "utf8");
    for (const [, translate, area] of source.matchAll(/const (\w+) = useWords\("([\w-]+)"\)/g)) {
        const known = { ...await messagesOf("staff/words/common/en.js"), ...await messagesOf(`staff/words/${area}/en.js`) };
        for (const [, key] of source.matchAll(new RegExp(`\\b${translate}\\("([\\w.-]+)"[,)]`, "g"))) {
            if (!(key in known)) console.log(`${name}: "${key}" is unknown`);
        }
    }
}

for (const folder of new Set(files.filter((name) => /(^|\/)words\//.test(name)).map(dirname))) await checkFolder(folder);
for (const name of files) await checkModule(name);
