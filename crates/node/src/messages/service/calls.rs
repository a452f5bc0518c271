//! Connects the state of calls to the store, the outbox and the clients.

use ourspace_e2ee::call::Signal;
use ourspace_protocol::tox::Peer;

use super::Service;
use crate::messages::{
    CallAction, CallClient, CallError, Instruction, MessageError, history::Device, view,
};

impl Service<'_> {
    pub(super) fn instruct(
        &mut self,
        client: CallClient,
        instruction: Instruction,
    ) -> Result<(), CallError> {
        let signaled = match instruction.action {
            CallAction::Call { contact, .. } if instruction.sdp.is_some() => contact.account(),
            _ => instruction.lost.map(|lost| lost.contact),
        };
        if let Some(contact) = signaled {
            let may_call = || {
                self.here
                    .may_call(self.home.store().read()?.private()?, contact)
            };
            // A lost call is reported while the node starts, and its end is published afterward.
            let must_wait = self.is_paused && instruction.lost.is_none();
            if must_wait || !may_call().unwrap_or(false) {
                return Err(CallError::Offline);
            }
        }
        self.calls.signals.network_time = self.host.network_time();
        self.calls.act(&self.link, self.here, client, instruction)
    }

    pub(super) fn receive_signals(
        &mut self,
        signals: Vec<(Device, Signal)>,
    ) -> Result<(), MessageError> {
        for (sender, signal) in signals {
            let reader = self.home.store().read()?;
            let record = reader
                .private()?
                .message(Peer::Account(sender.0), signal.id)?;
            if !reader.denies_account(sender.0)? {
                self.calls.signals.network_time = self.host.network_time();
                self.calls
                    .receive(&self.link, self.here, sender, signal, record.is_some());
            }
        }
        Ok(())
    }

    pub(super) fn sync_call(&mut self) -> Result<(), MessageError> {
        if self.calls.is_busy() {
            self.calls.signals.network_time = self.host.network_time();
        }
        self.calls.expire(&self.link, self.here.now);
        if std::mem::take(&mut self.calls.signals.has_changed) {
            // A signal does not wait for the outbox's next turn.
            (self.due.planned, self.due.next_publish) = (None, 0);
            self.due.last_input.0 = self.here.now;
        }
        *self.messenger.media() = self.calls.route(&self.link);
        if self.calls.record(self.home, self.here.now)? {
            self.changed();
        }
        if let Some(call) = self
            .calls
            .view
            .as_mut()
            .filter(|call| call.outcome.is_none() && call.display_name.is_empty())
        {
            call.display_name = view::name(&self.home.store().read()?, call.contact)?;
        }
        Ok(())
    }
}
