about-app = Ein soziales Netzwerk ohne Server, auf deinem eigenen Rechner.
skip = Zur Seite springen
menu = Menü
timeline = Zeitleiste
alerts = Mitteilungen
people = Leute
search = Suche
network = Netzwerk
settings = Einstellungen
write = Schreiben
posts = Beiträge
replies = Antworten
media = Medien
follows = Folgt
older = Ältere Beiträge
details = Einzelheiten
more = Mehr
copy = Kopieren
save = Speichern
go-on = Weiter
try-again = Noch einmal
language = Sprache

timeline-empty = Hier ist noch nichts
timeline-empty-text = Was du schreibst und was die schreiben, denen du folgst, steht hier.
timeline-alone = Du folgst noch niemandem.
people-find = Leute finden

following = Folge ich
catch-up = Aufholen
catch-up-empty = Nichts Neues, seit du hier warst.
read-before = Was folgt, hast du schon gesehen
read-on = Weiterlesen, wo du warst
list-on = Listen
list-new = Eine neue Liste
list-long = Der Name einer Liste hat höchstens { $n } Buchstaben.
list-full = Eine Liste hat höchstens { $n } Leute, und es gibt höchstens 32 Listen.
write-text = Was möchtest du sagen?
write-answer = Was antwortest du?
write-file = Datei { $n }
write-choose = Bild, Ton oder Video
write-alt = Was ist es, für alle, die es nicht sehen oder hören können?
write-alt-ask = Sag mit ein paar Worten, was zu sehen ist, oder veröffentliche noch einmal ohne.
write-leave = Weglassen
write-more = Mehr
write-warning = Inhaltswarnung
write-add = Bild, Ton, Video
write-progress = Wird gesendet
publish = Veröffentlichen

reply = Antworten
quote = Zitieren
thread = Unterhaltung
thread-of = Eine Unterhaltung von { $x }
thread-root-absent = Der erste Beitrag dieser Unterhaltung ist nicht hier.
more-answers = Weitere Antworten
thread-whole = Alle Antworten
thread-far = { $n ->
    [one] Eine Antwort von jemandem, den hier niemand kennt
   *[other] { $n } Antworten von Leuten, die hier niemand kennt
}
original = Original
delete = Löschen
delete-sure = Diesen Beitrag löschen? Allen, die deinen Feed aufbewahren, wird gesagt, dass sie ihn wegwerfen sollen.
edited = bearbeitet
answers = Antwort an
passes-on = Hat weitergegeben, von
quotes = Zitiert
passed-on = hat das weitergegeben
pass-on = Weitergeben
like = Gefällt mir
play-speed = Tempo
play-coming = Noch nicht hier: Es spielt, während es kommt.
media-coming = Noch nicht hier: Es wird geholt, sobald jemand da ist, der es hat.

follow = Folgen
unfollow = Nicht mehr folgen
profile = Du
profile-edit = Bearbeiten
profile-name = Name
profile-bio = Über dich
profile-picture = Bild
profile-parts = Was sie veröffentlicht haben
profile-empty = Hier sind keine Beiträge.
profile-coming = Ihre Beiträge werden gesucht. Sie kommen, sobald jemand da ist, der sie aufbewahrt.
profile-unknown = Von dieser Person ist nichts hier. Folge ihr, um zu holen, was sie veröffentlicht hat.
posts-count = { $n ->
    [one] 1 Beitrag
   *[other] { $n } Beiträge
}

people-whom = Wem möchtest du folgen? Eine Adresse, ein Link oder eine Seite im Web
people-empty = Du folgst noch niemandem.
people-coming = unterwegs
people-quiet = im Stillen
people-nobody = Das ist keine Adresse, kein Link und keine Seite im Web.

