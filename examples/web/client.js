// Signs in through OAuth at the Mastodon API's address, then reads and posts with OurSpace's own API.
const [signIn, composer] = document.forms;
const query = new URLSearchParams(location.search);
const redirect_uri = location.origin + location.pathname;
let token = "";

/** @param {string} html */
const text = (html) => new DOMParser().parseFromString(html, "text/html").body.textContent;

/**
 * @param {string} url
 * @param {object} [body]
 */
async function call(url, body) {
  const headers = { Authorization: `Bearer ${token}`, "Content-Type": "application/json" };
  const response = await fetch(url, { headers, method: body ? "POST" : "GET", body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

signIn.addEventListener("submit", async (event) => {
  event.preventDefault();
  const [server, scope, state] = [signIn.server.value, "read write", crypto.randomUUID()];
  const { client_id, client_secret } = await call(`${server}/api/v1/apps`, {
    client_name: document.title,
    redirect_uris: redirect_uri,
    scopes: scope,
  });
  sessionStorage.setItem(state, JSON.stringify({ server, client_id, client_secret }));
  location.assign(`${server}/oauth/authorize?${new URLSearchParams({ response_type: "code", client_id, redirect_uri, scope, state })}`);
});

const app = JSON.parse(sessionStorage.getItem(query.get("state") ?? "") ?? "null");
if (app && query.has("code")) {
  const grant = await call(`${app.server}/oauth/token`, {
    ...app,
    grant_type: "authorization_code",
    code: query.get("code"),
    redirect_uri,
  });
  [token, signIn.hidden, composer.hidden] = [grant.access_token, true, false];
  history.replaceState(null, "", redirect_uri);

  const refresh = async () => {
    /** @type {{items: {author: {display_name: string}, content_html: string}[]}} */
    const { items } = await call(`${grant.ourspace_api}/timeline`);
    const rows = items.map((item) =>
      Object.assign(document.createElement("li"), { textContent: `${item.author.display_name}: ${text(item.content_html)}` }),
    );
    document.querySelector("ul")?.replaceChildren(...rows);
  };
  composer.addEventListener("submit", async (event) => {
    event.preventDefault();
    await call(`${grant.ourspace_api}/items`, { text: composer.text.value });
    composer.reset();
    await refresh();
  });
  await refresh();
}

export {};
