about-app = A serverless social network that runs on your computer.
skip = Skip to content
menu = Menu
timeline = Timeline
alerts = Notifications
people = People
search = Search
network = Network
settings = Settings
write = New post
posts = Posts
replies = Replies
media = Media
follows = Following
older = Older posts
details = Details
more = More
copy = Copy
save = Save
go-on = Continue
try-again = Try again
language = Language

timeline-empty = No posts yet
timeline-empty-text = Your posts and posts from people you follow appear here.
timeline-alone = You're not following anyone yet.
people-find = Find people

following = Following
catch-up = Catch up
catch-up-empty = No new posts since your last visit.
read-before = You're all caught up
read-on = Continue where you left off
list-on = Lists
list-new = New list
list-long = List names can have up to { $n } characters.
list-full = You can have up to 32 lists, with up to { $n } people each.
write-text = What's on your mind?
write-answer = Write your reply
write-file = File { $n }
write-choose = Image, audio or video
write-alt = Alt text
write-alt-ask = Add alt text, or select Post again to skip it.
write-leave = Remove
write-more = More options
write-warning = Content warning
write-add = Add media
write-progress = Uploading
publish = Post

reply = Reply
quote = Quote
thread = Thread
thread-of = Thread by { $x }
thread-root-absent = The first post in this thread is unavailable.
more-answers = Show more replies
thread-whole = Show all replies
thread-far = { $n ->
    [one] 1 reply from outside your network
   *[other] { $n } replies from outside your network
}
original = View original
delete = Delete
delete-sure = Delete this post? Peers that mirror your feed will be asked to delete it too.
edited = edited
answers = Replying to
passes-on = Reposted from
quotes = Quoting
passed-on = reposted
pass-on = Repost
like = Like
play-speed = Playback speed
play-coming = Not downloaded yet. Press play to stream it.
media-coming = Not downloaded yet. Waiting for a peer that has this file.

follow = Follow
unfollow = Unfollow
profile = Profile
profile-edit = Edit profile
profile-name = Display name
profile-bio = Bio
profile-picture = Profile image
profile-parts = Profile sections
profile-empty = No posts yet.
profile-coming = Waiting for this account or one of its followers to come online.
profile-unknown = Follow this account to see its posts.
posts-count = { $n ->
    [one] 1 post
   *[other] { $n } posts
}

people-whom = Enter an invite link, address or website
people-empty = You're not following anyone yet.
people-coming = syncing
people-quiet = quiet follow
people-nobody = That isn't an invite link, an address or a URL. Check it and try again.

spoken-of = Popular in your network
spoken-of-why = { $n ->
    [one] 1 person in your network replied to or reposted them
   *[other] { $n } people in your network replied to or reposted them
}
scan = Scan a QR code from an image
scan-camera = Use camera
scan-nothing = No QR code found in this image. Try a closer photo that shows the whole code.
alerts-empty = No notifications yet.
alerts-read = Mark all as read
alerts-strangers = { $n ->
    [one] 1 from outside your network
   *[other] { $n } from outside your network
}
reason-reply = replied to you
reason-thread = replied in your thread
reason-quote = quoted your post
reason-repost = reposted your post
reason-like = liked your post
reason-vote = voted on your post
reason-mention = mentioned you
reason-follow = followed you

search-what = Search posts, people and #hashtags
search-nothing = No results.

network-alone = Not connected to any OurSpace peers
network-alone-text = Your posts are saved on this computer and will be delivered when a peer connects.
network-peers = { $n ->
    [one] Connected to 1 peer
   *[other] Connected to { $n } peers
}
network-friends = { $n ->
    [one] 1 peer mirrors your feed or feeds you follow.
   *[other] { $n } peers mirror your feed or feeds you follow.
}
network-no-friends = No connected peer mirrors the feeds you follow.
network-kept-by = { $n ->
    [one] At least 1 person mirrors your posts.
   *[other] At least { $n } people mirror your posts.
}
network-kept-by-nobody = Your posts have no known mirrors yet.
network-waits = Your latest posts will be delivered when a mirror comes online.
network-off = Your node is not running
network-off-text = OurSpace is in read-only mode, so it cannot sync or post.
network-listen = Listening addresses
network-connected = Connected peers
network-relayed = via relay
public = Public web page
public-text = Share your posts with people who don't use OurSpace. Anyone who can reach this computer can read the page, and their browser verifies your signature. Pinned feeds are public there too.
public-on = Turn on public web page
public-off = Turn off public web page
network-kept = Storage
network-used = Media uses { $x }.
network-quota = The storage limit is { $x }.
network-paused = Media downloads are paused.
network-brought = Downloaded this session:
way-nodes = { $x } from peers (IPFS)
way-web = { $x } from websites
way-news = { $x } in announcements

