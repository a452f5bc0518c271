//! The signaling of WebRTC calls (spec 12.9). The clients' browsers carry the media.
//!
//! Signals are kept only in memory and in the outbox, so no backup has an IP address, and no restore repeats an offer.

use ourspace_e2ee::{
    call::{MAX_SIGNALS, Phase, Reason, Sdp, Signal},
    chat::MessageId,
};
use ourspace_protocol::{account::Account, call::Tracks, time::Millis, tox::Peer};
use ourspace_store::{CallOutcome, CallRecord};

use super::{Calls, Ended, RING_TIMEOUT};
use crate::messages::{
    call_client::{CallClient, CallError, CallState, LostCall, Session},
    history::Device,
    link::Link,
    outbox::{Here, Outgoing},
};

/// How often a caller renews its offer, and how long a callee rings without a renewal.
const RENEWAL: Millis = 8_000;
const OFFER_TIMEOUT: Millis = 20_000;
/// How long a signal stays in the outbox.
const SIGNAL_LIFETIME: Millis = 30_000;

/// This device's signals.
#[derive(Default)]
pub(in crate::messages) struct Signals {
    pub(in crate::messages) all: Vec<Outgoing>,
    pub(in crate::messages) has_changed: bool,
    /// The time by the peers' clocks, which dates signals.
    pub(in crate::messages) network_time: Millis,
    /// This side's description of the current round.
    own_sdp: Option<Sdp>,
    /// When the current call's offer was last sent or received.
    offered: Millis,
}

impl Signals {
    /// Replaces the signal of a call.
    fn put(&mut self, to: Account, id: MessageId, phase: Phase, now: Millis) {
        let is_first = self.all.iter().all(|one| one.signal.id != id);
        self.all.retain(|one| one.signal.id != id);
        if self.all.len() == MAX_SIGNALS {
            // A flood of calls must not displace the signal of the current one.
            let ended = |one: &Outgoing| matches!(one.signal.phase, Phase::End { .. });
            self.all
                .remove(self.all.iter().position(ended).unwrap_or(0));
        }
        self.all.push(Outgoing {
            to,
            alerts: is_first && matches!(phase, Phase::Offer { .. }),
            queued: now,
            signal: Signal {
                id,
                date: self.network_time,
                phase,
            },
        });
        self.has_changed = true;
    }

    fn retain(&mut self, stays: impl Fn(&Outgoing) -> bool) {
        let before = self.all.len();
        self.all.retain(stays);
        self.has_changed |= self.all.len() < before;
    }
}

impl Calls {
    /// The contact and the session of the current or last call, if that uses WebRTC.
    pub(super) fn session(&self) -> Option<(Account, &Session)> {
        let view = self.view.as_ref()?;
        view.contact.account().zip(view.session.as_ref())
    }

    fn update_session(&mut self, change: impl FnOnce(&mut Session)) {
        if let Some(session) = self.view.as_mut().and_then(|view| view.session.as_mut()) {
            change(session);
        }
    }

    fn begin_session(&mut self, contact: Account, session: Session, now: Millis) {
        let state = match session.is_caller {
            true => CallState::Calling,
            false => CallState::Ringing,
        };
        self.begin(Peer::Account(contact), state, Default::default(), now);
        if let Some(view) = &mut self.view {
            view.session = Some(session);
        }
        (self.signals.own_sdp, self.signals.offered) = (None, now);
    }

    /// Sends this side's state in a call that it has placed or answered.
    pub(super) fn signal_state(&mut self, now: Millis) {
        let Some((to, session)) = self.session() else {
            return;
        };
        let id = session.id;
        let tracks = self.tracks;
        let phase = match (self.state(), session.device, self.signals.own_sdp.clone()) {
            (CallState::Calling, _, Some(sdp)) => Phase::Offer { tracks, sdp },
            (CallState::Active, Some(device), sdp) => Phase::Active {
                device,
                tracks,
                round: session.round,
                sdp,
            },
            _ => return,
        };
        self.signals.offered = now;
        self.signals.put(to, id, phase, now);
    }