spoken-of = Hier im Gespräch
spoken-of-why = { $n ->
    [one] Jemand hier antwortet dieser Person oder gibt ihre Beiträge weiter
   *[other] { $n } Leute hier antworten dieser Person oder geben ihre Beiträge weiter
}
scan = Ein Foto vom QR-Code von jemandem
scan-camera = Die Kamera benutzen
scan-nothing = In diesem Bild wurde kein QR-Code gefunden. Nimm ihn von näher auf, mit dem ganzen Code darin.
alerts-empty = Noch hat dir niemand geantwortet.
alerts-read = Alle als gelesen markieren
alerts-strangers = { $n ->
    [one] Eine von jemandem, den niemand kennt, dem du folgst
   *[other] { $n } von Leuten, die niemand kennt, dem du folgst
}
reason-reply = hat dir geantwortet
reason-thread = hat in einer Unterhaltung von dir geschrieben
reason-quote = hat dich zitiert
reason-repost = hat deinen Beitrag weitergegeben
reason-like = mag deinen Beitrag
reason-vote = hat bei deinem Beitrag abgestimmt
reason-mention = hat dich erwähnt
reason-follow = folgt dir

search-what = Wörter, ein #Stichwort oder ein Name
search-nothing = Nichts, was hier ist, hat diese Wörter.

network-alone = Kein anderer OurSpace-Knoten ist verbunden
network-alone-text = Deine Beiträge werden hier gespeichert und gesendet, sobald sich ein Peer verbindet.
network-peers = { $n ->
    [one] Mit einem Knoten verbunden
   *[other] Mit { $n } Knoten verbunden
}
network-friends = { $n ->
    [one] Einer davon folgt Leuten, denen du folgst, oder dir: Er bewahrt ihre Beiträge auch auf.
   *[other] { $n } davon folgen Leuten, denen du folgst, oder dir: Sie bewahren ihre Beiträge auch auf.
}
network-no-friends = Keiner davon folgt jemandem, dem du folgst.
network-kept-by = { $n ->
    [one] Von einem Menschen ist bekannt, dass er deine Beiträge behält.
   *[other] Von { $n } Menschen ist bekannt, dass sie deine Beiträge behalten.
}
network-kept-by-nobody = Noch ist niemand bekannt, der deine Beiträge behält.
network-waits = Was du zuletzt veröffentlicht hast, wartet hier, bis jemand von ihnen da ist.
network-off = Dein Knoten läuft nicht
network-off-text = Hier kann nur gelesen werden: Nichts wird geholt und nichts veröffentlicht.
network-listen = Wo andere dich erreichen
network-connected = Verbundene Knoten
network-relayed = über jemand anderen
public = Für jeden Browser
public-text = Deine Beiträge als Seite, die kein OurSpace braucht: Wer diese Maschine erreicht, kann sie lesen, und der Browser prüft, dass sie echt ist. Auch Feeds, die du für immer behältst, sind dort.
public-on = Alle lesen lassen
public-off = Niemanden mehr lesen lassen
network-kept = Was du von anderen aufbewahrst
network-used = { $x } an Dateien sind hier.
network-quota = Höchstens { $x } werden aufbewahrt.
network-paused = Bilder, Ton und Video warten.
network-brought = Seit dem Start gekommen:
way-nodes = { $x } von anderen Knoten (IPFS)
way-web = { $x } von Webservern
way-news = { $x } als Neuigkeiten

storage = Speicher
storage-quota = Gigabyte für Dateien, deine eingeschlossen
storage-paused = Vorerst keine Bilder, keinen Ton und kein Video holen
device = Dieses Gerät
device-until = Es darf für dich veröffentlichen bis
device-backup = Eine Sicherung enthält alles, auch deine Schlüssel, versiegelt mit dem Passwort.

trouble-title = Das ging nicht
trouble-absent = Diese Seite gibt es nicht. Vielleicht wurde der Beitrag gelöscht.
trouble-failed = Hier ging etwas schief, und es lag nicht an dir. Das Protokoll des Programms sagt mehr.

