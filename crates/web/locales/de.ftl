about-app = Ein soziales Netzwerk ohne Server, das auf deinem Computer läuft.
skip = Zum Inhalt springen
menu = Menü
timeline = Timeline
alerts = Benachrichtigungen
people = Personen
search = Suche
network = Netzwerk
settings = Einstellungen
write = Neuer Beitrag
posts = Beiträge
replies = Antworten
media = Medien
follows = Folgt
older = Ältere Beiträge
details = Details
more = Mehr
copy = Kopieren
save = Speichern
go-on = Weiter
try-again = Erneut versuchen
language = Sprache

timeline-empty = Noch keine Beiträge
timeline-empty-text = Hier erscheinen deine Beiträge und die von Personen, denen du folgst.
timeline-alone = Du folgst noch niemandem.
people-find = Personen finden

following = Folge ich
catch-up = Verpasst
catch-up-empty = Keine neuen Beiträge seit deinem letzten Besuch.
read-before = Du bist auf dem neuesten Stand
read-on = Zur letzten Leseposition
list-on = Listen
list-new = Neue Liste
list-long = Listennamen dürfen höchstens { $n } Zeichen lang sein.
list-full = Du kannst bis zu 32 Listen mit je { $n } Personen anlegen.
write-text = Was gibt's Neues?
write-answer = Schreib deine Antwort
write-file = Datei { $n }
write-choose = Bild, Audio oder Video
write-alt = Alt-Text
write-alt-ask = Füge einen Alt-Text hinzu oder wähle erneut „Posten“, um ihn wegzulassen.
write-leave = Entfernen
write-more = Weitere Optionen
write-warning = Inhaltswarnung
write-add = Medien hinzufügen
write-progress = Wird hochgeladen
publish = Posten

reply = Antworten
quote = Zitieren
thread = Thread
thread-of = Thread von { $x }
thread-root-absent = Der erste Beitrag in diesem Thread ist nicht verfügbar.
more-answers = Weitere Antworten anzeigen
thread-whole = Alle Antworten anzeigen
thread-far = { $n ->
    [one] 1 Antwort von außerhalb deines Netzwerks
   *[other] { $n } Antworten von außerhalb deines Netzwerks
}
original = Original ansehen
delete = Löschen
delete-sure = Diesen Beitrag löschen? Peers, die deinen Feed spiegeln, werden aufgefordert, ihn ebenfalls zu löschen.
edited = bearbeitet
answers = Antwort an
passes-on = Geteilter Beitrag von
quotes = Zitat von
passed-on = hat geteilt
pass-on = Teilen
like = Gefällt mir
play-speed = Wiedergabegeschwindigkeit
play-coming = Noch nicht heruntergeladen. Starte die Wiedergabe, um zu streamen.
media-coming = Noch nicht heruntergeladen. Warten auf einen Peer, der diese Datei hat.

follow = Folgen
unfollow = Entfolgen
profile = Profil
profile-edit = Profil bearbeiten
profile-name = Anzeigename
profile-bio = Über mich
profile-picture = Profilbild
profile-parts = Profilbereiche
profile-empty = Noch keine Beiträge.
profile-coming = Warten, bis dieses Konto oder einer seiner Follower online ist.
profile-unknown = Folge diesem Konto, um seine Beiträge zu sehen.
posts-count = { $n ->
    [one] 1 Beitrag
   *[other] { $n } Beiträge
}

people-whom = Einladungslink, Adresse oder Website eingeben
people-empty = Du folgst noch niemandem.
people-coming = wird synchronisiert
people-quiet = still gefolgt
people-nobody = Das ist weder ein Einladungslink noch eine Adresse oder URL. Prüfe die Eingabe und versuche es erneut.

