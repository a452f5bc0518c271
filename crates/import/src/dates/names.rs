//! Names of months and weekdays in many languages, from the GNU C Library's locales.

use std::sync::LazyLock;

use pure_rust_locales as locales;

/// Lower-case names, each with its position: January and Sunday are 0.
type Names = Vec<(String, usize)>;

macro_rules! names {
    ($($locale:ident)*) => {
        LazyLock::new(|| {
            let mut months = Names::new();
            let mut weekdays = Names::new();
            $({
                use locales::$locale::LC_TIME as time;
                for list in [time::MON, time::ABMON, time::ALT_MON.unwrap_or_default()] {
                    add(&mut months, list);
                }
                add(&mut weekdays, time::DAY);
                add(&mut weekdays, time::ABDAY);
            })*
            // The abbreviation of Windows and Java.
            months.push(("mrz".to_owned(), 2));
            [months, weekdays]
        })
    };
}

static NAMES: LazyLock<[Names; 2]> = names!(
    en_US ca_ES cs_CZ da_DK de_AT de_DE el_GR es_ES fi_FI fr_FR he_IL hr_HR hu_HU id_ID it_IT
    nb_NO nl_NL pl_PL pt_BR ro_RO ru_RU sk_SK sv_SE tr_TR uk_UA ar_EG
);
/// English, which comes first, has 12 full names, 12 short ones, and 7 of each for weekdays.
const ENGLISH: [usize; 2] = [24, 14];

fn add(names: &mut Names, list: &[&str]) {
    let name = |name: &&str| name.trim().trim_end_matches('.').to_lowercase();
    names.extend(list.iter().map(name).zip(0..));
}

/// The months that a lower-case word may name, as a bit set.
pub(super) fn months(word: &str) -> u16 {
    meanings(&NAMES[0], ENGLISH[0], word)
}

/// The weekdays that a lower-case word may name, as a bit set.
pub(super) fn weekdays(word: &str) -> u16 {
    meanings(&NAMES[1], ENGLISH[1], word)
}

/// An English name wins over others, and a whole name over the start of one.
fn meanings(names: &Names, english: usize, word: &str) -> u16 {
    let matching = |most: usize, matches: &dyn Fn(&str) -> bool| {
        let found = names.iter().take(most).filter(|(name, _)| matches(name));
        Some(found.fold(0, |set, (_, at)| set | 1 << at)).filter(|set| *set != 0)
    };
    let is_long = word.chars().count() >= 3;
    matching(english, &|name| name == word)
        .or_else(|| matching(usize::MAX, &|name| name == word))
        .or_else(|| matching(usize::MAX, &|name| is_long && name.starts_with(word)))
        .unwrap_or(0)
}