door-misdirected = Falsche Adresse
door-misdirected-text = Dieses Programm antwortet nur auf die eigenen Namen dieses Rechners.
door-foreign = Nicht von hier
door-foreign-text = Eine Seite von woanders wollte in deinem Namen etwas ändern. Nichts wurde geändert.
door-locked = Nur für dich
door-locked-text = Öffne den Link, den OurSpace beim Start ausgegeben hat. Dieser Browser bleibt dann angemeldet.

start-title = Willkommen bei OurSpace
start-text = Deine Beiträge bleiben auf deinem Rechner und bei denen, die dir folgen. Kein Server, keine Firma: Dein Name ist ein Schlüssel, den nur du hast.
start-return = Du hast schon ein Konto
start-return-text = Wie kommt es hierher?
start-list = Deine Wörter
start-name = Wie heißt du?
start-password = Ein Passwort für diesen Rechner
password-show = Passwort zeigen
start-password-text = Es schützt deinen Schlüssel hier. Niemand kann dir ein neues schicken.
start-no-password = Ein leeres Passwort schützt nichts.
start-new = Ein neues Konto anlegen
start-again = Noch einmal beginnen, mit anderen Wörtern
start-have = Ich habe schon ein Konto
start-picture = Ein Bild von dir, wenn du magst
return-words = Durch seine Wörter
return-backup = Durch eine Sicherung
return-backup-text = Alles kommt zurück, wie es war. Läuft die Maschine noch, von der sie stammt, dann nimm diese hier lieber als weiteres Gerät dazu.
return-key = Durch eine Datei mit seinem Schlüssel
return-file = Die Datei
return-password = Ihr Passwort
return-busy = Es kommt zurück…
return-device = Als weiteres Gerät
return-device-text = Dein anderes Gerät erlaubt es diesem. Keine Wörter werden getippt, und jedes Gerät hat seinen eigenen Schlüssel.
return-device-code = Den Code dieses Geräts zeigen
join-code = Öffne auf deinem anderen Gerät Einstellungen, Geräte, und gib ihm diesen Code.
join-words = Es muss dieselben Wörter zeigen:
join-answer = Was dein anderes Gerät antwortet
finish-title = Dein Konto ist fast da
finish-text = Es wurde unterbrochen, nachdem du deine Wörter gesehen hattest. Das Passwort, das du gewählt hast, schließt es ab.
list-title = Deine Wörter
list-text = Schreib sie in dieser Reihenfolge auf Papier. Sie sind dein Konto: Wer sie hat, kann in deinem Namen handeln, und ohne sie kann dir niemand helfen. Sie werden nur jetzt gezeigt.
list-successor = Eine zweite Liste, für den Tag, an dem die erste verloren ist
list-successor-text = Bewahre sie an einem anderen Ort auf. Mit ihr kann ein neues Konto deines fortsetzen, mit denen, die dir folgen.
list-written = Ich habe sie aufgeschrieben
list-done = Meine Zeitleiste öffnen

bookmark = Merken
unbookmark = Nicht mehr merken
bookmarks = Gemerktes
bookmarks-empty = Hier stehen Beiträge, die du dir merkst. Niemand sonst erfährt davon.
edit = Bearbeiten
edit-title = Titel
edit-text = Text
edit-alt = Was ist in Datei { $n } zu sehen?
edit-kept = Die ältere Fassung bleibt neben der neuen.
edit-changed = Der Beitrag wurde inzwischen anderswo geändert. Öffne ihn neu, um zu sehen, wie er jetzt ist; was du getippt hast, bleibt hier.
history = Alle Fassungen
keep-away = Stummschalten oder sperren
profile-choices = Stummschalten, sperren und mehr
mute = Stummschalten
mute-week = Eine Woche stummschalten
mute-thread = Diese Unterhaltung stummschalten
advised-by = Ausgeblendet von { $x }:
advised-anyway = Trotzdem zeigen
advise = Ausblenden und anderen dazu raten
advise-text = Wer abonniert hat, was du ausblendest, sieht auch von dieser Person nichts, und erfährt, warum. Dein Feed sagt es allen.
advise-reason = Warum?
subscribe = Blende für mich aus, was sie ausblenden
unsubscribe = Nicht mehr ausblenden, was sie ausblenden
unmute = Wieder zeigen
muted = Was du nicht sehen möchtest
muted-word = Ein Wort
block = Sperren
block-sure = Alles von dieser Person wird hier gelöscht, und nichts wird wieder geholt.
people-qr = Dein eigener Link als QR-Code
look = Umsehen
look-text = Fünf Beispielnachbarn können einziehen, nur auf diesem Rechner. Ein Klick, und sie sind weg.
look-busy = Sie ziehen ein …
look-there = Diese Nachbarn sind Beispiele, nur auf diesem Rechner.
look-leave = Wegschicken

