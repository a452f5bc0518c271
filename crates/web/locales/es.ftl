about-app = Una red social sin servidores que funciona en tu ordenador.
skip = Saltar al contenido
menu = Menú
timeline = Cronología
alerts = Notificaciones
people = Personas
search = Buscar
network = Red
settings = Ajustes
write = Nueva publicación
posts = Publicaciones
replies = Respuestas
media = Multimedia
follows = Siguiendo
older = Publicaciones anteriores
details = Detalles
more = Más
copy = Copiar
save = Guardar
go-on = Continuar
try-again = Reintentar
language = Idioma

timeline-empty = Aún no hay publicaciones
timeline-empty-text = Aquí aparecen tus publicaciones y las de las personas que sigues.
timeline-alone = Todavía no sigues a nadie.
people-find = Buscar personas

following = Siguiendo
catch-up = Ponerse al día
catch-up-empty = No hay publicaciones nuevas desde tu última visita.
read-before = Estás al día
read-on = Continuar donde lo dejaste
list-on = Listas
list-new = Nueva lista
list-long = El nombre de una lista puede tener hasta { $n } caracteres.
list-full = Puedes tener hasta 32 listas, con un máximo de { $n } personas cada una.
write-text = ¿En qué estás pensando?
write-answer = Escribe tu respuesta
write-file = Archivo { $n }
write-choose = Imagen, audio o vídeo
write-alt = Texto alternativo
write-alt-ask = Añade un texto alternativo o pulsa Publicar de nuevo para omitirlo.
write-leave = Quitar
write-more = Más opciones
write-warning = Advertencia de contenido
write-add = Añadir multimedia
write-progress = Subiendo
publish = Publicar

reply = Responder
quote = Citar
thread = Hilo
thread-of = Hilo de { $x }
thread-root-absent = La primera publicación de este hilo no está disponible.
more-answers = Mostrar más respuestas
thread-whole = Mostrar todas las respuestas
thread-far = { $n ->
    [one] 1 respuesta de fuera de tu red
   *[other] { $n } respuestas de fuera de tu red
}
original = Ver original
delete = Eliminar
delete-sure = ¿Eliminar esta publicación? Se pedirá a los pares que replican tu feed que también la eliminen.
edited = editada
answers = En respuesta a
passes-on = Republicado de
quotes = Citando a
passed-on = ha republicado
pass-on = Republicar
like = Me gusta
play-speed = Velocidad de reproducción
play-coming = Aún no se ha descargado. Puedes reproducirlo mientras se descarga.
media-coming = Aún no se ha descargado. Esperando a un par que tenga este archivo.

follow = Seguir
unfollow = Dejar de seguir
profile = Perfil
profile-edit = Editar perfil
profile-name = Nombre para mostrar
profile-bio = Biografía
profile-picture = Imagen de perfil
profile-parts = Secciones del perfil
profile-empty = Aún no hay publicaciones.
profile-coming = Esperando a que se conecte esta cuenta o uno de sus seguidores.
profile-unknown = Sigue a esta cuenta para ver sus publicaciones.
posts-count = { $n ->
    [one] 1 publicación
   *[other] { $n } publicaciones
}

people-whom = Introduce un enlace de invitación, una dirección o un sitio web
people-empty = Todavía no sigues a nadie.
people-coming = sincronizando
people-quiet = seguimiento silencioso
people-nobody = Eso no es un enlace de invitación, una dirección ni una URL. Revísalo e inténtalo de nuevo.

spoken-of = Popular en tu red
spoken-of-why = { $n ->
    [one] 1 persona de tu red le ha respondido o ha republicado sus publicaciones
   *[other] { $n } personas de tu red le han respondido o han republicado sus publicaciones
}
scan = Escanear un código QR de una imagen
scan-camera = Usar la cámara
scan-nothing = No se ha encontrado ningún código QR en esta imagen. Prueba con una foto más cercana que muestre el código entero.
alerts-empty = Aún no tienes notificaciones.
alerts-read = Marcar todo como leído
alerts-strangers = { $n ->
    [one] 1 de fuera de tu red
   *[other] { $n } de fuera de tu red
}
reason-reply = te ha respondido
reason-thread = ha respondido en tu hilo
reason-quote = ha citado tu publicación
reason-repost = ha republicado tu publicación
reason-like = ha dado «me gusta» a tu publicación
reason-vote = ha votado en tu publicación
reason-mention = te ha mencionado
reason-follow = ha empezado a seguirte