spoken-of = Beliebt in deinem Netzwerk
spoken-of-why = { $n ->
    [one] 1 Person in deinem Netzwerk hat Beiträge dieses Kontos beantwortet oder geteilt
   *[other] { $n } Personen in deinem Netzwerk haben Beiträge dieses Kontos beantwortet oder geteilt
}
scan = QR-Code aus einem Bild scannen
scan-camera = Kamera verwenden
scan-nothing = Kein QR-Code in diesem Bild gefunden. Fotografiere den ganzen Code aus der Nähe.
alerts-empty = Noch keine Benachrichtigungen.
alerts-read = Alle als gelesen markieren
alerts-strangers = { $n ->
    [one] 1 von außerhalb deines Netzwerks
   *[other] { $n } von außerhalb deines Netzwerks
}
reason-reply = hat dir geantwortet
reason-thread = hat in deinem Thread geantwortet
reason-quote = hat deinen Beitrag zitiert
reason-repost = hat deinen Beitrag geteilt
reason-like = hat deinen Beitrag mit „Gefällt mir“ markiert
reason-vote = hat bei deinem Beitrag abgestimmt
reason-mention = hat dich erwähnt
reason-follow = folgt dir jetzt

search-what = Beiträge, Personen und #Hashtags suchen
search-nothing = Keine Ergebnisse.

network-alone = Mit keinem OurSpace-Peer verbunden
network-alone-text = Deine Beiträge werden auf diesem Computer gespeichert und zugestellt, sobald sich ein Peer verbindet.
network-peers = { $n ->
    [one] Mit 1 Peer verbunden
   *[other] Mit { $n } Peers verbunden
}
network-friends = { $n ->
    [one] 1 Peer spiegelt deinen Feed oder Feeds, denen du folgst.
   *[other] { $n } Peers spiegeln deinen Feed oder Feeds, denen du folgst.
}
network-no-friends = Kein verbundener Peer spiegelt die Feeds, denen du folgst.
network-kept-by = { $n ->
    [one] Mindestens 1 Person spiegelt deine Beiträge.
   *[other] Mindestens { $n } Personen spiegeln deine Beiträge.
}
network-kept-by-nobody = Noch ist kein Peer bekannt, der deine Beiträge spiegelt.
network-waits = Deine neuesten Beiträge werden zugestellt, sobald ein Peer online ist, der deinen Feed spiegelt.
network-off = Dein Knoten läuft nicht
network-off-text = OurSpace ist im Lesemodus und kann weder synchronisieren noch posten.
network-listen = Netzwerkadressen deines Knotens
network-connected = Verbundene Peers
network-relayed = über Relay
public = Öffentliche Webseite
public-text = Zeige deine Beiträge auch Personen ohne OurSpace. Alle, die diesen Computer erreichen, können die Seite lesen, und ihr Browser prüft deine Signatur. Angeheftete Feeds sind dort ebenfalls öffentlich.
public-on = Öffentliche Webseite aktivieren
public-off = Öffentliche Webseite deaktivieren
network-kept = Speicher
network-used = Medien belegen { $x }.
network-quota = Das Speicherlimit beträgt { $x }.
network-paused = Medien-Downloads sind pausiert.
network-brought = In dieser Sitzung heruntergeladen:
way-nodes = { $x } von Peers (IPFS)
way-web = { $x } von Websites
way-news = { $x } in Ankündigungen

storage = Speicher
storage-quota = Speicherlimit in GB, einschließlich deiner eigenen Medien
storage-paused = Medien-Downloads pausieren
device = Dieses Gerät
device-until = Autorisiert bis
device-backup = Ein Backup enthält alle deine Daten samt Schlüsseln und wird mit dem eingegebenen Passwort verschlüsselt.

trouble-title = Etwas ist schiefgelaufen
trouble-absent = Seite nicht gefunden. Der Beitrag wurde möglicherweise gelöscht.
trouble-failed = Ein interner Fehler ist aufgetreten. Details findest du im OurSpace-Protokoll.

