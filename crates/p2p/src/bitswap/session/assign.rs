//! Assigns wants to providers, and handles provider churn and timeouts.

use std::time::Duration;

use ourspace_protocol::{backoff::Backoff, dag::Cid};

use super::{
    Effect, MAX_REDIALS, PROVIDERS, Session, Time,
    provider::{Link, Provider},
};

/// Wants scanned beyond the free capacity, since the free providers may lack the first ones.
const LOOK_AHEAD: usize = 256;
/// Maximum consecutive timeouts of a provider.
const MAX_TIMEOUTS: u32 = 3;
/// Maximum readmissions of a dropped provider; reset when it delivers a block.
const MAX_READMISSIONS: u8 = 3;
/// Dial timeout.
const DIAL_TIMEOUT: Duration = Duration::from_secs(15);
/// A want is overdue after this many seconds plus four times its expected latency.
const OVERDUE: f64 = 10.0;
/// Lag in seconds beyond which a block is also requested from a second provider.
const HEDGE_LAG: f64 = 0.3;
/// Assumed bytes per second when no provider's rate is known.
const DEFAULT_RATE: f64 = 1e6;

/// A provider that can take wants.
struct Free<P> {
    peer: P,
    room: usize,
    /// Expected seconds until the next requested block arrives, and per additional block.
    wait: f64,
    each: f64,
}

impl<P: Copy + Ord> Session<P> {
    pub(super) fn add_providers(
        &mut self,
        peers: Vec<(P, bool)>,
        now: Time,
        effects: &mut Vec<Effect<P>>,
    ) {
        let mut new = false;
        for (peer, up) in peers {
            // The DHT lists providers for days after they leave. Do not redial an unreachable one,
            // or the search for blocks that only it has would never end.
            let returns = match self.providers.get(&peer) {
                None => 0,
                Some((known, _)) if known.link == Link::Out && up => known.returns + 1,
                Some(_) => continue,
            };
            let in_use = self.providers.values().filter(|(one, _)| one.is_in());
            if returns > MAX_READMISSIONS || in_use.count() >= PROVIDERS {
                continue;
            }
            let link = if up { Link::Up } else { Link::Making(now) };
            let mut provider = Provider::new(link);
            provider.returns = returns;
            self.providers.insert(peer, (provider, MAX_REDIALS));
            for want in self.wants.values_mut() {
                want.refused.retain(|refused| *refused != peer);
            }
            if !up {
                effects.push(Effect::Dial(peer));
            }
            new = true;
        }
        if new {
            for (order, cid) in std::mem::take(&mut self.lost) {
                self.queue.insert(order, cid);
            }
        }
    }

    pub(super) fn link(&mut self, peer: P, link: Link) {
        if let Some((provider, _)) = self.providers.get_mut(&peer)
            && provider.is_in()
        {
            provider.link = link;
        }
    }

    /// Forgets what a provider has refused.
    pub(super) fn ask_again(&mut self, peer: P) {
        for want in self.wants.values_mut() {
            want.refused.retain(|refused| *refused != peer);
        }
        let lost: Vec<Cid> = self.lost.values().copied().collect();
        lost.into_iter().for_each(|cid| self.put_in_line(cid));
    }

    pub(super) fn down(&mut self, peer: P, now: Time, effects: &mut Vec<Effect<P>>) {
        let Some((provider, chances)) = self.providers.get_mut(&peer) else {
            return;
        };
        if !provider.is_in() {
            return;
        }
        if *chances == 0 {
            return self.out(peer, Link::Out, effects);
        }
        *chances -= 1;
        let mut again = Provider::new(Link::Making(now));
        std::mem::swap(provider, &mut again);
        effects.push(Effect::Dial(peer));
        self.ask_elsewhere(peer, again.open.into_keys().collect());
    }

    /// Requeues a provider's outstanding wants, for it or another provider.
    pub(super) fn moved(&mut self, peer: P) {
        if let Some((provider, _)) = self.providers.get_mut(&peer) {
            let open = provider.open.drain().map(|(cid, _)| cid).collect();
            self.ask_elsewhere(peer, open);
        }
    }

