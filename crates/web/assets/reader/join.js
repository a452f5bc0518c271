// Passes a short link to the installed app. A browser sends no fragment, so the link's secret stays here.
const button = /** @type {HTMLAnchorElement} */ (document.getElementById("open"));
button.href = `ourspace:${location.origin}/join${location.hash}`;
button.hidden = false;

export {};