programs = Andere Programme
programs-text = Programme auf diesem Rechner können für dich lesen und schreiben, mit einem Schlüssel, den du zurücknehmen kannst.
token-name = Wie heißt das Programm?
token-writes = Es darf in deinem Namen veröffentlichen
token-reads = Es darf nur lesen
token-make = Schlüssel erstellen
token-revoke = Zurücknehmen
token-made = Ein Schlüssel
token-text = Gib ihn dem Programm. Er wird nur jetzt gezeigt.

followers = Gefolgt von
published = Veröffentlicht.
published-waits = Wer dir folgt, bekommt es, sobald ihr verbunden seid.
undo = Rückgängig
people-suggested = Leute, die du vielleicht kennst
followed-by = { $x } folgt dieser Person
followed-by-some = { $n } Leute, denen du folgst, folgen dieser Person
wallet-title = Meine Wallet verwenden
wallet-text = Dein Ethereum-Konto ist hier dein Name. Die Wallet unterschreibt einmal, dass dieses Gerät ein Jahr lang veröffentlichen darf; Geld bewegen kann es nicht.
wallet-none = In diesem Browser wurde keine Wallet gefunden. Eine wie MetaMask zeigt sich hier.
wallet-sign = Mit meiner Wallet unterschreiben
wallet-sign-text = Die Wallet zeigt dir, was sie unterschreibt: Dieses Gerät darf ein Jahr lang in deinem Namen veröffentlichen.
wallet-rejected = Du hast abgelehnt, und nichts wurde unterschrieben.
wallet-locked = Die Wallet ist gesperrt oder wartet auf dich. Öffne sie und versuche es noch einmal.
wallet-wrong = Die Wallet hat keine Unterschrift dieses Kontos gegeben. Ist sie gesperrt, oder bei einem anderen Konto? Versuche es noch einmal.
wallet-other = Ein anderes Konto wählen
wallet-again = Wähle das Konto noch einmal: Dieses Programm wurde inzwischen neu gestartet.