storage = Storage
storage-quota = Storage limit in GB, including your own media
storage-paused = Pause media downloads
device = This device
device-until = Authorized until
device-backup = A backup contains all your data, including your keys, and is encrypted with the password you enter.

trouble-title = Something went wrong
trouble-absent = Page not found. The post may have been deleted.
trouble-failed = An internal error occurred. See the OurSpace log for details.

door-misdirected = Wrong host name
door-misdirected-text = The app is only available at localhost or 127.0.0.1. Open the link that OurSpace printed at startup.
door-foreign = Request blocked
door-foreign-text = Another website tried to make changes to your account. Nothing was changed.
door-locked = Sign in required
door-locked-text = To sign in, open the link that OurSpace printed at startup. This browser will stay signed in.

start-title = Welcome to OurSpace
start-text = Your posts are stored on your computer and mirrored by your followers. There is no server and no company: only you hold the key to your account.
start-return = Use an existing account
start-return-text = Choose how to set up your account on this computer.
start-list = Recovery phrase
start-name = Display name
start-password = Password for this computer
password-show = Show password
start-password-text = It encrypts your account key on this computer. There is no password reset.
start-no-password = Enter a password.
start-new = Create a new account
start-again = Start over with a new recovery phrase
start-have = I already have an account
start-picture = Profile image (optional)
return-words = Enter recovery phrase
return-backup = Restore from backup
return-backup-text = Restores all your data from the backup. If you still use the computer it was made on, link this device instead.
return-key = Import key file
return-file = File
return-password = Password
return-busy = Restoring…
return-device = Link this device
return-device-text = Authorize this device from one you already use. You don't need your recovery phrase, and each device has its own key.
return-device-code = Show link code
join-code = On your other device, go to Settings > Devices and enter this link code.
join-words = Check that it shows the same verification words:
join-answer = Confirmation code from your other device
finish-title = Finish creating your account
finish-text = Setup was interrupted after your recovery phrase was shown. Enter the password you chose to finish.
list-title = Recovery phrase
list-text = Write these words down on paper, in order. Anyone who has them controls your account, and no one can reset them for you. They won't be shown again.
list-successor = Successor phrase, in case you lose access
list-successor-text = Store it separately, in a safe place. If you lose your account, it lets you prove that a new account continues this one.
list-written = I've written it down
list-done = Go to timeline

bookmark = Bookmark
unbookmark = Remove bookmark
bookmarks = Bookmarks
bookmarks-empty = Posts you bookmark appear here. Only you can see your bookmarks.
edit = Edit
edit-title = Title
edit-text = Text
edit-alt = Alt text for file { $n }
edit-kept = The previous version stays in the edit history.
edit-changed = This post was changed while you were editing it. Open it again to see the latest version. Your text is still here.
history = Edit history
keep-away = Mute or block
profile-choices = Mute, block and more
mute = Mute
mute-week = Mute for 1 week
mute-thread = Mute thread
advised-by = Hidden by { $x }:
advised-anyway = Show anyway
advise = Add to my public block list
advise-text = Your subscribers will also hide this account and see your reason. Anyone can read the list.
advise-reason = Reason
subscribe = Subscribe to their block list
unsubscribe = Unsubscribe from their block list
unmute = Unmute
muted = Muted and blocked
muted-word = Word to mute
block = Block
block-sure = Blocking deletes their posts and media from this computer and stops syncing them.
people-qr = QR code of your invite link
look = Try demo accounts
look-text = Try OurSpace with five demo accounts. They exist only on this computer, and you can remove them at any time.
look-busy = Starting demo…
look-there = The demo accounts exist only on this computer.
look-leave = Remove demo

