"""The roster of a group of version 0.5, as a function of its operations (16.8)."""

from collections.abc import Iterator
from typing import NamedTuple

from encryption import account_bytes, unbase64
from items import Json

MAX_MEMBERS, MAX_USES = 50, 1000
LAST_TERM = 99

Decision = tuple[tuple[int, bool], Json]


def of_type(operations: list[Json], kind: str) -> list[Json]:
    return [one for one in operations if one["type"] == kind]


class Term(NamedTuple):
    """A term that has ended."""

    owner: str
    handovers: list[Json]


class Authority:
    """Who may change a group in the term after those in `ended` (16.8, steps 1 to 4)."""

    def __init__(self, owner: str, ended: list[Term], operations: list[Json]) -> None:
        self.owner, self.ended = owner, ended
        handovers = [(term.owner, one) for term in ended for one in term.handovers]
        carried = {(who, key) for who, one in handovers for key in one["keep"]}
        counting = [
            one
            for one in operations
            if one["author"] == owner or (one["author"], one["id"]) in carried
        ]
        self.handed_over = {one["id"]: who for who, one in handovers}
        self.appointed = {one["id"]: one["account"] for one in of_type(counting, "appoint")}
        self.appointed |= self.handed_over
        # The operations that still count, for each dismissed appointment.
        self.kept: dict[str, set[str]] = {}
        for one in of_type(counting, "dismiss"):
            self.kept.setdefault(one["appointment"], set()).update(one["keep"])
        self.admins = {owner} | {who for key, who in self.appointed.items() if key not in self.kept}

    def covers(self, appointment: str, operation: Json) -> bool:
        """Whether the appointment is not dismissed, or a dismissal keeps the operation."""
        return appointment not in self.kept or operation["id"] in self.kept[appointment]

    def authorizes(self, operation: Json) -> bool:
        author, under = operation["author"], operation["under"]
        if self.ended and not self.covers(under, operation):
            return False
        return author == self.owner or any(
            self.appointed.get(key) == author and self.covers(key, operation)
            for key in (under, *self.handed_over)
        )

    def pairs(self, operation: Json) -> Iterator[tuple[str, tuple[int, bool]]]:
        """The `(round, removed)` that an operation gives each account."""
        if operation["type"] == "add" and self.authorizes(operation):
            for account, round_ in operation["members"].items():
                yield account, (round_, False)
        elif operation["type"] == "remove":
            author, account = operation["author"], operation["account"]
            outranks = author == self.owner or account not in self.admins
            if author == account or (outranks and self.authorizes(operation)):
                yield account, (operation["round"], True)
        elif operation["type"] == "retire":
            yield operation["account"], (operation["round"], True)

    def was_admin(self, operation: Json) -> bool:
        """Whether an operation is by the owner or under any appointment, even a dismissed one."""
        under = (operation["under"], *self.handed_over)
        return operation["author"] in (self.owner, *map(self.appointed.get, under))

    def rank(self, account: str, members: list[Json]) -> tuple[bool, tuple[bool, int], bytes]:
        own = (one for one in members if one["account"] == account)
        since = next(((one["link"] is not None, one["date"]) for one in own), (True, 2**64 - 1))
        return account not in self.admins, since, account_bytes(account)


class Links:
    """The open links with their users, and the banned accounts (16.8, "Links and passes", steps 1 to 3)."""

    def __init__(self, operations: list[Json], authority: Authority) -> None:
        authorized = list(filter(authority.authorizes, operations))
        revoked = {one["link"] for one in of_type(operations, "revoke") if authority.was_admin(one)}
        self.terms = {
            one["key"]: one
            for one in reversed(of_type(authorized, "link"))
            if one["key"] not in revoked
        }
        self.users: dict[str, set[str]] = {key: set() for key in self.terms}
        additions = of_type(authorized, "add")
        for one in additions:
            self.users.get(one.get("link", ""), set()).update(one["members"])
        self.banned = {one["account"] for one in of_type(operations, "retire")}
        for one in of_type(operations, "remove"):
            account = one["account"]
            is_expulsion = one["author"] != account and any(authority.pairs(one))
            if is_expulsion and all(
                add["members"].get(account, 0) <= one["round"] for add in additions
            ):
                self.banned.add(account)

    def use(self, key: str, account: str) -> bool:
        """Makes an account a user of a link, if that is open and admits it (step 4)."""
        if key not in self.terms:
            return False
        terms, users = self.terms[key], self.users[key]
        if not terms.get("approve") and len(users) < terms.get("uses", MAX_USES):
            users.add(account)
        return account in users


