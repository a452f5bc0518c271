//! Interactive `init` on a terminal.

use std::{
    collections::BTreeMap,
    io::{Read as _, Write as _},
    net::TcpStream,
};

use crate::support::Shell;
use image::{GrayImage, Luma};
use rexpect::session::{PtySession, spawn_command};

/// Timeout for expected terminal output, in milliseconds. Long because the machine may be busy.
const PROMPT_TIMEOUT: u64 = 120_000;

pub(crate) fn terminal(shell: &Shell, arguments: &[&str]) -> PtySession {
    let mut command = shell.command(arguments);
    command.env_remove("OURSPACE_PASSWORD").env("TERM", "xterm");
    // The terminal is the program's standard input, too.
    let mut fresh = std::process::Command::new(command.get_program());
    fresh.args(command.get_args()).env_clear();
    for (name, value) in command.get_envs() {
        if let Some(value) = value {
            fresh.env(name, value);
        }
    }
    fresh.current_dir(shell.folder());
    spawn_command(fresh, Some(PROMPT_TIMEOUT)).unwrap()
}

/// Reads the numbered words that are on the screen.
fn words(screen: &str) -> BTreeMap<usize, String> {
    let mut words = BTreeMap::new();
    let mut parts = screen.split_whitespace();
    while let Some(part) = parts.next() {
        let number = part
            .strip_suffix('.')
            .and_then(|digits| digits.parse().ok());
        if let Some(number) = number
            && let Some(word) = parts.next()
        {
            words.insert(number, word.to_owned());
        }
    }
    words
}

/// Reads a phrase from the screen and types the requested words. With `err`, the first attempt is
/// wrong.
fn write_down(session: &mut PtySession, mut err: bool) -> BTreeMap<usize, String> {
    let screen = session
        .exp_string("Press Enter when you have written them down. ")
        .unwrap();
    let words = words(&screen);
    assert_eq!(words.len(), 12, "{screen}");
    session.send_line("").unwrap();
    let mut left = 3;
    while left > 0 {
        let (_, asked) = session.exp_regex("Word [0-9]+: ").unwrap();
        let digits: String = asked.chars().filter(char::is_ascii_digit).collect();
        let shell: usize = digits.parse().unwrap();
        if err {
            session.send_line("wrong").unwrap();
            session
                .exp_string(&format!("That is not word {shell}."))
                .unwrap();
            err = false;
        } else {
            session.send_line(&words[&shell]).unwrap();
            left -= 1;
        }
    }
    words
}

/// Decodes the QR code on the screen.
fn scan(screen: &str) -> String {
    let rows: Vec<Vec<char>> = screen
        .lines()
        .map(|line| {
            let blocks = line
                .rsplit_once("\x1b[0m")
                .map_or(line, |(blocks, _)| blocks);
            let (_, blocks) = blocks.rsplit_once('m').unwrap_or(("", blocks));
            blocks.chars().collect::<Vec<_>>()
        })
        .take_while(|row| row.iter().all(|block| " █▀▄".contains(*block)))
        .collect();
    let width = rows[0].len() as u32;
    let height = rows.len() as u32 * 2;
    let picture = GrayImage::from_fn(width * 4, height * 4, |x, y| {
        let x = x as usize / 4;
        let y = y as usize / 4;
        let block = rows[y / 2][x];
        let dark = block == '█' || block == if y.is_multiple_of(2) { '▀' } else { '▄' };
        Luma([if dark { 0 } else { 255 }])
    });
    let mut picture = rqrr::PreparedImage::prepare(picture);
    picture.detect_grids()[0].decode().unwrap().1
}

fn choose_password(session: &mut PtySession, password: &str) {
    session
        .exp_string("Choose a password to encrypt your account key: ")
        .unwrap();
    session.send_line(password).unwrap();
    session.exp_string("Confirm password: ").unwrap();
    session.send_line(password).unwrap();
}