devices = Geräte
device-renew = Für ein weiteres Jahr erlauben
device-renew-text = Es darf ein weiteres Jahr in deinem Namen veröffentlichen.
device-revoke = Entziehen
device-revoke-text = Nichts, was es von jetzt an unterschreibt, wird geglaubt. Tu das, wenn es verloren oder gestohlen ist. Beiträge, die nur es hat, gehen verloren.
device-add = Ein weiteres Gerät erlauben
device-add-text = Starte OurSpace dort, sag, dass du schon ein Konto hast, und wähle ein weiteres Gerät. Es zeigt einen Code.
device-code = Der Code des neuen Geräts
device-same = Das neue Gerät muss diese Wörter zeigen. Zeigt es andere, hat jemand sein eigenes an seine Stelle gesetzt: hör hier auf.
device-answer = Gib diese Antwort dem Gerät, das dieselben Wörter zeigt. Sie ist kein Geheimnis.
device-answer-code = Die Antwort als QR-Code
device-this = dieses
device-valid = darf veröffentlichen
device-ended = seine Zeit ist um
device-revoked = zurückgenommen
follow-how = Wie du dieser Person folgst
follow-quiet = Still: das Folgen wird nicht veröffentlicht oder angekündigt
follow-text = Nur Text: keine Bilder, Töne und Videos
follow-pinned = Alles für immer behalten
follow-quota = Höchstens so viele Gigabyte an Dateien; 0 wie bei allen
look-pages = Hell oder dunkel
look-auto = Wie das Gerät es sagt
look-light = Hell
look-dark = Dunkel
alerts-which = Sag mir, wenn jemand
blocked = Blockiert
unblock = Wieder zulassen
moving = Mitnehmen und hereinholen
moving-going = Es ist in Arbeit…
moving-packed = Dein Feed ist gepackt.
moving-save = Die Datei speichern
moving-out = Deine Beiträge mitnehmen
moving-out-text = Eine Datei mit allem, was du veröffentlicht hast: Seiten für jeden Browser und Webhost, Feeds für jeden Leser.
moving-pack = Packen
moving-in = Hereinholen, was du anderswo hast
moving-in-text = Ein Archiv von Mastodon, ein Feed (RSS, Atom, JSON) oder eine Datei, die hier gepackt wurde. Nichts kommt doppelt.
moving-profile = Auch Name, Bild und Beschreibung
moving-taken = { $n ->
    [one] Ein Beitrag kam herein.
   *[other] { $n } Beiträge kamen herein.
}
moving-updated = { $n ->
    [one] Einer ist eine neue Fassung.
   *[other] { $n } sind neue Fassungen.
}
moving-nothing = Es wurde keine Datei gewählt.
backup = Sicherung
backup-password = Das Passwort deines Kontos
backup-new-password = Ein Passwort für diese Sicherung
password-again = Noch einmal dasselbe
password-differs = Die beiden Passwörter sind verschieden.
backup-save = Sicherung speichern

time-now = jetzt
time-minutes = { $n } Min.
time-hours = { $n } Std.
time-days = { $n } T.
time-day = { $day }. { $month } { $year }
month-01 = Jan.
month-02 = Feb.
month-03 = März
month-04 = Apr.
month-05 = Mai
month-06 = Juni
month-07 = Juli
month-08 = Aug.
month-09 = Sept.
month-10 = Okt.
month-11 = Nov.
month-12 = Dez.

