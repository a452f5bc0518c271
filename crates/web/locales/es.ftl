about-app = Una red social sin servidores, en tu propio ordenador.
skip = Saltar a la página
menu = Menú
timeline = Cronología
alerts = Avisos
people = Personas
search = Buscar
network = Red
settings = Ajustes
write = Escribir
posts = Publicaciones
replies = Respuestas
media = Multimedia
follows = Sigue a
older = Publicaciones anteriores
details = Detalles
more = Más
copy = Copiar
save = Guardar
go-on = Continuar
try-again = Intentar de nuevo
language = Idioma

timeline-empty = Aquí no hay nada todavía
timeline-empty-text = Aquí aparece lo que escribes y lo que escriben las personas que sigues.
timeline-alone = Todavía no sigues a nadie.
people-find = Buscar personas

following = Siguiendo
catch-up = Ponerse al día
catch-up-empty = Nada nuevo desde que estuviste aquí.
read-before = Lo que sigue ya lo viste
read-on = Seguir donde estabas
list-on = Listas
list-new = Una lista nueva
list-long = El nombre de una lista tiene como máximo { $n } letras.
list-full = Una lista tiene como máximo { $n } personas, y hay como máximo 32 listas.
write-text = ¿Qué quieres decir?
write-answer = ¿Qué respondes?
write-file = Archivo { $n }
write-choose = Imagen, sonido o vídeo
write-alt = ¿Qué es, para quien no puede verlo u oírlo?
write-alt-ask = Di en pocas palabras qué muestra, o publica otra vez sin ello.
write-leave = Quitar
write-more = Más
write-warning = Aviso de contenido
write-add = Imagen, sonido, vídeo
write-progress = Enviando
publish = Publicar

reply = Responder
quote = Citar
thread = Conversación
thread-of = Una conversación de { $x }
thread-root-absent = La primera publicación de esta conversación no está aquí.
more-answers = Más respuestas
thread-whole = Todas las respuestas
thread-far = { $n ->
    [one] Una respuesta de alguien a quien nadie conoce aquí
   *[other] { $n } respuestas de personas a las que nadie conoce aquí
}
original = Original
delete = Borrar
delete-sure = ¿Borrar esta publicación? Se pedirá a todos los que guardan tu canal que la eliminen.
edited = editada
answers = Respuesta a
passes-on = Ha compartido algo de
quotes = Cita a
passed-on = ha compartido esto
pass-on = Compartir
like = Me gusta
play-speed = Velocidad
play-coming = Aún no está aquí: se reproduce mientras llega.
media-coming = Todavía no está aquí: se traerá en cuanto aparezca alguien que lo tenga.

follow = Seguir
unfollow = Dejar de seguir
profile = Tú
profile-edit = Editar
profile-name = Nombre
profile-bio = Sobre ti
profile-picture = Imagen
profile-parts = Lo que ha publicado
profile-empty = Aquí no hay publicaciones.
profile-coming = Se están buscando sus publicaciones. Llegarán en cuanto aparezca alguien que las guarde.
profile-unknown = Aquí no hay nada suyo. Síguele para traer lo que ha publicado.
posts-count = { $n ->
    [one] 1 publicación
   *[other] { $n } publicaciones
}

people-whom = ¿A quién quieres seguir? Una dirección, un enlace o una página web
people-empty = Todavía no sigues a nadie.
people-coming = en camino
people-quiet = en silencio
people-nobody = Esto no es una dirección, ni un enlace, ni una página web.

spoken-of = De quienes se habla aquí
spoken-of-why = { $n ->
    [one] Una persona aquí le responde o comparte lo que publica
   *[other] { $n } personas aquí le responden o comparten lo que publica
}
scan = Una foto del código QR de alguien
scan-camera = Usar la cámara
scan-nothing = No se encontró ningún código QR en esta imagen. Tómala más de cerca, con el código entero.
alerts-empty = Nadie te ha respondido todavía.
alerts-read = Marcar todo como leído
alerts-strangers = { $n ->
    [one] Uno de alguien a quien no conoce nadie a quien sigues
   *[other] { $n } de personas a las que no conoce nadie a quien sigues
}
reason-reply = te ha respondido
reason-thread = ha escrito en una conversación tuya
reason-quote = te ha citado
reason-repost = ha compartido tu publicación
reason-like = le gusta tu publicación
reason-vote = ha votado en tu publicación
reason-mention = te ha mencionado
reason-follow = te sigue

