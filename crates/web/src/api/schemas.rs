//! The names of the API's schemas, and the types that they are generated from.

use ourspace_node::{
    account::{access, apps, devices},
    api,
    blog::{articles, website},
    foreign,
    home::{autostart, health},
    hosting, messages,
    payments::{self, chains, names, warning},
    people::{contacts, feeds, friends, preview, starter_pack},
    publishing::site,
    reading::view,
    recovery::{backup, guardians, moves, repair},
    sync::{addresses, connectivity, discovery, gittorrent, mirror, tor},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
};

use crate::{
    responses,
    schema::{Catalog, Entry},
    schemas,
};

/// Responses that the CLI prints too. Each has a file in `spec/schemas`.
const SHARED: &[Entry] = schemas! {
    /// Output of `ourspace contacts list --json`. The address book, in the order of names.
    "address-book" as AddressBook: Vec<contacts::ContactView>;
    /// Where a feed can be read, ordered by transport.
    "addresses" as Addresses: Vec<addresses::FeedAddress>;
    /// Output of `ourspace apps --json`: the state of the Mastodon API.
    "apps" as MastodonApi: apps::ServerView;
    /// An unpublished article, or unpublished changes to one.
    "article-draft" as ArticleDraft: articles::ArticleDraft;
    /// An image, audio or video file attached to an item, or a profile image.
    "attachment" as Attachment: view::AttachmentView;
    /// Output of `ourspace audience --json`. The audience of all friends, then your groups.
    "audience" as Audience: Vec<friends::AudienceView>;
    /// Output of `ourspace backups --json`. The state of backups.
    "backups" as Backups: backup::BackupSchedule;
    /// Output of `ourspace balance --json`. Your balances.
    "balance" as Balance: payments::Wallet;
    /// Output of `ourspace message call --json`. The state of calls.
    "call" as Call: responses::CurrentCall;
    /// Output of `ourspace chain --json`. Your networks. The first is the default.
    "chain" as Chain: Vec<chains::ChainView>;
    /// Output of `ourspace chat create --json` and the other changes. A group chat.
    "chat" as Chat: messages::ChatView;
    /// Output of `ourspace chat list --json`. Groups and invitations, by name.
    "chat-list" as ChatList: Vec<messages::ChatView>;
    /// Output of `ourspace connect`, `connections` and `disconnect` with --json. Your accounts on
    /// other networks.
    "connections" as Connections: foreign::Connections, super::connections::Authorizing;
    /// Output of `ourspace post --preview --json`. What each other network would get of a post.
    "post-preview" as PostPreview: Vec<foreign::CopyPreview>;
    /// How the node is reachable, which third parties it contacts and which accounts it is
    /// searching for. `ourspace doctor` explains the same data in plain text.
    "connectivity" as Connectivity: connectivity::Connectivity;
    /// Output of `ourspace contacts import --json`. The result of an import.
    "contact-import" as ContactImport: contacts::ImportReport;
    /// Output of `ourspace contacts find --json`. Accounts that claim to be contacts. Nothing
    /// proves a claim.
    "contact-matches" as ContactMatches: Vec<contacts::ContactMatch>;
    /// Output of `ourspace contacts --json`. The state of contact discovery.
    "contact-status" as ContactStatus: contacts::ContactStatus;
    /// One of your items on another network.
    "copy" as CrossPost: foreign::CopyView;
    /// ourspace device list --json. Devices with a known authorization, most recently authorized
    /// first.
    "device-list" as DeviceList: Vec<devices::DeviceView>;
    /// ourspace drafts. The drafts, the last one saved first.
    "drafts" as Drafts: Vec<articles::ArticleDraft>;
    /// Output of `ourspace community show --json`, and of the commands that change one.
    "community" as Community: ourspace_node::communities::CommunityView;
    /// Output of `ourspace community list --json`.
    "community-list" as CommunityList: Vec<ourspace_node::communities::CommunityView>;
    /// Output of `ourspace community members --json`. Moderators come first.
    "community-members" as CommunityMembers: Vec<ourspace_node::communities::CommunityMember>;
    /// Output of `ourspace community report --json`.
    "community-report" as Reported: responses::Reported;
    /// Output of `ourspace event guests --json`. Who has answered one of your events.
    "event-guests" as EventGuests: Vec<api::Guest>;
    /// Output of `ourspace event ics --json`.
    "event-ics" as CalendarFile: responses::CalendarFile;
    /// Output of `ourspace event list --json`. The upcoming events, soonest first.
    "event-list" as EventList: Vec<api::PostDetails>;
    /// Output of `ourspace export --show --json` and `--stop`. The folder that the node keeps up to
    /// date.
    "export-folder" as ExportFolder: responses::ExportFolder;
    /// A custom feed, as from `ourspace feed set --json`. It has no rule if a script supplies its
    /// posts.
    "feed" as Feed: feeds::Feed;
    /// Which posts a feed has. A post has to meet every condition that is set.
    "feed-rule" as FeedRule: feeds::Rule;
    /// Output of `ourspace feed list --json`.
    "feeds" as Feeds: Vec<feeds::Feed>;
    /// A file that a feed stores unmodified.
    "file" as MediaFile: view::FileView;
    /// What a running node has tried to find an account that has no connected mirror.
    "follow-search" as FollowSearch: discovery::Search;
    /// Output of `ourspace follows --json`. The accounts and web feeds you follow.
    "follows" as Follows: responses::Follows;
    /// Output of `ourspace friend add --json`. A friend, or a friend request.
    "friend" as Friend: friends::FriendView;
    /// Output of `ourspace friend list --json`, and of `friend remove` and `friend confirm`.
    /// Incoming requests, sent requests and friends.
    "friend-list" as FriendList: Vec<friends::FriendView>;
    /// Output of `ourspace friend stats --json`. Counts of encrypted data that was not used.
    "friend-stats" as FriendStats: friends::FriendStats;
    /// Output of `ourspace friend unreadable --json`. Your encrypted posts, replies and likes that
    /// this device cannot read, newest first.
    "friend-unreadable" as FriendUnreadable: Vec<friends::UnreadablePost>;
    /// Output of `ourspace gittorrent --json`. GitTorrent's status.
    "gittorrent" as Gittorrent: gittorrent::GitTorrentView;
    /// Output of `ourspace guardians --json`. Your guardians, and the friends whom you guard.
    "guardians" as Guardians: guardians::Guardians;
    /// Output of `ourspace guardians release --json`. The release of a friend's share.
    "guardians-release" as GuardiansRelease: guardians::Release;
    /// Response of `GET /health`. The node's background services.
    "health" as Health: Vec<health::ServiceHealth>;
    /// Output of `ourspace host --json`. The mirrors that this device uses or, on a mirror, its
    /// users.
    "host" as Hosting: hosting::HostingView;
    /// Output of `ourspace device link --json`. The state of linking a phone.
    "device-link" as DeviceLink: api::PhoneLinkView;
    /// Output of `ourspace host pair --json`. A new pairing code.
    "host-pair" as HostPair: hosting::HostPairing;
    /// Output of `ourspace host turn --json`. A mirror's TURN server.
    "host-turn" as HostTurn: hosting::TurnView;
    /// ourspace import --json. What an import did; with --dry-run, what it would do.
    "import" as ImportReport: api::ReviewedImport;
    /// Output of `ourspace invite --json`. The invite link that others use to follow this account.
    "invite" as Invite: responses::Invitation<'_>;
    /// Output of `ourspace invite create --json`. A new invitation.
    "invite-create" as NewInvitation: api::NewInvitation;
    /// Output of `ourspace invite list --json`. The open links, oldest first.
    "invite-list" as OpenLinks: Vec<api::OpenLink>;
    /// Output of `ourspace invite revoke --json`.
    "invite-revoke" as RevokedLinks: responses::Revoked;
    /// Output of `ourspace host users --json`. A mirror, for its operator.
    "host-users" as HostUsers: OperatedMirror;
    /// Output of `ourspace host operator --json`. The link for becoming a mirror's operator.
    "host-operator" as OperatorLink: hosting::OperatorLink;
    /// Output of `ourspace people --listed --json`. The users whom your mirrors list, by name.
    "people-directory" as Directory: Vec<ourspace_protocol::host::call::ListedUser>;
    /// Output of `ourspace chat follow --json`. The members who are now followed.
    "chat-follow" as MembersFollowed: responses::PackFollowed<'_>;
    /// Output of `ourspace invite accept --json` and `invite show`. A received invitation.
    "invitation" as Invitation: api::InvitationView;
    /// A post, reply, repost, quote, like or vote.
    "item" as Item: api::PostDetails, view::ItemView, super::write::Published;
    /// Output of `ourspace gittorrent magnet --json`. Magnet links: one for a feed, or one for each
    /// attachment of a post.
    "magnets" as Magnets: Vec<gittorrent::Magnet>;
    /// Output of `ourspace message send --json`. A direct or group message.
    "message" as Message: messages::MessageView;
    /// Output of `ourspace message add --json`, `remove` and `delete`. A contact, and the state of
    /// its conversation.
    "message-contact" as MessageContact: messages::ContactView;
    /// Output of `ourspace message contacts --json`. Contacts, requests and earlier conversations,
    /// the latest first.
    "message-contacts" as MessageContacts: Vec<messages::ContactView>;
    /// Output of `ourspace message events --json`. A conversation's deletions, timers and changes of
    /// members, oldest first.
    "message-events" as MessageEvents: Vec<api::ConversationEvent>;
    /// Output of `ourspace message list --json` and `message search --json`. Direct messages.
    "message-list" as MessageList: Vec<messages::MessageView>;
    /// Output of `ourspace message status --json`. The Tox client of this device.
    "message-status" as ToxStatus: messages::ToxStatus;
    /// Output of `ourspace mirror --json`. What is mirrored for the accounts you follow.
    "storage" as Storage: mirror::MirrorsView;
    /// Output of `ourspace encryption --json`. Whether the data directory is encrypted.
    "encryption" as Encryption: ourspace_node::account::encryption::Encryption;
    /// Output of `ourspace held --json`. What waits to be sent.
    "held" as Held: api::HeldView;
    /// What a command prints, and the API answers with status 202, if its action has to wait.
    "held-item" as Waiting: api::HeldItem;
    /// The states of the account that the user has to act on, the most urgent first.
    "problems" as Problems: Vec<api::AccountProblem>;
    /// Output of `ourspace moves --json`. Accounts that have moved to a successor, newest first.
    "moves" as Moves: Vec<moves::MoveView>;
    /// Output of `ourspace moves import --json`. What was imported from your old account.
    "moves-import" as MovesImport: moves::Inherited;
    /// Output of `ourspace moves review --json`. What a thief could have added to your old account.
    "moves-review" as MovesReview: Vec<moves::Unreviewed>;
    /// Output of `ourspace name check --json`. A name, its account, and what each source says.
    /// `name claim` prints the same; `name remove` prints only `name`.
    "name" as NameCheck: names::NameCheck;
    /// Output of `ourspace notifications --json`. Your notifications, newest first.
    "notifications" as Notifications: Vec<api::NotificationDetails>;
    /// Output of `ourspace phone pair --json`. Links of which one can be used, once, to sign in a
    /// browser.
    "pairing" as Pairing: access::Pairing;
    /// Output of `ourspace pay --json`. A payment or a received tip.
    "payment" as Payment: payments::PaymentView, api::NotedPayment, super::payments::PaymentActions;
    /// Output of `ourspace payments --json`. Payments made on this device and tips received, newest
    /// first.
    "payments" as Payments: Vec<api::NotedPayment>;
    /// Output of `ourspace people --json`. Accounts to follow: mutual friends first, then popular
    /// accounts.
    "people" as People: Vec<api::SuggestedAccount>;
    /// Output of `ourspace phone --json`. Phone access, and the signed-in browsers.
    "phone" as Phone: access::PhoneView;
    /// Output of `ourspace phone alerts --json`. The state of phone alerts.
    "phone-alerts" as PhoneAlerts: hosting::AlertsView;
    /// ourspace phrases. A new account's phrases. The API never returns their words.
    "phrases" as Phrases: responses::PhraseStatus;
    /// Output of `ourspace preview --json`. The profile and newest posts of an account that need
    /// not be followed.
    "preview" as Preview: preview::PreviewView;
    /// Output of `ourspace profile --json`. The profile and public follows, after any change.
    "profile" as Profile: api::NamedProfile;
    /// ourspace reactions. The known reactions to a post, newest first.
    "reactions" as Reactions: api::Reactors;
    /// Output of `ourspace repair --json`. What a repair did.
    "repair" as Repair: repair::Repaired;
    /// Output of `ourspace service --json`. Whether the node starts at login.
    "service" as Service: autostart::ServiceView;
    /// Output of `ourspace settings --json`.
    "settings" as Settings: api::Preferences;
    /// Output of `ourspace pack show --json`. A starter pack.
    "starter-pack" as StarterPack: starter_pack::StarterPack, api::SharedPack;
    /// Output of `ourspace pack follow --json`. The result of following a starter pack.
    "starter-pack-follow" as StarterPackFollow: responses::PackFollowed<'_>;
    /// Output of `ourspace pack --json`. The newest starter packs in stored feeds.
    "starter-packs" as StarterPacks: Vec<starter_pack::StarterPack>;
    /// Output of `ourspace thread --json`. An item's thread, as far as this node knows it.
    "thread" as Thread: api::ThreadDetails;
    /// ourspace hashtags, ourspace reposts. Local choices for the timeline.
    "timeline-options" as TimelineOptions: api::TimelineOptions;
    /// An API token or an authorized app, as from `ourspace token create --json`.
    "token" as Token: api::TokenView;
    /// Output of `ourspace token list --json`.
    "tokens" as Tokens: Vec<api::TokenView>;
    /// Output of `ourspace tor --json`. The state of the built-in Tor client and of the feed's
    /// onion service.
    "tor" as Tor: tor::TorView;
    /// Output of `ourspace vault --json`. Whether your recovery phrase brings back your friends and
    /// preferences.
    "vault" as Vault: responses::Vault;
    /// A reason to look twice before following or paying an account.
    "warning" as AccountWarning: warning::Warning;
    /// ourspace website. The website's settings.
    "website" as Website: website::WebsiteSettings;
    /// ourspace website publish. A website that was written.
    "website-publish" as WebsitePublish: website::WebsiteReport;
    /// Output of `ourspace website server --json`.
    "website-server" as WebsiteServer: api::PublicServerView;
};