programs = API tokens
programs-text = Apps on this computer can use an API token to read and post for you. You can revoke a token at any time.
token-name = App name
token-writes = Can post as you
token-reads = Read-only
token-make = Create API token
token-revoke = Revoke
token-made = New API token
token-text = Copy this token into the app. It won't be shown again.

followers = Followers
published = Posted.
published-waits = It will be delivered when a follower connects.
undo = Undo
people-suggested = People you may know
followed-by = Followed by { $x }
followed-by-some = Followed by { $n } people you follow
wallet-title = Use a wallet
wallet-text = Use your Ethereum address as your OurSpace account. You sign once to authorize this device to post for a year. The signature cannot move funds.
wallet-none = No wallet found in this browser. Install one, such as MetaMask, and reload the page.
wallet-sign = Sign with wallet
wallet-sign-text = Your wallet will ask you to authorize this device to post as you for a year.
wallet-rejected = You rejected the request, so nothing was signed.
wallet-locked = Your wallet is locked or has a pending request. Open it and try again.
wallet-wrong = Your wallet did not return a valid signature. Unlock it, select the right account and try again.
wallet-other = Choose another account
wallet-again = OurSpace was restarted. Choose your account again.

devices = Devices
device-renew = Renew for 1 year
device-renew-text = This authorizes the device to post as you for another year.
device-revoke = Revoke
device-revoke-text = Revoke a device if it was lost or stolen. Anything it signs from now on will be rejected, and posts stored only on it will be lost.
device-add = Link a device
device-add-text = Start OurSpace on the new device. Select “I already have an account”, then “Link this device” to get a link code.
device-code = Link code from the new device
device-same = Check that the new device shows these verification words. If they differ, do not continue: someone may be trying to link their own device.
device-answer = Enter the confirmation code on the device that shows the same verification words. The code is not secret.
device-answer-code = Confirmation code as a QR code
device-this = This device
device-valid = Active
device-ended = Expired
device-revoked = Revoked
follow-how = Follow options
follow-quiet = Quiet follow: don't publish or announce this follow
follow-text = Text only: don't store media (deletes stored copies)
follow-pinned = Pinned: never remove to free up disk space
follow-quota = Storage limit in GB (0 uses the default)
look-pages = Theme
look-auto = System default
look-light = Light
look-dark = Dark
alerts-which = Notify me when someone has:
blocked = Blocked accounts
unblock = Unblock
moving = Import and export
moving-going = In progress…
moving-packed = Your export is ready.
moving-save = Download
moving-out = Export your posts
moving-out-text = Get all your posts in one ZIP file, with web pages to browse or host and web feeds for feed readers.
moving-pack = Export
moving-in = Import posts
moving-in-text = Import a Mastodon archive, a web feed (RSS, Atom, JSON) or an OurSpace export. Duplicates are skipped.
moving-profile = Also import display name, profile image and bio
moving-taken = { $n ->
    [one] Imported 1 post.
   *[other] Imported { $n } posts.
}
moving-updated = { $n ->
    [one] Updated 1 post.
   *[other] Updated { $n } posts.
}
moving-nothing = Choose a file to import.
backup = Backup
backup-password = Account password
backup-new-password = Backup password
password-again = Confirm password
password-differs = The passwords do not match.
backup-save = Download backup

time-now = now
time-minutes = { $n } min
time-hours = { $n } h
time-days = { $n } d
time-day = { $day } { $month } { $year }
month-01 = Jan
month-02 = Feb
month-03 = Mar
month-04 = Apr
month-05 = May
month-06 = Jun
month-07 = Jul
month-08 = Aug
month-09 = Sep
month-10 = Oct
month-11 = Nov
month-12 = Dec