door-misdirected = Falscher Hostname
door-misdirected-text = Die App ist nur unter localhost oder 127.0.0.1 erreichbar. Öffne den Link, den OurSpace beim Start ausgegeben hat.
door-foreign = Anfrage blockiert
door-foreign-text = Eine andere Website hat versucht, Änderungen an deinem Konto vorzunehmen. Es wurde nichts geändert.
door-locked = Anmeldung erforderlich
door-locked-text = Öffne zum Anmelden den Link, den OurSpace beim Start ausgegeben hat. Dieser Browser bleibt dann angemeldet.

start-title = Willkommen bei OurSpace
start-text = Deine Beiträge werden auf deinem Computer gespeichert und von deinen Followern gespiegelt. Kein Server, keine Firma: Nur du hast den Schlüssel zu deinem Konto.
start-return = Bestehendes Konto verwenden
start-return-text = Wähle, wie du dein Konto auf diesem Computer einrichten möchtest.
start-list = Wiederherstellungsphrase
start-name = Anzeigename
start-password = Passwort für diesen Computer
password-show = Passwort anzeigen
start-password-text = Es verschlüsselt deinen Kontoschlüssel auf diesem Computer und lässt sich nicht zurücksetzen.
start-no-password = Gib ein Passwort ein.
start-new = Neues Konto erstellen
start-again = Mit neuer Wiederherstellungsphrase von vorn beginnen
start-have = Ich habe bereits ein Konto
start-picture = Profilbild (optional)
return-words = Wiederherstellungsphrase eingeben
return-backup = Aus Backup wiederherstellen
return-backup-text = Stellt alle deine Daten aus dem Backup wieder her. Wenn du den Computer, von dem es stammt, noch verwendest, kopple stattdessen dieses Gerät.
return-key = Schlüsseldatei importieren
return-file = Datei
return-password = Passwort
return-busy = Wird wiederhergestellt …
return-device = Dieses Gerät koppeln
return-device-text = Autorisiere dieses Gerät von einem, das du bereits verwendest. Du brauchst keine Wiederherstellungsphrase, und jedes Gerät hat einen eigenen Schlüssel.
return-device-code = Kopplungscode anzeigen
join-code = Öffne auf deinem anderen Gerät Einstellungen > Geräte und gib diesen Kopplungscode ein.
join-words = Prüfe, ob es dieselben Prüfwörter anzeigt:
join-answer = Bestätigungscode von deinem anderen Gerät
finish-title = Kontoerstellung abschließen
finish-text = Die Einrichtung wurde unterbrochen, nachdem deine Wiederherstellungsphrase angezeigt wurde. Gib zum Abschließen dein gewähltes Passwort ein.
list-title = Wiederherstellungsphrase
list-text = Schreib diese Wörter der Reihe nach auf Papier. Wer sie hat, kontrolliert dein Konto, und niemand kann sie für dich zurücksetzen. Sie werden nicht erneut angezeigt.
list-successor = Nachfolgephrase, falls du den Zugang verlierst
list-successor-text = Bewahre sie getrennt an einem sicheren Ort auf. Wenn du dein Konto verlierst, kannst du damit nachweisen, dass ein neues Konto dieses fortführt.
list-written = Ich habe sie aufgeschrieben
list-done = Zur Timeline