const RESPONSES: &[Entry] = schemas! {
    "accounts" as Accounts: Vec<Account>;
    /// A group's picture.
    "chat_picture" as ChatPicture: super::chats::Picture;
    /// An image of a draft.
    "draft_image" as DraftImage: super::drafts::Image;
    "followed" as Followed: super::write::Followed;
    "followers" as Followers: super::people::Followers;
    /// A list of accounts with its own timeline.
    "list" as PeopleList: responses::PeopleList;
    "lists" as PeopleLists: responses::PeopleLists;
    "moderation" as Moderation: super::people::Moderation;
    "muted" as Mutes: responses::Mutes<'_>;
    "network" as Network: super::personal::NetworkStatus;
    "page" as ItemPage: super::read::ItemPage<'_>;
    "problem" as Problem: super::answer::ProblemDetails;
    /// A muted account, word or thread, or a hidden post.
    "silence" as Mute: api::MuteRule;
    "suggestions" as Suggestions: super::people::Suggestions;
};

const REQUESTS: &[Entry] = schemas! {
    /// An address book.
    "address_book_file" as AddressBookFile: super::contacts::BookFile;
    /// A browser that gets alerts.
    "push_subscription" as PushSubscription: super::hosts::Subscription;
    /// Where phone alerts go.
    "alert_topic" as AlertTopic: super::hosts::Topic;
    /// Omitted fields are unchanged.
    "apps_change" as AppsChange: super::apps::AppsChange;
    /// The whole content of a draft.
    "article_content" as ArticleContent: super::drafts::Saved;
    /// The options of automatic backups.
    "backup_schedule" as BackupSchedule: super::recovery::Schedule;
    /// Changes to an item. Omitted fields are unchanged.
    "change" as ItemChange: super::write::Change;
    /// Changes to a group.
    "chat_change" as ChatChange: super::chats::Update;
    /// A change to a connected account.
    "connection_change" as ConnectionChange: super::connections::Change;
    /// The Nostr relay to skip.
    "relay_choice" as RelayChoice: super::connections::RelayChoice;
    /// The version to put back.
    "version_choice" as VersionChoice: super::connections::VersionChoice;
    /// The answer to an app.
    "consent" as Consent: apps::Consent;
    /// The identifier to search for.
    "contact_lookup" as ContactLookup: super::contacts::Lookup;
    /// Changes to a conversation.
    "conversation_change" as ConversationChange: api::ConversationChange;
    /// A decision about a new device.
    "device_approval" as DeviceDecision: super::recovery::Approval;
    /// An item to publish. Set at most one of `reply_to`, `quote`, `repost` and `like`.
    "draft" as NewItem: super::write::Draft;
    /// A schedule.
    "draft_schedule" as DraftSchedule: super::drafts::Schedule;
    /// A folder to keep up to date.
    "export_folder" as NewExportFolder: site::KeptExport;
    "feed-rule" as FeedRule: feeds::Rule;
    /// A new feed, or a change to one. Omitted fields are unchanged.
    "feed_change" as FeedChange: feeds::FeedChange;
    /// The post that shares a feed.
    "feed_share" as FeedShare: super::feeds::FeedShare;
    /// Who can find you by an identifier.
    "findable" as Findable: super::contacts::Findable;
    /// The friends to confirm.
    "friend_confirmation" as FriendConfirmation: super::friends::Confirmation;
    /// The choices for a new invitation.
    "new_invitation" as NewLink: super::invitations::NewLink;
    /// A change to a mirror's front page.
    "front_page" as FrontPageChange: hosting::FrontPageChange;
    /// The limit of a mirror's media.
    "host_limit" as HostLimit: super::club::Limit;
    /// What a visitor is admitted to.
    "host_admission" as HostAdmission: super::club::Admission;
    /// What invitations are for.
    "invitation_purpose" as InvitationPurpose: super::invitations::Purpose;
    /// The phone to authorize.
    "phone_confirmation" as PhoneConfirmation: super::phone_link::Confirmation;
    /// An invitation from someone else.
    "received_invitation" as ReceivedInvitation: super::invitations::Received;
    /// The recipient of a forwarded message.
    "forwarding" as Forwarding: super::messages::Forwarding;
    /// A post to publish later.
    "scheduled_post" as ScheduledPost: super::write::Scheduled;
    /// The account to add as a friend.
    "friend_request" as FriendRequest: super::friends::Request;
    /// The position of the GitTorrent switch.
    "gittorrent_switch" as GittorrentSwitch: super::gittorrent::Switch;
    /// A change to the members of a group.
    "group_change" as GroupChange: super::friends::GroupChange;
    /// Your guardians.
    "guardian_choice" as GuardianChoice: super::recovery::Choice;
    /// The options of a release.
    "guardian_release" as GuardianRelease: super::recovery::Release;
    /// A mirror's options.
    "host_change" as HostChange: super::hosts::Change;
    "host_direct" as HostDirect: super::hosts::Direct;
    /// How many guests a user may invite.
    "host_allowance" as HostAllowance: super::hosts::Allowance;
    /// A file to remove from a mirror.
    "host_file" as HostFile: super::hosts::Removal;
    /// A handle on a mirror.
    "host_handle" as HostHandle: super::hosts::NewHandle;
    /// A user's quota.
    "host_quota" as HostQuota: super::hosts::Quota;
    /// How to set up a TURN server.
    "turn_options" as TurnOptions: hosting::TurnOptions;
    /// What to make magnet links for.
    "magnet_request" as MagnetRequest: super::gittorrent::Wanted;
    /// A change to a message.
    "message_change" as MessageChange: super::messages::Change;
    /// A decision about a move.
    "move_decision" as MoveDecision: super::recovery::Decision;
    /// The cutoff of an import.
    "move_import" as MoveImport: super::recovery::Import;
    /// The account or web feed to follow, with follow options. Omitted fields are unchanged.
    "named" as NewFollow: super::write::Named;
    /// A group chat.
    "new_chat" as NewChat: super::chats::NewChat;
    /// An account to connect.
    "new_connection" as NewConnection: foreign::ConnectRequest;
    /// A mirror to pair with.
    "new_host" as NewHost: super::hosts::NewHost;
    /// Either `data` or `upload`.
    "new_image" as NewFile: super::write::File;
    /// A file to import.
    "new_import" as NewImport: super::import::Sent;
    /// A direct message.
    "new_message" as NewMessage: super::messages::NewMessage;
    /// A starter pack to publish.
    "new_starter_pack" as NewStarterPack: super::suggestions::NewPack;
    /// A name, and the scopes besides reading.
    "new_token" as NewToken: super::apps::NewToken;
    /// A change of encryption at rest.
    "encryption_switch" as EncryptionSwitch: super::encryption::Switch;
    /// A change of the account password.
    "password_change" as PasswordChange: super::admin::PasswordChange;
    "payment_draft" as PaymentDraft: super::payments::Draft;
    "payment_transaction" as PaymentTransaction: super::payments::Transaction;
    /// The switches of phone access. One that is absent or null stays as it is.
    "phone_switch" as PhoneSwitch: super::admin::Switch;
    /// Changes to your profile. Omitted fields are unchanged.
    "profile_change" as ProfileChange: super::personal::Change;
    /// The options of a repair.
    "repair_options" as RepairOptions: super::recovery::RepairOptions;
    /// Omitted fields are unchanged.
    "settings_change" as SettingsChange: api::PreferencesChange;
    /// A post that shares a feed.
    "shared_feed" as SharedFeed: super::feeds::SharedFeed;
    "silence" as Mute: api::MuteRule;
    /// Omitted fields are unchanged.
    "storage_change" as StorageChange: super::settings::StorageChange;
    /// The position of the Tor switch.
    "tor_switch" as TorSwitch: super::tor::Switch;
    "treatment" as ModerationChange: super::people::Treatment;
    /// The position of the vault's switch.
    "vault_switch" as VaultSwitch: super::recovery::VaultSwitch;
    /// A vote.
    "vote" as Vote: super::interact::Vote;
    /// A new event, or a change to one. Omitted fields are unchanged.
    "event_change" as EventChange: ourspace_node::publishing::events::EventChange;
    /// A new community, or a change to one. Omitted fields are unchanged.
    "community_change" as CommunityChange: ourspace_node::communities::CommunityChange;
    /// Your own choices for a community. Omitted fields are unchanged.
    "community_options" as CommunityOptions: ourspace_node::communities::CommunityOptions;
    /// A community's new picture.
    "community_picture" as CommunityPicture: super::communities::NewPicture;
    /// A report about a post.
    "community_report" as CommunityReport: super::communities::Report;
    /// An answer to an event.
    "event_answer" as EventAnswer: super::calendar::Rsvp;
    /// Changes to the website.
    "website_change" as WebsiteChange: website::WebsiteChange;
    /// A folder.
    "website_folder" as WebsiteFolder: super::website::Folder;
    /// Follow options. Omitted fields are unchanged.
    "wish" as FollowOptions: super::follow_options::SentOptions;
};

