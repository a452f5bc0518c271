use proptest::prelude::*;

use super::*;

fn berlin() -> Reader {
    // 2031-04-20.
    Reader::new(zone("europe/berlin").unwrap(), 1_934_445_600_000)
}

fn show(moment: Moment) -> String {
    match moment {
        Moment::Day(date) => date.to_string(),
        Moment::At(_, offset) => format!(
            "{}{}",
            moment.local().strftime("%m-%d %H:%M"),
            &utc_offset(offset)[3..]
        ),
    }
}

fn read(text: &str) -> Result<String> {
    let (start, end) = berlin().span(text, berlin().today)?;
    Ok(Vec::from_iter([start].into_iter().chain(end).map(show)).join(" / "))
}

#[test]
fn times_are_read_as_people_write_them() {
    for (expected, texts) in [
        (
            "05-01 19:00+02:00",
            "2031-5-1 19:00|2031-05-01 7pm|2031-05-01 19:00 +02:00|1 May 2031 19:00|May 1st, 2031 at 7 P.M.|\
            Thu, May 1, 2031, 7:00\u{202f}PM|1.5.2031, 19 Uhr|Do., 1. Mai 2031 um 19:00|1 de mayo de 2031 19:00|2031/05/01 19h|\
            ２０３１年５月１日 １９時|20310501T190000|2031-05-01t19|7pm on 1 May 2031|2031-05-01 19:00 CET|\
            2031-05-01 19:00 (UTC+02:00)|2031-05-01T19:00:00.5+02:00[Europe/Berlin]|٢٠٣١-٠٥-٠١ ١٩:٠٠|01-May-2031 19:00",
        ),
        (
            "05-01 09:00+02:00",
            "2031-05-01 9:00|\u{feff}2031-05-01  9am\r\n",
        ),
        (
            "05-01 19:30+02:00",
            "2031-05-01 7:30 PM|2031-05-01 19.30|2031-05-01 19h30",
        ),
        (
            "05-02 00:00+02:00",
            "2031-05-01 24:00|2031-05-01 midnight|2031-05-02 12am",
        ),
        ("05-13 12:00+02:00", "13/5/2031 noon|5/13/2031 12pm"),
        ("04-21 09:00+02:00", "tomorrow 9:00"),
        ("04-20 09:00+02:00", "9:00"),
        (
            "05-01 10:00-08:00",
            "2031-05-01T10:00:00-08:00|2031-05-01T10:00-08:00|2031-05-01 10:00:00 -0800|2031-05-01 10:00 -08:00|2031-05-01 10:00 GMT-8",
        ),
        ("05-01 10:00-12:00", "2031-05-01T10:00:00-12:00"),
        (
            "07-01 19:00-04:00",
            "2031-07-01 19:00 EST|2031-07-01T19:00[America/New_York]",
        ),
        (
            "05-01 19:00+00:00",
            "2031-05-01T19:00Z|2031-05-01 19:00 utc",
        ),
        ("2031-05-01", "2031-05-01|1 May 2031"),
        (
            "2031-05-01 / 2031-05-03",
            "2031-05-01 – 2031-05-03|1 May 2031 to 3 May 2031|1.5.2031-3.5.2031|1-3 May 2031|May 1–3, 2031|1.–3. Mai 2031",
        ),
        (
            "05-01 19:00+02:00 / 05-01 21:00+02:00",
            "2031-05-01 19:00-21:00|2031-05-01 19-21|2031-05-01T19:00-21:00|2031-05-01 7-9pm|\
            2031-05-01 7pm - 9|2031-05-01 19:00 – 21:00 (UTC+02:00)|2031-05-01 19:00:00-21:00:00|1.5.2031 19.00 bis 21.00 Uhr|\
            19:00-21:00, 1 May 2031|2031-05-01 7pm-9:00|2031-05-01 1900-2100",
        ),
        (
            "05-01 10:00+02:00 / 05-01 12:00+02:00",
            "2031-05-01 10:00-12:00|2031-05-01 10-12|2031-05-01 10-12pm",
        ),
        (
            "05-01 22:00+02:00 / 05-02 02:00+02:00",
            "2031-05-01 22:00 - 02:00|2031-05-01 22-2|2031-05-01 10-2am|2031-05-01 22:00–02:00",
        ),
        (
            "07-01 16:00-07:00 / 07-01 18:00-07:00",
            "Tue, Jul 1, 2031, 4:00\u{2009}–\u{2009}6:00\u{202f}PM PDT|Tue, 1 Jul 2031, 16:00–18:00 GMT-7",
        ),
    ] {
        for text in texts.split('|') {
            assert_eq!(read(text).as_deref(), Ok(expected), "{text}");
        }
    }
}

