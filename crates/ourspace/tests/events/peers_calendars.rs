//! khal and icalendar read the iCalendar files of the CLI and the website.

use std::{fs, path::PathBuf, process::Command};

use serde_json::{Value, json};

use super::answers::{create, event};
use crate::support::{Done, Shell};

const KHAL_CONFIG: &str = "[calendars]\n[[events]]\npath = ./events\n[sqlite]\npath = ./khal.db\n[locale]\n\
    local_timezone = America/Bogota\ndefault_timezone = America/Bogota\ntimeformat = %H:%M\n\
    dateformat = %Y-%m-%d\nlongdateformat = %Y-%m-%d\ndatetimeformat = %Y-%m-%d %H:%M\nlongdatetimeformat = %Y-%m-%d %H:%M\n";
const PARSE: &str = "import icalendar, json, sys
events = icalendar.Calendar.from_ical(open(sys.argv[1], 'rb').read()).events
keys = 'UID SEQUENCE SUMMARY LOCATION DESCRIPTION'.split()
print(json.dumps([[*map(one.get, keys), one.errors] for one in events]))";

fn client(shell: &Shell, program: &str, arguments: &[&str]) -> String {
    let clients = PathBuf::from(std::env::var_os("OURSPACE_CLIENTS").unwrap());
    let mut command = Command::new(clients.join("venv/bin").join(program));
    command.args(arguments).current_dir(shell.folder());
    Done::of(&command.output().unwrap()).ok().to_owned()
}

/// Imports the website's calendar feed, and returns the agenda in Bogotá, five hours behind UTC.
fn agenda(shell: &Shell) -> Vec<String> {
    shell.run(&["website", "publish", "site"]).ok();
    let khal =
        |arguments: &[&str]| client(shell, "khal", &[&["-c", "khal.conf"], arguments].concat());
    khal(&["import", "--batch", "site/calendar.ics"]);
    let format = "{cancelled}{start-long} to {end-long}";
    let listed = khal(&[
        "list",
        "--once",
        "-df",
        "",
        "-f",
        format,
        "2041-04-01",
        "90d",
    ]);
    listed.lines().map(str::to_owned).collect()
}

#[test]
fn khal_and_icalendar_read_events_and_their_changes() {
    let shell = Shell::new();
    fs::write(shell.folder().join("khal.conf"), KHAL_CONFIG).unwrap();
    fs::create_dir(shell.folder().join("events")).unwrap();
    let place = format!("Hall 2, C:\\new; {}", "قاعة🎵".repeat(12));
    let description = "Bring *music*\r\nEND:VEVENT";
    let link = &create(
        &shell,
        &[
            "--end",
            "2041-05-01T21:00+02:00",
            "--place",
            &place,
            "--text",
            description,
        ],
    );
    event(
        &shell,
        &[
            "create",
            "Fair",
            "--start",
            "2041-06-07",
            "--end",
            "2041-06-08",
        ],
    );
    let fair = "2041-06-07 to 2041-06-08";
    assert_eq!(
        agenda(&shell),
        ["2041-05-01 12:00 to 2041-05-01 14:00", fair]
    );

    event(
        &shell,
        &[
            "edit",
            link,
            "--start",
            "2041-05-02T03:00",
            "--zone",
            "Asia/Tokyo",
        ],
    );
    assert_eq!(
        agenda(&shell),
        ["2041-05-01 13:00 to 2041-05-01 15:00", fair]
    );
    event(&shell, &["cancel", link]);
    assert_eq!(
        agenda(&shell),
        ["CANCELLED 2041-05-01 13:00 to 2041-05-01 15:00", fair]
    );

    let file = shell.run(&["event", "ics", link]).ok().to_owned();
    let name = format!("site/event-{}.ics", link.rsplit('/').next().unwrap());
    assert_eq!(
        fs::read_to_string(shell.folder().join(&name)).unwrap(),
        file
    );
    let parsed: Value =
        serde_json::from_str(&client(&shell, "python", &["-c", PARSE, &name])).unwrap();
    assert_eq!(
        parsed,
        json!([[link, 2, "Rehearsal", place, "Bring music\nEND:VEVENT", []]])
    );
    let page = fs::read_to_string(shell.folder().join("site/rehearsal/index.html")).unwrap();
    assert!(
        page.contains(&name.replace("site/", "../")) && page.contains("Canceled"),
        "{page}"
    );
}
