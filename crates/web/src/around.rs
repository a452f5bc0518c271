//! What the app asks of the program around it: the time, and the network.

use std::collections::BTreeMap;

use ourspace_node::{
    connectivity::Connectivity,
    discovery::Discovery,
    network::{Happenings, Playing, Transfer},
    webfeeds::Linked,
};
use ourspace_protocol::{
    account::Account, dag::Cid, link::Address, seams::BoxFuture, time::Millis,
};

/// The program around the app.
pub trait Around: Send + Sync + 'static {
    /// The time.
    fn now(&self) -> Millis;

    /// Tells the node that something was changed in the home. Returns at once.
    fn changed(&self);

    /// Tells the node that there may be more to fetch of everybody. Returns at once.
    fn again(&self);

    /// Tells the node that something was purged: nothing of it is given to anybody. Returns at once.
    fn purged(&self);

    /// Has an account's newest records looked for, also at these web hosts, and what is missing of
    /// its feed fetched. Returns at once.
    fn find(&self, account: Account, locations: Vec<String>);

    /// Has nodes dialled that a link names, as far as that is safe. Returns at once.
    fn meet(&self, nodes: Vec<Address>);

    /// Opens a file of an account's tree that is not here yet: its path, CID and size. None where nobody has it.
    fn play<'a>(
        &'a self,
        account: Account,
        path: &'a str,
        file: (Cid, u64),
    ) -> BoxFuture<'a, Option<Playing>>;

    /// Asks a page of the web what it is; none where it does not say.
    fn card<'a>(&'a self, url: &'a str) -> BoxFuture<'a, Option<Linked>>;

    /// How the network is doing; none where no node runs.
    fn network(&self) -> BoxFuture<'_, Option<NetworkView>>;

    /// How the node is reached, and whom it contacts; the default where no node runs.
    fn connectivity(&self) -> BoxFuture<'_, Connectivity> {
        Box::pin(async { Connectivity::default() })
    }

    /// The node's peer discovery; none where no node runs.
    fn discovery(&self) -> Option<&Discovery> {
        None
    }

    /// Has some example neighbours move in: real nodes on this machine only, whom this node is
    /// connected with. Gives who they are; fails with the reason, for people.
    fn invite(&self) -> BoxFuture<'_, Result<Vec<Account>, String>>;

    /// Has them go again. Returns at once.
    fn send_away(&self);

    /// Lets everybody who reaches this machine read the public side, or nobody any more. Gives the port at which
    /// it is; fails with the reason, for people.
    fn share(&self, on: bool) -> BoxFuture<'_, Result<Option<u16>, String>>;

    /// The port at which everybody may read the public side; none while it is off.
    fn shared(&self) -> Option<u16>;

    /// Where it is told what happens in the node; none where no node runs.
    fn happened(&self) -> Option<&Happenings>;
}

/// How the network of a node is doing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetworkView {
    /// Where others reach this node (multiaddrs with its peer id).
    pub listen: Vec<String>,
    /// A link by which others find this home and its node.
    pub link: String,
    /// Connected nodes.
    pub peers: Vec<PeerView>,
    /// What came of whom since the node runs.
    pub transfers: BTreeMap<Account, Transfer>,
}

/// A connected node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerView {
    /// Its address.
    pub address: String,
    /// Its program, as it says.
    pub agent: String,
    /// Whether it speaks the protocol of this project, and not only that of IPFS.
    pub ourspace: bool,
    /// Whether the connection goes through somebody else.
    pub relayed: bool,
    /// Accounts that both follow in public.
    pub overlap: usize,
}
