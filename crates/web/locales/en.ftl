about-app = A social network without servers, on your own machine.
skip = Skip to the page
menu = Menu
timeline = Timeline
alerts = Notifications
people = People
search = Search
network = Network
settings = Settings
write = Write
posts = Posts
replies = Replies
media = Media
follows = Follows
older = Older posts
details = Details
more = More
copy = Copy
save = Save
go-on = Go on
try-again = Try again
language = Language

timeline-empty = Nothing here yet
timeline-empty-text = What you write, and what the people you follow write, stands here.
timeline-alone = You follow nobody yet.
people-find = Find people

following = Following
catch-up = Catch up
catch-up-empty = Nothing new since you were here.
read-before = You have seen what follows
read-on = Go on where you were
list-on = Lists
list-new = A new list
list-long = The name of a list has at most { $n } letters.
list-full = A list has at most { $n } people, and there are at most 32 lists.
write-text = What do you want to say?
write-answer = What do you answer?
write-file = File { $n }
write-choose = Picture, sound or video
write-alt = What is it, for those who cannot see or hear it?
write-alt-ask = Say in a few words what it shows, or publish once more without.
write-leave = Leave out
write-more = More
write-warning = Content warning
write-add = Picture, sound, video
write-progress = Sending
publish = Publish

reply = Reply
quote = Quote
thread = Thread
thread-of = A thread by { $x }
thread-root-absent = The first post of this thread is not here.
more-answers = More answers
thread-whole = All answers
thread-far = { $n ->
    [one] A reply by somebody whom nobody here knows
   *[other] { $n } replies by people whom nobody here knows
}
original = Original
delete = Delete
delete-sure = Delete this post? Everybody who keeps your feed is told to drop it.
edited = edited
answers = Reply to
passes-on = Passed on a post by
quotes = Quotes
passed-on = passed this on
pass-on = Pass on
like = Like
play-speed = Speed
play-coming = Not here yet: it plays while it comes.
media-coming = Not here yet: it is fetched as soon as somebody who has it is there.

follow = Follow
unfollow = Unfollow
profile = You
profile-edit = Edit
profile-name = Name
profile-bio = About you
profile-picture = Picture
profile-parts = What they have posted
profile-empty = No posts here.
profile-coming = Their posts are being looked for. They come as soon as somebody who keeps them is there.
profile-unknown = Nothing of them is here. Follow them to fetch what they have posted.
posts-count = { $n ->
    [one] 1 post
   *[other] { $n } posts
}

people-whom = Whom do you want to follow? An address, a link, or a page of the web
people-empty = You follow nobody yet.
people-coming = on the way
people-quiet = quietly
people-nobody = This is no address, no link and no page of the web.

spoken-of = Spoken of here
spoken-of-why = { $n ->
    [one] One person here answers them, or passes them on
   *[other] { $n } people here answer them, or pass them on
}
scan = A photo of somebody's QR code
scan-camera = Use the camera
scan-nothing = No QR code was found in this picture. Take it from nearer, with the whole code in it.
alerts-empty = Nobody has answered you yet.
alerts-read = Mark all as read
alerts-strangers = { $n ->
    [one] One by somebody whom nobody you follow knows
   *[other] { $n } by people whom nobody you follow knows
}
reason-reply = replied to you
reason-thread = wrote in a thread of yours
reason-quote = quoted you
reason-repost = passed on your post
reason-like = likes your post
reason-vote = voted on your post
reason-mention = mentioned you
reason-follow = follows you

search-what = Words, a #tag, or a name
search-nothing = Nothing that is here has these words.

