//! Finds the header of a table of contacts, and the meaning of its columns.

use crate::people::contacts::identifier::{Identifier, looks_like_number};

/// The rows in which a header is looked for.
const HEADER_ROWS: usize = 30;

/// Whole headers of some columns, in lower case and without spaces or punctuation.
const NAMES: [(Column, &str); 7] = [
    (
        Column::CountryCode,
        "countrycode dialcode dialingcode phonecountrycode ländervorwahl landesvorwahl",
    ),
    (
        Column::Unspecific,
        "home work office business other main contact contactinfo contactdetails contactno contactnumber number no nummer rufnummer privat geschäftlich numero número numéro",
    ),
    (
        Column::Name,
        "name fullname displayname contactname person fn anzeigename nombrecompleto nomcomplet الاسم 姓名 名前",
    ),
    (
        Column::First,
        "first firstname givenname forename vorname nombre prénom nome voornaam имя primeironome imię jméno förnamn fornavn etunimi ad utónév όνομα 名 名字 이름 الاسمالأول",
    ),
    (
        Column::Middle,
        "middlename additionalname weiterevornamen segundonombre nomedomeio drugieimię deuxièmeprénom secondonome отчество",
    ),
    (
        Column::Last,
        "last lastname familyname surname nachname familienname apellido apellidos nom cognome sobrenome achternaam фамилия últimonome apelido nazwisko příjmení efternamn efternavn etternavn sukunimi soyadı vezetéknév επώνυμο 姓 姓氏 성 اسمالعائلة",
    ),
    (
        Column::Organization,
        "company organization organisation organizationname organization1name nickname firma empresa société",
    ),
];
/// Words in the headers of other columns. Those of phone numbers also count within a word.
const EMAIL: &str =
    "email emails emailaddress emailadresse mail correo courriel почта البريد メール 邮箱";
const PHONE: &str = "phone telefo teléfo télépho mobil móvil celular cellu handy portable whatsapp телефон هاتف 電話 电话 手机 携帯 전화 휴대폰 telemóvel puhelin τηλέφωνο";
const PHONE_WORDS: &str = "tel cell mob fone";
/// These also count within a word.
const FAX: [&str; 5] = ["fax", "faks", "факс", "传真", "فاكس"];
const LABEL: &str = "type label typ tipo";
const IGNORED: &str = "φαξ télécopie 팩스 pager phonetic display angezeigter mostrar assistant assistent status verified";

/// The meaning of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Column {
    Name,
    First,
    Middle,
    Last,
    Organization,
    Email,
    Phone,
    /// The kind of the value in the next column, such as "Work Fax".
    Label,
    /// The calling code of the row's phone numbers.
    CountryCode,
    /// A header such as "Home" or "Contact": the contents decide.
    Unspecific,
    /// A fax number, for example.
    Ignored,
    Other,
}

/// The structure of a table.
pub(super) struct Layout {
    pub(super) header: Option<Vec<String>>,
    /// The index of the first row after the header, also if that is in an unknown language.
    pub(super) first_row: usize,
    pub(super) columns: Vec<Column>,
}

impl Layout {
    /// The layout of a table that starts with these rows. `None` if no column has identifiers.
    pub(super) fn detect(rows: &[Vec<String>]) -> Option<Self> {
        let has_identifier = |row: &Vec<String>| row.iter().any(|cell| Identifier::is_meant(cell));
        let candidates = rows
            .iter()
            .enumerate()
            .take(HEADER_ROWS)
            .filter(|(_, row)| !has_identifier(row));
        let candidates = candidates.map(|(at, row)| Self {
            header: Some(row.clone()),
            first_row: at + 1,
            columns: row.iter().map(|cell| Column::of_header(cell)).collect(),
        });
        // A title can look like a header, and comes before it. A repeated header comes after data.
        let data = rows.iter().position(has_identifier).unwrap_or(rows.len());
        let candidates =
            candidates.filter(|layout| layout.score() > usize::from(layout.first_row > data));
        let best = candidates.max_by_key(|layout| (layout.score(), layout.first_row <= data));
        let mut layout = best.unwrap_or(Self {
            header: None,
            first_row: data,
            columns: Vec::new(),
        });
        layout.infer(rows.get(layout.first_row.max(data)..).unwrap_or_default());
        // Beside a first name and no last name, "Name" is the last name.
        if layout.has(Column::First) && !layout.has(Column::Last) {
            layout
                .columns
                .iter_mut()
                .filter(|one| **one == Column::Name)
                .for_each(|one| *one = Column::Last);
        }
        (layout.has(Column::Email) || layout.has(Column::Phone)).then_some(layout)
    }

