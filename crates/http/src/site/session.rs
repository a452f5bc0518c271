//! Fetches the blocks of one tree as scheduled by the [`plan`](super::plan).

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
    time::Duration,
};

use ourspace_protocol::{
    dag::{Block, Cid},
    onion::Onion,
    seams::{Arrival, BoxFuture, Session, Want},
};
use tokio::{
    sync::mpsc::{self, UnboundedReceiver, UnboundedSender},
    task::JoinSet,
    time::{self, Instant},
};

use super::{
    counts::Counters,
    gate::Gate,
    line,
    line::{ChunkResult, Line},
    plan::{FetchMode, Outcome, Plan, Step, Verdict},
    source::{RAW, Source},
};

/// How long to wait for a source before sending a hedged request to another one.
const HEDGE_TIMEOUT: Duration = Duration::from_secs(2);

/// A task's result for one block.
struct BlockResult {
    place: usize,
    way: FetchMode,
    cid: Cid,
    piece: ChunkResult,
}

/// File downloads in progress, by source and path.
type Lines = HashMap<(usize, Arc<str>), Arc<Line>>;

/// The download of one tree from web hosts.
pub(super) struct WebSession {
    gate: Gate,
    sources: Vec<Source>,
    plan: Plan,
    lines: Lines,
    tasks: JoinSet<()>,
    told: UnboundedReceiver<BlockResult>,
    tell: UnboundedSender<BlockResult>,
    counters: Arc<Counters>,
    /// Requests to hedge, oldest first. Only used with multiple sources.
    begun: VecDeque<(Instant, Cid, (usize, FetchMode))>,
    trouble: Option<String>,
    /// Whether the last block came from an onion service.
    from_onion: bool,
}

impl WebSession {
    pub(super) fn new(gate: Gate, sources: Vec<Source>, counters: Arc<Counters>) -> Self {
        let files = sources
            .iter()
            .map(|source| matches!(source, Source::Site(_)));
        let (tell, told) = mpsc::unbounded_channel();
        Self {
            plan: Plan::new(files.collect()),
            gate,
            sources,
            lines: HashMap::new(),
            tasks: JoinSet::new(),
            told,
            tell,
            counters,
            begun: VecDeque::new(),
            trouble: None,
            from_onion: false,
        }
    }

    /// Requests a block from a source.
    fn ask(&mut self, position: usize, want: &Want, way: FetchMode) {
        while self.tasks.try_join_next().is_some() {}
        if self.sources.len() > 1 {
            self.begun
                .push_back((Instant::now(), want.cid, (position, way)));
        }
        match (way, &want.place) {
            (FetchMode::Piece, Some((path, offset))) => {
                self.ask_file(position, want.cid, path, *offset)
            }
            _ => self.ask_block(position, want.cid),
        }
    }

    fn ask_block(&mut self, place: usize, cid: Cid) {
        let Some(source) = self.sources.get(place) else {
            return;
        };
        let accept = match source {
            Source::Site(_) => "*/*",
            Source::Gateway(_) => RAW,
        };
        let url = source.block(cid);
        let gate = self.gate.clone();
        let tell = self.tell.clone();
        self.tasks.spawn(async move {
            let piece = match &url {
                Some(url) => line::block(&gate, url, accept, cid).await,
                None => Err(Outcome::Absent),
            };
            let way = FetchMode::Block;
            tell.send(BlockResult {
                place,
                way,
                cid,
                piece,
            })
            .ok();
        });
    }

    fn ask_file(&mut self, place: usize, cid: Cid, path: &Arc<str>, offset: u64) {
        let key = (place, Arc::clone(path));
        if self
            .lines
            .get(&key)
            .is_some_and(|line| line.add(offset, cid))
        {
            return;
        }
        self.lines.retain(|_, line| !line.is_over());
        let line = Arc::new(Line::new(offset, cid));
        self.lines.insert(key, Arc::clone(&line));
        let url = self.sources.get(place).and_then(|source| source.file(path));
        let gate = self.gate.clone();
        let tell = self.tell.clone();
        self.tasks.spawn(async move {
            let way = FetchMode::Piece;
            let tell = |cid, piece| {
                tell.send(BlockResult {
                    place,
                    way,
                    cid,
                    piece,
                })
                .ok();
            };
            match &url {
                Some(url) => line::read(&gate, url, &line, tell).await,
                None => tell(cid, Err(Outcome::Absent)),
            }
        });
    }

    /// Waits until the oldest request is overdue, or forever if there is none.
    async fn late(begun: &VecDeque<(Instant, Cid, (usize, FetchMode))>) {
        match begun.front() {
            Some((since, ..)) => time::sleep_until(*since + HEDGE_TIMEOUT).await,
            None => std::future::pending().await,
        }
    }

    /// Hedges overdue requests.
    fn hasten(&mut self) {
        let now = Instant::now();
        while let Some((since, cid, asked)) = self.begun.front().copied()
            && since + HEDGE_TIMEOUT <= now
        {
            self.begun.pop_front();
            self.plan.late(asked, &cid);
        }
    }

    /// Handles a task's result. Returns the block if it is still wanted.
    fn hear(&mut self, result: BlockResult) -> Option<Block> {
        let wanted = self.plan.wants(&result.cid);
        let fate = result
            .piece
            .as_ref()
            .map_or_else(|fate| *fate, |_| Outcome::Came);
        let verdict = self
            .plan
            .fate((result.place, result.way), &result.cid, fate);
        let host = self
            .sources
            .get(result.place)
            .map(|source| source.url().as_str());
        match verdict {
            Verdict::Stays => {}
            Verdict::Retired => {
                tracing::debug!(host, "dropping a host after too many failures");
            }
            Verdict::Altered => {
                self.counters.altered();
                let host = host.unwrap_or("a host");
                self.trouble = Some(format!(
                    "{host}: served data that does not match the signed record"
                ));
                tracing::warn!(host, cid = %result.cid, "a host served data that does not match the signed record");
            }
        }
        let block = result.piece.ok().filter(|_| wanted)?;
        self.from_onion = host.is_some_and(|url| Onion::of_url(url) != Ok(None));
        self.counters.block(block.bytes().len());
        Some(block)
    }
}

impl Session for WebSession {
    fn came_through_tor(&self) -> bool {
        self.from_onion
    }

    fn trouble(&self) -> Option<String> {
        self.trouble.clone()
    }

    fn want(&mut self, wants: Vec<Want>) {
        self.plan.want(wants);
    }

    fn hurry(&mut self, wants: Vec<Want>) {
        self.plan.hurry(wants);
    }

    fn cancel(&mut self, cids: &[Cid]) {
        for cid in cids {
            if let Some((place, offset, path)) = self.plan.chunk_in_flight(cid)
                && let Some(line) = self.lines.get(&(place, path))
            {
                line.forget(offset);
            }
            self.plan.cancel(cid);
        }
    }

    fn next(&mut self) -> BoxFuture<'_, Arrival> {
        Box::pin(async move {
            loop {
                while let Some(step) = self.plan.step() {
                    match step {
                        Step::Missing(cid) => {
                            self.counters.missing();
                            return Arrival::Missing(cid);
                        }
                        Step::Ask(place, want, way) => self.ask(place, &want, way),
                    }
                }
                // We hold a sender, so the channel never closes.
                let announcement = tokio::select! {
                    announcement = self.told.recv() => announcement,
                    () = Self::late(&self.begun) => None,
                };
                if let Some(block) = announcement.and_then(|announcement| self.hear(announcement)) {
                    return Arrival::Block(block);
                }
                self.hasten();
            }
        })
    }
}