search-what = Palabras, una #etiqueta o un nombre
search-nothing = Nada de lo que hay aquí tiene estas palabras.

network-alone = No hay ningún otro nodo de OurSpace conectado
network-alone-text = Tus publicaciones se guardan aquí y se enviarán en cuanto se conecte un par.
network-peers = { $n ->
    [one] Conectado con un nodo
   *[other] Conectado con { $n } nodos
}
network-friends = { $n ->
    [one] Uno de ellos sigue a personas que sigues, o a ti: también guarda sus publicaciones.
   *[other] { $n } de ellos siguen a personas que sigues, o a ti: también guardan sus publicaciones.
}
network-no-friends = Ninguno de ellos sigue a alguien a quien sigues.
network-kept-by = { $n ->
    [one] Se sabe de una persona que conserva tus publicaciones.
   *[other] Se sabe de { $n } personas que conservan tus publicaciones.
}
network-kept-by-nobody = Aún no se sabe de nadie que conserve tus publicaciones.
network-waits = Lo último que publicaste espera aquí hasta que llegue alguno.
network-off = Tu nodo no está en marcha
network-off-text = Aquí solo se puede leer: no se trae ni se publica nada.
network-listen = Dónde te encuentran los demás
network-connected = Nodos conectados
network-relayed = a través de otra persona
public = Para cualquier navegador
public-text = Tus publicaciones como una página que no necesita OurSpace: quien llegue a esta máquina puede leerla, y su navegador comprueba que es auténtica. También están los feeds que conservas para siempre.
public-on = Dejar leer a todos
public-off = No dejar leer a nadie más
network-kept = Lo que guardas de otras personas
network-used = Hay { $x } de archivos aquí.
network-quota = Se guardan { $x } como máximo.
network-paused = Las imágenes, el sonido y el vídeo esperan.
network-brought = Llegó desde el inicio:
way-nodes = { $x } de otros nodos (IPFS)
way-web = { $x } de servidores web
way-news = { $x } como novedades

storage = Almacenamiento
storage-quota = Gigabytes para archivos, incluidos los tuyos
storage-paused = No traer imágenes, sonido ni vídeo por ahora
device = Este dispositivo
device-until = Puede publicar por ti hasta
device-backup = Una copia de seguridad lo contiene todo, también tus claves, sellada con la contraseña.

trouble-title = No ha funcionado
trouble-absent = Esta página no existe. Puede que la publicación se haya borrado.
trouble-failed = Algo ha fallado aquí, y no ha sido culpa tuya. El registro del programa dice más.

door-misdirected = Dirección equivocada
door-misdirected-text = Este programa solo responde a los nombres propios de este ordenador.
door-foreign = No viene de aquí
door-foreign-text = Una página de otro sitio quería cambiar algo en tu nombre. No se ha cambiado nada.
door-locked = Solo para ti
door-locked-text = Abre el enlace que OurSpace mostró al arrancar. Este navegador quedará identificado.

start-title = Te damos la bienvenida a OurSpace
start-text = Tus publicaciones se quedan en tu ordenador y con quienes te siguen. Sin servidor, sin empresa: tu nombre es una clave que solo tienes tú.
start-return = Ya tienes una cuenta
start-return-text = ¿Cómo llega aquí?
start-list = Tus palabras
start-name = ¿Cómo te llamas?
start-password = Una contraseña para este ordenador
password-show = Mostrar la contraseña
start-password-text = Protege tu clave aquí. Nadie puede enviarte otra.
start-no-password = Una contraseña vacía no protege nada.
start-new = Crear una cuenta nueva
start-again = Empezar otra vez, con otras palabras
start-have = Ya tengo una cuenta
start-picture = Una foto tuya, si quieres
return-words = Con sus palabras
return-backup = Con una copia de seguridad
return-backup-text = Todo vuelve como estaba. Si la máquina de la que procede sigue funcionando, añade esta como otro dispositivo.
return-key = Con un archivo con su clave
return-file = El archivo
return-password = Su contraseña
return-busy = Está volviendo…
return-device = Como otro dispositivo
return-device-text = Tu otro dispositivo autoriza a este. No se escriben palabras, y cada dispositivo tiene su propia clave.
return-device-code = Mostrar el código de este dispositivo
join-code = En tu otro dispositivo, abre Ajustes, Dispositivos, y dale este código.
join-words = Debe mostrar las mismas palabras:
join-answer = Lo que responde tu otro dispositivo
finish-title = Tu cuenta está casi lista
finish-text = Se interrumpió después de que vieras tus palabras. La contraseña que elegiste lo termina.
list-title = Tus palabras
list-text = Escríbelas en papel, en este orden. Son tu cuenta: quien las tiene eres tú, y sin ellas nadie puede ayudarte. Solo se muestran ahora.
list-successor = Una segunda lista, para el día en que se pierda la primera
list-successor-text = Guárdala en otro lugar. Con ella, una cuenta nueva puede continuar la tuya, con quienes te siguen.
list-written = Las he escrito
list-done = Abrir mi cronología