    /// The number of columns that are understood.
    pub(super) fn score(&self) -> usize {
        self.columns
            .iter()
            .filter(|column| !matches!(column, Column::Other | Column::Ignored))
            .count()
    }

    fn has(&self, kind: Column) -> bool {
        self.columns.contains(&kind)
    }

    /// Finds, by their contents, the kinds of column that the header does not name.
    fn infer(&mut self, rows: &[Vec<String>]) {
        let width = rows.iter().map(Vec::len).max().unwrap_or(0);
        self.columns
            .resize(width.max(self.columns.len()), Column::Other);
        let mostly = |at: usize, test: &dyn Fn(&str) -> bool| {
            let cells = || {
                rows.iter()
                    .filter_map(|row| row.get(at))
                    .filter(|cell| !cell.is_empty())
            };
            cells().filter(|cell| test(cell)).count() * 2 > cells().count()
        };
        let has_emails = self.has(Column::Email);
        let has_phones = self.has(Column::Phone);
        // Under an unknown header, plain digits are more likely an ID or an amount.
        let is_plain =
            |cell: &str| !cell.starts_with('0') && cell.bytes().all(|byte| byte.is_ascii_digit());
        let is_phone = |cell: &str| {
            looks_like_number(cell)
                && (cell.contains(['+', '('])
                    || !has_phones && (self.first_row == 0 || !is_plain(cell)))
        };
        let is_email = |cell: &str| cell.contains('@') && Identifier::is_meant(cell);
        for (at, column) in self.columns.iter_mut().enumerate() {
            *column = match *column {
                Column::Unspecific if mostly(at, &is_email) => Column::Email,
                Column::Unspecific if mostly(at, &Identifier::is_meant) => Column::Phone,
                Column::Unspecific => Column::Other,
                Column::Other if !has_emails && mostly(at, &is_email) => Column::Email,
                Column::Other if mostly(at, &is_phone) => Column::Phone,
                known => known,
            };
        }
        if [Column::Name, Column::First, Column::Last]
            .into_iter()
            .any(|kind| self.has(kind))
        {
            return;
        }
        let is_text = |at: &usize| {
            self.columns.get(*at) == Some(&Column::Other)
                && mostly(*at, &|cell| cell.contains(char::is_alphabetic))
        };
        // In a language that is not listed, Outlook still starts with a title and three names.
        if self.first_row > 0
            && width > 5
            && self.columns[..4] == [Column::Other; 4]
            && is_text(&1)
            && !is_text(&2)
            && is_text(&3)
        {
            self.columns[1..4].copy_from_slice(&[Column::First, Column::Middle, Column::Last]);
            return;
        }
        match (0..width).find(is_text) {
            Some(at) if is_text(&(at + 1)) && mostly(at, &|cell| !cell.contains(' ')) => {
                self.columns[at..=at + 1].copy_from_slice(&[Column::First, Column::Last]);
            }
            Some(at) => self.columns[at] = Column::Name,
            None => {}
        }
    }
}

impl Column {
    fn of_header(header: &str) -> Self {
        let header = header.to_lowercase();
        let words: Vec<&str> = header.split(|c: char| !c.is_alphabetic()).collect();
        let joined: String = header.chars().filter(|c| c.is_alphanumeric()).collect();
        let has_word = |list: &str| list.split(' ').any(|word| words.contains(&word));
        let named = NAMES
            .iter()
            .find(|(_, list)| list.split(' ').any(|name| name == joined));
        match named {
            Some((column, _)) => *column,
            None if has_word(LABEL) => Self::Label,
            None if has_word(IGNORED)
                || FAX.iter().any(|part| joined.contains(part))
                || words.len() > 12 =>
            {
                Self::Ignored
            }
            None if has_word(EMAIL) || joined.contains("email") => Self::Email,
            None if has_word(PHONE_WORDS) || PHONE.split(' ').any(|part| joined.contains(part)) => {
                Self::Phone
            }
            None => Self::Other,
        }
    }
}