const PARAMETERS: &[Entry] = schemas! {
    "account" as Account: Account;
    "id" as ItemId: ItemId;
    "social_network" as SocialNetwork: foreign::Network;
    "target" as Target: Target;
    /// The ID of a held item.
    "held_id" as HeldId: String;
    /// A group's ID.
    "chat_id" as ChatId: String;
    /// A community's ID.
    "community_id" as CommunityId: String;
    /// An address, a name, a Tox ID, or the Tox key of a known contact.
    "contact" as Contact: String;
    /// A domain or ENS name.
    "domain" as Domain: String;
    /// The name of a group of friends: 1 to 40 characters, in any letter case.
    "group" as Group: String;
    /// A hashtag without `#`.
    "hashtag" as Hashtag: String;
    /// An email address, or a phone number with its country code.
    "identifier" as Identifier: String;
    /// The ID of a browser's login.
    "login" as Login: String;
    /// The ID of a direct message.
    "message_id" as MessageId: String;
    /// The ID of a browser that gets alerts.
    "browser" as BrowserId: String;
    /// A mirror's peer ID.
    "mirror" as Mirror: String;
    /// The ID of a visitor's report.
    "report" as ReportId: u32;
    /// The ID of a visitor's request to join.
    "request" as JoinRequestId: String;
    /// The ID of an invitation link.
    "link" as LinkId: String;
    /// A payment's ID.
    "payment_id" as PaymentId: String;
    /// The name of a feed or a list.
    "title" as Title: String;
    /// The ID of a token.
    "token_id" as TokenId: String;
    /// The code that the other device shows.
    "user_code" as UserCode: String;
};

/// Every schema of the API.
#[must_use]
pub fn api_schemas() -> Catalog {
    Catalog {
        files: SHARED.to_vec(),
        responses: RESPONSES.to_vec(),
        requests: [REQUESTS, PARAMETERS].concat(),
    }
}

/// A name of its own for a mirror's status, so that `host` keeps that inline, as released.
#[derive(schemars::JsonSchema)]
struct OperatedMirror {
    #[serde(flatten)]
    _status: hosting::MirrorStatus,
}