    /// Drops a provider from the session.
    pub(super) fn out(&mut self, peer: P, link: Link, effects: &mut Vec<Effect<P>>) {
        let Some((provider, _)) = self.providers.get_mut(&peer) else {
            return;
        };
        if provider.link != Link::Barred {
            provider.link = link;
        }
        let open: Vec<Cid> = provider.open.drain().map(|(cid, _)| cid).collect();
        effects.extend(open.iter().map(|cid| Effect::TakeBack(peer, *cid)));
        self.ask_elsewhere(peer, open);
        // Queued wants that only this provider could serve now move to `lost`.
        let waiting: Vec<Cid> = self.queue.values().copied().collect();
        waiting.into_iter().for_each(|cid| self.put_in_line(cid));
    }

    fn ask_elsewhere(&mut self, peer: P, cids: Vec<Cid>) {
        for cid in cids {
            if let Some(want) = self.wants.get_mut(&cid) {
                want.asked.retain(|asked| *asked != peer);
                self.put_in_line(cid);
            }
        }
    }

    /// Reports all wants without a provider as missing.
    pub(super) fn give_up(&mut self, effects: &mut Vec<Effect<P>>) {
        let lost: Vec<Cid> = self.lost.values().copied().collect();
        for cid in lost {
            self.forget(&cid, None, effects);
            self.figures.missing += 1;
            effects.push(Effect::Missing(cid));
        }
    }

    /// Assigns queued wants, in order, to providers with free capacity.
    pub(super) fn assign(&mut self, now: Time, effects: &mut Vec<Effect<P>>) {
        if self.queue.is_empty() {
            return;
        }
        let mut free = self.free(now);
        let mut capacity: usize = free.iter().map(|free| free.room).sum();
        if capacity == 0 {
            return;
        }
        let next: Vec<Cid> = self
            .queue
            .values()
            .copied()
            .take(capacity + LOOK_AHEAD)
            .collect();
        for cid in next {
            let Some(want) = self.wants.get(&cid) else {
                continue;
            };
            let best = free
                .iter_mut()
                .filter(|free| free.room > 0 && !want.refused.contains(&free.peer))
                .min_by(|a, b| a.wait.total_cmp(&b.wait));
            let Some(best) = best else { continue };
            best.room -= 1;
            best.wait += best.each;
            let peer = best.peer;
            self.ask(peer, cid, now, effects);
            capacity -= 1;
            if capacity == 0 {
                return;
            }
        }
    }

    fn ask(&mut self, peer: P, cid: Cid, now: Time, effects: &mut Vec<Effect<P>>) {
        let (Some(want), Some((provider, _))) =
            (self.wants.get_mut(&cid), self.providers.get_mut(&peer))
        else {
            return;
        };
        self.queue.remove(&want.order);
        want.asked.push(peer);
        provider.record_want(cid, now);
        effects.push(Effect::Ask(peer, cid, want.hurried));
    }

    /// Assumed bytes per second of an unmeasured provider.
    fn otherwise(&self) -> f64 {
        let known = self.providers.values().filter_map(|(p, _)| p.rate());
        let best = known.fold(0.0, f64::max);
        if best > 0.0 { best / 2.0 } else { DEFAULT_RATE }
    }

    fn free(&self, now: Time) -> Vec<Free<P>> {
        let otherwise = self.otherwise();
        let most = self.limits.bytes_from_a_provider;
        let ready = self.providers.iter().filter(|(_, (p, _))| p.is_ready(now));
        let free = ready.map(|(peer, (provider, _))| Free {
            peer: *peer,
            room: provider.free_slots(self.typical, most),
            wait: provider.wait(self.typical, otherwise),
            each: self.typical as f64 / provider.rate().unwrap_or(otherwise).max(1.0),
        });
        free.filter(|free| free.room > 0).collect()
    }

    pub(super) fn tick(&mut self, now: Time, effects: &mut Vec<Effect<P>>) {
        let peers: Vec<P> = self.providers.keys().copied().collect();
        let others = |this: &Self, peer: P| {
            let mut all = this.providers.iter();
            all.any(|(other, (provider, _))| *other != peer && provider.link == Link::Up)
        };
        for peer in peers {
            let alone = !others(self, peer);
            self.look_at(peer, alone, now, effects);
        }
        if self.wants.len() > self.queue.len() + self.lost.len() {
            self.ask_twice(now, effects);
        }
        let since = self.searching_since;
        if since.is_some_and(|since| now.saturating_sub(since) >= self.limits.search) {
            self.give_up(effects);
        }
    }

