//! Address books in the forms that people save, and identifiers as they write them.

use encoding_rs::{Encoding, SHIFT_JIS, WINDOWS_1251, WINDOWS_1252};
use ourspace_node::people::contacts::{AddressBookFile, FileError, Identifier, IdentifierError};

/// The contacts of every sample.
const EXPECTED: [&str; 3] = [
    "Ada Lovelace: ada@example.org +12025550143",
    "Jürgen Müller: jm@work.example juergen@example.de +4915123456789",
    "Zoë O'Neil: +442079460958",
];

const CSV: &str = "Name,Email,Phone
Ada Lovelace,ada@example.org,+1 202-555-0143
Jürgen Müller,\"juergen@example.de, JM@work.example\",0151 23456789
Zoë O'Neil,,+44 20 7946 0958
";

const TABLES: [&str; 9] = [
    CSV,
    // Google
    "First Name,Middle Name,Last Name,Phonetic First Name,Organization Name,Birthday,Notes,Labels,E-mail 1 - Label,E-mail 1 - Value,Phone 1 - Label,Phone 1 - Value,Phone 2 - Label,Phone 2 - Value
Ada,,Lovelace,Ayda,Engines,1815-12-10,\"Call \"\"Bob\"\",\nbob@example.org\",* myContacts,* Home,ada@example.org,Mobile,+1 202-555-0143,Work Fax,+1 202-555-0199
Jürgen,,Müller,,,,,* myContacts,* Work,juergen@example.de ::: jm@work.example,Mobile,0151 23456789,,
Nobody,,,,,,,,,,,,,
Zoë,,O'Neil,,,,,,,,Home,+44 20 7946 0958 ::: 0044 20 7946 0958,,
",
    // Outlook
    "\"Title\",\"First Name\",\"Last Name\",\"Company\",\"Assistant's Phone\",\"Business Fax\",\"Home Phone\",\"Mobile Phone\",\"E-mail Address\",\"E-mail Type\",\"E-mail Display Name\",\"E-mail 2 Address\",\"Mileage\"
\"Dr.\",\"Ada\",\"Lovelace\",,\"+1 202 555 0100\",\"+1 202 555 0199\",,\"+1 (202) 555-0143\",\"ada@example.org\",\"SMTP\",\"Ada (ada@example.org)\",,\"12345678\"
,\"Jürgen\",\"Müller\",,,,,\"+49 (0) 151 23456789\",\"juergen@example.de\",\"SMTP\",,\"jm@work.example\",
,\"Zoë\",\"O'Neil\",,,,\"+44 20 7946 0958\",,,,,,
",
    // Outlook in German
    "Vorname;Nachname;Fax geschäftlich;Mobiltelefon;E-Mail-Adresse;E-Mail: Angezeigter Name;E-Mail 2: Adresse
Ada;Lovelace;030 1234567;001 202 555 0143;ada@example.org;Ada;
Jürgen;Müller;;0151/23456789;juergen@example.de;;jm@work.example
Zoë;O'Neil;;+442079460958;;;
",
    // Apple Contacts, through Numbers
    "Table 1\nLast name,First name,Phone : mobile,Phone : home,Email : home,Email : work
Lovelace,Ada,+1 (202) 555-0143,,ada@example.org,
Müller,Jürgen,0151 23456789,,juergen@example.de,jm@work.example
O'Neil,Zoë,,+44 20 7946 0958,,
",
    // A spreadsheet with a title, placeholders, and numbers that have lost their plus sign or zero
    "sep=;\nPhone list;;;\n;;;\n NAME ; E-MAIL ;TEL.;ID\nAda Lovelace; Ada@Example.org ;=\"+12025550143\";10000001\n;;;
Jürgen Müller;\"juergen@example.de;jm@work.example\";15123456789;10000002\n NAME ; E-MAIL ;TEL.;ID
Zoë O'Neil;n/a;'+442079460958;10000003\nTotal;;;3\n",
    // Typed by hand
    "Contact,Home,Work,Contact No.,Fax,Mobile\nAda Lovelace,ada@example.org,,+1 202-555-0143,+1 202-555-0199,
Jürgen Müller,juergen@example.de,jm@work.example,4915123456789,,0151 23456789 (neu)
Zoë O'Neil,,,,,+44 20 7946 0958 / 0044 20 7946 0958",
    "Name,Country Code,Number,Email\nAda Lovelace,+1,2025550143,ada@example.org
Jürgen Müller,49,0151 23456789,juergen@example.de;jm@work.example\nZoë O'Neil,0044,2079460958,",
    // No header
    "Ada\tLovelace\tada@example.org\t\t+12025550143
Jürgen\tMüller\tjuergen@example.de\tjm@work.example\t0151 23456789
Zoë\tO'Neil\t\t\t+44 20 7946 0958",
];

