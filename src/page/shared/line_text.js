/* Names the lines of an order's bill that are not tickets. */
import { translate } from "./text.js";

/** The texts that the server uses as tokens. Any other text is the venue's own. */
const TOKENS = ["adjustment", "retained"];

/** Returns the label of a fee, discount, tax or item, such as "Booking fee" or "2 × Programme".
 * @param {{ text?: string, item?: string, count?: number }} line */
export function lineText({ text = "", item, count }) {
    if (item) return `${count} × ${text}`;
    return TOKENS.includes(text) ? translate(`line-${text}`) : text;
}
