//! The helper process. Its first input is a [`Config`], and the others are commands. Its outputs are
//! optional events, with `None` as a heartbeat. It exits when its input ends.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, Write as _},
    net::{SocketAddr, ToSocketAddrs as _},
    sync::mpsc::{self, RecvTimeoutError, SyncSender},
    thread,
    time::{Duration, Instant},
};

use ourspace_platform::at_rest::StorageKey;
use ourspace_platform::{
    fs::{FileExt as _, private_file},
    process::raw_stdout,
    sandbox,
};
use ourspace_protocol::{
    feed::clean,
    hash::sha256,
    seams::{CallEvent, ToxCommand, ToxContact, ToxEvent},
    tox::ToxKey,
};

use crate::{
    call::Calls,
    config::{BootstrapNode, Config},
    contact::Contact,
    ffi::{Api, Callback, Instance},
    pipe,
};

/// The only argument with which the program runs as the helper.
pub const ARGUMENT: &str = "tox-helper";

/// The library has no socket to wait on, so these polling intervals bound the latency: while a
/// file moves, in a conversation or call, and otherwise.
const INTERVALS: [Duration; 3] = [
    Duration::from_millis(1),
    Duration::from_millis(5),
    Duration::from_millis(50),
];
/// A conversation lasts this long after its last message.
const CONVERSATION: Duration = Duration::from_secs(30);
/// A transfer counts as moving for this long after a chunk.
const TRANSFER: Duration = Duration::from_millis(500);
/// The most commands that wait to be read.
const INPUTS: usize = 32;
const HEARTBEAT: Duration = Duration::from_secs(2);
/// How often the bootstrap nodes are tried while the client is offline.
const BOOTSTRAP: Duration = Duration::from_secs(5);
/// How long the nodes of a saved profile are tried before the bootstrap nodes.
const REMEMBERED_FIRST: Duration = Duration::from_secs(10);
const RESOLVE: Duration = Duration::from_secs(60);
const SAVE: Duration = Duration::from_secs(600);
const MAX_NAME: usize = 128;

enum Input {
    Command(ToxCommand),
    Nodes(Vec<(SocketAddr, ToxKey)>),
    End,
}

struct Helper<'a> {
    tox: Instance<'a>,
    config: Config,
    profile_file: Option<File>,
    contacts: BTreeMap<ToxKey, Contact>,
    nodes: Vec<(SocketAddr, ToxKey)>,
    calls: Calls,
    online: bool,
    timers: Timers,
}

struct Timers {
    active_until: Instant,
    transfer_until: Instant,
    next_bootstrap: Instant,
    next_heartbeat: Instant,
    next_save: Instant,
}

/// Runs the helper until its standard input ends.
///
/// # Errors
/// If the client cannot start, or the node has gone.
pub fn run() -> io::Result<()> {
    let Some(api) = Api::load() else {
        return report(&ToxEvent::Missing);
    };
    report(&ToxEvent::Loaded(api.version()))?;
    let Some(config) = pipe::read(&mut io::stdin()) else {
        return Ok(());
    };
    let mut helper = Helper::start(&api, config)?;
    let (sender, inputs) = mpsc::sync_channel(INPUTS);
    resolve(helper.config.nodes.clone(), sender.clone());
    thread::spawn(move || {
        let commands = std::iter::from_fn(|| pipe::read(&mut io::stdin()));
        let mut inputs = commands.map(Input::Command).chain([Input::End]);
        drop(inputs.try_for_each(|input| sender.send(input)));
    });
    loop {
        let deadline = Instant::now() + helper.iterate()?;
        while let Some(wait) = deadline.checked_duration_since(Instant::now()) {
            match inputs.recv_timeout(wait) {
                Ok(Input::Command(command)) => helper.obey(command)?,
                Ok(Input::Nodes(nodes)) => helper.nodes = nodes,
                Err(RecvTimeoutError::Timeout) => {}
                Ok(Input::End) | Err(RecvTimeoutError::Disconnected) => return helper.save(),
            }
        }
    }
}

fn report(event: &ToxEvent) -> io::Result<()> {
    write(Some(event))
}

/// Bypasses the line buffer of the standard output.
fn write(event: Option<&ToxEvent>) -> io::Result<()> {
    raw_stdout()?.write_all(&pipe::encode(&event)?)
}

