//! The website's own words, in the language of the author's profile.

use ourspace_protocol::time::{Millis, rfc3339, year_month};

#[derive(Debug)]
pub(super) struct Labels {
    pub(super) notes: &'static str,
    pub(super) archive: &'static str,
    pub(super) search: &'static str,
    pub(super) tip: &'static str,
    pub(super) tags: &'static str,
    pub(super) follow: &'static str,
    pub(super) newer: &'static str,
    pub(super) older: &'static str,
    pub(super) replies: &'static str,
    pub(super) minutes: &'static str,
    pub(super) empty: &'static str,
    pub(super) tip_text: &'static str,
    pub(super) open_wallet: &'static str,
    pub(super) follow_text: &'static str,
    pub(super) signed_feed: &'static str,
    pub(super) about: &'static str,
    pub(super) open_app: &'static str,
    pub(super) open_phone_app: &'static str,
    pub(super) install: &'static str,
    pub(super) ask_installer: &'static str,
    pub(super) invites: &'static str,
    pub(super) verify: &'static str,
    pub(super) report: &'static str,
    pub(super) in_reply: &'static str,
    pub(super) file: &'static str,
    pub(super) months: &'static str,
    pub(super) direction: &'static str,
    date: &'static str,
}

const EN: Labels = Labels {
    notes: "Notes",
    archive: "Archive",
    search: "Search",
    tip: "Send a tip",
    tags: "Tags",
    follow: "Follow",
    newer: "Newer",
    older: "Older",
    replies: "Replies",
    minutes: "min read",
    empty: "Nothing here yet.",
    tip_text: "Scan the code with an Ethereum wallet, or send ETH or USDC to this address.",
    open_wallet: "Open in a wallet",
    follow_text: "Subscribe with any feed reader, or follow this address in OurSpace to reply.",
    signed_feed: "Signed feed",
    about: "OurSpace is a social network without a central server. Your account and your posts stay on your own devices.",
    open_app: "Open in OurSpace",
    open_phone_app: "Open in the phone app",
    install: "Don't have it yet? Install it, and open this link again:",
    ask_installer: "Don't have it yet? Ask the person who sent you this link for the installer.",
    invites: "invites you",
    verify: "Verify signature",
    report: "Report",
    in_reply: "In response to another post",
    file: "Download",
    months: "January February March April May June July August September October November December",
    direction: "ltr",
    date: "%d %m %y",
};

const DE: Labels = Labels {
    notes: "Notizen",
    archive: "Archiv",
    search: "Suche",
    tip: "Trinkgeld senden",
    tags: "Schlagwörter",
    follow: "Folgen",
    newer: "Neuere",
    older: "Ältere",
    replies: "Antworten",
    minutes: "Min. Lesezeit",
    empty: "Hier gibt es noch nichts.",
    tip_text: "Scanne den Code mit einer Ethereum-Wallet oder sende ETH oder USDC an diese Adresse.",
    open_wallet: "In einer Wallet öffnen",
    follow_text: "Abonniere den Feed mit einem Feedreader oder folge dieser Adresse in OurSpace, um zu antworten.",
    signed_feed: "Signierter Feed",
    about: "OurSpace ist ein soziales Netzwerk ohne zentralen Server. Dein Konto und deine Beiträge bleiben auf deinen eigenen Geräten.",
    open_app: "In OurSpace öffnen",
    open_phone_app: "In der Smartphone-App öffnen",
    install: "Du hast es noch nicht? Installiere es und öffne diesen Link erneut:",
    ask_installer: "Du hast es noch nicht? Frag die Person, die dir den Link geschickt hat, nach dem Installationsprogramm.",
    invites: "lädt dich ein",
    verify: "Signatur prüfen",
    report: "Melden",
    in_reply: "Als Reaktion auf einen anderen Beitrag",
    file: "Herunterladen",
    months: "Januar Februar März April Mai Juni Juli August September Oktober November Dezember",
    direction: "ltr",
    date: "%d. %m %y",
};

const ES: Labels = Labels {
    notes: "Notas",
    archive: "Archivo",
    search: "Buscar",
    tip: "Enviar propina",
    tags: "Etiquetas",
    follow: "Seguir",
    newer: "Más recientes",
    older: "Anteriores",
    replies: "Respuestas",
    minutes: "min de lectura",
    empty: "Aún no hay nada.",
    tip_text: "Escanea el código con una cartera de Ethereum o envía ETH o USDC a esta dirección.",
    open_wallet: "Abrir en una cartera",
    follow_text: "Suscríbete con un lector de feeds o sigue esta dirección en OurSpace para responder.",
    signed_feed: "Feed firmado",
    about: "OurSpace es una red social sin servidor central. Tu cuenta y tus publicaciones se quedan en tus propios dispositivos.",
    open_app: "Abrir en OurSpace",
    open_phone_app: "Abrir en la app del móvil",
    install: "¿Aún no lo tienes? Instálalo y vuelve a abrir este enlace:",
    ask_installer: "¿Aún no lo tienes? Pide el instalador a quien te envió este enlace.",
    invites: "te invita",
    verify: "Verificar la firma",
    report: "Denunciar",
    in_reply: "En respuesta a otra publicación",
    file: "Descargar",
    months: "enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre diciembre",
    direction: "ltr",
    date: "%d de %m de %y",
};

const AR: Labels = Labels {
    notes: "ملاحظات",
    archive: "الأرشيف",
    search: "بحث",
    tip: "أرسل إكرامية",
    tags: "الوسوم",
    follow: "متابعة",
    newer: "الأحدث",
    older: "الأقدم",
    replies: "الردود",
    minutes: "د للقراءة",
    empty: "لا يوجد شيء بعد.",
    tip_text: "امسح الرمز بمحفظة إيثريوم، أو أرسل ETH أو USDC إلى هذا العنوان.",
    open_wallet: "افتح في محفظة",
    follow_text: "اشترك بأي قارئ خلاصات، أو تابع هذا العنوان في OurSpace للرد.",
    signed_feed: "الخلاصة الموقّعة",
    about: "OurSpace شبكة اجتماعية بلا خادم مركزي. يبقى حسابك ومنشوراتك على أجهزتك.",
    open_app: "فتح في OurSpace",
    open_phone_app: "فتح في تطبيق الهاتف",
    install: "ليس لديك بعد؟ ثبّته ثم افتح هذا الرابط مجددًا:",
    ask_installer: "ليس لديك بعد؟ اطلب برنامج التثبيت ممن أرسل إليك هذا الرابط.",
    invites: "يدعوك",
    verify: "التحقق من التوقيع",
    report: "إبلاغ",
    in_reply: "ردًا على منشور آخر",
    file: "تنزيل",
    months: "يناير فبراير مارس أبريل مايو يونيو يوليو أغسطس سبتمبر أكتوبر نوفمبر ديسمبر",
    direction: "rtl",
    date: "%d %m %y",
};

impl Labels {
    pub(super) fn of(language: &str) -> &'static Self {
        match language.split('-').next() {
            Some("de") => &DE,
            Some("es") => &ES,
            Some("ar") => &AR,
            _ => &EN,
        }
    }

    /// A date in UTC. `dates.js` corrects it for the reader's time zone.
    pub(super) fn day(&self, at: Millis) -> String {
        let date = rfc3339(at);
        let month = self.months.split(' ').nth(year_month(at).1 as usize - 1);
        self.date
            .replace("%d", date[8..10].trim_start_matches('0'))
            .replace("%m", month.unwrap_or_default())
            .replace("%y", &date[..4])
    }
}