search-what = Buscar publicaciones, personas y #etiquetas
search-nothing = No hay resultados.

network-alone = Sin conexión con ningún par de OurSpace
network-alone-text = Tus publicaciones se guardan en este ordenador y se entregarán cuando se conecte un par.
network-peers = { $n ->
    [one] Conectado a 1 par
   *[other] Conectado a { $n } pares
}
network-friends = { $n ->
    [one] 1 par replica tu feed o feeds que sigues.
   *[other] { $n } pares replican tu feed o feeds que sigues.
}
network-no-friends = Ningún par conectado replica los feeds que sigues.
network-kept-by = { $n ->
    [one] Al menos 1 persona replica tus publicaciones.
   *[other] Al menos { $n } personas replican tus publicaciones.
}
network-kept-by-nobody = Aún no se conocen réplicas de tus publicaciones.
network-waits = Tus últimas publicaciones se entregarán cuando se conecte un par que replique tu feed.
network-off = Tu nodo no está en marcha
network-off-text = OurSpace está en modo de solo lectura, así que no puede sincronizar ni publicar.
network-listen = Direcciones de escucha
network-connected = Pares conectados
network-relayed = a través de un relé
public = Página web pública
public-text = Comparte tus publicaciones con quienes no usan OurSpace. Cualquiera que pueda acceder a este ordenador puede leer la página, y su navegador verifica tu firma. Los feeds fijados también son públicos allí.
public-on = Activar página web pública
public-off = Desactivar página web pública
network-kept = Almacenamiento
network-used = Los archivos multimedia ocupan { $x }.
network-quota = El límite de almacenamiento es de { $x }.
network-paused = Las descargas multimedia están en pausa.
network-brought = Descargado en esta sesión:
way-nodes = { $x } de pares (IPFS)
way-web = { $x } de sitios web
way-news = { $x } en anuncios de novedades

storage = Almacenamiento
storage-quota = Límite de almacenamiento en GB, incluidos tus archivos multimedia
storage-paused = Pausar las descargas multimedia
device = Este dispositivo
device-until = Autorizado hasta
device-backup = La copia de seguridad contiene todos tus datos, incluidas tus claves, y se cifra con la contraseña que introduzcas.

trouble-title = Algo ha salido mal
trouble-absent = Página no encontrada. Puede que la publicación se haya eliminado.
trouble-failed = Se ha producido un error interno. Consulta los detalles en el registro de OurSpace.

door-misdirected = Nombre de host incorrecto
door-misdirected-text = La aplicación solo está disponible en localhost o 127.0.0.1. Abre el enlace que OurSpace mostró al iniciarse.
door-foreign = Solicitud bloqueada
door-foreign-text = Otro sitio web ha intentado hacer cambios en tu cuenta. No se ha cambiado nada.
door-locked = Debes iniciar sesión
door-locked-text = Para iniciar sesión, abre el enlace que OurSpace mostró al iniciarse. La sesión seguirá abierta en este navegador.

start-title = Te damos la bienvenida a OurSpace
start-text = Tus publicaciones se guardan en tu ordenador y tus seguidores las replican. Sin servidor ni empresa: solo tú tienes la clave de tu cuenta.
start-return = Usar una cuenta existente
start-return-text = Elige cómo configurar tu cuenta en este ordenador.
start-list = Frase de recuperación
start-name = Nombre para mostrar
start-password = Contraseña para este ordenador
password-show = Mostrar contraseña
start-password-text = Cifra la clave de tu cuenta en este ordenador. No se puede restablecer.
start-no-password = Introduce una contraseña.
start-new = Crear una cuenta nueva
start-again = Volver a empezar con otra frase de recuperación
start-have = Ya tengo una cuenta
start-picture = Imagen de perfil (opcional)
return-words = Introducir frase de recuperación
return-backup = Restaurar copia de seguridad
return-backup-text = Restaura todos tus datos desde la copia de seguridad. Si aún usas el ordenador en el que se creó, es mejor que vincules este dispositivo.
return-key = Importar archivo de clave
return-file = Archivo
return-password = Contraseña
return-busy = Restaurando…
return-device = Vincular este dispositivo
return-device-text = Autoriza este dispositivo desde otro que ya uses. No necesitas la frase de recuperación, y cada dispositivo tiene su propia clave.
return-device-code = Mostrar código de vinculación
join-code = En tu otro dispositivo, ve a Ajustes > Dispositivos e introduce este código de vinculación.
join-words = Comprueba que muestra las mismas palabras de verificación:
join-answer = Código de confirmación de tu otro dispositivo
finish-title = Termina de crear tu cuenta
finish-text = La configuración se interrumpió después de mostrar tu frase de recuperación. Para terminar, introduce la contraseña que elegiste.
list-title = Frase de recuperación
list-text = Anota estas palabras en papel, en orden. Quien las tenga controla tu cuenta, y nadie puede restablecerlas por ti. No se volverán a mostrar.
list-successor = Frase de sucesión, por si pierdes el acceso
list-successor-text = Guárdala aparte, en un lugar seguro. Si pierdes tu cuenta, te permite demostrar que una cuenta nueva es la continuación de esta.
list-written = Ya la he anotado
list-done = Ir a la cronología