bookmark = Lesezeichen setzen
unbookmark = Lesezeichen entfernen
bookmarks = Lesezeichen
bookmarks-empty = Hier erscheinen Beiträge, für die du ein Lesezeichen setzt. Nur du siehst deine Lesezeichen.
edit = Bearbeiten
edit-title = Titel
edit-text = Text
edit-alt = Alt-Text für Datei { $n }
edit-kept = Die vorherige Version bleibt im Bearbeitungsverlauf.
edit-changed = Dieser Beitrag wurde geändert, während du ihn bearbeitet hast. Öffne ihn erneut, um die aktuelle Version zu sehen. Dein Text ist noch da.
history = Bearbeitungsverlauf
keep-away = Stummschalten oder blockieren
profile-choices = Stummschalten, blockieren und mehr
mute = Stummschalten
mute-week = 1 Woche stummschalten
mute-thread = Thread stummschalten
advised-by = Ausgeblendet von { $x }:
advised-anyway = Trotzdem anzeigen
advise = Zu meiner öffentlichen Blockliste hinzufügen
advise-text = Wer deine Blockliste abonniert hat, blendet dieses Konto ebenfalls aus und sieht deinen Grund. Die Liste ist für alle lesbar.
advise-reason = Grund
subscribe = Blockliste abonnieren
unsubscribe = Blockliste abbestellen
unmute = Stummschaltung aufheben
muted = Stummgeschaltet und blockiert
muted-word = Wort stummschalten
block = Blockieren
block-sure = Beim Blockieren werden die Beiträge und Medien dieses Kontos von diesem Computer gelöscht und nicht mehr synchronisiert.
people-qr = QR-Code deines Einladungslinks
look = Demokonten ausprobieren
look-text = Probiere OurSpace mit fünf Demokonten aus. Es gibt sie nur auf diesem Computer, und du kannst sie jederzeit entfernen.
look-busy = Demo wird gestartet …
look-there = Die Demokonten gibt es nur auf diesem Computer.
look-leave = Demo entfernen

programs = API-Tokens
programs-text = Apps auf diesem Computer können mit einem API-Token für dich lesen und posten. Du kannst ein Token jederzeit widerrufen.
token-name = Name der App
token-writes = Darf in deinem Namen posten
token-reads = Nur Lesezugriff
token-make = API-Token erstellen
token-revoke = Widerrufen
token-made = Neues API-Token
token-text = Kopiere dieses Token in die App. Es wird nicht erneut angezeigt.

followers = Follower
published = Gepostet.
published-waits = Der Beitrag wird zugestellt, sobald sich ein Follower verbindet.
undo = Rückgängig
people-suggested = Personen, die du vielleicht kennst
followed-by = Gefolgt von { $x }
followed-by-some = Gefolgt von { $n } Personen, denen du folgst
wallet-title = Wallet verwenden
wallet-text = Verwende deine Ethereum-Adresse als OurSpace-Konto. Mit einer einzigen Signatur autorisierst du dieses Gerät, ein Jahr lang zu posten. Die Signatur kann kein Guthaben übertragen.
wallet-none = Keine Wallet in diesem Browser gefunden. Installiere eine, etwa MetaMask, und lade die Seite neu.
wallet-sign = Mit Wallet signieren
wallet-sign-text = Deine Wallet bittet dich, dieses Gerät zu autorisieren, ein Jahr lang in deinem Namen zu posten.
wallet-rejected = Du hast die Anfrage abgelehnt. Es wurde nichts signiert.
wallet-locked = Deine Wallet ist gesperrt oder hat eine offene Anfrage. Öffne sie und versuche es erneut.
wallet-wrong = Deine Wallet hat keine gültige Signatur geliefert. Entsperre sie, wähle das richtige Konto und versuche es erneut.
wallet-other = Anderes Konto wählen
wallet-again = OurSpace wurde neu gestartet. Wähle dein Konto erneut.