list-old = This recovery phrase is out of date
list-old-text = You started over in another tab. Your account will use a new recovery phrase, so write that one down instead.
copy-link = Copy link
hide = Hide post
mute-thread-week = Mute thread for 1 week
muted-until = Duration
muted-always = Forever
muted-days = { $n ->
    [one] 1 day
   *[other] { $n } days
}
post-of = Post by { $x }
blocked-them = You blocked this account. Its posts are not synced or shown.
write-nothing = Your post is empty. Write something or add media.
write-quote = Add a comment
file-kind = This file format is not supported. Convert it to a common format such as JPEG, MP3 or MP4.
file-damaged = This file is damaged. Export it again from the app that created it.
file-large = This file is too large. Reduce its size and try again.
password-wrong = Incorrect password. Try again.
device-code-wrong = This link code is invalid or incomplete. Copy or scan it again.
device-many = You've reached the device limit. Revoke a device first.
device-over = This device cannot post because its authorization has expired. Renew it in Settings > Devices.
device-taken-back = This device cannot post because its authorization was revoked from another device.
clock-wrong = This computer's clock is wrong. Correct the date and time, then try again.
web-private = This web feed is on a private network. To follow it anyway, use `ourspace follow --private`.
return-words-wrong = Invalid recovery phrase. Check for misspelled, missing or swapped words.
return-no-file = Choose a file first.
look-coming = Setting up demo accounts
look-coming-text = Their posts will appear in a few seconds.
timeline-returned = Looking for your posts
timeline-returned-text = They will sync when your other device or a peer that mirrors them comes online. To speed this up, paste a friend's invite link under People.
away = OurSpace is not running. Start it again and this page will reconnect. Your draft won't be lost.
saved = Saved.
scan-no-camera = No camera available. Choose an image of the QR code instead.
profile-unread = Could not load this web feed: { $x }
subscribe-text = Accounts you follow are still shown.
back = Back
zoom-close = Close
zoom-before = Previous
zoom-next = Next
advised-title = Hidden: { $x }
write-long = This post is too long. Shorten it or split it in two.
return-no-backup = This file is not an OurSpace backup.
return-no-key = This file is not a supported key file.
file-cut = This file is damaged or incomplete. Copy it again and retry.
moving-wrong = This file has no posts to import. Choose a Mastodon archive, a web feed or an OurSpace export.
hidden-now = Post hidden.
follows-none = Not following anyone publicly.
followers-none = No known public followers.
thread-root-deleted = The first post in this thread was deleted.
post-waits = Not delivered yet
post-whole = Read more
advisers = Block lists you subscribe to
exempted = Block list exceptions
exempted-end = Remove exception
delete-not = Cancel
scan-device = Scan an image of the QR code on your other device
join-answer-wrong = This confirmation code is incomplete or for another device. Copy or scan it again.
edit-gone = This post was deleted while you were editing it. Your text is still here, so you can copy it into a new post.
feed-behind = Your latest posts need to sync first so that none are lost. Try again in a minute.

reader-checking = Verifying this feed…
reader-genuine = Verified by your browser: signed by this account on { $x }.
reader-altered = Verification failed. This copy was changed after its author signed it, so it is not shown. Another mirror may have an intact copy.
reader-unchecked = This feed could not be verified, so it is not shown. Reload the page later.
reader-file-altered = This file failed verification and is not shown.
reader-file-absent = This file is unavailable.
reader-not-shown = Not shown: { $x }
reader-play = Play
reader-follow = To follow this account, open OurSpace and paste this address under People.

invite = Invite
invite-text = Send your invite link to a friend, or let them scan the QR code. They paste or scan it under People to follow you.
invite-direct = This link works anywhere on the internet.
invite-relayed = This link works anywhere on the internet, through a relay.
invite-ipv6 = Outside your local network, this link works only for people who have IPv6.
invite-lan = For now this link works only in your local network. Outside it, your friend gets your posts once either of your nodes can be reached.
invite-local = This link works only on this computer, because the node runs with --local.
invite-offline = Your node is not running, so this link holds only your account. Start OurSpace so that your friend can connect.