    /// Checks a provider's timeouts and cancels its overdue wants.
    fn look_at(&mut self, peer: P, alone: bool, now: Time, effects: &mut Vec<Effect<P>>) {
        let Some((provider, _)) = self.providers.get_mut(&peer) else {
            return;
        };
        if let Link::Making(since) = provider.link
            && now.saturating_sub(since) >= DIAL_TIMEOUT
        {
            return self.out(peer, Link::Out, effects);
        }
        if provider.link != Link::Up || provider.open.is_empty() {
            return;
        }
        let patience = self.limits.patience;
        if now.saturating_sub(provider.heard) >= patience {
            let rest = if alone {
                Duration::ZERO
            } else {
                Backoff::new(patience, Duration::MAX).delay(provider.strikes)
            };
            let open = provider.stalled(now + rest);
            let silent = provider.strikes >= MAX_TIMEOUTS;
            effects.extend(open.iter().map(|cid| Effect::TakeBack(peer, *cid)));
            self.ask_elsewhere(peer, open);
            if silent {
                effects.push(Effect::Silent(peer));
                self.out(peer, Link::Out, effects);
            }
            return;
        }
        // The provider is responsive but may have dropped a want, so retry overdue wants once.
        let expected = provider.wait(self.typical, DEFAULT_RATE / 10.0);
        let overdue = Duration::from_secs_f64(OVERDUE + 4.0 * expected);
        let late: Vec<Cid> = provider
            .open
            .iter()
            .filter(|(_, since)| now.saturating_sub(**since) >= overdue)
            .map(|(cid, _)| *cid)
            .collect();
        for cid in late {
            if let Some((provider, _)) = self.providers.get_mut(&peer) {
                provider.open.remove(&cid);
            }
            effects.push(Effect::TakeBack(peer, cid));
            let want = self.wants.get_mut(&cid);
            if want.is_some_and(|want| !std::mem::replace(&mut want.overdue, true)) {
                self.ask_elsewhere(peer, vec![cid]);
            } else {
                self.refused(peer, cid);
            }
        }
    }

    /// Duplicates slow requests to a second provider: normally only the first outstanding want, but
    /// more in the endgame, when the queue is empty. Half the budget is reserved for the endgame.
    fn ask_twice(&mut self, now: Time, effects: &mut Vec<Effect<P>>) {
        let at_the_end = self.queue.is_empty();
        let budget = (2 + self.figures.blocks / 32) / if at_the_end { 1 } else { 2 };
        let mut budget = budget.saturating_sub(self.asked_twice);
        if budget == 0 {
            return;
        }
        let mut under_way: Vec<(i64, Cid, P)> = self
            .wants
            .iter()
            .filter_map(|(cid, want)| match want.asked[..] {
                [peer] => Some((want.order, *cid, peer)),
                _ => None,
            })
            .collect();
        under_way.sort_unstable_by_key(|(order, ..)| *order);
        let most = if at_the_end { 4 } else { 1 };
        for (_, cid, slow) in under_way.into_iter().take(most) {
            let Some(fast) = self.faster(slow, &cid, now) else {
                continue;
            };
            if let Some(want) = self.wants.get_mut(&cid) {
                want.hurried = true;
            }
            self.ask(fast, cid, now, effects);
            self.asked_twice += 1;
            budget -= 1;
            if budget == 0 {
                return;
            }
        }
    }

    /// Finds a provider that would deliver the block much sooner than `slow`.
    fn faster(&self, slow: P, cid: &Cid, now: Time) -> Option<P> {
        let (provider, _) = self.providers.get(&slow)?;
        let age = now.saturating_sub(*provider.open.get(cid)?).as_secs_f64();
        // Without a measured rate, the request's age is the only known lower bound.
        let left = match provider.rate() {
            Some(_) => provider.shortest_wait(self.typical, 1.0),
            None => age,
        };
        let want = self.wants.get(cid)?;
        let otherwise = self.otherwise();
        let waits = self.providers.iter().filter_map(|(peer, (other, _))| {
            let may = *peer != slow && other.is_ready(now) && !want.refused.contains(peer);
            may.then(|| (*peer, other.shortest_wait(self.typical, otherwise)))
        });
        let (fast, wait) = waits.min_by(|a, b| a.1.total_cmp(&b.1))?;
        (left.min(age) > HEDGE_LAG && left > 2.0 * wait + HEDGE_LAG).then_some(fast)
    }
}
