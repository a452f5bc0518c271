//! The state of calls, and their signaling over Tox. There is one call at a time; a second caller is declined and
//! recorded as missed.

mod webrtc;

use std::{collections::BTreeSet, sync::Arc};

use ourspace_e2ee::{chat::MessageId, message::Packet};
use ourspace_protocol::{
    call::{Quality, Tracks},
    seams::{CallCommand, CallEvent, ToxCommand},
    time::Millis,
    tox::{Peer, ToxKey},
};
use ourspace_store::{CallOutcome, CallRecord, Delivery, MessageBody, StoreError, StoredMessage};

use super::{
    call_client::{
        CallAction, CallClient, CallError, CallState, CallView, Instruction, MediaRoute,
    },
    history,
    link::Link,
    outbox::Here,
};
use crate::{home::Home, publishing::attach::rng};

const RING_TIMEOUT: Millis = 60_000;

#[derive(Default)]
pub(super) struct Calls {
    /// The current or last call.
    pub(super) view: Option<CallView>,
    /// Its devices: several while it rings at the contact, and none after its end.
    keys: BTreeSet<ToxKey>,
    client: Option<CallClient>,
    tracks: Tracks,
    outgoing: bool,
    answered: Option<Millis>,
    /// When the media of a WebRTC call began to flow.
    connected: Option<Millis>,
    ended: Vec<Ended>,
    pub(super) signals: webrtc::Signals,
    pub(super) is_tor_only: bool,
}

/// A call that has yet to be stored.
struct Ended {
    peer: Peer,
    /// The ID of a WebRTC call, which its record takes.
    id: Option<MessageId>,
    is_outgoing: bool,
    record: CallRecord,
}

impl Calls {
    fn state(&self) -> CallState {
        self.view
            .as_ref()
            .map_or(CallState::Ended, |view| view.state)
    }

    fn update(&mut self, change: impl FnMut(&mut CallView)) {
        self.view.iter_mut().for_each(change);
    }

    fn begin(&mut self, contact: Peer, state: CallState, keys: BTreeSet<ToxKey>, now: Millis) {
        (self.keys, self.outgoing, self.answered) = (keys, state == CallState::Calling, None);
        self.connected = None;
        let remote = Tracks::default();
        let quality = Quality::BEST;
        self.view = Some(CallView {
            id: now,
            contact,
            display_name: String::new(),
            state,
            remote,
            quality,
            outcome: None,
            client: None,
            session: None,
        });
    }

    fn attach(&mut self, client: CallClient, tracks: Tracks) {
        self.update(|view| view.client = Some(client.id));
        (self.client, self.tracks) = (Some(client), tracks);
    }

    fn send(&self, link: &Link, command: CallCommand) {
        self.keys
            .iter()
            .for_each(|key| link.send(ToxCommand::Call(*key, command)));
    }

    /// Ends the call. The outcomes apply if it is calling, ringing or active.
    fn end(&mut self, link: &Link, [calling, ringing, active]: [CallOutcome; 3], now: Millis) {
        self.send(link, CallCommand::HangUp);
        let outcome = match self.state() {
            CallState::Calling => calling,
            CallState::Ringing => ringing,
            CallState::Active => active,
            CallState::Ended => return,
        };
        self.signal_end(outcome, now);
        let Some(view) = &mut self.view else { return };
        (view.state, view.outcome) = (CallState::Ended, Some(outcome));
        (self.keys, self.client) = (BTreeSet::new(), None);
        let start = match view.session {
            Some(_) => self.connected,
            None => self.answered,
        };
        let seconds = start.map_or(0, |start| now.saturating_sub(start) / 1_000) as u32;
        self.ended.push(Ended {
            peer: view.contact,
            id: view.session.as_ref().map(|session| session.id),
            is_outgoing: self.outgoing,
            record: CallRecord { outcome, seconds },
        });
    }

    pub(super) fn fail(&mut self, link: &Link, now: Millis) {
        use CallOutcome::{Failed, Missed};
        self.end(link, [Failed, Missed, Failed], now);
    }

