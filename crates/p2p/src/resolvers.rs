//! The node's handle as a [`Resolver`]: through the DHT, or through an account's connected mirrors.

use ourspace_protocol::{
    account::Account,
    link,
    onion::Onion,
    seams::{BoxFuture, Candidate, Lookup, Resolver},
};
use tokio::sync::mpsc;

use crate::handle::{Command, FOUND, LookupSource, Node, TorCommand, nodes};

impl Node {
    /// The resolver that queries the DHT.
    #[must_use]
    pub fn dht(&self) -> impl Resolver + use<> {
        ByNode {
            node: self.clone(),
            way: LookupSource::Dht,
        }
    }

    /// The resolver that asks connected peers that follow the account.
    #[must_use]
    pub fn swarm(&self) -> impl Resolver + use<> {
        ByNode {
            node: self.clone(),
            way: LookupSource::Swarm,
        }
    }
}

struct ByNode {
    node: Node,
    way: LookupSource,
}

impl Resolver for ByNode {
    fn name(&self) -> &'static str {
        match self.way {
            LookupSource::Dht => "dht",
            LookupSource::Swarm => "swarm",
        }
    }

    fn resolve(&self, account: Account, locations: &[String]) -> Box<dyn Lookup> {
        let (found, come) = mpsc::channel(FOUND);
        let command = Command::Resolve(account, self.way, found);
        let mut begin = vec![command];
        // Only one of the two resolvers needs to dial the locations.
        if self.way == LookupSource::Swarm {
            begin.extend(nodes(locations).into_iter().map(Command::Meet));
            let onions = Onion::among(locations).into_iter().take(link::PEERS);
            begin.extend(onions.map(|onion| Command::Tor(TorCommand::Connect(onion, None))));
        }
        Box::new(Pending {
            begin: Some((self.node.clone(), begin)),
            come,
        })
    }
}

struct Pending {
    begin: Option<(Node, Vec<Command>)>,
    come: mpsc::Receiver<Candidate>,
}

impl Lookup for Pending {
    fn next(&mut self) -> BoxFuture<'_, Option<Candidate>> {
        Box::pin(async {
            if let Some((node, commands)) = self.begin.take() {
                for command in commands {
                    node.ask(command).await.ok()?;
                }
            }
            self.come.recv().await
        })
    }
}
