//! The status that a Tor client reports. Its connections come through [`Net`](super::Net).

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// How far a Tor client has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TorState {
    /// It is not running.
    #[default]
    Off,
    /// It is bootstrapping.
    Connecting,
    /// It can connect to others, but its onion service is not reachable yet.
    Publishing,
    /// It is fully working.
    Online,
    /// It could not start, or has stopped, and will be restarted.
    Failed,
}

/// Why a Tor client makes no progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TorProblem {
    /// No relay can be reached.
    Network,
    /// The system clock is wrong.
    Clock,
    /// The state folder has the wrong owner or mode.
    Permissions,
    /// The configuration file is unreadable or invalid.
    Config,
    /// The node is limited to this computer, and the Tor network is not on it.
    Local,
    /// The helper process ended or hung.
    Stopped,
    /// Anything else; see the detail.
    Other,
}

/// The status of a Tor client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TorStatus {
    /// The client's current state.
    pub state: TorState,
    /// Bootstrap progress in percent.
    pub progress: u8,
    /// The current problem, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<TorProblem>,
    /// The cause of the problem, in English.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}

impl TorStatus {
    /// The status of a client that is not running because of a problem.
    #[must_use]
    pub fn failed(problem: TorProblem, detail: impl Into<String>) -> Self {
        Self {
            state: TorState::Failed,
            progress: 0,
            problem: Some(problem),
            detail: Some(detail.into()),
        }
    }

    /// Whether it can connect to others.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        matches!(self.state, TorState::Publishing | TorState::Online)
    }

    /// Whether it is bootstrapping without a known problem, so that waiting is worthwhile.
    #[must_use]
    pub fn is_starting(&self) -> bool {
        self.state == TorState::Connecting && self.problem.is_none()
    }
}