def members_of(
    create: Json, operations: list[Json], authority: Authority, links: Links
) -> list[Json]:
    """The members, sorted by account (16.8, steps 4 to 7). Adds the passes to `links`."""
    decided: dict[str, Decision] = {create["author"]: ((0, False), create)}

    def decide(account: str, state: tuple[int, bool], operation: Json) -> None:
        if account not in decided or state > decided[account][0]:
            decided[account] = state, operation

    for operation in operations:
        for account, state in authority.pairs(operation):
            decide(account, state, operation)
    for one in of_type(operations, "join"):
        account = one["author"]
        if "pass" in one and links.use(one["pass"]["link"], account):
            is_member = account in decided and not decided[account][0][1]
            if not is_member and account not in links.banned:
                decide(account, (one["round"], False), one)
    joins = {(one["author"], one["round"]) for one in of_type(operations, "join")}
    members: list[Json] = [
        {
            "account": account,
            "admin": account in authority.admins,
            "date": operation["date"],
            "joined": operation is create or (account, round_) in joins,
            "link": operation.get("pass", {}).get("link"),
            "round": round_,
        }
        for account, ((round_, removed), operation) in decided.items()
        if not removed
    ]
    ranked = sorted(members, key=lambda one: authority.rank(one["account"], members))
    return sorted(ranked[:MAX_MEMBERS], key=lambda one: account_bytes(one["account"]))


def handovers_of(create: Json, operations: list[Json], authority: Authority) -> list[Json]:
    """The operations that end the term of `authority` (16.8, "Terms")."""
    owner = authority.owner
    in_term = [one for one in operations if one.get("term") == len(authority.ended)]
    if transfers := [one for one in of_type(in_term, "transfer") if one["author"] == owner]:
        return transfers
    own = [one for one in operations if one["author"] == owner]
    exits = of_type(operations, "retire") + of_type(own, "remove")
    claims = of_type(in_term, "claim")
    if not claims or all(one["account"] != owner for one in exits):
        return []
    no_removals = [one for one in operations if one["type"] not in ("remove", "retire")]
    members = members_of(create, no_removals, authority, Links(no_removals, authority))
    winner = min((one["author"] for one in claims), key=lambda who: authority.rank(who, members))
    return [one for one in claims if one["author"] == winner]


def last_authority(create: Json, operations: list[Json]) -> Authority:
    """Follows the handovers from term 0 to the last term."""
    authority = Authority(create["author"], [], operations)
    for _ in range(LAST_TERM):
        handovers = handovers_of(create, operations, authority)
        if not handovers:
            break
        first = handovers[0]
        owner = first["account"] if first["type"] == "transfer" else first["author"]
        ended = [*authority.ended, Term(authority.owner, handovers)]
        authority = Authority(owner, ended, operations)
    return authority


def roster_of(operations: list[Json]) -> Json:
    """The state that a set of operations gives."""
    operations = sorted(operations, key=lambda one: (one["date"], unbase64(one["id"])))
    creations = of_type(operations, "create")
    if not creations:
        nothing: Json = dict.fromkeys(("owner", "name", "description"))
        return nothing | {"members": [], "links": {}, "banned": []}
    authority = last_authority(creations[0], operations)

    def setting(kind: str, key: str) -> object:
        values = [one[key] for one in of_type(operations, kind) if authority.authorizes(one)]
        return values[-1] if values else None

    links = Links(operations, authority)
    return {
        "owner": authority.owner,
        "name": setting("name", "name"),
        "description": setting("description", "text"),
        "members": members_of(creations[0], operations, authority, links),
        "links": {key: sorted(users, key=account_bytes) for key, users in links.users.items()},
        "banned": sorted(links.banned, key=account_bytes),
    }