    /// Tells the other side of an end. A device that has only rung speaks only if the user has declined.
    pub(super) fn signal_end(&mut self, outcome: CallOutcome, now: Millis) {
        let Some((to, &Session { id, .. })) = self.session() else {
            return;
        };
        let reason = match (self.state(), outcome) {
            (CallState::Calling, CallOutcome::Declined) => Reason::Elsewhere,
            (CallState::Calling, _) => Reason::Canceled,
            (CallState::Ringing, CallOutcome::Declined) => Reason::Declined,
            (CallState::Active, CallOutcome::Completed) => Reason::HungUp,
            (CallState::Active, CallOutcome::Failed) => Reason::Failed,
            _ => return self.signals.retain(|one| one.signal.id != id),
        };
        self.signals.put(to, id, Phase::End { reason }, now);
    }

    pub(super) fn offer(&mut self, to: Account, id: MessageId, sdp: Sdp, now: Millis) {
        self.begin_session(to, Session::placed(id), now);
        self.signals.own_sdp = Some(sdp);
    }

    /// Answers the offer that rings.
    pub(super) fn answer(&mut self, client: CallClient, tracks: Tracks, sdp: Sdp, now: Millis) {
        self.attach(client, tracks);
        (self.answered, self.signals.own_sdp) = (Some(now), Some(sdp));
        self.update(|view| view.state = CallState::Active);
        self.signal_state(now);
    }

    /// Takes the client's description for an ICE restart, which only the caller begins.
    pub(super) fn describe(&mut self, sdp: Sdp) -> Result<(), CallError> {
        if self.session().is_none() || self.state() != CallState::Active {
            return Err(CallError::NoCall);
        }
        self.signals.own_sdp = Some(sdp);
        self.update_session(|session| {
            if session.is_caller {
                (session.round, session.sdp) = (session.round.saturating_add(1), None);
            }
        });
        Ok(())
    }

    /// Ends the call without a record, because another takes its place.
    fn withdraw(&mut self, now: Millis) {
        let reason = Reason::Elsewhere;
        if let Some((to, &Session { id, .. })) = self.session() {
            self.signals.put(to, id, Phase::End { reason }, now);
        }
        self.client = None;
        self.update(|view| {
            (view.state, view.outcome) = (CallState::Ended, Some(CallOutcome::Elsewhere))
        });
    }

    /// Handles a contact's signal. A call that `has_record` never rings again.
    pub(in crate::messages) fn receive(
        &mut self,
        link: &Link,
        here: Here,
        sender: Device,
        signal: Signal,
        has_record: bool,
    ) {
        let current = self
            .session()
            .filter(|(contact, session)| (*contact, session.id) == (sender.0, signal.id));
        let Some((_, session)) = current else {
            if !has_record {
                self.offered(link, here, sender, signal);
            }
            return;
        };
        // A call that has been answered is between two devices.
        if session.device.is_some_and(|device| device != sender.1) {
            return;
        }
        match (self.state(), signal.phase) {
            (CallState::Ringing, Phase::Offer { tracks, .. }) => {
                self.signals.offered = here.now;
                self.update(|view| view.remote = tracks);
            }
            (CallState::Ringing | CallState::Active, Phase::Active { device, .. })
                if device != here.device =>
            {
                self.end(link, [CallOutcome::Elsewhere; 3], here.now);
            }
            (
                CallState::Calling | CallState::Active,
                Phase::Active {
                    tracks, round, sdp, ..
                },
            ) => {
                self.update(|view| view.remote = tracks);
                self.described(sender.1, round, sdp, here.now);
            }
            (CallState::Ended, _)
            | (_, Phase::Offer { .. } | Phase::Active { .. } | Phase::Unknown) => {}
            (_, Phase::End { reason }) => self.ended_by_contact(link, reason, here.now),
        }
    }