/// Looks host names up in a thread, because the library would block on them.
fn resolve(nodes: Vec<BootstrapNode>, inputs: SyncSender<Input>) {
    let addresses = |node: &BootstrapNode| {
        let found = (node.host.as_str(), node.port).to_socket_addrs();
        let key = node.key;
        found
            .ok()
            .map(|all| all.map(|address| (address, key)).collect::<Vec<_>>())
    };
    thread::spawn(move || {
        loop {
            let found: Vec<_> = nodes.iter().filter_map(addresses).collect();
            if inputs.send(Input::Nodes(found.concat())).is_err() || found.len() == nodes.len() {
                return;
            }
            thread::sleep(RESOLVE);
        }
    });
}

fn by_number(
    contacts: &mut BTreeMap<ToxKey, Contact>,
    number: u32,
) -> Option<(&ToxKey, &mut Contact)> {
    contacts
        .iter_mut()
        .find(|(_, contact)| contact.number == number)
}

/// The key of the saved profile, which holds the Tox secret and the contacts. The library never sees a
/// profile that is damaged, or of another secret.
fn profile_key(config: &Config) -> StorageKey {
    StorageKey(config.secret.into())
}

impl<'a> Helper<'a> {
    fn start(api: &'a Api, config: Config) -> io::Result<Self> {
        let file = config.profile.as_ref().and_then(|path| fs::read(path).ok());
        let opened = file.and_then(|file| profile_key(&config).open(&file));
        let profile = opened.as_deref().map(Vec::as_slice);
        let new = |profile, ipv6| Instance::new(api, &config.secret, profile, ipv6);
        let tox = new(profile, !config.local).or_else(|| new(None, false));
        let tox = tox.ok_or_else(|| io::Error::other("libtoxcore could not open a UDP port"))?;
        if config.local {
            sandbox::confine_to_loopback()?;
        }
        let open = |path| {
            private_file()
                .write(true)
                .create(true)
                .truncate(false)
                .open(path)
                .ok()
        };
        let profile_file = config.profile.as_ref().and_then(open);
        // A flaw in the library must not expose the data directory.
        sandbox::deny_files()?;
        let [a, b, c, d, ..] = sha256(&[&b"nospam"[..], &config.secret].concat());
        let id = tox.id(u32::from_be_bytes([a, b, c, d]));
        report(&ToxEvent::Started(id.ok_or(io::ErrorKind::InvalidData)?))?;
        let friends = tox.friends().into_iter();
        let now = Instant::now();
        Ok(Self {
            contacts: friends
                .map(|(key, number)| (key, Contact::new(number, false)))
                .collect(),
            nodes: Vec::new(),
            online: false,
            calls: Calls::default(),
            timers: Timers {
                active_until: now,
                transfer_until: now,
                next_bootstrap: now + profile.map_or(Duration::ZERO, |_| REMEMBERED_FIRST),
                next_heartbeat: now,
                next_save: now + SAVE,
            },
            tox,
            config,
            profile_file,
        })
    }

    /// Does what is due, and returns how long to wait.
    fn iterate(&mut self) -> io::Result<Duration> {
        let now = Instant::now();
        for callback in self.tox.iterate() {
            if let Some(event) = self.event(callback) {
                if matches!(
                    event,
                    ToxEvent::Text(..) | ToxEvent::Packet(..) | ToxEvent::Typing(_, true)
                ) {
                    self.timers.active_until = now + CONVERSATION;
                }
                report(&event)?;
            }
        }
        self.flush(now)?;
        if self.online != self.tox.is_online() {
            self.online = !self.online;
            report(&ToxEvent::Online(self.online))?;
        }
        if !self.online && !self.nodes.is_empty() && now >= self.timers.next_bootstrap {
            self.timers.next_bootstrap = now + BOOTSTRAP;
            self.nodes
                .iter()
                .for_each(|(address, key)| self.tox.bootstrap(*address, *key));
        }
        if now >= self.timers.next_heartbeat {
            self.timers.next_heartbeat = now + HEARTBEAT;
            write(None)?;
        }
        if now >= self.timers.next_save {
            self.timers.next_save = now + SAVE;
            // A full disk must not end conversations.
            drop(self.save());
        }
        let [transfer, active, idle] = INTERVALS;
        Ok(match self.contacts.values().any(Contact::is_online) {
            true if now < self.timers.transfer_until => transfer,
            true if now < self.timers.active_until || self.calls.is_active() => active,
            _ => idle,
        })
    }

