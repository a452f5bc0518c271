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

    /// A date in UTC.
    pub(super) fn day(&self, at: Millis) -> String {
        let date = rfc3339(at);
        let month = self.months.split(' ').nth(year_month(at).1 as usize - 1);
        self.date
            .replace("%d", date[8..10].trim_start_matches('0'))
            .replace("%m", month.unwrap_or_default())
            .replace("%y", &date[..4])
    }
}