list-old = Diese Wörter gelten nicht mehr
list-old-text = Du hast auf einer anderen Seite noch einmal begonnen. Dein Konto bekommt die Wörter, die jetzt kommen: schreib diese auf.
copy-link = Link kopieren
hide = Diesen Beitrag ausblenden
mute-thread-week = Diesen Faden eine Woche stummschalten
muted-until = Für wie lange
muted-always = Für immer
muted-days = { $n ->
    [one] Einen Tag
   *[other] { $n } Tage
}
post-of = Ein Beitrag von { $x }
blocked-them = Du hast diese Person gesperrt: Nichts von ihr wird geholt oder gezeigt.
write-nothing = Es ist noch nichts darin: schreib etwas, oder füge ein Bild hinzu.
write-quote = Was sagst du dazu?
file-kind = Diese Art von Datei geht nicht. Bilder, Ton und Video gehen.
file-damaged = Diese Datei ist beschädigt. Speichere sie in dem Programm, aus dem sie kommt, noch einmal.
file-large = Diese Datei ist zu groß. Mach sie zuerst kleiner.
password-wrong = Das ist nicht das richtige Passwort.
device-code-wrong = Das ist kein Code eines Geräts, oder ein Teil fehlt. Kopiere oder scanne ihn noch einmal.
device-many = Dein Konto hat so viele Geräte, wie es haben kann. Nimm zuerst eines zurück.
device-over = Dieses Gerät darf nicht mehr veröffentlichen: seine Zeit ist um. Verlängere es unter Einstellungen, Geräte.
device-taken-back = Dieses Gerät wurde von einem anderen aus zurückgenommen: es darf nicht mehr veröffentlichen.
clock-wrong = Die Uhr dieses Geräts geht falsch. Stell sie richtig, und veröffentliche noch einmal.
web-private = Diese Seite liegt in einem privaten Netz. Der Befehl `ourspace follow --private` folgt ihr trotzdem.
return-words-wrong = Das sind nicht die Wörter eines Kontos: eines ist vertippt, fehlt oder steht an anderer Stelle.
return-no-file = Wähle zuerst die Datei.
look-coming = Deine Nachbarn ziehen ein
look-coming-text = Ihre Beiträge stehen in einigen Sekunden hier.
timeline-returned = Deine Beiträge werden gesucht
timeline-returned-text = Sie kommen, sobald dein anderes Gerät oder jemand, der sie aufbewahrt, da ist. Der Link eines Freundes unter Leute hilft beim Finden.
away = OurSpace läuft nicht auf deinem Gerät. Starte es wieder: diese Seite macht von selbst weiter, und was du schreibst, bleibt.
saved = Gespeichert.
scan-no-camera = Hier ist keine Kamera verfügbar. Wähle stattdessen ein Foto des Codes.
profile-unread = Diese Seite konnte nicht gelesen werden: { $x }
subscribe-text = Wem du selbst folgst, wird trotzdem gezeigt.
back = Zurück
zoom-close = Schließen
zoom-before = Das vorige
zoom-next = Das nächste
advised-title = Ausgeblendet: { $x }
write-long = Dieser Text ist zu lang für einen Beitrag. Kürze ihn, oder mach zwei daraus.
return-no-backup = Diese Datei ist keine Sicherung von OurSpace.
return-no-key = In dieser Datei ist kein Schlüssel.
file-cut = Diese Datei ist beschädigt oder abgeschnitten. Kopiere sie noch einmal.
moving-wrong = In dieser Datei sind keine Beiträge, die herkommen könnten. Ein Archiv von Mastodon, ein Feed oder eine hier gepackte Datei geht.
hidden-now = Dieser Beitrag ist ausgeblendet.
follows-none = Öffentlich wird niemandem gefolgt.
followers-none = Von niemandem ist bekannt, dass er öffentlich folgt.
thread-root-deleted = Der erste Beitrag dieser Unterhaltung wurde gelöscht.
post-waits = Noch ist niemand sonst bekannt, der diesen Beitrag hat. Er geht hinaus, sobald jemand da ist, der dir folgt.
post-whole = Ganz lesen
advisers = Wessen Rat, etwas auszublenden, du folgst
exempted = Wen du trotz des Rats anderer sehen möchtest
exempted-end = Dem Rat wieder folgen
delete-not = Behalten
scan-device = Ein Foto vom QR-Code auf deinem anderen Gerät
join-answer-wrong = Das ist keine Antwort für dieses Gerät, oder ein Teil fehlt. Kopiere oder scanne sie noch einmal.
edit-gone = Der Beitrag wurde inzwischen gelöscht. Was du getippt hast, bleibt hier: Kopiere es, um es neu zu schreiben.
feed-behind = Deine neuesten Beiträge werden noch gesucht, damit keiner verloren geht. Versuch es in einer Minute noch einmal.

reader-checking = Dein Browser prüft, was er bekommen hat …
reader-genuine = Echt: von diesem Konto unterschrieben am { $x }. Dein Browser hat es geprüft.
reader-altered = Diese Kopie ist nicht echt. Jemand hat sie verändert, seit ihr Autor sie unterschrieben hat; darum wird nichts davon gezeigt. Vielleicht liegt derselbe Feed unverändert an einem anderen Ort.
reader-unchecked = Dieser Feed konnte nicht geprüft werden und wird nicht gezeigt. Lade die Seite in einer Weile noch einmal.
reader-file-altered = Diese Datei wurde verändert und wird nicht gezeigt.
reader-file-absent = Diese Datei ist nicht hier.
reader-not-shown = Nicht gezeigt: { $x }
reader-play = Abspielen
reader-follow = Zum Folgen füge diese Adresse in deinem OurSpace unter Leute ein.

