// The texts of the shell, which shows them before the node and its translations have loaded.

/** @type {Record<string, Record<"en" | "de" | "es" | "ar", string>>} */
const TEXTS = {
  invited: {
    en: "{x} invites you to OurSpace",
    de: "{x} lädt dich zu OurSpace ein",
    es: "{x} te invita a OurSpace",
    ar: "دعوة من {x} إلى OurSpace",
  },
  about: {
    en: "Share posts and chat with friends. Your account stays in this browser, so don't use a private tab.",
    de: "Teile Beiträge und chatte mit Freunden. Dein Konto bleibt in diesem Browser, nutze also keinen privaten Tab.",
    es: "Comparte publicaciones y chatea con tus amigos. Tu cuenta se guarda en este navegador, así que no uses una pestaña privada.",
    ar: "شارك المنشورات وتحدث مع أصدقائك. يبقى حسابك في هذا المتصفح، فلا تستخدم علامة تبويب خاصة.",
  },
  name: {
    en: "Your name",
    de: "Dein Name",
    es: "Tu nombre",
    ar: "اسمك",
  },
  join: {
    en: "Join",
    de: "Beitreten",
    es: "Unirme",
    ar: "انضمام",
  },
  returns: {
    en: "I have an account",
    de: "Ich habe ein Konto",
    es: "Ya tengo una cuenta",
    ar: "لديّ حساب",
  },
  privacy: {
    en: "Your friend's mirror, a computer that is always on, connects you. It sees who you know, but can't read your messages.",
    de: "Dich verbindet ein Spiegel: ein Computer, der immer läuft. Er sieht, wen du kennst, kann deine Nachrichten aber nicht lesen.",
    es: "Te conecta una réplica: un ordenador siempre encendido. Ve a quién conoces, pero no puede leer tus mensajes.",
    ar: "تتصل عبر مرآة صديقك، وهي حاسوب يعمل دائمًا. ترى المرآة من تعرفهم، لكنها لا تستطيع قراءة رسائلك.",
  },
  trust: {
    en: "This app comes from {x}. Whoever runs that site could change it and get into your account, so join if you trust them.",
    de: "Diese App kommt von {x}. Wer die Website betreibt, könnte sie ändern und so in dein Konto gelangen. Tritt also bei, wenn du dieser Person vertraust.",
    es: "Esta app viene de {x}. Quien gestiona ese sitio podría modificarla y entrar en tu cuenta, así que únete si confías en esa persona.",
    ar: "يأتي هذا التطبيق من {x}. يستطيع من يدير الموقع تعديله والدخول إلى حسابك، فانضم إن كنت تثق به.",
  },
  loading: {
    en: "Loading…",
    de: "Wird geladen …",
    es: "Cargando…",
    ar: "جارٍ التحميل…",
  },
  joining: {
    en: "Setting up your account…",
    de: "Dein Konto wird eingerichtet …",
    es: "Preparando tu cuenta…",
    ar: "جارٍ إعداد حسابك…",
  },
  retry: {
    en: "Try again",
    de: "Erneut versuchen",
    es: "Reintentar",
    ar: "إعادة المحاولة",
  },
  skip: {
    en: "Continue without the invitation",
    de: "Ohne die Einladung fortfahren",
    es: "Continuar sin la invitación",
    ar: "المتابعة دون الدعوة",
  },
  stay: {
    en: "Continue here anyway",
    de: "Trotzdem hier fortfahren",
    es: "Continuar aquí de todos modos",
    ar: "المتابعة هنا على أي حال",
  },
  inApp: {
    en: 'This page is open inside another app, where your account would get lost. Choose "Open in browser" from its menu, or copy the link into your browser.',
    de: "Diese Seite ist in einer anderen App geöffnet, in der dein Konto verloren ginge. Wähle in ihrem Menü „Im Browser öffnen“ oder kopiere den Link in deinen Browser.",
    es: "Esta página está abierta dentro de otra app, donde tu cuenta se perdería. Elige «Abrir en el navegador» en su menú, o copia el enlace en tu navegador.",
    ar: "هذه الصفحة مفتوحة داخل تطبيق آخر، وقد يضيع حسابك فيه. اختر «فتح في المتصفح» من قائمته، أو انسخ الرابط إلى متصفحك.",
  },
  homeScreen: {
    en: 'Tap Share, then "Add to Home Screen", and open OurSpace from there. If it asks for an invitation, paste this link. In Safari itself, your data is deleted after a week without a visit.',
    de: "Tippe auf Teilen, dann auf „Zum Home-Bildschirm“, und öffne OurSpace von dort. Fragt es nach einer Einladung, füge diesen Link ein. In Safari selbst werden deine Daten nach einer Woche ohne Besuch gelöscht.",
    es: "Toca Compartir, luego «Añadir a pantalla de inicio», y abre OurSpace desde ahí. Si pide una invitación, pega este enlace. En Safari, tus datos se borran tras una semana sin visitas.",
    ar: "اضغط «مشاركة» ثم «إضافة إلى الشاشة الرئيسية»، وافتح OurSpace من هناك. إن طلب دعوة فالصق هذا الرابط. في Safari نفسه تُحذف بياناتك بعد أسبوع من دون زيارة.",
  },
  otherTab: {
    en: "OurSpace is open in another tab.",
    de: "OurSpace ist in einem anderen Tab geöffnet.",
    es: "OurSpace está abierto en otra pestaña.",
    ar: "تطبيق OurSpace مفتوح في علامة تبويب أخرى.",
  },
  useHere: {
    en: "Use here",
    de: "Hier verwenden",
    es: "Usar aquí",
    ar: "الاستخدام هنا",
  },
  insecure: {
    en: "Open this page in a tab of its own, at an address that starts with https.",
    de: "Öffne diese Seite in einem eigenen Tab, unter einer Adresse, die mit https beginnt.",
    es: "Abre esta página en su propia pestaña, con una dirección que empiece por https.",
    ar: "افتح هذه الصفحة في علامة تبويب مستقلة، بعنوان يبدأ بـ https.",
  },
  noWasm: {
    en: "WebAssembly is turned off in this browser. On an iPhone, turn off Lockdown Mode for this website. Otherwise, try another browser.",
    de: "WebAssembly ist in diesem Browser ausgeschaltet. Schalte auf dem iPhone den Blockierungsmodus für diese Website aus, oder nimm einen anderen Browser.",
    es: "WebAssembly está desactivado en este navegador. En un iPhone, desactiva el modo de aislamiento para este sitio. Si no, prueba otro navegador.",
    ar: "تقنية WebAssembly معطّلة في هذا المتصفح. على iPhone أوقف نمط المنع لهذا الموقع، وإلا فجرّب متصفحًا آخر.",
  },
  outdated: {
    en: "This browser is too old for OurSpace. Update it, or your phone.",
    de: "Dieser Browser ist zu alt für OurSpace. Aktualisiere ihn oder dein Handy.",
    es: "Este navegador es demasiado antiguo para OurSpace. Actualízalo, o actualiza tu teléfono.",
    ar: "هذا المتصفح أقدم من أن يشغّل OurSpace. حدّثه أو حدّث هاتفك.",
  },
  noStorage: {
    en: "OurSpace can't use this browser's storage. Close its other tabs, and open it in your usual browser: not in a private tab or inside another app.",
    de: "OurSpace kann den Speicher dieses Browsers nicht nutzen. Schließe seine anderen Tabs und öffne es in deinem gewohnten Browser: nicht in einem privaten Tab oder einer anderen App.",
    es: "OurSpace no puede usar el almacenamiento de este navegador. Cierra sus otras pestañas y ábrelo en tu navegador habitual, no en una pestaña privada ni dentro de otra app.",
    ar: "لا يستطيع OurSpace استخدام تخزين هذا المتصفح. أغلق علامات تبويبه الأخرى وافتحه في متصفحك المعتاد، لا في علامة تبويب خاصة أو داخل تطبيق آخر.",
  },
  full: {
    en: "This device's storage is full. Free up some space, but keep this site's data.",
    de: "Der Speicher dieses Geräts ist voll. Gib Platz frei, aber behalte die Daten dieser Website.",
    es: "El almacenamiento de este dispositivo está lleno. Libera espacio, pero conserva los datos de este sitio.",
    ar: "مساحة تخزين هذا الجهاز ممتلئة. حرّر بعض المساحة مع الاحتفاظ ببيانات هذا الموقع.",
  },
  download: {
    en: "OurSpace couldn't be downloaded. Check your connection and your free storage.",
    de: "OurSpace konnte nicht heruntergeladen werden. Prüfe deine Verbindung und den freien Speicher.",
    es: "No se pudo descargar OurSpace. Comprueba tu conexión y el espacio libre.",
    ar: "تعذّر تنزيل OurSpace. تحقق من اتصالك ومن المساحة المتاحة.",
  },
  clock: {
    en: "This device's clock is wrong: it's now {x}. Turn on automatic date and time in its settings.",
    de: "Die Uhr dieses Geräts geht falsch: Es ist jetzt {x}. Stelle Datum und Uhrzeit in den Einstellungen auf automatisch.",
    es: "El reloj de este dispositivo no está en hora: ahora es {x}. Activa la fecha y la hora automáticas en sus ajustes.",
    ar: "ساعة هذا الجهاز غير مضبوطة: الوقت الآن {x}. فعّل الضبط التلقائي للتاريخ والوقت في إعداداته.",
  },
  expired: {
    en: "This invitation has expired. Ask for a new one.",
    de: "Diese Einladung ist abgelaufen. Bitte um eine neue.",
    es: "Esta invitación ha caducado. Pide una nueva.",
    ar: "انتهت صلاحية هذه الدعوة. اطلب دعوة جديدة.",
  },
  noAccount: {
    en: "There is no account in this browser, and this link doesn't bring a mirror, which a new one needs. If you're new, ask for a link from their Invite page. If your OurSpace is on the Home Screen or at another address, paste the link under People there.",
    de: "In diesem Browser gibt es kein Konto, und dieser Link bringt keinen Spiegel mit, den ein neues braucht. Wenn du neu bist, bitte um einen Link von der Seite „Einladen“. Liegt dein OurSpace auf dem Home-Bildschirm oder unter einer anderen Adresse, füge den Link dort unter „Personen“ ein.",
    es: "No hay ninguna cuenta en este navegador, y este enlace no incluye la réplica que necesita una cuenta nueva. Si acabas de llegar, pide un enlace de su página Invitar. Si tu OurSpace está en la pantalla de inicio o en otra dirección, pega allí el enlace en Personas.",
    ar: "لا يوجد حساب في هذا المتصفح، وهذا الرابط لا يتضمن المرآة التي يحتاجها الحساب الجديد. إن كنت جديدًا، فاطلب رابطًا من صفحة الدعوة لديهم. وإن كان OurSpace لديك على الشاشة الرئيسية أو على عنوان آخر، فالصق الرابط هناك في صفحة الأشخاص.",
  },
  revoked: {
    en: "This link was revoked. Ask for a new one.",
    de: "Dieser Link wurde widerrufen. Bitte um einen neuen.",
    es: "Este enlace se ha revocado. Pide uno nuevo.",
    ar: "أُلغي هذا الرابط. اطلب رابطًا جديدًا.",
  },
  usedUp: {
    en: "This link has been used as often as it allows. Ask for a new one.",
    de: "Dieser Link wurde schon so oft verwendet, wie er erlaubt. Bitte um einen neuen.",
    es: "Este enlace ya se ha usado todas las veces que permite. Pide uno nuevo.",
    ar: "استُخدم هذا الرابط بالعدد الذي يسمح به. اطلب رابطًا جديدًا.",
  },
  groupFull: {
    en: "This group is full. The link will work again when someone has left.",
    de: "Diese Gruppe ist voll. Der Link funktioniert wieder, wenn jemand sie verlassen hat.",
    es: "Este grupo está lleno. El enlace volverá a funcionar cuando alguien salga.",
    ar: "هذه المجموعة ممتلئة. سيعمل الرابط مجددًا عندما يغادرها أحد.",
  },
  unknownLink: {
    en: "This link doesn't work. Check that you have all of it, or ask for a new one.",
    de: "Dieser Link funktioniert nicht. Prüfe, ob er vollständig ist, oder bitte um einen neuen.",
    es: "Este enlace no funciona. Comprueba que está completo o pide uno nuevo.",
    ar: "هذا الرابط لا يعمل. تحقق من أنه كامل، أو اطلب رابطًا جديدًا.",
  },
  unreachable: {
    en: "Can't reach this link's mirror. Check your connection and this device's date.",
    de: "Der Spiegel dieses Links ist nicht erreichbar. Prüfe deine Verbindung und das Datum dieses Geräts.",
    es: "No se puede conectar con la réplica de este enlace. Comprueba tu conexión y la fecha de este dispositivo.",
    ar: "تعذر الوصول إلى مرآة هذا الرابط. تحقق من اتصالك ومن تاريخ هذا الجهاز.",
  },
  installed: {
    en: "Open in OurSpace on this computer",
    de: "In OurSpace auf diesem Computer öffnen",
    es: "Abrir en OurSpace en este ordenador",
    ar: "فتح في OurSpace على هذا الحاسوب",
  },
  operator: {
    en: "Become the operator of {x}",
    de: "Übernimm den Betrieb von {x}",
    es: "Gestiona {x}",
    ar: "كن مشغّل {x}",
  },
  operatorAbout: {
    en: "This creates your account, with which you manage this mirror.",
    de: "Damit erstellst du dein Konto, mit dem du diesen Spiegel verwaltest.",
    es: "Esto crea tu cuenta, con la que gestionarás esta réplica.",
    ar: "سيُنشأ حسابك الذي تدير به هذه المرآة.",
  },
  claim: {
    en: "Become the operator",
    de: "Betrieb übernehmen",
    es: "Gestionar esta réplica",
    ar: "كن المشغّل",
  },
  group: {
    en: "This link is for the group “{x}”, whose members see each other's names and can learn each other's IP address.",
    de: "Dieser Link führt zur Gruppe „{x}“, deren Mitglieder gegenseitig ihre Namen sehen und ihre IP-Adressen erfahren können.",
    es: "Este enlace es del grupo «{x}», cuyos miembros ven los nombres de los demás y pueden conocer su dirección IP.",
    ar: "هذا الرابط للمجموعة «{x}»، ويرى أعضاؤها أسماء بعضهم ويمكنهم معرفة عناوين IP الخاصة بهم.",
  },
  community: {
    en: "This link is for the public community “{x}”. Anyone can read what you post there.",
    de: "Dieser Link führt zur öffentlichen Community „{x}“. Alle können lesen, was du dort postest.",
    es: "Este enlace es de la comunidad pública «{x}». Cualquiera puede leer lo que publiques en ella.",
    ar: "هذا الرابط للمجتمع العام «{x}». يمكن لأي شخص قراءة ما تنشره فيه.",
  },
  privateCommunity: {
    en: "This link is for the private community “{x}”, which is end-to-end encrypted. Its members see your name.",
    de: "Dieser Link führt zur privaten, Ende-zu-Ende-verschlüsselten Community „{x}“. Ihre Mitglieder sehen deinen Namen.",
    es: "Este enlace es de la comunidad privada «{x}», que está cifrada de extremo a extremo. Sus miembros ven tu nombre.",
    ar: "هذا الرابط للمجتمع الخاص «{x}»، وهو مشفّر من طرف إلى طرف. يرى أعضاؤه اسمك.",
  },
  member: {
    en: "Join creates a new account. If you already use OurSpace, select “I have an account”.",
    de: "„Beitreten“ erstellt ein neues Konto. Wenn du OurSpace schon nutzt, wähle „Ich habe ein Konto“.",
    es: "«Unirme» crea una cuenta nueva. Si ya usas OurSpace, elige «Ya tengo una cuenta».",
    ar: "ينشئ «انضمام» حسابًا جديدًا. إن كنت تستخدم OurSpace فاختر «لديّ حساب».",
  },
  incomplete: {
    en: "This invitation is incomplete. Copy the whole link, or ask for it again.",
    de: "Diese Einladung ist unvollständig. Kopiere den ganzen Link oder bitte noch einmal darum.",
    es: "Esta invitación está incompleta. Copia el enlace entero o pídelo de nuevo.",
    ar: "هذه الدعوة غير مكتملة. انسخ الرابط كاملًا أو اطلبه من جديد.",
  },
  copy: {
    en: "Copy link",
    de: "Link kopieren",
    es: "Copiar enlace",
    ar: "نسخ الرابط",
  },
  copied: {
    en: "Copied",
    de: "Kopiert",
    es: "Copiado",
    ar: "تم النسخ",
  },
  downloading: {
    en: "Downloading OurSpace…",
    de: "OurSpace wird heruntergeladen …",
    es: "Descargando OurSpace…",
    ar: "جارٍ تنزيل OurSpace…",
  },
  connecting: {
    en: "Connecting you with {x}…",
    de: "Du wirst mit {x} verbunden …",
    es: "Conectándote con {x}…",
    ar: "جارٍ توصيلك مع {x}…",
  },
  slow: {
    en: "This is taking longer than usual. You can wait, or try again.",
    de: "Das dauert länger als sonst. Du kannst warten oder es erneut versuchen.",
    es: "Está tardando más de lo normal. Puedes esperar o volver a intentarlo.",
    ar: "يستغرق الأمر وقتًا أطول من المعتاد. يمكنك الانتظار أو المحاولة مجددًا.",
  },
  busy: {
    en: "Another tab of OurSpace isn't responding. Close it, and try again.",
    de: "Ein anderer Tab von OurSpace antwortet nicht. Schließe ihn und versuche es erneut.",
    es: "Otra pestaña de OurSpace no responde. Ciérrala y vuelve a intentarlo.",
    ar: "علامة تبويب أخرى من OurSpace لا تستجيب. أغلقها وحاول مجددًا.",
  },
  lost: {
    en: "OurSpace was interrupted. If trying again doesn't help, close the app or the browser completely, and open it again.",
    de: "OurSpace wurde unterbrochen. Wenn ein neuer Versuch nicht hilft, schließe die App oder den Browser ganz und öffne sie erneut.",
    es: "OurSpace se ha interrumpido. Si reintentar no ayuda, cierra del todo la app o el navegador y vuelve a abrirlo.",
    ar: "انقطع عمل OurSpace. إن لم تنفع إعادة المحاولة، فأغلق التطبيق أو المتصفح تمامًا ثم افتحه من جديد.",
  },
  failed: {
    en: "OurSpace has stopped because of an error. Don't clear this site's data unless you have your recovery phrase.",
    de: "OurSpace wurde wegen eines Fehlers beendet. Lösche die Daten dieser Website nur, wenn du deine Wiederherstellungsphrase hast.",
    es: "OurSpace se ha detenido por un error. No borres los datos de este sitio si no tienes tu frase de recuperación.",
    ar: "توقف OurSpace بسبب خطأ. لا تمسح بيانات هذا الموقع ما لم تكن لديك عبارة الاسترداد.",
  },
};

const wanted = navigator.languages.map((tag) => tag.split("-")[0]).find((tag) => tag in TEXTS.name);
export const language = /** @type {keyof TEXTS["name"]} */ (wanted ?? "en");

/** @param {string} key */
export const text = (key, value = "") => TEXTS[key][language].replace("{x}", () => `\u2068${value}\u2069`);
