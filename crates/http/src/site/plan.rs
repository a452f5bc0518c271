//! Schedules block requests across sources and drops failing sources. Uses no clock or network:
//! [`session`](super::session) carries out the decisions.

use std::{
    collections::{HashMap, HashSet, VecDeque},
    sync::Arc,
};

use ourspace_protocol::{dag::Cid, seams::Want};

/// Maximum in-flight requests per source.
const MAX_IN_FLIGHT: usize = 16;
/// Consecutive failures after which a source is dropped.
const FAILURES: u32 = 3;
/// Corrupt blocks after which a source is dropped.
const MAX_CORRUPT: u32 = 3;
/// Extra load that an overdue request adds, in requests.
const OVERDUE_PENALTY: usize = 4;
/// Attempts per block, source and method.
const ATTEMPTS: u32 = 2;

/// The method of requesting a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum FetchMode {
    /// As a chunk of its file.
    Piece,
    /// By CID.
    Block,
}

/// An action for the session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Request a block from this source by this method.
    Ask(usize, Want, FetchMode),
    /// No source has the block.
    Missing(Cid),
}

/// The outcome of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The block arrived.
    Came,
    /// The source does not have the block.
    Absent,
    /// The source sent the wrong bytes.
    Wrong,
    /// No response, or a server error.
    Failed,
    /// The source asked us to back off.
    Refused,
}

/// The effect of an outcome on its source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Stays,
    /// Dropped after too many failures.
    Retired,
    /// Served the wrong bytes; dropped if that continues.
    Altered,
}

#[derive(Debug, Default)]
struct SourceState {
    flying: usize,
    /// In-flight requests that are overdue.
    late: usize,
    failures: u32,
    /// Corrupt blocks served.
    altered: u32,
    gone: bool,
}

impl SourceState {
    /// Estimated load.
    const fn busy(&self) -> usize {
        self.flying + OVERDUE_PENALTY * self.late
    }
}

/// A source and method that can still be tried for a block.
#[derive(Debug)]
struct Open {
    place: usize,
    way: FetchMode,
    attempts: u32,
}

#[derive(Debug)]
struct Wanted {
    want: Want,
    ways: Vec<Open>,
    /// Source and method of the in-flight request.
    flying: Option<(usize, FetchMode)>,
    /// Sources whose file had different bytes at this offset. That alone is not tampering: a site
    /// in mid-update serves the block by CID instead (spec, 7.2).
    odd: Vec<usize>,
}

/// The wanted blocks and the state of each source.
#[derive(Debug)]
pub(super) struct Plan {
    /// Whether each source serves files, or only blocks.
    files: Vec<bool>,
    places: Vec<SourceState>,
    wanted: HashMap<Cid, Wanted>,
    queue: VecDeque<Cid>,
    /// Overdue requests, which are hedged with another source.
    overdue: HashSet<(Cid, usize, FetchMode)>,
}

impl Plan {
    pub(super) fn new(files: Vec<bool>) -> Self {
        Self {
            places: files.iter().map(|_| SourceState::default()).collect(),
            files,
            wanted: HashMap::new(),
            queue: VecDeque::new(),
            overdue: HashSet::new(),
        }
    }

    /// Adds wants to the back of the queue.
    pub(super) fn want(&mut self, wants: Vec<Want>) {
        for want in wants {
            if !self.wanted.contains_key(&want.cid) {
                self.queue.push_back(want.cid);
                self.add(&want);
            }
        }
    }

    /// Adds wants to the front of the queue.
    pub(super) fn hurry(&mut self, wants: Vec<Want>) {
        for want in wants.into_iter().rev() {
            let known = self.wanted.get(&want.cid);
            if known.is_some_and(|known| known.flying.is_some()) {
                continue;
            }
            // A duplicate further back in the queue is skipped later.
            self.queue.push_front(want.cid);
            if known.is_none() {
                self.add(&want);
            }
        }
    }

    fn add(&mut self, want: &Want) {
        let mut ways = Vec::new();
        for (place, files) in self.files.iter().enumerate() {
            let piece = (*files && want.place.is_some()).then_some(FetchMode::Piece);
            for way in piece.into_iter().chain([FetchMode::Block]) {
                ways.push(Open {
                    place,
                    way,
                    attempts: 0,
                });
            }
        }
        let wanted = Wanted {
            want: want.clone(),
            ways,
            flying: None,
            odd: Vec::new(),
        };
        self.wanted.insert(want.cid, wanted);
    }

    /// The source, offset and path of a block's in-flight chunk request.
    pub(super) fn chunk_in_flight(&self, cid: &Cid) -> Option<(usize, u64, Arc<str>)> {
        let wanted = self.wanted.get(cid)?;
        let (place, FetchMode::Piece) = wanted.flying? else {
            return None;
        };
        let (path, offset) = wanted.want.place.as_ref()?;
        Some((place, *offset, Arc::clone(path)))
    }

    pub(super) fn cancel(&mut self, cid: &Cid) {
        if let Some(wanted) = self.wanted.remove(cid)
            && let Some((place, _)) = wanted.flying
        {
            self.land(place);
        }
    }

    fn land(&mut self, position: usize) {
        if let Some(position) = self.places.get_mut(position) {
            position.flying = position.flying.saturating_sub(1);
        }
    }