network-alone = No other OurSpace node is connected
network-alone-text = Your posts are stored here and go out as soon as a peer connects.
network-peers = { $n ->
    [one] Connected with one node
   *[other] Connected with { $n } nodes
}
network-friends = { $n ->
    [one] One of them follows people whom you follow, or you: it keeps their posts, too.
   *[other] { $n } of them follow people whom you follow, or you: they keep their posts, too.
}
network-no-friends = None of them follows anybody whom you follow.
network-kept-by = { $n ->
    [one] One person is known to keep your posts.
   *[other] { $n } people are known to keep your posts.
}
network-kept-by-nobody = Nobody is known yet who keeps your posts.
network-waits = What you posted last waits here until one of them is there.
network-off = Your node does not run
network-off-text = This home can only be read: nothing is fetched and nothing is published.
network-listen = Where others reach you
network-connected = Connected nodes
network-relayed = through somebody else
public = For everybody's browser
public-text = Your posts as a page that needs no OurSpace: whoever reaches this machine can read it, and their browser checks that it is genuine. Feeds that you keep for good are there, too.
public-on = Let everybody read
public-off = Let nobody read any more
network-kept = What you keep of others
network-used = { $x } of files are here.
network-quota = At most { $x } are kept.
network-paused = Pictures, sound and video wait.
network-brought = Came since the start:
way-nodes = { $x } from other nodes (IPFS)
way-web = { $x } from web hosts
way-news = { $x } as news

storage = Storage
storage-quota = Gigabytes for files, yours included
storage-paused = Fetch no pictures, sound and video for now
device = This device
device-until = It may publish for you until
device-backup = A backup holds everything, your keys too, sealed with the password.

trouble-title = That did not work
trouble-absent = There is no such page. The post may have been deleted.
trouble-failed = Something went wrong here, and it was nothing that you did. The program's log says more.

door-misdirected = Wrong address
door-misdirected-text = This program answers only to this machine's own names.
door-foreign = Not from here
door-foreign-text = A page of another site wanted to change something in your name. Nothing was changed.
door-locked = Only for you
door-locked-text = Open the link that OurSpace printed when it started. This browser then stays signed in.

start-title = Welcome to OurSpace
start-text = Your posts stay on your machine and with those who follow you. No server, no company: your name is a key that only you have.
start-return = You have an account
start-return-text = How does it come here?
start-list = Your words
start-name = What are you called?
start-password = A password for this machine
password-show = Show the password
start-password-text = It protects your key here. Nobody can send you a new one.
start-no-password = An empty password protects nothing.
start-new = Make a new account
start-again = Begin once more, with other words
start-have = I have an account already
start-picture = A picture of you, if you like
return-words = By its words
return-backup = By a backup
return-backup-text = Everything comes back as it was. If the machine that it is from still runs, let this one join as a further device instead.
return-key = By a file with its key
return-file = The file
return-password = Its password
return-busy = It is coming back…
return-device = As a further device
return-device-text = Your other device allows this one. No words are typed, and each device has a key of its own.
return-device-code = Show the code of this device
join-code = On your other device, open Settings, Devices, and give it this code.
join-words = It must show the same words:
join-answer = What your other device answers
finish-title = Your account is nearly there
finish-text = Its making was interrupted after you had seen your words. The password that you chose finishes it.
list-title = Your words
list-text = Write them down on paper, in this order. They are your account: whoever has them is you, and without them nobody can help you. They are shown only now.
list-successor = A second list, for the day the first one is lost
list-successor-text = Keep it in another place. It lets a new account continue yours, with your followers.
list-written = I have written them down
list-done = Open my timeline

bookmark = Bookmark
unbookmark = Remove the bookmark
bookmarks = Bookmarks
bookmarks-empty = Posts that you bookmark stand here. Nobody else learns of them.
edit = Edit
edit-title = Title
edit-text = Text
edit-alt = What does file { $n } show?
edit-kept = The older version stays beside the new one.
edit-changed = This post was changed elsewhere meanwhile. Open it anew to see how it is now; what you have typed stays here.
history = All versions
keep-away = Mute or block
profile-choices = Mute, block and more
mute = Mute
mute-week = Mute for a week
mute-thread = Mute this thread
advised-by = Hidden by { $x }:
advised-anyway = Show anyway
advise = Hide, and advise others to
advise-text = Whoever has subscribed to what you hide sees nothing of them either, and why. Your feed says so to everybody.
advise-reason = Why?
subscribe = Hide for me what they hide
unsubscribe = Hide no longer what they hide
unmute = Show again
muted = What you do not want to see
muted-word = A word
block = Block
block-sure = Everything of theirs is dropped here, and nothing is fetched again.
people-qr = Your own link as a QR code
look = Look around
look-text = Five example neighbours can move in, on this machine only. One click and they are gone.
look-busy = They are moving in…
look-there = These neighbours are examples, on this machine only.
look-leave = Send them away