/// Waits for the process to exit. Returns its remaining output and exit status.
fn end(session: &mut PtySession) -> (String, String) {
    let rest = session.exp_eof().unwrap();
    let how = session.process().wait().unwrap();
    // The library does not export the status type.
    (rest, format!("{how:?}"))
}

#[test]
fn interactive_init_creates_account() {
    let shell = Shell::empty();
    let mut session = terminal(&shell, &["init"]);
    session.exp_string("You will see two").unwrap();
    session
        .exp_string("Choose a password to encrypt your account key: ")
        .unwrap();
    session.send_line("one thing").unwrap();
    session.exp_string("Confirm password: ").unwrap();
    session.send_line("another thing").unwrap();
    session.exp_string("Passwords don't match").unwrap();
    choose_password(&mut session, "one thing");
    session.exp_string("your RECOVERY PHRASE").unwrap();
    let account = write_down(&mut session, true);
    session.exp_string("your SUCCESSOR PHRASE").unwrap();
    let successor = write_down(&mut session, false);
    assert_ne!(account, successor);
    session.exp_string("account").unwrap();
    let (rest, how) = end(&mut session);
    assert!(
        how.starts_with("Exited(") && how.ends_with(", 0)"),
        "{how}: {rest}"
    );
    let address = rest.split_whitespace().next().unwrap().to_owned();

    // The phrase shown belongs to the created account.
    let phrase: Vec<String> = account.into_values().collect();
    let again = Shell::empty();
    let made = again.run_with(
        &["init", "--yes", "--json", "--mnemonic", "-"],
        &phrase.join(" "),
    );
    assert_eq!(made.json()["account"], address);

    let mut session = terminal(&shell, &["whoami"]);
    let (screen, how) = end(&mut session);
    assert!(how.ends_with(", 0)"), "{how}: {screen}");
    // The PTY library returns each byte as one character.
    let bytes: Vec<u8> = screen.chars().map(|c| u8::try_from(c).unwrap()).collect();
    let screen = String::from_utf8(bytes).unwrap();
    assert!(screen.contains(&address), "{screen}");
    assert_eq!(scan(&screen), format!("ethereum:{address}@1"));
}

#[test]
fn first_run_offers_setup_in_browser() {
    let shell = Shell::empty();
    let mut session = terminal(&shell, &[]);
    session
        .exp_string("in your browser to get started:")
        .unwrap();
    session.exp_string("http://").unwrap();
    let host = session.exp_string("/enter/").unwrap();
    let code = session.exp_regex("[0-9a-f]{32}").unwrap().1;
    let mut stream = TcpStream::connect(&host).unwrap();
    let request =
        format!("GET /enter/{code} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut page = String::new();
    stream.read_to_string(&mut page).unwrap();
    assert!(page.starts_with("HTTP/1.1 303"), "{page}");
    session.exp_string("Press Ctrl-C to stop.").unwrap();
    session.send_control('c').unwrap();
    let (rest, how) = end(&mut session);
    assert!(
        how.starts_with("Exited(") && how.ends_with(", 0)"),
        "{how}: {rest}"
    );
    assert!(!shell.home().exists(), "nothing was made");
}

#[test]
fn canceled_init_creates_no_account() {
    let shell = Shell::empty();
    let mut session = terminal(&shell, &["init"]);
    choose_password(&mut session, "a password");
    session.exp_string("your RECOVERY PHRASE").unwrap();
    session
        .exp_string("Press Enter when you have written them down. ")
        .unwrap();
    session.send_control('c').unwrap();
    let (_, how) = end(&mut session);
    assert!(how.contains("SIGINT"), "{how}");
    let output = shell.run(&["whoami"]);
    assert!(output.refused(1).contains("no account"), "{}", output.err);
    // A retry succeeds.
    let made = shell.json(&["init", "--yes"]);
    assert_eq!(shell.json(&["whoami"])["account"], made["account"]);
}
