// The texts of the shell, which shows them before the node and its translations have loaded.

/**
 * By language and key. `cargo xtask webapp` fills it from `locales`.
 * @type {Record<string, Record<string, string>>}
 */
const TEXTS = {};

export const language = navigator.languages.map((tag) => tag.split("-")[0]).find((tag) => tag in TEXTS) ?? "en";

/** @param {string} key */
export const text = (key, value = "") => TEXTS[language][key].replace("{ $x }", () => `\u2068${value}\u2069`);