invite = Einladen
invite-text = Schick deinen Freunden deinen Link oder lass sie den QR-Code scannen. Um dir zu folgen, fügen sie ihn unter Leute ein oder scannen ihn dort.
invite-direct = Dieser Link funktioniert überall im Internet.
invite-relayed = Dieser Link funktioniert überall im Internet, über ein Relay.
invite-ipv6 = Außerhalb deines lokalen Netzwerks funktioniert dieser Link nur für Leute mit IPv6.
invite-lan = Vorerst funktioniert dieser Link nur in deinem lokalen Netzwerk. Außerhalb davon bekommen deine Freunde deine Beiträge, sobald dein oder ihr Knoten erreichbar ist.
invite-local = Dieser Link funktioniert nur auf diesem Rechner, weil der Knoten mit --local läuft.
invite-offline = Dein Knoten läuft nicht, daher enthält dieser Link nur dein Konto. Starte OurSpace, damit sich deine Freunde verbinden können.

search-pending = Folgen ausstehend
search-title = Dieses Konto wird gesucht
search-retry = Erneut versuchen
search-peers = OurSpace-Peers
search-ipfs = IPFS-DHT
search-mainline = Mainline-DHT
search-running = Suche läuft
search-offline = nicht verbunden
search-not-found = nicht gefunden
search-unreachable = eingetragen, aber der Knoten hat nicht geantwortet
search-connected = mit einem eingetragenen Knoten verbunden
search-ago = vor { $x }
search-next = In { $x } folgt der nächste Versuch.
search-waiting = Warten auf einen Peer, der diesen Feed hat.
time-seconds = { $n } Sek.
media-relayed = Medien warten auf eine direkte Verbindung. Eure Router lassen nur ein öffentliches Relay zu, das Text überträgt. Die Medien kommen an, sobald jemand von euch eine Portweiterleitung einrichtet oder ein erreichbarer OurSpace-Knoten verfügbar ist. Starte OurSpace nach dem Einrichten einer Portweiterleitung neu, damit sie sofort erkannt wird.