bookmark = Guardar para luego
unbookmark = Quitar de guardados
bookmarks = Guardados
bookmarks-empty = Aquí aparecen las publicaciones que guardas. Nadie más se entera.
edit = Editar
edit-title = Título
edit-text = Texto
edit-alt = ¿Qué muestra el archivo { $n }?
edit-kept = La versión anterior se conserva junto a la nueva.
edit-changed = La publicación se ha cambiado mientras tanto en otro lugar. Ábrela de nuevo para ver cómo está ahora; lo que has escrito se queda aquí.
history = Todas las versiones
keep-away = Silenciar o bloquear
profile-choices = Silenciar, bloquear y más
mute = Silenciar
mute-week = Silenciar una semana
mute-thread = Silenciar esta conversación
advised-by = Ocultado por { $x }:
advised-anyway = Mostrar de todos modos
advise = Ocultar y aconsejarlo a otros
advise-text = Quien se haya suscrito a lo que ocultas tampoco verá nada suyo, y sabrá por qué. Tu feed se lo dice a todos.
advise-reason = ¿Por qué?
subscribe = Ocultar lo que oculten
unsubscribe = No ocultar más lo que oculten
unmute = Mostrar de nuevo
muted = Lo que no quieres ver
muted-word = Una palabra
block = Bloquear
block-sure = Todo lo suyo se elimina aquí y no se vuelve a traer nada.
people-qr = Tu propio enlace como código QR
look = Echar un vistazo
look-text = Pueden mudarse cinco vecinos de ejemplo, solo en este ordenador. Un clic y se van.
look-busy = Se están mudando…
look-there = Estos vecinos son ejemplos, solo en este ordenador.
look-leave = Despedirlos

programs = Otros programas
programs-text = Los programas de este ordenador pueden leer y escribir por ti, con una clave que puedes retirar.
token-name = ¿Cómo se llama el programa?
token-writes = Puede publicar en tu nombre
token-reads = Solo puede leer
token-make = Crear una clave
token-revoke = Retirar
token-made = Una clave
token-text = Dásela al programa. Solo se muestra ahora.

followers = Seguidores
published = Publicado.
published-waits = Quien te sigue lo recibirá en cuanto estéis conectados.
undo = Deshacer
people-suggested = Personas que quizá conozcas
followed-by = Le sigue { $x }
followed-by-some = Le siguen { $n } personas que sigues
wallet-title = Usar mi monedero
wallet-text = Tu cuenta de Ethereum es aquí tu nombre. El monedero firma una vez que este dispositivo puede publicar durante un año; no puede mover dinero.
wallet-none = No se ha encontrado ningún monedero en este navegador. Uno como MetaMask aparece aquí.
wallet-sign = Firmar con mi monedero
wallet-sign-text = El monedero te muestra lo que firma: este dispositivo puede publicar en tu nombre durante un año.
wallet-rejected = Has dicho que no, y no se ha firmado nada.
wallet-locked = El monedero está bloqueado o te espera. Ábrelo e inténtalo de nuevo.
wallet-wrong = El monedero no ha dado una firma de esta cuenta. ¿Está bloqueado, o en otra cuenta? Inténtalo otra vez.
wallet-other = Elegir otra cuenta
wallet-again = Elige la cuenta de nuevo: este programa se ha reiniciado entretanto.