devices = Geräte
device-renew = Um 1 Jahr verlängern
device-renew-text = Damit autorisierst du das Gerät, ein weiteres Jahr in deinem Namen zu posten.
device-revoke = Widerrufen
device-revoke-text = Widerrufe die Autorisierung, wenn das Gerät verloren ging oder gestohlen wurde. Alles, was es ab jetzt signiert, wird abgelehnt. Beiträge, die nur dort gespeichert sind, gehen verloren.
device-add = Gerät koppeln
device-add-text = Starte OurSpace auf dem neuen Gerät. Wähle „Ich habe bereits ein Konto“ und dann „Dieses Gerät koppeln“, um einen Kopplungscode zu erhalten.
device-code = Kopplungscode des neuen Geräts
device-same = Prüfe, ob das neue Gerät diese Prüfwörter anzeigt. Falls nicht, brich ab: Möglicherweise versucht jemand, ein fremdes Gerät zu koppeln.
device-answer = Gib den Bestätigungscode auf dem Gerät ein, das dieselben Prüfwörter anzeigt. Der Code ist nicht geheim.
device-answer-code = Bestätigungscode als QR-Code
device-this = Dieses Gerät
device-valid = Aktiv
device-ended = Abgelaufen
device-revoked = Widerrufen
follow-how = Optionen zum Folgen
follow-quiet = Still folgen: nicht veröffentlichen oder ankündigen
follow-text = Nur Text: keine Medien speichern (löscht gespeicherte Kopien)
follow-pinned = Angeheftet: nie entfernen, um Speicherplatz freizugeben
follow-quota = Speicherlimit in GB (0 für den Standardwert)
look-pages = Design
look-auto = Systemstandard
look-light = Hell
look-dark = Dunkel
alerts-which = Benachrichtige mich in diesen Fällen: Jemand …
blocked = Blockierte Konten
unblock = Blockierung aufheben
moving = Importieren und exportieren
moving-going = Wird verarbeitet …
moving-packed = Dein Export ist fertig.
moving-save = Herunterladen
moving-out = Beiträge exportieren
moving-out-text = Alle deine Beiträge in einer ZIP-Datei, mit Webseiten zum Ansehen oder Hosten und Web-Feeds für Feedreader.
moving-pack = Exportieren
moving-in = Beiträge importieren
moving-in-text = Importiere ein Mastodon-Archiv, einen Web-Feed (RSS, Atom, JSON) oder einen OurSpace-Export. Duplikate werden übersprungen.
moving-profile = Auch Anzeigename, Profilbild und „Über mich“ importieren
moving-taken = { $n ->
    [one] 1 Beitrag importiert.
   *[other] { $n } Beiträge importiert.
}
moving-updated = { $n ->
    [one] 1 Beitrag aktualisiert.
   *[other] { $n } Beiträge aktualisiert.
}
moving-nothing = Wähle eine Datei zum Importieren.
backup = Backup
backup-password = Kontopasswort
backup-new-password = Backup-Passwort
password-again = Passwort bestätigen
password-differs = Die Passwörter stimmen nicht überein.
backup-save = Backup herunterladen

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