const VCARDS: [&str; 3] = [
    // Android
    "BEGIN:VCARD\nVERSION:2.1\nN:Lovelace;Ada;;;\nTEL;CELL;PREF:+1-202-555-0143\nTEL;WORK;FAX:+12025550199
EMAIL;INTERNET:ada@example.org\nAGENT:\nBEGIN:VCARD\nFN:Charles\nTEL:+12025550100\nEND:VCARD
PHOTO;ENCODING=BASE64;JPEG:/9j/4AAQ\n SkZJRg==\n\nEND:VCARD
BEGIN:VCARD\nVERSION:2.1\nFN;CHARSET=UTF-8;ENCODING=QUOTED-PRINTABLE:=4A=C3=\n=BC=72gen M=C3=BCller
NOTE;ENCODING=QUOTED-PRINTABLE:Old number=0D=0A=\nTEL:+4930123456\nTEL;CELL:015123456789
EMAIL:juergen@example.de\nEMAIL:jm@work.example\nEND:VCARD
BEGIN:VCARD\nVERSION:2.1\nN;CHARSET=Windows-1252;QUOTED-PRINTABLE:O'Neil;Zo=EB\nTEL:+442079460958\nEND:VCARD\n",
    // Apple
    "BEGIN:VCARD\nVERSION:3.0\nPRODID:-//Apple Inc.//iPhone OS 18//EN\nN:Lovelace;Ada;;;\nFN:Ada Lovelace
item1.EMAIL;type=INTERNET;type=pref:ada@exa\n mple.org\nitem1.X-ABLabel:_$!<Other>!$_\nTEL;type=CELL:+1 (202) 555-0143\nEND:VCARD
begin:vcard\nversion:3.0\nfn:Jürgen Müller\nemail:juergen@example.de\nemail:jm@work.example\ntel:0151 23456789\nend:vcard\n
BEGIN:VCARD\nVERSION:3.0\nN:;;;;\nFN:\nORG:Zoë O'Neil;\nTEL:+44 20 7946 0958\nEMAIL:\nEND:VCARD",
    "BEGIN:VCARD\nVERSION:4.0\nFN:Ada Lovelace\nTEL;VALUE=uri;TYPE=\"voice,home\";X-NOTE=\"a:b\":tel:+1-202-555-0143;ext=12
EMAIL;PREF=1:mailto:ada@example.org\nEND:VCARD\nBEGIN:VCARD\nVERSION:4.0\nFN:Jürgen\n  Müller
TEL;VALUE=uri:tel:151-23456789;phone-context=+49\nEMAIL:juergen@example.de\nEMAIL:jm@work.example
BEGIN:VCARD\nVERSION:4.0\nFN:Zoë O'Neil\nTEL:+44 20 7946 0958\n",
];

fn parse(bytes: &[u8], region: &str) -> Result<AddressBookFile, FileError> {
    AddressBookFile::parse(bytes, region.parse().ok())
}

/// Each contact as its name and its sorted identifiers.
fn lines(file: &AddressBookFile) -> Vec<String> {
    let line = |(name, identifiers): &(String, Vec<Identifier>)| {
        let all: Vec<String> = identifiers.iter().map(Identifier::to_string).collect();
        format!("{name}: {}", all.join(" "))
    };
    file.contacts.iter().map(line).collect()
}

fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(to_bytes).collect()
}

#[test]
fn every_format_encoding_and_line_ending_gives_the_same_contacts() {
    for sample in TABLES.into_iter().chain(VCARDS) {
        for ending in ["\n", "\r\n", "\r", "\r\r\n"] {
            let text = sample.replace('\n', ending);
            let marked = format!("\u{feff}{text}");
            let forms = [
                text.clone().into_bytes(),
                utf16(&marked, u16::to_le_bytes),
                utf16(&marked, u16::to_be_bytes),
                utf16(&text, u16::to_le_bytes),
                marked.into_bytes(),
                WINDOWS_1252.encode(&text).0.into_owned(),
            ];
            for (form, bytes) in forms.iter().enumerate() {
                let file = parse(bytes, "DE").unwrap();
                assert_eq!(lines(&file), EXPECTED, "form {form} of {text:?}");
                assert_eq!(file.skipped, [], "form {form} of {text:?}");
                assert_eq!(
                    file.guessed_encoding.is_some(),
                    str::from_utf8(bytes).is_err() && form == 5
                );
            }
        }
    }
}