programs = Other programs
programs-text = Programs on this machine can read and write for you, with a token that you can take back.
token-name = What is the program called?
token-writes = It may publish in your name
token-reads = It may only read
token-make = Make a token
token-revoke = Take back
token-made = A token
token-text = Give it to the program. It is shown only now.

followers = Followers
published = Published.
published-waits = Whoever follows you gets it as soon as you are connected.
undo = Undo
people-suggested = People you may know
followed-by = Followed by { $x }
followed-by-some = Followed by { $n } people whom you follow
wallet-title = Use my wallet
wallet-text = Your Ethereum account is your name here. The wallet signs once that this device may publish for a year; it cannot move money.
wallet-none = No wallet was found in this browser. One like MetaMask shows itself here.
wallet-sign = Sign with my wallet
wallet-sign-text = The wallet shows you what it signs: this device may publish in your name for a year.
wallet-rejected = You said no, and nothing was signed.
wallet-locked = The wallet is locked, or waits for you. Open it, then try once more.
wallet-wrong = The wallet gave no signature of this account. Is it locked, or at another account? Try once more.
wallet-other = Choose another account
wallet-again = Choose the account again: this program was started anew meanwhile.

devices = Devices
device-renew = Allow for another year
device-renew-text = It may publish in your name for another year.
device-revoke = Take back
device-revoke-text = Nothing that it signs from now on is believed. Use this when it was lost or stolen. Posts that only it has are lost.
device-add = Allow another device
device-add-text = Start OurSpace there, say that you have an account already, and choose a further device. It shows a code.
device-code = The code of the new device
device-same = The new device must show these words. If it shows others, somebody has put their own device in its place: stop here.
device-answer = Give this answer to the device that shows the same words. It is no secret.
device-answer-code = The answer as a QR code
device-this = this one
device-valid = may publish
device-ended = its time is over
device-revoked = taken back
follow-how = How you follow them
follow-quiet = Quietly: the follow is not published or announced
follow-text = Only text: no pictures, sound and video
follow-pinned = Keep all of it for good
follow-quota = Gigabytes of files at most; 0 as for everybody
look-pages = Light or dark
look-auto = As the device says
look-light = Light
look-dark = Dark
alerts-which = Tell me when somebody
blocked = Blocked
unblock = Allow again
moving = Take along, bring in
moving-going = It is being done…
moving-packed = Your feed is packed.
moving-save = Save the file
moving-out = Take your posts along
moving-out-text = One file with all that you have posted: pages for any browser or web host, and feeds for any reader.
moving-pack = Pack them
moving-in = Bring in what you have elsewhere
moving-in-text = An archive of Mastodon, a feed (RSS, Atom, JSON), or a file that was packed here. Nothing comes in twice.
moving-profile = Name, picture and description, too
moving-taken = { $n ->
    [one] One post came in.
   *[other] { $n } posts came in.
}
moving-updated = { $n ->
    [one] One is a new version.
   *[other] { $n } are new versions.
}
moving-nothing = No file was chosen.
backup = Backup
backup-password = The password of your account
backup-new-password = A password for this backup
password-again = The same again
password-differs = The two passwords are not the same.
backup-save = Save a backup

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