list-old = Diese Wiederherstellungsphrase ist veraltet
list-old-text = Du hast in einem anderen Tab von vorn begonnen. Dein Konto erhält eine neue Wiederherstellungsphrase. Schreib stattdessen die neue auf.
copy-link = Link kopieren
hide = Beitrag ausblenden
mute-thread-week = Thread 1 Woche stummschalten
muted-until = Dauer
muted-always = Dauerhaft
muted-days = { $n ->
    [one] 1 Tag
   *[other] { $n } Tage
}
post-of = Beitrag von { $x }
blocked-them = Du hast dieses Konto blockiert. Seine Beiträge werden weder synchronisiert noch angezeigt.
write-nothing = Dein Beitrag ist leer. Schreib etwas oder füge Medien hinzu.
write-quote = Kommentar hinzufügen
file-kind = Dieses Dateiformat wird nicht unterstützt. Wandle die Datei in ein gängiges Format wie JPEG, MP3 oder MP4 um.
file-damaged = Diese Datei ist beschädigt. Exportiere sie erneut aus der App, mit der sie erstellt wurde.
file-large = Diese Datei ist zu groß. Verkleinere sie und versuche es erneut.
password-wrong = Falsches Passwort. Versuche es erneut.
device-code-wrong = Dieser Kopplungscode ist ungültig oder unvollständig. Kopiere oder scanne ihn erneut.
device-many = Du hast das Gerätelimit erreicht. Widerrufe zuerst die Autorisierung eines Geräts.
device-over = Dieses Gerät kann nicht posten, weil seine Autorisierung abgelaufen ist. Verlängere sie unter Einstellungen > Geräte.
device-taken-back = Dieses Gerät kann nicht posten, weil seine Autorisierung von einem anderen Gerät aus widerrufen wurde.
clock-wrong = Die Uhr dieses Computers geht falsch. Korrigiere Datum und Uhrzeit und versuche es erneut.
web-private = Dieser Web-Feed liegt in einem privaten Netzwerk. Mit `ourspace follow --private` kannst du ihm trotzdem folgen.
return-words-wrong = Ungültige Wiederherstellungsphrase. Prüfe, ob Wörter falsch geschrieben oder vertauscht sind oder fehlen.
return-no-file = Wähle zuerst eine Datei.
look-coming = Demokonten werden eingerichtet
look-coming-text = Ihre Beiträge erscheinen in wenigen Sekunden.
timeline-returned = Deine Beiträge werden gesucht
timeline-returned-text = Sie werden synchronisiert, sobald dein anderes Gerät oder ein Peer online ist, der sie spiegelt. Schneller geht es, wenn du unter „Personen“ den Einladungslink eines Kontakts einfügst.
away = OurSpace läuft nicht. Starte es erneut, dann verbindet sich diese Seite wieder. Dein Entwurf bleibt erhalten.
saved = Gespeichert.
scan-no-camera = Keine Kamera verfügbar. Wähle stattdessen ein Bild des QR-Codes.
profile-unread = Dieser Web-Feed konnte nicht geladen werden: { $x }
subscribe-text = Konten, denen du folgst, werden weiterhin angezeigt.
back = Zurück
zoom-close = Schließen
zoom-before = Vorheriges Bild
zoom-next = Nächstes Bild
advised-title = Ausgeblendet: { $x }
write-long = Dieser Beitrag ist zu lang. Kürze ihn oder teile ihn auf.
return-no-backup = Diese Datei ist kein OurSpace-Backup.
return-no-key = Diese Datei ist keine unterstützte Schlüsseldatei.
file-cut = Diese Datei ist beschädigt oder unvollständig. Kopiere sie neu und versuche es erneut.
moving-wrong = Diese Datei enthält keine Beiträge zum Importieren. Wähle ein Mastodon-Archiv, einen Web-Feed oder einen OurSpace-Export.
hidden-now = Beitrag ausgeblendet.
follows-none = Folgt niemandem öffentlich.
followers-none = Keine öffentlichen Follower bekannt.
thread-root-deleted = Der erste Beitrag in diesem Thread wurde gelöscht.
post-waits = Noch nicht zugestellt
post-whole = Weiterlesen
advisers = Abonnierte Blocklisten
exempted = Ausnahmen von Blocklisten
exempted-end = Ausnahme entfernen
delete-not = Abbrechen
scan-device = Bild des QR-Codes auf deinem anderen Gerät scannen
join-answer-wrong = Dieser Bestätigungscode ist unvollständig oder für ein anderes Gerät bestimmt. Kopiere oder scanne ihn erneut.
edit-gone = Dieser Beitrag wurde gelöscht, während du ihn bearbeitet hast. Dein Text ist noch da, und du kannst ihn in einen neuen Beitrag kopieren.
feed-behind = Deine neuesten Beiträge müssen erst synchronisiert werden, damit keiner verloren geht. Versuche es in einer Minute erneut.

reader-checking = Feed wird geprüft …
reader-genuine = Von deinem Browser geprüft: am { $x } von diesem Konto signiert.
reader-altered = Prüfung fehlgeschlagen. Diese Kopie wurde nach dem Signieren verändert und wird daher nicht angezeigt. Vielleicht hat ein anderer Peer eine intakte Kopie.
reader-unchecked = Dieser Feed konnte nicht geprüft werden und wird daher nicht angezeigt. Lade die Seite später neu.
reader-file-altered = Diese Datei hat die Prüfung nicht bestanden und wird nicht angezeigt.
reader-file-absent = Diese Datei ist nicht verfügbar.
reader-not-shown = Nicht angezeigt: { $x }
reader-play = Abspielen
reader-follow = Um diesem Konto zu folgen, öffne OurSpace und füge diese Adresse unter „Personen“ ein.

