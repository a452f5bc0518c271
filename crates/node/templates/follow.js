// Passes the link in the URL's fragment to the app. A browser sends no fragment, so an invitation's secret stays here.
const button = /** @type {HTMLAnchorElement} */ (document.getElementById("open"));
const account = button.href;

function update() {
  const link = location.hash.slice(1);
  // A stranger's link must not appear under this name.
  button.href = link.startsWith(`${account}?`) && !link.includes("ourspace:", 1) ? link : account;
  const phone = document.getElementById("open-phone");
  // With this mirror's name, the browser app finds the guest code of an invitation.
  if (phone instanceof HTMLAnchorElement) Object.assign(phone, { search: `mirror=${location.host}`, hash: button.href });
  const isInvitation = button.href.startsWith(`${account}?invite=`);
  document.getElementById("invites")?.toggleAttribute("hidden", !isInvitation);
  document.getElementById("subscribe")?.toggleAttribute("hidden", isInvitation);
}
addEventListener("hashchange", update);
update();

export {};