#[test]
fn legacy_encodings_and_other_languages_keep_their_names() {
    let samples: [(&'static Encoding, &str, &str, &str); 2] = [
        (
            WINDOWS_1251,
            "RU",
            "Имя;Телефон\nМария Иванова;8 912 345-67-89",
            "Мария Иванова: +79123456789",
        ),
        (
            SHIFT_JIS,
            "JP",
            "名前,電話番号\n山田 太郎,090-1234-5678",
            "山田 太郎: +819012345678",
        ),
    ];
    for (encoding, region, text, expected) in samples {
        assert_eq!(
            lines(&parse(&encoding.encode(text).0, region).unwrap()),
            [expected]
        );
    }
    let unknown_header = "Nimi,Sähköposti,Tunnus\nAino Virtanen,aino@example.fi,12345678";
    assert_eq!(
        lines(&parse(unknown_header.as_bytes(), "FI").unwrap()),
        ["Aino Virtanen: aino@example.fi"]
    );
    assert_eq!(
        lines(&parse(b"a@example.org\nB <b@example.org>", "").unwrap()).len(),
        2
    );
    let split_character = b"BEGIN:VCARD\r\nFN:Zo\xc3\r\n \xab\r\nEMAIL:z@example.org\r\nEND:VCARD";
    assert_eq!(
        lines(&parse(split_character, "").unwrap()),
        ["Zoë: z@example.org"]
    );
}

#[test]
fn values_that_cannot_be_read_are_reported_with_their_line() {
    let text = format!("{CSV}\nBo,bo@,\"4,91511E+12\"\nCy,,+1 555\n").replace('\n', "\r\n");
    let file = parse(text.as_bytes(), "").unwrap();
    let skipped: Vec<_> = file
        .skipped
        .iter()
        .map(|one| (one.line, one.reason))
        .collect();
    use IdentifierError::{Email, NoRegion, Number, Rounded};
    assert_eq!(
        skipped,
        [(3, NoRegion), (6, Email), (6, Rounded), (7, Number)]
    );
    assert_eq!(file.contacts.len(), 3);
}

#[test]
fn a_file_that_cannot_be_imported_names_the_cause() {
    let many = |count: usize| {
        (0..count)
            .map(|n| format!("P{n},p{n}@example.org\n"))
            .collect::<String>()
    };
    assert_eq!(
        parse(many(20_000).as_bytes(), "").unwrap().contacts.len(),
        20_000
    );
    let too_many = many(20_001);
    let encoding = |name: &str| FileError::Encoding(name.to_owned());
    let cases: [(&[u8], FileError); 12] = [
        (too_many.as_bytes(), FileError::TooMany),
        (b"", FileError::NotAnAddressBook),
        (
            b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0\x01",
            FileError::NotAnAddressBook,
        ),
        (
            b"Dear Ada,\nwrite to bo@example.org or call.\nBye",
            FileError::NotAnAddressBook,
        ),
        (
            b"Date,Amount,Order\n2026-01-02,12.50,12345678\n",
            FileError::NotAnAddressBook,
        ),
        (b"Name,Email,Notes\rA,a@example.org,\"cats\rB,b@example.org,\rC,c@example.org,\"x, y\"\r", FileError::UnclosedQuote(2)),
        (b"PK\x03\x04 workbook", FileError::Archive),
        (b"\xff\xfe\0\0N\0\0\0", encoding("UTF-32")),
        (
            b"BEGIN:VCARD\nFN;CHARSET=x-klingon:A\nEMAIL:a@example.org\nEND:VCARD",
            encoding("X-KLINGON"),
        ),
        (b"BEGIN:VCARD\nFN:Ada\nEND:VCARD", FileError::Empty),
        (
            b"Name,Phone\nAda,(202) 555-0143",
            FileError::NothingValid(2, IdentifierError::NoRegion),
        ),
        (
            b"Name,Email\nA,a@example.org\n\"B,b@example.org\nC,c@example.org\n",
            FileError::UnclosedQuote(3),
        ),
    ];
    for (bytes, error) in cases {
        assert_eq!(parse(bytes, "").unwrap_err(), error);
    }
}

#[test]
fn identifiers_have_one_form() {
    for (text, region, uri) in [
        (
            " Ada.Lovelace+x@EXAMPLE.org. ",
            "",
            "mailto:ada.lovelace+x@example.org",
        ),
        (
            "Ada <MAILTO:ada@bücher.example>",
            "",
            "mailto:ada@xn--bcher-kva.example",
        ),
        (
            "\u{202a}+1\u{a0}(202)\u{a0}555\u{2011}0143\u{202c}",
            "",
            "tel:+12025550143",
        ),
        ("＋٢٠ ١٠٠ ١٢٣ ٤٥٦٧", "", "tel:+201001234567"),
        ("0049 151 23456789", "", "tel:+4915123456789"),
        ("011 43 1 234567890", "us", "tel:+431234567890"),
        ("202.555.0143 x12", "US", "tel:+12025550143"),
        ("02 1234 5678", "IT", "tel:+390212345678"),
        ("020 7946 0958", "uk", "tel:+442079460958"),
        ("4915123456789.0", "US", "tel:+4915123456789"),
        ("4915123456789", "DE", "tel:+4915123456789"),
        ("+1 555 123 4567", "", "tel:+15551234567"),
    ] {
        let identifier = Identifier::parse(text, region.parse().ok()).unwrap();
        assert_eq!(identifier.uri(), uri);
        assert_eq!(format!("{identifier:?}"), "Identifier(..)");
    }
    for (text, region, error) in [
        ("2025550143", "", IdentifierError::NoRegion),
        ("202 555 0143 ext. 5", "", IdentifierError::NoRegion),
        ("030 1234567", "US", IdentifierError::Number),
        ("447911123456", "DE", IdentifierError::Ambiguous),
        ("555-0143", "US", IdentifierError::Number),
        ("@ada@example.org", "", IdentifierError::Email),
        ("ada@localhost", "", IdentifierError::Email),
        ("Ada", "US", IdentifierError::Unrecognized),
    ] {
        assert_eq!(
            Identifier::parse(text, region.parse().ok()),
            Err(error),
            "{text}"
        );
    }
}

#[test]
fn older_forms_extensions_and_lists_give_the_current_number() {
    for (region, line, expected) in [
        ("AR", "TEL:11 2345-6789", "+5491123456789"),
        ("AR", "TEL:011 15 2345-6789", "+5491123456789"),
        ("DE", "TEL:+54 11 2345-6789", "+5491123456789"),
        ("DE", "TEL:+52 1 55 1234 5678", "+525512345678"),
        ("MX", "TEL:044 55 1234 5678", "+525512345678"),
        ("DE", "TEL:+55 31 9123-4567", "+5531991234567"),
        ("BR", "TEL:99123-4567\nTEL:31 3123-4567", "+553131234567"),
        ("DE", "TEL:+49 30 901820p12", "+4930901820"),
        ("DE", "TEL:+43 1 5550123 DW 12", "+4315550123"),
        (
            "DE",
            "TEL:+1 202 555 0143 / +1 202 555 0144",
            "+12025550143 +12025550144",
        ),
        (
            "DE",
            r"EMAIL:a@example.net\, a@example.org",
            "a@example.net a@example.org",
        ),
    ] {
        let card = format!("BEGIN:VCARD\nFN:A\n{line}\nEND:VCARD\n");
        assert_eq!(
            lines(&parse(card.as_bytes(), region).unwrap()),
            [format!("A: {expected}")],
            "{line}"
        );
    }
}

#[test]
fn outlook_headers_in_other_languages_keep_people_apart() {
    for header in [
        "Título,Primeiro nome,Nome do meio,Último nome,Fax comercial,Fone de casa",
        "Tytuł,Imię,Drugie imię,Nazwisko,Faks służbowy,Telefon komórkowy",
        "肩書き,名,ミドル ネーム,姓,会社 FAX,携帯電話",
    ] {
        let table =
            format!("{header}\nDr,Ann,,Lee,+12025550199,+12025550143\nDr,Ann,,Roe,,+12025550144\n");
        assert_eq!(
            lines(&parse(table.as_bytes(), "US").unwrap()),
            ["Ann Lee: +12025550143", "Ann Roe: +12025550144"],
            "{header}"
        );
    }
}

#[test]
fn lookalike_files_are_refused_with_a_hint() {
    for (file, hint) in [
        (
            "dn: cn=Ada Lind,mail=ada@example.org\nobjectclass: top\n",
            "vCard",
        ),
        (
            "Account address,Show boosts\nada@toot.example,true\n",
            "not an address book",
        ),
    ] {
        let error = parse(file.as_bytes(), "US").unwrap_err().to_string();
        assert!(error.contains(hint), "{error}");
    }
}