#[test]
fn an_ambiguous_text_names_both_readings() {
    for (text, one, other) in [
        ("03/04/2031", "3 April 2031", "4 March 2031"),
        ("03/04", "3 April", "4 March"),
        (
            "2031-10-26 02:30",
            "2031-10-26 02:30 UTC+02:00",
            "2031-10-26 02:30 UTC+01:00",
        ),
        (
            "2031-05-01 22:00-02:00",
            "2031-05-01 22:00 to 02:00",
            "2031-05-01 22:00 UTC-02:00",
        ),
        (
            "2031-05-01T10:00-12:00",
            "2031-05-01T10:00 to 12:00",
            "2031-05-01T10:00 UTC-12:00",
        ),
        ("2031-05-01 11-1", "11:00 to 13:00", "11:00 to 01:00"),
        ("2031-05-01 19-9", "19:00 to 21:00", "19:00 to 09:00"),
        ("2031-05-01 11-10", "11:00 to 22:00", "11:00 to 10:00 am"),
    ] {
        assert_eq!(
            read(text),
            Err(WhenError::Ambiguous(text.into(), one.into(), other.into()))
        );
        assert!(text == "03/04" || read(one).unwrap() != read(other).unwrap());
    }
}

#[test]
fn an_end_is_on_the_next_day_only_if_it_has_no_other_reading() {
    let reader = berlin();
    let (start, _) = reader.span("2031-05-01 7pm", reader.today).unwrap();
    let end = |text: &str| reader.end(text, start).map(show);
    for (text, one, other) in [
        ("9", "21:00", "09:00"),
        ("11:00", "23:00", "11:00 am"),
        ("2h", "21:00", "02:00"),
    ] {
        let error = WhenError::Ambiguous(text.into(), one.into(), other.into());
        assert_eq!(end(text), Err(error));
        assert!(end(one).unwrap().starts_with("05-01") && end(other).unwrap().starts_with("05-02"));
    }
    assert_eq!(end("2").unwrap(), "05-02 02:00+02:00");
    assert_eq!(end("21h").unwrap(), "05-01 21:00+02:00");
}

#[test]
fn a_city_names_its_zone() {
    assert_eq!(zone("new york"), zone("America/New_York"));
    assert!(zone("Springfield").is_err());
}

#[test]
fn mistakes_are_named() {
    for (text, message) in [
        ("", "is not a date"),
        ("yesterday", "is not a date"),
        ("2031-02-30", "is not a date"),
        ("2031-05-01 25:00", "is not a date"),
        ("2031-05-01 19:75", "is not a date"),
        ("2031-05-01 19:00 am", "is not a date"),
        ("2031-05-01 19:00 in the hall", "is not a date"),
        ("1 May 19:00", "needs a year"),
        ("1.5.31", "needs a year"),
        ("Fri 1 May 2031", "is a Thursday"),
        ("2031-03-30 02:30", "skips it"),
        ("2031-05-01 19:00 CST", "no single time zone"),
        ("1969-12-31T23:00:00Z", "before 1970"),
        ("2031-05-01 19:00-21:00", "give one time"),
    ] {
        let error = berlin().instant(text).unwrap_err().to_string();
        assert!(error.contains(message), "{text}: {error}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4_000))]

    /// Half of the instants are within an hour of a change of the clocks.
    #[test]
    fn a_printed_time_parses_back_to_itself_in_any_zone(
        index: prop::sample::Index,
        minute in 2_000_000..60_000_000_i64,
        near in prop::option::of(-60..60_i64),
    ) {
        let names = Vec::from_iter(jiff::tz::db().available());
        let zone = TimeZone::get(index.get(&names).as_str()).unwrap();
        let far = Timestamp::from_second(minute * 60).unwrap();
        let change = near.zip(zone.following(far).next());
        let near = change.map(|(minutes, change)| (change.timestamp().as_second() / 60 + minutes) * 60);
        let at = near.map_or(far, |second| Timestamp::from_second(second).unwrap());
        let offset = zone.to_offset(at);
        let reader = Reader::new(zone.clone(), 0);
        let millis = at.as_millisecond().cast_unsigned();
        prop_assert_eq!(reader.instant(&print(at, &zone)), Ok(millis));
        let stored = at.display_with_offset(offset).to_string();
        prop_assert_eq!(berlin().instant(&stored), Ok(millis));

        let end = at + SignedDuration::from_mins(minute % 3_000 + 1);
        let moments = (Moment::At(at, offset), Some(Moment::At(end, zone.to_offset(end))));
        let listed = format!("{} to {}", print(at, &zone), print(end, &zone));
        prop_assert_eq!(reader.span(&listed, Date::ZERO), Ok(moments), "{}", listed);
        let end = end.display_with_offset(zone.to_offset(end)).to_string();
        let event = serde_json::json!({ "start": stored, "end": end });
        let summary = serde_json::from_value::<ourspace_protocol::event::Event>(event).unwrap().when();
        prop_assert_eq!(berlin().span(&summary, Date::ZERO), Ok(moments), "{}", summary);
    }

    #[test]
    fn no_text_causes_a_panic(text in "[0-9:./ +–年tapmzu(\\[é-]{0,30}") {
        drop(read(&text));
    }
}