    fn flush(&mut self, now: Instant) -> io::Result<()> {
        for (key, contact) in &mut self.contacts {
            contact.flush(&self.tox);
            let friend = (&self.tox, contact.number);
            for (id, event) in contact
                .transfers()
                .into_iter()
                .flat_map(|all| all.flush(friend, now))
            {
                report(&ToxEvent::File(*key, id, event))?;
            }
        }
        self.calls
            .flush(&self.tox)
            .map_or(Ok(()), |event| report(&event))
    }

    fn event(&mut self, callback: Callback) -> Option<ToxEvent> {
        match callback {
            Callback::Request(key, text) => Some(ToxEvent::Request(
                key,
                String::from_utf8_lossy(&text).into_owned(),
            )),
            Callback::Friend(number, event) => {
                let (key, contact) = by_number(&mut self.contacts, number)?;
                contact.handle(*key, event)
            }
            Callback::File(number, file, callback) => {
                self.timers.transfer_until = Instant::now() + TRANSFER;
                let (_, contact) = by_number(&mut self.contacts, number)?;
                contact
                    .transfers()?
                    .handle((&self.tox, number), file, callback);
                None
            }
            Callback::Av(number, callback) => self
                .calls
                .handle(*by_number(&mut self.contacts, number)?.0, callback),
        }
    }

    fn obey(&mut self, command: ToxCommand) -> io::Result<()> {
        match command {
            ToxCommand::Contacts(wanted) => self.set_contacts(&wanted),
            ToxCommand::Name(mut name) => {
                clean::shorten(&mut name, MAX_NAME);
                self.tox.set_name(&name);
            }
            ToxCommand::Text(key, number, text) => {
                self.send(key, |contact| contact.send_text(number, &text))
            }
            ToxCommand::Packet(key, packet) => {
                self.send(key, |contact| contact.send_packet(&packet))
            }
            ToxCommand::Typing(key, typing) => {
                if let Some(contact) = self.contacts.get(&key) {
                    self.tox.set_typing(contact.number, typing);
                }
            }
            ToxCommand::File(key, id, command) => {
                if let Some(contact) = self.contacts.get_mut(&key) {
                    let friend = (&self.tox, contact.number);
                    if let Some(transfers) = contact.transfers() {
                        transfers.obey(friend, id, command);
                    }
                }
            }
            ToxCommand::Call(key, command) => {
                let friend = self.contacts.get(&key).map(|contact| contact.number);
                if !friend.is_some_and(|friend| self.calls.obey(&self.tox, key, friend, command)) {
                    report(&ToxEvent::Call(key, CallEvent::Failed))?;
                }
            }
            ToxCommand::Media(frame) => self.calls.send(&self.tox, frame),
        }
        Ok(())
    }

    fn send(&mut self, key: ToxKey, queue: impl FnOnce(&mut Contact)) {
        if let Some(contact) = self.contacts.get_mut(&key) {
            queue(contact);
            contact.flush(&self.tox);
            self.timers.active_until = Instant::now() + CONVERSATION;
        }
    }

    fn set_contacts(&mut self, wanted: &[ToxContact]) {
        let wanted: BTreeMap<_, _> = wanted
            .iter()
            .map(|one| (one.key, one.request.as_ref()))
            .collect();
        self.contacts.retain(|key, contact| {
            // The library sends a request only for a friend that is new to it.
            let stays = wanted.get(key).is_some_and(|request| {
                request.is_none() || contact.requested || contact.is_online()
            });
            if !stays {
                self.tox.remove(contact.number);
                self.calls.forget(*key);
            }
            stays
        });
        for (key, request) in wanted {
            if !self.contacts.contains_key(&key)
                && let Some(number) = self.tox.add(key, request)
            {
                self.contacts
                    .insert(key, Contact::new(number, request.is_some()));
            }
        }
    }

    /// Remembers the known nodes, unless there are none that work.
    fn save(&self) -> io::Result<()> {
        let Some(file) = self.profile_file.as_ref().filter(|_| self.online) else {
            return Ok(());
        };
        // The cipher detects an interrupted write.
        let bytes = profile_key(&self.config).seal(&self.tox.profile())?;
        file.write_all_at(&bytes, 0)?;
        file.set_len(bytes.len() as u64)
    }
}