    /// The next action, or `None` if there is nothing to do now.
    pub(super) fn step(&mut self) -> Option<Step> {
        let mut waiting = Vec::new();
        let step = loop {
            let Some(cid) = self.queue.pop_front() else {
                break None;
            };
            let Some(wanted) = self.wanted.get_mut(&cid) else {
                continue;
            };
            if wanted.flying.is_some() {
                continue;
            }
            wanted.ways.retain(|open| !self.places[open.place].gone);
            // Pick the least loaded source, so that slow ones are rarely used. At each source, try
            // the file before the block.
            let places = &self.places;
            let free = wanted
                .ways
                .iter()
                .filter(|open| places[open.place].flying < MAX_IN_FLIGHT);
            let best = free.min_by_key(|open| (places[open.place].busy(), open.place));
            match best {
                Some(open) => {
                    let place = open.place;
                    let way = open.way;
                    wanted.flying = Some((place, way));
                    self.places[place].flying += 1;
                    break Some(Step::Ask(place, wanted.want.clone(), way));
                }
                None if wanted.ways.is_empty() => {
                    self.wanted.remove(&cid);
                    break Some(Step::Missing(cid));
                }
                None => waiting.push(cid),
            }
            if self
                .places
                .iter()
                .all(|place| place.gone || place.flying >= MAX_IN_FLIGHT)
            {
                break None;
            }
        };
        for cid in waiting.into_iter().rev() {
            self.queue.push_front(cid);
        }
        step
    }

    /// Whether a block is still wanted from any source.
    pub(super) fn wants(&self, cid: &Cid) -> bool {
        self.wanted.contains_key(cid)
    }

    /// Hedges a slow request with another source, if one remains. The slow request continues and
    /// counts as load until it ends.
    pub(super) fn late(&mut self, (place, way): (usize, FetchMode), cid: &Cid) {
        let requested = self.wanted.get_mut(cid);
        let Some(wanted) = requested.filter(|wanted| wanted.flying == Some((place, way))) else {
            return;
        };
        let places = &self.places;
        let other = |open: &Open| open.place != place && !places[open.place].gone;
        if wanted.ways.iter().any(other) {
            wanted.ways.retain(|open| open.place != place);
            wanted.flying = None;
            self.overdue.insert((*cid, place, way));
            if let Some(place) = self.places.get_mut(place) {
                place.late += 1;
            }
            self.queue.push_front(*cid);
        }
    }

    /// Records the outcome of an overdue request.
    fn fate_of_late(&mut self, place: usize, way: FetchMode, cid: &Cid, fate: Outcome) -> Verdict {
        self.land(place);
        if let Some(place) = self.places.get_mut(place) {
            place.late = place.late.saturating_sub(1);
        }
        if fate == Outcome::Came {
            self.cancel(cid);
        }
        self.judge(place, way, fate, false)
    }

    /// Records the outcome of a request. Ignored if the block is no longer wanted or has since been
    /// requested elsewhere.
    pub(super) fn fate(
        &mut self,
        (place, way): (usize, FetchMode),
        cid: &Cid,
        fate: Outcome,
    ) -> Verdict {
        if self.overdue.remove(&(*cid, place, way)) {
            return self.fate_of_late(place, way, cid, fate);
        }
        let requested = self.wanted.get_mut(cid);
        let Some(wanted) = requested.filter(|wanted| wanted.flying == Some((place, way))) else {
            return Verdict::Stays;
        };
        wanted.flying = None;
        let odd = wanted.odd.contains(&place);
        let kept = |open: &Open| (open.place, open.way) != (place, way);
        match fate {
            Outcome::Came => drop(self.wanted.remove(cid)),
            Outcome::Absent => wanted.ways.retain(kept),
            Outcome::Wrong => {
                wanted.odd.push(place);
                wanted.ways.retain(kept);
            }
            Outcome::Failed | Outcome::Refused => {
                for open in wanted.ways.iter_mut().filter(|open| !kept(open)) {
                    open.attempts += 1;
                }
                wanted.ways.retain(|open| open.attempts < ATTEMPTS);
            }
        }
        if fate != Outcome::Came {
            self.queue.push_front(*cid);
        }
        self.land(place);
        self.judge(place, way, fate, odd)
    }

    fn judge(&mut self, place: usize, way: FetchMode, fate: Outcome, odd: bool) -> Verdict {
        let Some(place) = self.places.get_mut(place) else {
            return Verdict::Stays;
        };
        place.failures = match fate {
            Outcome::Failed => place.failures + 1,
            _ => 0,
        };
        let altered = match (way, fate) {
            (FetchMode::Block, Outcome::Wrong) => true,
            // The file differs from the signed one, and the signed block is missing.
            (FetchMode::Block, Outcome::Absent) => odd,
            _ => false,
        };
        if altered {
            // One corrupt file must not block the others.
            place.altered += 1;
            place.gone |= place.altered >= MAX_CORRUPT;
            return Verdict::Altered;
        }
        let verdict = match (way, fate) {
            (_, Outcome::Refused) => Verdict::Retired,
            _ if place.failures >= FAILURES => Verdict::Retired,
            _ => return Verdict::Stays,
        };
        match std::mem::replace(&mut place.gone, true) {
            true => Verdict::Stays,
            false => verdict,
        }
    }
}

/// A want for a file chunk, shared by the tests of several modules.
#[cfg(test)]
pub(super) fn chunk_want(cid: Cid, path: &str, offset: u64) -> Want {
    Want {
        cid,
        place: Some((Arc::from(path), offset)),
    }
}

#[cfg(test)]
#[path = "plan_tests.rs"]
mod tests;
