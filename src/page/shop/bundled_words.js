/* The messages that are part of the shop's script, by language. The build replaces this module in each bundle
 * (src/net/page/page_bundles.cmake). The messages of any other language are imported when they are needed. */

/** @type {Record<string, import("../shared/text.js").Messages|undefined>} */
const words = {};
export default words;
