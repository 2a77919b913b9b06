/* Decides which sections of a chart without coordinates are side by side, and which are behind others. A level is a list of
 * section names from left to right, and the first level is nearest to the stage. */

/** The rows of one section. @typedef {{ name: string, seats: unknown[] }[]} Rows */

// The words that section names commonly contain, in the shop's languages and without accents.
const LEFT = /^(left|links|link(e[rs]?)|gauche|izquierd[ao]|west|ouest|oeste|jardin)$/;
const RIGHT = /^(right|rechts|recht(e[rs]?)|droite?|derech[ao]|east|ost|est|este|cour)$/;
const MIDDLE = /^(cent(er|re|ral|ro)|middle|mitte|milieu|face|side|seite|cote|lateral|even|odd|(im)?pairs?|(im)?par(es)?)$/;
const LEVEL = /^(balcon[y]?|balkon|circle|gallery|galerie|galeria|rang|tier|level|floor|etage|piso|anfiteatro|mezzanine|deck)$/;
const BLOCK_NUMBER = /^(\d+|[a-z]|[ivx]+)$/;

const LEVEL_SEATS_MAX = 80; // The greatest total width, in seats, of sections that are placed side by side.

/** Splits a section's name into its `side` (-1 for left, 1 for right) and its `stem`, which is the part that
 * neighboring sections have in common. "Block 2" has the stem "block", but "Balcony 2" keeps its number, because it
 * lies behind "Balcony 1" and not beside it.
 * @param {string} name */
function parseName(name) {
    // Split the name into lowercase words and numbers, without accents.
    const words = name.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase().match(/\p{L}+|\d+/gu) ?? [];
    const rest = words.filter((word) => !LEFT.test(word) && !RIGHT.test(word) && !MIDDLE.test(word));
    // True for a name such as "Balcony 2", whose number therefore stays in the stem.
    const namesLevel = rest.some((word) => LEVEL.test(word));
    return { side: Number(words.some((word) => RIGHT.test(word))) - Number(words.some((word) => LEFT.test(word))),
        stem: rest.filter((word) => namesLevel || !BLOCK_NUMBER.test(word)).join(" ") };
}

/** Returns whether two sections have mostly the same row names: more than half of the smaller section's names must also
 * occur in the other section.
 * @param {Rows} a @param {Rows} b */
function shareRows(a, b) {
    const names = new Set(a.map((row) => row.name));
    return b.filter((row) => names.has(row.name)).length * 2 > Math.min(a.length, b.length);
}

/** Guesses which sections lie side by side, from their names and rows. Returns a list of levels, each with its section names from
 * left to right.
 * @param {Map<string, Rows>} sections */
function guessLevels(sections) {
    /** @type {{ name: string, rows: Rows, side: number, stem: string }[][]} */
    const levels = [];
    for (const [name, rows] of sections) {
        const section = { name, rows, ...parseName(name) }, level = levels.at(-1) ?? [];
        // `stem` is the name without words such as "left". `side` is negative for left and positive for right.
        const sharesStem = level.some((one) => one.stem === section.stem); // As in "Stalls left" and "Stalls right".
        const isNamedJustRight = !section.stem && section.side > 0;
        const followsJustLeft = level.every((one) => !one.stem && one.side < 0);
        const isRelated = sharesStem || isNamedJustRight || followsJustLeft;
        const width = level.reduce((sum, one) => sum + one.rows[0].seats.length, 0);
        if (level[0] && isRelated && width < LEVEL_SEATS_MAX && shareRows(level[0].rows, rows)) level.push(section);
        else levels.push([section]);
    }
    return levels.map((level) => level.sort((a, b) => a.side - b.side).map((one) => one.name));
}

/** Returns the sections grouped into levels, each a list of sections that lie side by side. `chosen` is the arrangement
 * that staff have saved. That arrangement is used if it lists exactly these sections. Otherwise the arrangement is
 * guessed.
 * @param {Map<string, Rows>} sections The rows of each section, in chart order. @param {string[][]} [chosen] */
export function levelsOf(sections, chosen = []) {
    const names = chosen.flat();
    return names.length === sections.size && names.every((name) => sections.has(name)) ? chosen : guessLevels(sections);
}