    pub(super) fn hang_up(&mut self, link: &Link, now: Millis) {
        self.end(
            link,
            [
                CallOutcome::Unanswered,
                CallOutcome::Declined,
                CallOutcome::Completed,
            ],
            now,
        );
    }

    pub(super) fn act(
        &mut self,
        link: &Link,
        here: Here,
        client: CallClient,
        Instruction {
            action,
            sdp,
            failed,
            connected,
            lost,
        }: Instruction,
    ) -> Result<(), CallError> {
        let owns = self
            .client
            .as_ref()
            .is_some_and(|owner| owner.id == client.id);
        match (action, self.state()) {
            (CallAction::Call { contact, tracks }, CallState::Ended) if let Some(sdp) = sdp => {
                let to = contact
                    .account()
                    .filter(|to| *to != here.own && !self.is_tor_only);
                let (to, mut rng) = to.zip(rng().ok()).ok_or(CallError::Offline)?;
                self.offer(to, MessageId(rng.bytes()), sdp, here.now);
                self.attach(client, tracks);
                self.signal_state(here.now);
            }
            (CallAction::Call { contact, tracks }, CallState::Ended) => {
                let keys = link
                    .connections
                    .keys()
                    .filter(|key| link.peer_of(**key) == Some(contact));
                let keys: BTreeSet<ToxKey> = keys.copied().collect();
                if keys.is_empty() || contact == Peer::Account(here.own) {
                    return Err(CallError::Offline);
                }
                self.begin(contact, CallState::Calling, keys, here.now);
                self.attach(client, tracks);
                self.send(link, CallCommand::Invite(tracks));
            }
            (CallAction::Call { .. }, _) => return Err(CallError::Busy),
            (CallAction::Answer { tracks }, CallState::Ringing) if self.session().is_some() => {
                let sdp = sdp.ok_or(CallError::NeedsWebrtc)?;
                self.answer(client, tracks, sdp, here.now);
            }
            (CallAction::Answer { tracks }, CallState::Ringing) => {
                self.attach(client, tracks);
                self.send(link, CallCommand::Answer(tracks));
                self.answered = Some(here.now);
                self.update(|view| view.state = CallState::Active);
            }
            (CallAction::Update { tracks }, state) if owns => {
                sdp.map_or(Ok(()), |sdp| self.describe(sdp))?;
                self.tracks = tracks;
                self.connected = self.connected.or(connected.then_some(here.now));
                self.signal_state(here.now);
                if state == CallState::Active {
                    self.send(link, CallCommand::Update(tracks));
                }
            }
            (CallAction::HangUp, _) if let Some(lost) = lost => self.end_lost(lost, here.now),
            (CallAction::HangUp, _) if failed && owns => self.fail(link, here.now),
            (CallAction::HangUp, state) if state != CallState::Ended => {
                self.hang_up(link, here.now)
            }
            _ => return Err(CallError::NoCall),
        }
        Ok(())
    }

    pub(super) fn handle(&mut self, link: &Link, here: Here, key: ToxKey, event: CallEvent) {
        use CallOutcome::{Completed, Declined, Missed};
        match event {
            CallEvent::Invited(tracks) => self.invited(link, here, key, tracks),
            _ if !self.keys.contains(&key) => {}
            CallEvent::Active(remote) => {
                if self.state() == CallState::Calling {
                    self.tell_others(link, here, key);
                    self.send(link, CallCommand::HangUp);
                    (self.keys, self.answered) = (BTreeSet::from([key]), Some(here.now));
                    self.send(link, CallCommand::Update(self.tracks));
                    self.update(|view| view.state = CallState::Active);
                }
                self.update(|view| view.remote = remote);
            }
            CallEvent::Quality(quality) => self.update(|view| view.quality = quality),
            CallEvent::Ended => {
                self.tell_others(link, here, key);
                self.end(link, [Declined, Missed, Completed], here.now);
            }
            CallEvent::Failed => self.retain(link, |other| *other != key, here.now),
        }
    }

    /// Takes the device that has reacted out of the call, and tells the others that ring.
    fn tell_others(&mut self, link: &Link, here: Here, key: ToxKey) {
        let handled = Packet {
            handled: true,
            ..Packet::new(here.own)
        };
        self.keys.remove(&key);
        self.keys
            .iter()
            .for_each(|other| link.send_packet(*other, &handled));
    }