bookmark = Añadir a marcadores
unbookmark = Quitar de marcadores
bookmarks = Marcadores
bookmarks-empty = Aquí aparecen las publicaciones que añades a marcadores. Solo tú puedes ver tus marcadores.
edit = Editar
edit-title = Título
edit-text = Texto
edit-alt = Texto alternativo del archivo { $n }
edit-kept = La versión anterior se conserva en el historial de ediciones.
edit-changed = Esta publicación ha cambiado mientras la editabas. Ábrela de nuevo para ver la última versión. Tu texto sigue aquí.
history = Historial de ediciones
keep-away = Silenciar o bloquear
profile-choices = Silenciar, bloquear y más
mute = Silenciar
mute-week = Silenciar 1 semana
mute-thread = Silenciar hilo
advised-by = Ocultado por { $x }:
advised-anyway = Mostrar de todos modos
advise = Añadir a mi lista pública de bloqueo
advise-text = Tus suscriptores también ocultarán esta cuenta y verán tu motivo. Cualquiera puede leer la lista.
advise-reason = Motivo
subscribe = Suscribirse a su lista de bloqueo
unsubscribe = Cancelar suscripción a su lista de bloqueo
unmute = Dejar de silenciar
muted = Silenciados y bloqueados
muted-word = Palabra que quieres silenciar
block = Bloquear
block-sure = Al bloquear, sus publicaciones y archivos multimedia se eliminan de este ordenador y dejan de sincronizarse.
people-qr = Código QR de tu enlace de invitación
look = Probar cuentas demo
look-text = Prueba OurSpace con cinco cuentas demo. Solo existen en este ordenador y puedes quitarlas cuando quieras.
look-busy = Iniciando la demo…
look-there = Las cuentas demo solo existen en este ordenador.
look-leave = Quitar la demo

programs = Tokens de API
programs-text = Las aplicaciones de este ordenador pueden usar un token de API para leer y publicar por ti. Puedes revocarlo cuando quieras.
token-name = Nombre de la aplicación
token-writes = Puede publicar en tu nombre
token-reads = Solo lectura
token-make = Crear token de API
token-revoke = Revocar
token-made = Nuevo token de API
token-text = Copia este token en la aplicación. No se volverá a mostrar.

followers = Seguidores
published = Publicado.
published-waits = Se entregará cuando se conecte un seguidor.
undo = Deshacer
people-suggested = Personas que quizá conozcas
followed-by = Seguido por { $x }
followed-by-some = Seguido por { $n } personas que sigues
wallet-title = Usar un monedero
wallet-text = Usa tu dirección de Ethereum como cuenta de OurSpace. Con una sola firma autorizas a este dispositivo a publicar durante un año. La firma no puede mover fondos.
wallet-none = No se ha encontrado ningún monedero en este navegador. Instala uno, como MetaMask, y recarga la página.
wallet-sign = Firmar con el monedero
wallet-sign-text = Tu monedero te pedirá que autorices a este dispositivo a publicar en tu nombre durante un año.
wallet-rejected = Has rechazado la solicitud, así que no se ha firmado nada.
wallet-locked = Tu monedero está bloqueado o tiene una solicitud pendiente. Ábrelo e inténtalo de nuevo.
wallet-wrong = Tu monedero no ha devuelto una firma válida. Desbloquéalo, selecciona la cuenta correcta e inténtalo de nuevo.
wallet-other = Elegir otra cuenta
wallet-again = OurSpace se ha reiniciado. Vuelve a elegir tu cuenta.