devices = Dispositivos
device-renew = Autorizar un año más
device-renew-text = Podrá publicar en tu nombre un año más.
device-revoke = Retirar
device-revoke-text = Nada de lo que firme desde ahora será creído. Hazlo si se perdió o lo robaron. Las publicaciones que solo están en él se pierden.
device-add = Autorizar otro dispositivo
device-add-text = Inicia OurSpace allí, di que ya tienes una cuenta y elige otro dispositivo. Mostrará un código.
device-code = El código del dispositivo nuevo
device-same = El dispositivo nuevo debe mostrar estas palabras. Si muestra otras, alguien ha puesto el suyo en su lugar: detente aquí.
device-answer = Da esta respuesta al dispositivo que muestra las mismas palabras. No es un secreto.
device-answer-code = La respuesta como código QR
device-this = este
device-valid = puede publicar
device-ended = su plazo ha terminado
device-revoked = retirado
follow-how = Cómo sigues a esta persona
follow-quiet = En silencio: el seguimiento no se publica ni se anuncia
follow-text = Solo texto: sin imágenes, sonido ni vídeo
follow-pinned = Conservarlo todo para siempre
follow-quota = Gigabytes de archivos como máximo; 0 como para todos
look-pages = Claro u oscuro
look-auto = Como diga el dispositivo
look-light = Claro
look-dark = Oscuro
alerts-which = Avísame cuando alguien
blocked = Bloqueados
unblock = Permitir de nuevo
moving = Llevar y traer
moving-going = En curso…
moving-packed = Tu feed está empaquetado.
moving-save = Guardar el archivo
moving-out = Llévate tus publicaciones
moving-out-text = Un archivo con todo lo que publicaste: páginas para cualquier navegador o servidor web, y feeds para cualquier lector.
moving-pack = Empaquetar
moving-in = Trae lo que tienes en otros sitios
moving-in-text = Un archivo de Mastodon, un feed (RSS, Atom, JSON) o un archivo empaquetado aquí. Nada entra dos veces.
moving-profile = También nombre, imagen y descripción
moving-taken = { $n ->
    [one] Entró una publicación.
   *[other] Entraron { $n } publicaciones.
}
moving-updated = { $n ->
    [one] Una es una versión nueva.
   *[other] { $n } son versiones nuevas.
}
moving-nothing = No se eligió ningún archivo.
backup = Copia de seguridad
backup-password = La contraseña de tu cuenta
backup-new-password = Una contraseña para esta copia
password-again = La misma otra vez
password-differs = Las dos contraseñas no son iguales.
backup-save = Guardar una copia

time-now = ahora
time-minutes = { $n } min
time-hours = { $n } h
time-days = { $n } d
time-day = { $day } { $month } { $year }
month-01 = ene
month-02 = feb
month-03 = mar
month-04 = abr
month-05 = may
month-06 = jun
month-07 = jul
month-08 = ago
month-09 = sept
month-10 = oct
month-11 = nov
month-12 = dic

list-old = Estas palabras ya no valen
list-old-text = Has empezado de nuevo en otra página. Tu cuenta recibe las palabras que vienen ahora: apunta estas.
copy-link = Copiar enlace
hide = Ocultar esta publicación
mute-thread-week = Silenciar este hilo una semana
muted-until = Por cuánto tiempo
muted-always = Para siempre
muted-days = { $n ->
    [one] Un día
   *[other] { $n } días
}
post-of = Una publicación de { $x }
blocked-them = Bloqueaste a esta persona: nada suyo se descarga ni se muestra.
write-nothing = Todavía está vacío: escribe algo o añade una imagen.
write-quote = ¿Qué dices de esto?
file-kind = Este tipo de archivo no se admite. Imágenes, sonido y vídeo sí.
file-damaged = Este archivo está dañado. Guárdalo otra vez en el programa del que viene.
file-large = Este archivo es demasiado grande. Redúcelo primero.
password-wrong = Esta no es la contraseña correcta.
device-code-wrong = Este no es el código de un dispositivo, o falta una parte. Cópialo o escanéalo otra vez.
device-many = Tu cuenta tiene todos los dispositivos que puede tener. Retira uno primero.
device-over = Este dispositivo ya no puede publicar: su plazo ha terminado. Renuévalo en Ajustes, Dispositivos.
device-taken-back = Este dispositivo fue retirado desde otro: ya no puede publicar.
clock-wrong = El reloj de este equipo está mal. Ponlo en hora y publica otra vez.
web-private = Esta página está en una red privada. La orden `ourspace follow --private` la sigue de todos modos.
return-words-wrong = Estas no son las palabras de una cuenta: una está mal escrita, falta o está en otro lugar.
return-no-file = Elige primero el archivo.
look-coming = Tus vecinos se están mudando
look-coming-text = Sus publicaciones aparecerán aquí en unos segundos.
timeline-returned = Se están buscando tus publicaciones
timeline-returned-text = Llegan en cuanto esté tu otro dispositivo o alguien que las guarde. El enlace de un amigo en Personas ayuda a encontrarlas.
away = OurSpace no está en marcha en tu equipo. Inícialo de nuevo: esta página sigue sola, y lo que escribes se conserva.
saved = Guardado.
scan-no-camera = Aquí no se puede usar ninguna cámara. Elige una foto del código.
profile-unread = Esta página no se pudo leer: { $x }
subscribe-text = A quien sigues tú se le muestra de todos modos.
back = Volver
zoom-close = Cerrar
zoom-before = La anterior
zoom-next = La siguiente
advised-title = Oculto: { $x }
write-long = Este texto es demasiado largo para una publicación. Acórtalo o haz dos.
return-no-backup = Este archivo no es una copia de seguridad de OurSpace.
return-no-key = En este archivo no hay ninguna clave.
file-cut = Este archivo está dañado o cortado. Cópialo otra vez.
moving-wrong = En este archivo no hay publicaciones que se puedan traer. Sirve un archivo de Mastodon, un feed o un archivo empaquetado aquí.
hidden-now = Esta publicación está oculta.
follows-none = No se sigue a nadie en público.
followers-none = No se sabe de nadie que siga esta cuenta en público.
thread-root-deleted = La primera publicación de esta conversación fue eliminada.
post-waits = Aún no se sabe de nadie más que tenga esta publicación. Saldrá en cuanto llegue alguien que te sigue.
post-whole = Leer todo
advisers = De quién sigues el consejo de ocultar algo
exempted = A quién quieres ver aunque otros aconsejen lo contrario
exempted-end = Seguir de nuevo el consejo
delete-not = Conservar
scan-device = Una foto del código QR de tu otro dispositivo
join-answer-wrong = Esta no es una respuesta para este dispositivo, o falta una parte. Cópiala o escanéala otra vez.
edit-gone = La publicación se ha eliminado mientras tanto. Lo que has escrito se queda aquí: cópialo para publicarlo de nuevo.
feed-behind = Todavía se buscan tus publicaciones más recientes, para que no se pierda ninguna. Inténtalo de nuevo en un minuto.