    fn invited(&mut self, link: &Link, here: Here, key: ToxKey, remote: Tracks) {
        let caller = link
            .peer_of(key)
            .filter(|peer| *peer != Peer::Account(here.own));
        if let Some(caller) = caller.filter(|_| self.state() == CallState::Ended) {
            self.begin(caller, CallState::Ringing, BTreeSet::from([key]), here.now);
            return self.update(|view| view.remote = remote);
        }
        link.send(ToxCommand::Call(key, CallCommand::HangUp));
        let missed = CallRecord {
            outcome: CallOutcome::Missed,
            seconds: 0,
        };
        self.ended.extend(caller.map(|peer| Ended {
            peer,
            id: None,
            is_outgoing: false,
            record: missed,
        }));
    }

    pub(super) fn handled_elsewhere(&mut self, link: &Link, key: ToxKey, now: Millis) {
        if self.keys.contains(&key) {
            // The caller cancels the invitation. Tox calls have no ID, so a hang-up from here
            // could arrive after a redial and decline that call.
            if self.state() == CallState::Ringing {
                self.keys.clear();
            }
            self.end(link, [CallOutcome::Elsewhere; 3], now);
        }
    }

    /// Drops devices from a Tox call, which fails with the last one.
    pub(super) fn retain(
        &mut self,
        link: &Link,
        is_connected: impl Fn(&ToxKey) -> bool,
        now: Millis,
    ) {
        match self.keys.iter().any(&is_connected) {
            true => self.keys.retain(is_connected),
            false if self.session().is_none() => self.fail(link, now),
            false => {}
        }
    }

    /// Ends a call that has rung for too long, or whose client has gone.
    pub(super) fn expire(&mut self, link: &Link, now: Millis) {
        let is_overdue = self.answered.is_none()
            && self
                .view
                .as_ref()
                .is_some_and(|view| view.id + RING_TIMEOUT <= now);
        if is_overdue || self.client.as_ref().is_some_and(CallClient::is_gone) {
            self.end(
                link,
                [
                    CallOutcome::Unanswered,
                    CallOutcome::Missed,
                    CallOutcome::Completed,
                ],
                now,
            );
        }
        self.run_signal_timers(link, now);
    }

    pub(super) fn is_busy(&self) -> bool {
        self.state() != CallState::Ended
    }

    pub(super) fn route(&self, link: &Link) -> Option<MediaRoute> {
        let client = self
            .client
            .clone()
            .filter(|_| self.state() == CallState::Active && self.session().is_none())?;
        Some(MediaRoute {
            client,
            tox: Arc::downgrade(link.tox.as_ref()?),
        })
    }

    /// Adds the calls that have ended to their conversations, and returns whether there were any.
    pub(super) fn record(&mut self, home: &Home, now: Millis) -> Result<bool, StoreError> {
        let ended = std::mem::take(&mut self.ended);
        for one in &ended {
            let text = match one.record.outcome {
                CallOutcome::Missed => history::MISSED_CALL,
                CallOutcome::Completed => "Call",
                CallOutcome::Declined => "Declined call",
                CallOutcome::Unanswered => "Unanswered call",
                CallOutcome::Failed => "Interrupted call",
                CallOutcome::Elsewhere => "Call handled on another device",
            };
            // A callee who was offline learns of the call from its record.
            let is_sent = one.id.is_some() && one.record.outcome == CallOutcome::Unanswered;
            home.store().write(|writer| {
                let private = writer.private();
                let body = MessageBody::Call(one.record);
                let new = history::next(private, one.peer, text.to_owned(), body, now)?;
                let number = private.put_message(&StoredMessage {
                    id: one.id.unwrap_or(new.id),
                    outgoing: one.is_outgoing,
                    via_tox: one.id.is_none(),
                    status: if is_sent {
                        Delivery::Waiting
                    } else {
                        Delivery::Delivered
                    },
                    ..new
                })?;
                number.filter(|_| is_sent).map_or(Ok(()), |number| {
                    private.queue_message(one.peer, number, now)
                })
            })?;
        }
        Ok(!ended.is_empty())
    }
}