devices = Dispositivos
device-renew = Renovar por 1 año
device-renew-text = Esto autoriza al dispositivo a publicar en tu nombre un año más.
device-revoke = Revocar
device-revoke-text = Revoca un dispositivo si lo has perdido o te lo han robado. Se rechazará todo lo que firme a partir de ahora y se perderán las publicaciones guardadas solo en él.
device-add = Vincular un dispositivo
device-add-text = Inicia OurSpace en el dispositivo nuevo. Selecciona «Ya tengo una cuenta» y luego «Vincular este dispositivo» para obtener un código de vinculación.
device-code = Código de vinculación del dispositivo nuevo
device-same = Comprueba que el dispositivo nuevo muestra estas palabras de verificación. Si no coinciden, no continúes: puede que alguien intente vincular su propio dispositivo.
device-answer = Introduce el código de confirmación en el dispositivo que muestra las mismas palabras de verificación. El código no es secreto.
device-answer-code = Código de confirmación en formato QR
device-this = Este dispositivo
device-valid = Activo
device-ended = Caducado
device-revoked = Revocado
follow-how = Opciones de seguimiento
follow-quiet = Seguimiento silencioso: no se publica ni se anuncia
follow-text = Solo texto: no guardar multimedia (elimina las copias guardadas)
follow-pinned = Fijado: no eliminar nunca para liberar espacio en disco
follow-quota = Límite de almacenamiento en GB (0 usa el predeterminado)
look-pages = Tema
look-auto = Predeterminado del sistema
look-light = Claro
look-dark = Oscuro
alerts-which = Notificarme si alguien:
blocked = Cuentas bloqueadas
unblock = Desbloquear
moving = Importar y exportar
moving-going = En curso…
moving-packed = Tu exportación está lista.
moving-save = Descargar
moving-out = Exportar tus publicaciones
moving-out-text = Todas tus publicaciones en un archivo ZIP, con páginas web para ver o alojar y feeds web para lectores de feeds.
moving-pack = Exportar
moving-in = Importar publicaciones
moving-in-text = Importa un archivo de Mastodon, un feed web (RSS, Atom, JSON) o una exportación de OurSpace. Los duplicados se omiten.
moving-profile = Importar también el nombre, la imagen de perfil y la biografía
moving-taken = { $n ->
    [one] Se ha importado 1 publicación.
   *[other] Se han importado { $n } publicaciones.
}
moving-updated = { $n ->
    [one] Se ha actualizado 1 publicación.
   *[other] Se han actualizado { $n } publicaciones.
}
moving-nothing = Elige un archivo para importar.
backup = Copia de seguridad
backup-password = Contraseña de la cuenta
backup-new-password = Contraseña de la copia de seguridad
password-again = Confirmar contraseña
password-differs = Las contraseñas no coinciden.
backup-save = Descargar copia de seguridad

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