invite = Einladen
invite-text = Schick deinen Freunden deinen Einladungslink oder lass sie den QR-Code scannen. Um dir zu folgen, fügen sie ihn unter „Personen“ ein oder scannen ihn dort.
invite-direct = Dieser Link funktioniert überall im Internet.
invite-relayed = Dieser Link funktioniert überall im Internet, über ein Relay.
invite-ipv6 = Außerhalb deines lokalen Netzwerks funktioniert dieser Link nur für Personen mit IPv6.
invite-lan = Vorerst funktioniert dieser Link nur in deinem lokalen Netzwerk. Außerhalb davon bekommen deine Freunde deine Beiträge, sobald dein oder ihr Knoten erreichbar ist.
invite-local = Dieser Link funktioniert nur auf diesem Computer, weil der Knoten mit --local läuft.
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
reach-local = Dieser Knoten läuft mit --local und ist daher nur von diesem Computer aus erreichbar.
reach-direct = Andere können diesen Knoten direkt erreichen.
reach-relayed = Andere erreichen diesen Knoten über ein Relay und verbinden sich dann direkt, wenn beide Router es zulassen.
reach-ipv6 = Andere können diesen Knoten nur über IPv6 erreichen, und er hat kein Relay.
reach-unknown = Es ist noch nicht bekannt, ob andere diesen Knoten erreichen können, und er hat kein Relay.
reach-unreachable = Andere können diesen Knoten nicht erreichen, und er hat kein Relay. Richte in deinem Router eine Weiterleitung für seinen Port ein (standardmäßig 4011, TCP und UDP). Von erreichbaren Peers kann er trotzdem Daten herunterladen. Starte OurSpace nach dem Einrichten einer Portweiterleitung neu, damit sie sofort erkannt wird.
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
party-ipfs-dht = IPFS-DHT-Server erfahren deine IP-Adressen, dein Konto, die Feeds, denen du öffentlich folgst, und die Konten, die du suchst, auch solche, denen du still folgst. Wer dein Konto kennt, kann dort deine IP-Adresse finden. --no-ipfs schaltet das ab.
party-relays = Relays ({ $x }) sehen deine IP-Adresse, wer sich mit dir verbindet und wie viele Daten fließen. Lesen können sie die Daten nicht.
party-mainline-bootstrap = Mainline-Bootstrap-Hosts ({ $x }) erfahren deine IP-Adresse. Die voreingestellten werden nur kontaktiert, wenn kein anderer Knoten antwortet; --no-well-known-hosts schaltet sie ab.
party-mainline-dht = Mainline-DHT-Knoten erfahren deine IP-Adresse sowie Hashes deines Kontos, der Feeds, die du anheftest, und der Konten, die du suchst. Wer dein Konto kennt, kann dort deine IP-Adresse finden. --no-rendezvous schaltet das ab.
party-peers = Andere OurSpace-Knoten erfahren deine IP-Adressen, dein Konto, wem du öffentlich folgst und welche Feeds du bei ihnen anfragst.
party-local-network = Geräte in deinem lokalen Netzwerk sehen, dass hier ein OurSpace-Knoten läuft (mDNS). --no-mdns schaltet das ab.
party-router = Dein Router wird aufgefordert, den Port des Knotens zu öffnen (UPnP). --no-upnp schaltet das ab.
party-web-hosts = Websites erfahren deine IP-Adresse, wenn du einem dort gehosteten Feed folgst oder die Vorschau eines Links zu ihnen lädst.