    /// Takes an answer to this side's latest offer, or the offer of an ICE restart.
    fn described(&mut self, device: Account, round: u32, sdp: Option<Sdp>, now: Millis) {
        let is_awaited = self
            .session()
            .is_some_and(|(_, session)| match session.is_caller {
                true => round == session.round && session.sdp.is_none(),
                false => round > session.round,
            });
        if !is_awaited || sdp.is_none() {
            return;
        }
        self.update_session(|session| {
            (session.device, session.round, session.sdp) = (Some(device), round, sdp)
        });
        self.signals.own_sdp = None;
        if self.state() == CallState::Calling {
            self.answered = Some(now);
            self.update(|view| view.state = CallState::Active);
            self.signal_state(now);
        }
    }

    fn ended_by_contact(&mut self, link: &Link, reason: Reason, now: Millis) {
        use CallOutcome::{Completed, Declined, Elsewhere, Failed, Missed};
        self.update_session(|session| session.reason = Some(reason));
        let outcomes = match reason {
            Reason::Canceled => [Declined, Missed, Missed],
            Reason::Failed => [Declined, Elsewhere, Failed],
            Reason::Elsewhere => [Declined, Elsewhere, Elsewhere],
            _ => [Declined, Elsewhere, Completed],
        };
        self.end(link, outcomes, now);
    }

    fn offered(&mut self, link: &Link, here: Here, (contact, device): Device, signal: Signal) {
        let Signal {
            id,
            date,
            phase: Phase::Offer { tracks, sdp },
        } = signal
        else {
            return;
        };
        let now = here.now;
        if date.abs_diff(self.signals.network_time) > RING_TIMEOUT {
            return self.miss(contact, id);
        }
        let with_contact = self.session().filter(|(other, _)| *other == contact);
        let mut has_crossed = false;
        match (
            self.state(),
            with_contact.map(|(_, session)| (session.id, session.device)),
        ) {
            // Both are calling. The greater ID goes on, and the other side answers it.
            (CallState::Calling, Some((own, _))) if own > id => return,
            (CallState::Calling, Some(_)) => {
                self.withdraw(now);
                has_crossed = true;
            }
            // That device has lost the call, as in a reload.
            (_, Some((_, Some(old)))) if old == device => self.fail(link, now),
            _ => {}
        }
        if self.is_busy() || self.is_tor_only {
            let reason = if self.is_tor_only {
                Reason::Unavailable
            } else {
                Reason::Busy
            };
            self.signals.put(contact, id, Phase::End { reason }, now);
            return self.miss(contact, id);
        }
        let session = Session {
            is_caller: false,
            has_crossed,
            device: Some(device),
            sdp: Some(sdp),
            ..Session::placed(id)
        };
        self.begin_session(contact, session, now);
        self.update(|view| view.remote = tracks);
    }

    /// Tells the contact that a call of the node's last run has ended, and records it.
    pub(super) fn end_lost(&mut self, lost: LostCall, now: Millis) {
        let (reason, outcome) = match lost.answered {
            true => (Reason::Failed, CallOutcome::Failed),
            false => (Reason::Canceled, CallOutcome::Unanswered),
        };
        self.signals
            .put(lost.contact, lost.id, Phase::End { reason }, now);
        self.ended.push(Ended {
            peer: Peer::Account(lost.contact),
            id: Some(lost.id),
            is_outgoing: lost.caller,
            record: CallRecord {
                outcome,
                seconds: 0,
            },
        });
    }

    fn miss(&mut self, contact: Account, id: MessageId) {
        self.ended.push(Ended {
            peer: Peer::Account(contact),
            id: Some(id),
            is_outgoing: false,
            record: CallRecord {
                outcome: CallOutcome::Missed,
                seconds: 0,
            },
        });
    }

    /// Renews this side's offer, stops ringing for one that is not renewed, and drops old signals.
    pub(super) fn run_signal_timers(&mut self, link: &Link, now: Millis) {
        let age = now.abs_diff(self.signals.offered);
        match self.state() {
            _ if self.session().is_none() => {}
            CallState::Calling if age >= RENEWAL => self.signal_state(now),
            CallState::Ringing if age >= OFFER_TIMEOUT => self.fail(link, now),
            _ => {}
        }
        self.signals
            .retain(|one| one.queued.abs_diff(now) < SIGNAL_LIFETIME);
    }
}
