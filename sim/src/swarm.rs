//! How the followers of one account find each other when none meets another by chance: through 20 providers, and referrals.

use std::collections::VecDeque;

use ourspace_protocol::machine::{
    referrals::{LINKS, Referrals},
    rng::Rng,
};

use crate::{
    node::Id,
    queries::{DIAL_FANOUT, MAX_PROVIDERS},
    world::CONNECTIONS,
};

/// The followers and their links.
#[derive(Debug)]
pub struct Followers {
    /// Each follower's links, the oldest first.
    pub links: Vec<Vec<Id>>,
    /// Connections that were opened.
    pub dials: usize,
    referrals: Vec<Referrals<Id>>,
    refers: bool,
    pending: VecDeque<[Id; 2]>,
    dice: Rng,
}

impl Followers {
    /// Has `count` followers join, one after another. The first ones are the providers.
    #[must_use]
    pub fn join(count: usize, refers: bool) -> Self {
        let mut all = Self {
            links: vec![Vec::new(); count],
            dials: 0,
            referrals: vec![Referrals::default(); count],
            refers,
            pending: VecDeque::new(),
            dice: Rng::new(7),
        };
        for id in 1..count as Id {
            let providers = (0..id.min(MAX_PROVIDERS as Id)).collect();
            let chosen = all.dice.take(providers, DIAL_FANOUT);
            all.pending
                .extend(chosen.into_iter().map(|provider| [id, provider]));
            while let Some([from, to]) = all.pending.pop_front() {
                all.connect(from, to);
            }
        }
        all
    }

    /// A node at its limit drops the new link, after the first messages.
    fn connect(&mut self, from: Id, to: Id) {
        if self.links[from as usize].contains(&to) {
            return;
        }
        self.dials += 1;
        self.links[from as usize].push(to);
        self.links[to as usize].push(from);
        self.review(from);
        self.review(to);
        if self.links[to as usize].len() > CONNECTIONS {
            self.links[from as usize].pop();
            self.links[to as usize].pop();
            self.review(from);
        }
    }

    fn review(&mut self, id: Id) {
        let own = &self.links[id as usize];
        let wanted = if self.refers { LINKS } else { 0 };
        for peer in self.referrals[id as usize].review(own, wanted, &mut self.dice) {
            let mut referred = self.referrals[peer as usize].respond(
                id,
                &self.links[peer as usize],
                &mut self.dice,
            );
            referred.retain(|one| !own.contains(one));
            referred.truncate(self.referrals[id as usize].accept(peer, referred.len(), wanted, 0));
            self.pending
                .extend(referred.into_iter().map(|one| [id, one]));
        }
    }
}
