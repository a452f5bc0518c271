//! The handle of each feature. Its methods are in the module of `api` with the same topic.

use super::Node;

macro_rules! handles {
    ($($(#[$doc:meta])* $method:ident: $name:ident,)*) => {
        $(
            $(#[$doc])*
            #[derive(Clone, Copy, Debug)]
            pub struct $name<'n>(pub(crate) &'n Node);
        )*

        impl Node {$(
            $(#[$doc])*
            #[must_use]
            pub fn $method(&self) -> $name<'_> {
                $name(self)
            }
        )*}
    };
}

handles! {
    /// Browser logins, phone access and the account password.
    access: Access,
    /// The address book, and finding people by it.
    address_book: AddressBook,
    /// Alerts on the user's phone.
    alerts: Alerts,
    /// Apps that sign in with OAuth, and the Mastodon API.
    apps: Apps,
    /// Articles and their drafts.
    articles: Articles,
    /// Voice and video calls.
    calls: Calls,
    /// Group chats. Their messages are those of [`Messages`].
    chats: Chats,
    /// Founds, moderates and leaves communities.
    communities: Communities,
    /// Custom timelines and lists.
    custom_feeds: CustomFeeds,
    /// The account's devices.
    devices: Devices,
    /// The directories of the user's mirrors.
    directory: Directory,
    /// Friends and audiences.
    friends: Friends,
    /// Asks this device's sources before something is encrypted, or someone is shut out.
    gate: Gate,
    /// What waits to be sent.
    held: HeldItems,
    /// The mirrors that this device uses.
    hosts: Hosts,
    /// Makes and accepts invitations.
    invitations: Invitations,
    /// Conversations with people and groups.
    messages: Messages,
    /// On a mirror: its users, and their requests.
    mirror: Mirror,
    /// Mutes, blocks and block lists.
    moderation: Moderation,
    /// The lookups of names.
    names: Names,
    /// The connected Nostr account.
    nostr: NostrAccount,
    /// The numeric IDs that Mastodon apps need.
    numeric_ids: NumericIds,
    /// Accounts on Bluesky, Mastodon and Nostr.
    connections: OtherNetworks,
    /// The user's feed, as their other devices have changed it.
    own_feed: OwnFeed,
    /// The steps of a payment that wait for a chain.
    payments: Payments,
    /// The recovery and successor phrases, until they are written down.
    phrases: PendingPhrases,
    /// Links a phone to this account.
    phone_link: PhoneLink,
    /// Saves the phrases one at a time.
    phrase_steps: PhraseSteps,
    /// Moves, guardians, the vault, automatic backups and repairs.
    recovery: Recovery,
    /// The user's website.
    website: Site,
    /// API tokens.
    tokens: Tokens,
}