list-old = These words are out of date
list-old-text = You began once more in another page. Your account gets the words that come now: write these down.
copy-link = Copy link
hide = Hide this post
mute-thread-week = Mute this thread for a week
muted-until = For how long
muted-always = For good
muted-days = { $n ->
    [one] For a day
   *[other] For { $n } days
}
post-of = A post by { $x }
blocked-them = You have blocked them: nothing of theirs is fetched or shown.
write-nothing = There is nothing in it yet: write something, or add a picture.
write-quote = What do you say about it?
file-kind = This kind of file cannot be taken. Pictures, sound and video can.
file-damaged = This file is damaged. Save it again in the program that it comes from.
file-large = This file is too large. Make it smaller first.
password-wrong = This is not the right password.
device-code-wrong = This is no code of a device, or a part of it is missing. Copy or scan it again.
device-many = Your account has as many devices as it can have. Take one back first.
device-over = This device may not publish any more: its time is over. Renew it under Settings, Devices.
device-taken-back = This device was taken back from another one: it may not publish any more.
clock-wrong = The clock of this machine is wrong. Set it right, and publish again.
web-private = This page is in a private network. The command `ourspace follow --private` follows it all the same.
return-words-wrong = These are not the words of an account: one is mistyped, missing or in another place.
return-no-file = Choose the file first.
look-coming = Your neighbours are moving in
look-coming-text = Their posts stand here in some seconds.
timeline-returned = Your posts are being looked for
timeline-returned-text = They come as soon as your other device, or somebody who keeps them, is there. The link of a friend under People helps to find them.
away = OurSpace does not run on your machine. Start it again: this page goes on by itself, and what you are writing stays.
saved = Saved.
scan-no-camera = No camera can be used here. Choose a photo of the code instead.
profile-unread = This page could not be read: { $x }
subscribe-text = Whom you follow yourself is shown all the same.
back = Back
zoom-close = Close
zoom-before = The one before
zoom-next = The next one
advised-title = Hidden: { $x }
write-long = This text is too long for one post. Shorten it, or make two of it.
return-no-backup = This file is no backup of OurSpace.
return-no-key = There is no key in this file.
file-cut = This file is damaged or cut off. Copy it again.
moving-wrong = There are no posts in this file that could come in. An archive of Mastodon, a feed, or a file that was packed here can.
hidden-now = This post is hidden.
follows-none = Nobody is followed in public.
followers-none = Nobody is known to follow this account in public.
thread-root-deleted = The first post of this thread was deleted.
post-waits = Nobody else is known to have this post yet. It goes out as soon as somebody who follows you is there.
post-whole = Read all of it
advisers = Whose advice to hide something you follow
exempted = People whom you want to see whatever others advise
exempted-end = Follow the advice again
delete-not = Keep it
scan-device = A photo of the QR code on your other device
join-answer-wrong = This is no answer for this device, or a part of it is missing. Copy or scan it again.
edit-gone = This post was deleted meanwhile. What you have typed stays here: copy it to write it anew.
feed-behind = Your newest posts are still being looked for, so that none of them is lost. Try again in a minute.

reader-checking = Your browser checks what it was given…
reader-genuine = Genuine: signed by this account on { $x }. Your browser has checked it.
reader-altered = This copy is not genuine. Somebody has changed it since its author signed it, so nothing of it is shown. The same feed may lie elsewhere, unchanged.
reader-unchecked = This feed could not be checked, and is not shown. Load the page once more in a while.
reader-file-altered = This file was altered, and is not shown.
reader-file-absent = This file is not here.
reader-not-shown = Not shown: { $x }
reader-play = Play
reader-follow = To follow, paste this address under People in your OurSpace.

invite = Invite
invite-text = Send your link to a friend, or let them scan the QR code. They paste or scan it under People to follow you.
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
reach-unreachable = Others cannot reach this node, and it has no relay. Forward its port (4011 by default, TCP and UDP) in your router. It can still fetch from reachable nodes. After forwarding a port, restart OurSpace so that it is noticed at once.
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
party-peers = Other OurSpace nodes learn your IP addresses, your account, whom you follow publicly, and the feeds you ask them for.
party-local-network = Devices in your local network see that an OurSpace node runs here (mDNS). --no-mdns turns this off.
party-router = Your router is asked to open the node's port (UPnP). --no-upnp turns this off.
party-web-hosts = Websites learn your IP address when you follow a feed that they host, or preview a link to them.
