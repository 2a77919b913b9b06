/* Decides which sections of a chart without coordinates are side by side, and which are behind others. A level is a list of
 * section names from left to right, and the first level is nearest to the stage. */

/** The rows of one section. @typedef {{ name: string, seats: unknown[] }[]} Rows */

// The following patterns each match one word of a section's name, in any of the shop's languages. They recognize words
// for left, right, other positions, and floors, as well as block numbers. Words must be lowercase and without accents.
const LEFT = /^(left|links|link(e[rs]?)|gauche|izquierd[ao]|west|ouest|oeste|jardin)$/;
const RIGHT = /^(right|rechts|recht(e[rs]?)|droite?|derech[ao]|east|ost|est|este|cour)$/;
const MIDDLE = /^(cent(er|re|ral|ro)|middle|mitte|milieu|face|side|seite|cote|lateral|even|odd|(im)?pairs?|(im)?par(es)?)$/;
const LEVEL = /^(balcon[y]?|balkon|circle|gallery|galerie|galeria|rang|tier|level|floor|etage|piso|anfiteatro|mezzanine|deck)$/;
const UPSTAIRS = /^(balcony?|balkon|gallery|galerie|galeria|empore|rang|anfiteatro|mezzanine)$/;
const BLOCK_NUMBER = /^(\d+|[a-z]|[ivx]+)$/;

const LEVEL_SEATS_MAX = 80; // No section is added to a level that is already at least this many seats wide.

/** Splits a name into lowercase words and numbers, without accents. @param {string} name @returns {string[]} */
const wordsOf = (name) => name.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase().match(/\p{L}+|\d+/gu) ?? [];

/** Parses a section's name. `side` is -1 for left, 1 for right, and otherwise 0. `stem` is the name without position
 * words and block numbers, so adjacent sections usually have the same stem. For example, "Block 2 left" has the stem
 * "block". "Balcony 2" keeps its number, because it lies behind "Balcony 1" and not beside it.
 * @param {string} name */
function parseName(name) {
    const words = wordsOf(name);
    const rest = words.filter((word) => !LEFT.test(word) && !RIGHT.test(word) && !MIDDLE.test(word));
    // In a name such as "Balcony 2", the number identifies a floor and not a block, so it must be kept.
    const keepsNumber = rest.some((word) => LEVEL.test(word));
    const isRight = words.some((word) => RIGHT.test(word)), isLeft = words.some((word) => LEFT.test(word));
    return { side: Number(isRight) - Number(isLeft),
        stem: rest.filter((word) => keepsNumber || !BLOCK_NUMBER.test(word)).join(" ") };
}

/** Returns whether two sections have mostly the same row names: more than half of the smaller section's names must also
 * occur in the other section.
 * @param {Rows} a @param {Rows} b */
function shareRows(a, b) {
    const names = new Set(a.map((row) => row.name));
    return b.filter((row) => names.has(row.name)).length * 2 > Math.min(a.length, b.length);
}

/** Guesses which sections lie side by side, from their names and rows. Returns a list of levels, each with its section names from
 * left to right. A section joins the previous section's level if their names are related, the level is not too wide
 * yet, and their row names mostly match. Otherwise the section starts a new level.
 * @param {Map<string, Rows>} sections */
function guessLevels(sections) {
    /** @type {{ name: string, rows: Rows, side: number, stem: string }[][]} */
    const levels = [];
    for (const [name, rows] of sections) {
        const section = { name, rows, ...parseName(name) }, level = levels.at(-1) ?? [];
        // Names are related if they differ only in position words or block numbers, like "Stalls left" and "Stalls
        // right". `stem` is the name without those parts.
        const sharesStem = level.some((one) => one.stem === section.stem);
        // A section named simply "Right" belongs beside the previous section, and "Left" belongs beside the next one.
        // `side` is -1 for left, 1 for right, and otherwise 0.
        const isPlainRight = !section.stem && section.side > 0;
        const followsPlainLeft = level.every((one) => !one.stem && one.side < 0);
        const isRelated = sharesStem || isPlainRight || followsPlainLeft;
        const width = level.reduce((sum, one) => sum + one.rows[0].seats.length, 0);
        if (level[0] && isRelated && width < LEVEL_SEATS_MAX && shareRows(level[0].rows, rows)) level.push(section);
        else levels.push([section]);
    }
    return levels.map((level) => level.sort((a, b) => a.side - b.side).map((one) => one.name));
}

/** Returns the sections grouped into levels, each a list of sections that lie side by side. `chosen` is the arrangement
 * that staff have saved. That arrangement is used if it lists all these sections. Otherwise the arrangement is
 * guessed. A standing area that it does not list comes last if its name suggests a gallery, and is otherwise left out.
 * @param {Map<string, Rows>} sections The rows of each section, in chart order. @param {string[][]} [chosen]
 * @param {string[]} [areas] The names of the standing areas. In a level, a name that a section has too means the section. */
export function levelsOf(sections, chosen = [], areas = []) {
    const levels = [...sections.keys()].every((name) => chosen.flat().includes(name))
        ? chosen.map((level) => level.filter((name) => sections.has(name) || areas.includes(name))) : guessLevels(sections);
    const upstairs = areas.filter((name) => !levels.flat().includes(name) && wordsOf(name).some((word) => UPSTAIRS.test(word)));
    return [...levels, upstairs].filter((level) => level.length > 0);
}