reader-checking = Tu navegador comprueba lo que ha recibido…
reader-genuine = Auténtico: firmado por esta cuenta el { $x }. Tu navegador lo ha comprobado.
reader-altered = Esta copia no es auténtica. Alguien la ha cambiado desde que su autor la firmó, así que no se muestra nada de ella. Quizá el mismo feed esté en otro lugar sin cambios.
reader-unchecked = Este feed no se ha podido comprobar y no se muestra. Vuelve a cargar la página dentro de un rato.
reader-file-altered = Este archivo se ha alterado y no se muestra.
reader-file-absent = Este archivo no está aquí.
reader-not-shown = No se muestra: { $x }
reader-play = Reproducir
reader-follow = Para seguir, pega esta dirección en Personas, en tu OurSpace.

invite = Invitar
invite-text = Envía tu enlace a un amigo o deja que escanee el código QR. Para seguirte, tiene que pegarlo o escanearlo en Personas.
invite-direct = Este enlace funciona desde cualquier lugar de internet.
invite-relayed = Este enlace funciona desde cualquier lugar de internet, a través de un relé.
invite-ipv6 = Fuera de tu red local, este enlace solo funciona para quienes tienen IPv6.
invite-lan = Por ahora, este enlace solo funciona en tu red local. Fuera de ella, tu amigo recibirá tus publicaciones cuando tu nodo o el suyo sea accesible.
invite-local = Este enlace solo funciona en este ordenador, porque el nodo se ejecuta con --local.
invite-offline = Tu nodo no está en marcha, así que este enlace solo contiene tu cuenta. Inicia OurSpace para que tu amigo pueda conectarse.

search-pending = Seguimientos pendientes
search-title = Buscando esta cuenta
search-retry = Reintentar
search-peers = Pares de OurSpace
search-ipfs = DHT de IPFS
search-mainline = DHT Mainline
search-running = buscando
search-offline = sin conexión
search-not-found = no se ha encontrado
search-unreachable = figura en la lista, pero el nodo no ha respondido
search-connected = conectado con un nodo de la lista
search-ago = hace { $x }
search-next = Próximo intento en { $x }.
search-waiting = Esperando a un par que tenga este feed.
time-seconds = { $n } s
media-relayed = El contenido multimedia espera una conexión directa. Vuestros routers solo permiten un relé público, que transmite texto. El contenido llegará cuando uno de los dos redirija un puerto o haya un nodo de OurSpace accesible. Después de redirigir un puerto, reinicia OurSpace para que lo detecte enseguida.

