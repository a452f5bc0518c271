// Converts formatted text from the clipboard to Markdown.
const FORMATTING = "h1, h2, h3, h4, h5, h6, b, strong, i, em, s, del, a[href], li, blockquote, table, code";

/**
 * Google Docs wraps everything in a `b` element, and marks emphasis with styles.
 * @param {Document} page
 */
function normalizeGoogleDocs(page) {
  const wrapper = page.querySelector("b[id^=docs-internal-guid]");
  if (!wrapper) return;
  for (const [tag, style] of [
    ["b", "font-weight:700"],
    ["i", "font-style:italic"],
  ])
    for (const span of wrapper.querySelectorAll(`span[style*="${style}"]`)) {
      const emphasis = page.createElement(tag);
      span.replaceWith(emphasis);
      emphasis.append(span);
    }
  wrapper.replaceWith(...wrapper.childNodes);
}

/**
 * Returns an empty text if there is no formatting to keep, or the node does not answer.
 * @param {string} html
 */
export async function toMarkdown(html) {
  const page = new DOMParser().parseFromString(html, "text/html");
  normalizeGoogleDocs(page);
  if (!page.querySelector(FORMATTING)) return "";
  const response = await fetch("/articles/paste", { method: "POST", headers: { "X-Part": "1" }, body: page.body.innerHTML }).catch(
    () => null,
  );
  return response?.ok ? response.text() : "";
}