list-old = Esta frase de recuperación ya no es válida
list-old-text = Has vuelto a empezar en otra pestaña. Tu cuenta usará una frase de recuperación nueva, así que anota la nueva.
copy-link = Copiar enlace
hide = Ocultar publicación
mute-thread-week = Silenciar hilo 1 semana
muted-until = Duración
muted-always = Para siempre
muted-days = { $n ->
    [one] 1 día
   *[other] { $n } días
}
post-of = Publicación de { $x }
blocked-them = Has bloqueado esta cuenta. Sus publicaciones no se sincronizan ni se muestran.
write-nothing = Tu publicación está vacía. Escribe algo o añade multimedia.
write-quote = Añade un comentario
file-kind = Este formato de archivo no es compatible. Conviértelo a un formato habitual, como JPEG, MP3 o MP4.
file-damaged = Este archivo está dañado. Vuelve a exportarlo desde la aplicación que lo creó.
file-large = Este archivo es demasiado grande. Reduce su tamaño e inténtalo de nuevo.
password-wrong = Contraseña incorrecta. Inténtalo de nuevo.
device-code-wrong = Este código de vinculación no es válido o está incompleto. Cópialo o escanéalo de nuevo.
device-many = Has alcanzado el límite de dispositivos. Revoca uno primero.
device-over = Este dispositivo no puede publicar porque su autorización ha caducado. Renuévala en Ajustes > Dispositivos.
device-taken-back = Este dispositivo no puede publicar porque su autorización se ha revocado desde otro dispositivo.
clock-wrong = El reloj de este ordenador no está en hora. Corrige la fecha y la hora e inténtalo de nuevo.
web-private = Este feed web está en una red privada. Para seguirlo de todos modos, usa `ourspace follow --private`.
return-words-wrong = La frase de recuperación no es válida. Comprueba si faltan palabras o si están mal escritas o desordenadas.
return-no-file = Elige primero un archivo.
look-coming = Preparando las cuentas demo
look-coming-text = Sus publicaciones aparecerán aquí en unos segundos.
timeline-returned = Buscando tus publicaciones
timeline-returned-text = Se sincronizarán cuando se conecte tu otro dispositivo o un par que las replique. Para acelerarlo, pega el enlace de invitación de un amigo en Personas.
away = OurSpace no está en marcha. Inícialo de nuevo y esta página se reconectará. Tu borrador no se perderá.
saved = Guardado.
scan-no-camera = No hay ninguna cámara disponible. Elige una imagen del código QR.
profile-unread = No se ha podido cargar este feed web: { $x }
subscribe-text = Las cuentas que sigues se seguirán mostrando.
back = Volver
zoom-close = Cerrar
zoom-before = Anterior
zoom-next = Siguiente
advised-title = Oculto: { $x }
write-long = Esta publicación es demasiado larga. Acórtala o divídela en dos.
return-no-backup = Este archivo no es una copia de seguridad de OurSpace.
return-no-key = Este archivo no es un archivo de clave compatible.
file-cut = Este archivo está dañado o incompleto. Vuelve a copiarlo e inténtalo de nuevo.
moving-wrong = Este archivo no contiene publicaciones que importar. Elige un archivo de Mastodon, un feed web o una exportación de OurSpace.
hidden-now = Publicación oculta.
follows-none = No sigue a nadie públicamente.
followers-none = No se conocen seguidores públicos.
thread-root-deleted = La primera publicación de este hilo se ha eliminado.
post-waits = Aún no se ha entregado
post-whole = Leer más
advisers = Suscripciones a listas de bloqueo
exempted = Excepciones a las listas de bloqueo
exempted-end = Quitar excepción
delete-not = Cancelar
scan-device = Escanear una imagen del código QR de tu otro dispositivo
join-answer-wrong = Este código de confirmación está incompleto o es para otro dispositivo. Cópialo o escanéalo de nuevo.
edit-gone = Esta publicación se ha eliminado mientras la editabas. Tu texto sigue aquí y puedes copiarlo en una publicación nueva.
feed-behind = Primero deben sincronizarse tus últimas publicaciones para que no se pierda ninguna. Inténtalo de nuevo en un minuto.

reader-checking = Verificando este feed…
reader-genuine = Verificado por tu navegador: firmado por esta cuenta el { $x }.
reader-altered = La verificación ha fallado. Esta copia se modificó después de que su autor la firmara, así que no se muestra. Puede que otra réplica esté intacta.
reader-unchecked = No se ha podido verificar este feed, así que no se muestra. Recarga la página más tarde.
reader-file-altered = Este archivo no ha superado la verificación y no se muestra.
reader-file-absent = Este archivo no está disponible.
reader-not-shown = No se muestra: { $x }
reader-play = Reproducir
reader-follow = Para seguir a esta cuenta, abre OurSpace y pega esta dirección en Personas.

invite = Invitar
invite-text = Envía tu enlace de invitación a un amigo o deja que escanee el código QR. Para seguirte, tiene que pegarlo o escanearlo en Personas.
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
reach-unreachable = Los demás no pueden acceder a este nodo, y no tiene relé. Redirige su puerto (4011 por defecto, TCP y UDP) en tu router. Aun así, el nodo puede descargar de los pares accesibles. Después de redirigir un puerto, reinicia OurSpace para que lo detecte enseguida.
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
party-mainline-dht = Los nodos de la DHT Mainline conocen tu dirección IP y los hashes de tu cuenta, de los feeds que fijas y de las cuentas que buscas. Cualquiera que conozca tu cuenta puede encontrar allí tu dirección IP. --no-rendezvous lo desactiva.
party-peers = Otros nodos de OurSpace conocen tus direcciones IP, tu cuenta, a quién sigues en público y los feeds que les pides.
party-local-network = Los dispositivos de tu red local ven que aquí se ejecuta un nodo de OurSpace (mDNS). --no-mdns lo desactiva.
party-router = Se pide a tu router que abra el puerto del nodo (UPnP). --no-upnp lo desactiva.
party-web-hosts = Los sitios web conocen tu dirección IP cuando sigues un feed alojado en ellos o previsualizas un enlace a ellos.