network-status = Verbindung
network-problem = Problem:
network-parties = Wen dein Knoten kontaktiert
reach-local = Dieser Knoten läuft mit --local und ist daher nur von diesem Rechner aus erreichbar.
reach-direct = Andere können diesen Knoten direkt erreichen.
reach-relayed = Andere erreichen diesen Knoten über ein Relay und verbinden sich dann direkt, wenn beide Router es zulassen.
reach-ipv6 = Andere können diesen Knoten nur über IPv6 erreichen, und er hat kein Relay.
reach-unknown = Es ist noch nicht bekannt, ob andere diesen Knoten erreichen können, und er hat kein Relay.
reach-unreachable = Andere können diesen Knoten nicht erreichen, und er hat kein Relay. Richte in deinem Router eine Weiterleitung für seinen Port ein (standardmäßig 4011, TCP und UDP). Von erreichbaren Knoten kann er trotzdem Daten abrufen. Starte OurSpace nach dem Einrichten einer Portweiterleitung neu, damit sie sofort erkannt wird.
reach-no-internet = Andere können diesen Knoten nicht erreichen: Er scheint keine Internetverbindung zu haben.
reach-relay-error = Letzter Relay-Fehler: { $x }
reach-external-failed = Dieser Knoten wurde unter { $x } nicht erreicht. Prüfe --external-address, den DNS-Eintrag und die Portweiterleitung in deinem Router.
dht-causes = Ursache: { $x }
ipfs-off = Nicht in der öffentlichen IPFS-DHT (--no-ipfs oder --local).
ipfs-no-peers = Nicht in der IPFS-DHT: Es ist kein Peer gespeichert, und --no-well-known-hosts schließt die Bootstrap-Liste aus. Gib mit --ipfs-peer einen Peer an.
ipfs-joining = Beitritt zur IPFS-DHT läuft.
ipfs-joined = Der IPFS-DHT beigetreten. Dein Konto wird dort bekannt gegeben, sobald der Knoten eine öffentliche Adresse oder eine Relay-Adresse hat.
ipfs-announced = Der IPFS-DHT beigetreten. Dein Konto ist dort bekannt gegeben, sodass andere dich über deine Adresse finden können.
ipfs-failed = Der Beitritt zur IPFS-DHT ist fehlgeschlagen; der Knoten versucht es weiter. Prüfe deine Internetverbindung oder gib mit --ipfs-peer einen Peer an.
mainline-off = Nicht in der Mainline-DHT (--no-rendezvous oder --local).
mainline-no-peers = Nicht in der Mainline-DHT: Es ist kein Knoten gespeichert, und --no-well-known-hosts schließt die Bootstrap-Hosts aus. Gib mit --dht-node einen Knoten an.
mainline-joining = Der Knoten tritt der Mainline-DHT bei Bedarf bei.
mainline-joined = Der Mainline-DHT beigetreten. Dein Konto wird dort nur bekannt gegeben, solange der Port des Knotens offen sein könnte.
mainline-announced = Der Mainline-DHT beigetreten und dein Konto dort bekannt gegeben.
mainline-failed = Der Beitritt zur Mainline-DHT ist fehlgeschlagen; der Knoten versucht es weiter. Prüfe, ob dein Netzwerk UDP zulässt, oder gib mit --dht-node einen Knoten an.
party-ipfs-bootstrap = IPFS-Bootstrap-Peers ({ $x }) erfahren deine IP-Adresse und die ID deines Knotens, und dein DNS-Resolver sieht ihre Namen. Die voreingestellten werden nur kontaktiert, wenn kein gespeicherter Peer antwortet; --no-well-known-hosts schaltet sie ab.
party-ipfs-dht = IPFS-DHT-Server erfahren deine IP-Adressen, dein Konto, die Feeds, denen du öffentlich folgst, und die Konten, die du suchst, auch solche, denen du im Stillen folgst. Wer dein Konto kennt, kann dort deine IP-Adresse finden. --no-ipfs schaltet das ab.
party-relays = Relays ({ $x }) sehen deine IP-Adresse, wer sich mit dir verbindet und wie viele Daten fließen. Lesen können sie die Daten nicht.
party-mainline-bootstrap = Mainline-Bootstrap-Hosts ({ $x }) erfahren deine IP-Adresse. Die voreingestellten werden nur kontaktiert, wenn kein anderer Knoten antwortet; --no-well-known-hosts schaltet sie ab.
party-mainline-dht = Mainline-DHT-Knoten erfahren deine IP-Adresse sowie Hashes deines Kontos, der Feeds, die du für immer behältst, und der Konten, die du suchst. Wer dein Konto kennt, kann dort deine IP-Adresse finden. --no-rendezvous schaltet das ab.
party-peers = Andere OurSpace-Knoten erfahren deine IP-Adressen, dein Konto, wem du öffentlich folgst und welche Feeds du bei ihnen anfragst.
party-local-network = Geräte in deinem lokalen Netzwerk sehen, dass hier ein OurSpace-Knoten läuft (mDNS). --no-mdns schaltet das ab.
party-router = Dein Router wird aufgefordert, den Port des Knotens zu öffnen (UPnP). --no-upnp schaltet das ab.
party-web-hosts = Websites erfahren deine IP-Adresse, wenn du einem dort gehosteten Feed folgst oder die Vorschau eines Links zu ihnen lädst.