network-status = Conexión
network-problem = Problema:
network-parties = Con quién contacta tu nodo
reach-local = Este nodo se ejecuta con --local, así que nadie puede acceder a él desde fuera de este ordenador.
reach-direct = Los demás pueden acceder a este nodo directamente.
reach-relayed = Los demás acceden a este nodo a través de un relé y luego se conectan directamente si ambos routers lo permiten.
reach-ipv6 = Los demás solo pueden acceder a este nodo por IPv6, y no tiene relé.
reach-unknown = Aún no se sabe si los demás pueden acceder a este nodo, y no tiene relé.
reach-unreachable = Los demás no pueden acceder a este nodo, y no tiene relé. Redirige su puerto (4011 por defecto, TCP y UDP) en tu router. Aun así, el nodo puede descargar de los nodos accesibles. Después de redirigir un puerto, reinicia OurSpace para que lo detecte enseguida.
reach-no-internet = Los demás no pueden acceder a este nodo: parece que no tiene conexión a internet.
reach-relay-error = Último error de relé: { $x }
reach-external-failed = No se ha podido acceder a este nodo en { $x }. Revisa --external-address, su registro DNS y la redirección de puertos de tu router.
dht-causes = Causa: { $x }
ipfs-off = Fuera de la DHT pública de IPFS (--no-ipfs o --local).
ipfs-no-peers = Fuera de la DHT de IPFS: no hay ningún par guardado y --no-well-known-hosts excluye la lista de arranque. Indica un par con --ipfs-peer.
ipfs-joining = Conectando a la DHT de IPFS.
ipfs-joined = Conectado a la DHT de IPFS. Tu cuenta se anunciará allí en cuanto el nodo tenga una dirección pública o de relé.
ipfs-announced = Conectado a la DHT de IPFS. Tu cuenta está anunciada allí, así que pueden encontrarte por tu dirección.
ipfs-failed = No se ha podido conectar a la DHT de IPFS; el nodo sigue intentándolo. Comprueba tu conexión a internet o indica un par con --ipfs-peer.
mainline-off = Fuera de la DHT Mainline (--no-rendezvous o --local).
mainline-no-peers = Fuera de la DHT Mainline: no hay ningún nodo guardado y --no-well-known-hosts excluye los servidores de arranque. Indica un nodo con --dht-node.
mainline-joining = El nodo se conecta a la DHT Mainline cuando hace falta.
mainline-joined = Conectado a la DHT Mainline. Tu cuenta solo se anuncia allí mientras sea posible que el puerto del nodo esté abierto.
mainline-announced = Conectado a la DHT Mainline. Tu cuenta se ha anunciado allí.
mainline-failed = No se ha podido conectar a la DHT Mainline; el nodo sigue intentándolo. Comprueba que tu red permite UDP o indica un nodo con --dht-node.
party-ipfs-bootstrap = Los pares de arranque de IPFS ({ $x }) conocen tu dirección IP y el ID de tu nodo, y tu servidor DNS ve sus nombres. Solo se contacta con los predefinidos cuando no responde ningún par guardado; --no-well-known-hosts los desactiva.
party-ipfs-dht = Los servidores de la DHT de IPFS conocen tus direcciones IP, tu cuenta, los feeds que sigues en público y las cuentas que buscas, incluidas las que sigues en silencio. Cualquiera que conozca tu cuenta puede encontrar allí tu dirección IP. --no-ipfs lo desactiva.
party-relays = Los relés ({ $x }) ven tu dirección IP, quién se conecta contigo y cuántos datos circulan. No pueden leerlos.
party-mainline-bootstrap = Los servidores de arranque de Mainline ({ $x }) conocen tu dirección IP. Solo se contacta con los predefinidos cuando no responde ningún otro nodo; --no-well-known-hosts los desactiva.
party-mainline-dht = Los nodos de la DHT Mainline conocen tu dirección IP y los hashes de tu cuenta, de los feeds que conservas para siempre y de las cuentas que buscas. Cualquiera que conozca tu cuenta puede encontrar allí tu dirección IP. --no-rendezvous lo desactiva.
party-peers = Otros nodos de OurSpace conocen tus direcciones IP, tu cuenta, a quién sigues en público y los feeds que les pides.
party-local-network = Los dispositivos de tu red local ven que aquí se ejecuta un nodo de OurSpace (mDNS). --no-mdns lo desactiva.
party-router = Se pide a tu router que abra el puerto del nodo (UPnP). --no-upnp lo desactiva.
party-web-hosts = Los sitios web conocen tu dirección IP cuando sigues un feed alojado en ellos o previsualizas un enlace a ellos.
