//! The states of an account that the user has to act on, for as long as they last.

use super::Node;
pub use crate::account::problems::AccountProblem;
use crate::{
    account::problems, home::health::ServiceState, identity::IdentityError, messages::waiting,
};

impl Node {
    /// The current problems, the most urgent first.
    ///
    /// # Errors
    /// [`IdentityError`] if the device key or the store cannot be read.
    pub fn account_problems(&self) -> Result<Vec<AccountProblem>, IdentityError> {
        let mut all = problems::of(self.home(), self.now())?;
        let health = self.daemon().health();
        if health.iter().any(|one| one.state != ServiceState::Running) {
            all.push(AccountProblem::ServiceDown);
        }
        Ok(all)
    }

    /// The names behind [`AccountProblem::WaitingMessages`].
    pub fn waiting_senders(&self) -> Result<Vec<String>, IdentityError> {
        Ok(waiting::senders(self.home(), self.account(), self.now())?)
    }
}
