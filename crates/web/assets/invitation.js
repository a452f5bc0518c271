// Someone who comes by a friend's invitation writes for friends, until they choose another audience.

document.addEventListener("submit", ({ target }) => {
  if (!(target instanceof Element && target.matches("[data-befriends]"))) return;
  if (localStorage.getItem("audience") || localStorage.getItem("posted-publicly")) return;
  localStorage.setItem("audience", "friends");
});

export {};