search-pending = Pending follows
search-title = Looking for this account
search-retry = Retry
search-peers = OurSpace peers
search-ipfs = IPFS DHT
search-mainline = Mainline DHT
search-running = searching
search-offline = not connected
search-not-found = not found
search-unreachable = listed, but the node did not answer
search-connected = connected to a listed node
search-ago = { $x } ago
search-next = Next try in { $x }.
search-waiting = Waiting for a peer that has this feed.
time-seconds = { $n } s
media-relayed = Media is waiting for a direct connection. Your routers allow only a public relay, which carries text. It arrives when either of you forwards a port, or a reachable OurSpace node is available. After forwarding a port, restart OurSpace so that it is noticed at once.

network-status = Connection
network-problem = Problem:
network-parties = Who your node contacts
reach-local = This node runs with --local, so nobody outside this computer can reach it.
reach-direct = Others can reach this node directly.
reach-relayed = Others reach this node through a relay, then connect directly where both routers allow it.
reach-ipv6 = Others can reach this node over IPv6 only, and it has no relay.
reach-unknown = It is not known yet whether others can reach this node, and it has no relay.
reach-unreachable = Others cannot reach this node, and it has no relay. Forward its port (4011 by default, TCP and UDP) in your router. It can still download from reachable peers. After forwarding a port, restart OurSpace so that it is noticed at once.
reach-no-internet = Others cannot reach this node: it seems to have no internet connection.
reach-relay-error = Last relay error: { $x }
reach-external-failed = This node was not reached at { $x }. Check --external-address, its DNS record, and the port forwarding in your router.
dht-causes = Cause: { $x }
ipfs-off = Not in the public IPFS DHT (--no-ipfs or --local).
ipfs-no-peers = Not in the IPFS DHT: no peer is remembered, and --no-well-known-hosts rules out the bootstrap list. Name one with --ipfs-peer.
ipfs-joining = Joining the IPFS DHT.
ipfs-joined = Joined the IPFS DHT. Your account is announced there as soon as the node has a public or relay address.
ipfs-announced = Joined the IPFS DHT. Your account is announced there, so people can find you by your address.
ipfs-failed = Could not join the IPFS DHT; the node keeps trying. Check your internet connection, or name a peer with --ipfs-peer.
mainline-off = Not in the Mainline DHT (--no-rendezvous or --local).
mainline-no-peers = Not in the Mainline DHT: no node is remembered, and --no-well-known-hosts rules out the bootstrap hosts. Name one with --dht-node.
mainline-joining = The Mainline DHT is joined when it is needed.
mainline-joined = Joined the Mainline DHT. Your account is announced there only while the node's port may be open.
mainline-announced = Joined the Mainline DHT, and announced your account there.
mainline-failed = Could not join the Mainline DHT; the node keeps trying. Check that your network allows UDP, or name a node with --dht-node.
party-ipfs-bootstrap = IPFS bootstrap peers ({ $x }) learn your IP address and your node's ID, and your DNS resolver sees their names. The built-in ones are contacted only when no remembered peer answers; --no-well-known-hosts turns them off.
party-ipfs-dht = IPFS DHT servers learn your IP addresses, your account, the feeds you follow publicly, and the accounts you search for, including quiet follows. Anyone who knows your account can find your IP address there. --no-ipfs turns this off.
party-relays = Relays ({ $x }) see your IP address, who connects to you, and how much data flows. They cannot read it.
party-mainline-bootstrap = Mainline bootstrap hosts ({ $x }) learn your IP address. The built-in ones are contacted only when no other node answers; --no-well-known-hosts turns them off.
party-mainline-dht = Mainline DHT nodes learn your IP address and hashes of your account, of feeds you pin, and of accounts you search for. Anyone who knows your account can find your IP address there. --no-rendezvous turns this off.
party-peers = Other OurSpace nodes learn your IP addresses, your account, the accounts you follow publicly, and the feeds you ask them for.
party-local-network = Devices in your local network see that an OurSpace node runs here (mDNS). --no-mdns turns this off.
party-router = Your router is asked to open the node's port (UPnP). --no-upnp turns this off.
party-web-hosts = Websites learn your IP address when you follow a feed that they host, or preview a link to them.
