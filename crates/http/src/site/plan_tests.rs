use super::*;
use ourspace_protocol::dag::Codec;

fn cid(n: usize) -> Cid {
    Cid::of(Codec::Raw, &n.to_le_bytes())
}

fn file(n: usize) -> Want {
    chunk_want(cid(n), &format!("file {n}"), 0)
}

/// Runs the plan to completion. Returns the requests made and the missing blocks.
fn run(
    plan: &mut Plan,
    answer: impl Fn(usize, FetchMode, Cid) -> Outcome,
) -> (Vec<(usize, FetchMode, Cid)>, Vec<Cid>) {
    let mut asked = Vec::new();
    let mut missing = Vec::new();
    while let Some(step) = plan.step() {
        match step {
            Step::Missing(cid) => missing.push(cid),
            Step::Ask(place, want, way) => {
                asked.push((place, way, want.cid));
                plan.fate((place, way), &want.cid, answer(place, way, want.cid));
            }
        }
    }
    (asked, missing)
}

#[test]
fn sources_are_tried_in_order_file_before_block() {
    let mut plan = Plan::new(vec![true, false]);
    plan.want(vec![file(1)]);
    let (asked, missing) = run(&mut plan, |_, _, _| Outcome::Absent);
    let all = [
        (0, FetchMode::Piece),
        (0, FetchMode::Block),
        (1, FetchMode::Block),
    ];
    assert_eq!(asked, all.map(|(place, way)| (place, way, cid(1))));
    assert_eq!(missing, [cid(1)]);
}

#[test]
fn blocks_are_missing_without_sources() {
    let mut plan = Plan::new(Vec::new());
    plan.want(vec![file(1), Want::block(cid(2))]);
    assert_eq!(run(&mut plan, |_, _, _| Outcome::Came).1, [cid(1), cid(2)]);
}

#[test]
fn urgent_wants_go_first_without_duplicates() {
    let mut plan = Plan::new(vec![false]);
    plan.want((0..3).map(|n| Want::block(cid(n))).collect());
    plan.want(vec![Want::block(cid(1))]);
    plan.hurry(vec![Want::block(cid(7)), Want::block(cid(2))]);
    let (asked, _) = run(&mut plan, |_, _, _| Outcome::Came);
    let order: Vec<Cid> = asked.into_iter().map(|(_, _, cid)| cid).collect();
    assert_eq!(order, [7, 2, 0, 1].map(cid));
}

#[test]
fn requests_spread_across_sources_up_to_concurrency_limit() {
    let mut plan = Plan::new(vec![true, true]);
    plan.want((0..100).map(file).collect());
    let mut requested = [0, 0];
    while let Some(Step::Ask(place, ..)) = plan.step() {
        requested[place] += 1;
    }
    assert_eq!(requested, [MAX_IN_FLIGHT; 2]);
    // Canceling frees a slot.
    plan.cancel(&cid(0));
    assert!(matches!(plan.step(), Some(Step::Ask(..))));
    assert_eq!(plan.step(), None);
}

#[test]
fn changed_file_falls_back_to_block_without_penalty() {
    let mut plan = Plan::new(vec![true]);
    plan.want(vec![file(1)]);
    let Some(Step::Ask(0, _, FetchMode::Piece)) = plan.step() else {
        panic!("the file is asked for first");
    };
    assert_eq!(
        plan.fate((0, FetchMode::Piece), &cid(1), Outcome::Wrong),
        Verdict::Stays
    );
    let Some(Step::Ask(0, _, FetchMode::Block)) = plan.step() else {
        panic!("the block is asked for then");
    };
    assert_eq!(
        plan.fate((0, FetchMode::Block), &cid(1), Outcome::Came),
        Verdict::Stays
    );
    assert_eq!(plan.step(), None);
}

#[test]
fn source_serving_altered_files_is_dropped() {
    for last in [Outcome::Absent, Outcome::Wrong] {
        let mut plan = Plan::new(vec![true, true]);
        plan.want((1..40).map(file).collect());
        let (asked, missing) = run(&mut plan, |place, way, _| match (place, way) {
            (0, FetchMode::Piece) => Outcome::Wrong,
            (0, FetchMode::Block) => last,
            _ => Outcome::Came,
        });
        let at_first: Vec<_> = asked.iter().filter(|(place, ..)| *place == 0).collect();
        // Two requests for each of three files, plus those already in flight.
        assert!(at_first.len() <= 2 * 3 + 16, "{asked:?}");
        assert!(missing.is_empty());
    }
}

#[test]
fn altered_block_is_reported_once() {
    let mut plan = Plan::new(vec![false]);
    plan.want(vec![Want::block(cid(1)), Want::block(cid(2))]);
    while let Some(Step::Ask(..)) = plan.step() {}
    let at = (0, FetchMode::Block);
    assert_eq!(plan.fate(at, &cid(1), Outcome::Wrong), Verdict::Altered);
    assert_eq!(
        plan.fate(at, &cid(1), Outcome::Wrong),
        Verdict::Stays,
        "an old answer"
    );
}

#[test]
fn altered_file_does_not_block_other_files() {
    let mut plan = Plan::new(vec![true]);
    plan.want((1..6).map(file).collect());
    let (_, missing) = run(&mut plan, |_, way, wanted| match way {
        _ if wanted != cid(1) => Outcome::Came,
        FetchMode::Piece => Outcome::Wrong,
        FetchMode::Block => Outcome::Absent,
    });
    assert_eq!(missing, [cid(1)]);
}

#[test]
fn only_consecutive_failures_drop_a_source() {
    let mut plan = Plan::new(vec![false]);
    plan.want((0..50).map(|n| Want::block(cid(n))).collect());
    // Every fifth block always fails. It is abandoned after two attempts, but the source stays.
    let (asked, missing) = run(&mut plan, |_, _, asked| {
        match (0..50).find(|n| cid(*n) == asked) {
            Some(n) if n % 5 == 0 => Outcome::Failed,
            _ => Outcome::Came,
        }
    });
    assert_eq!((asked.len(), missing.len()), (60, 10));
    plan.want((100..150).map(|n| Want::block(cid(n))).collect());
    let (asked, missing) = run(&mut plan, |_, _, _| Outcome::Failed);
    assert_eq!((asked.len(), missing.len()), (3, 50));
}

#[test]
fn refusing_source_is_not_retried() {
    let mut plan = Plan::new(vec![false, false]);
    plan.want((0..10).map(|n| Want::block(cid(n))).collect());
    let (asked, missing) = run(&mut plan, |place, _, _| match place {
        0 => Outcome::Refused,
        _ => Outcome::Came,
    });
    assert_eq!(asked.iter().filter(|(place, ..)| *place == 0).count(), 1);
    assert!(missing.is_empty());
}

#[test]
fn slow_requests_are_hedged_to_another_source() {
    let mut plan = Plan::new(vec![false, false]);
    let wants: Vec<Want> = (0..40).map(|n| Want::block(cid(n))).collect();
    plan.want(wants);
    // Only the second source responds.
    let mut stuck = Vec::new();
    let mut came = 0;
    while stuck.len() + came < 40 {
        let mut busy = Vec::new();
        while let Some(step) = plan.step() {
            match step {
                Step::Ask(0, want, way) => stuck.push((want.cid, way)),
                Step::Ask(place, want, way) => busy.push(((place, way), want.cid)),
                Step::Missing(cid) => panic!("{cid} is missing"),
            }
        }
        came += busy.len();
        for (at, cid) in busy {
            plan.fate(at, &cid, Outcome::Came);
        }
    }
    assert_eq!((stuck.len(), came), (MAX_IN_FLIGHT, 40 - MAX_IN_FLIGHT));
    for (cid, way) in &stuck {
        plan.late((0, *way), cid);
    }
    // One overdue block arrives before its hedged request is sent, another while it is in flight.
    let at = (0, FetchMode::Block);
    assert!(plan.wants(&stuck[0].0));
    assert_eq!(plan.fate(at, &stuck[0].0, Outcome::Came), Verdict::Stays);
    assert!(!plan.wants(&stuck[0].0));
    let Some(Step::Ask(1, want, _)) = plan.step() else {
        panic!("the second place is asked");
    };
    assert_eq!(plan.fate(at, &want.cid, Outcome::Came), Verdict::Stays);
    assert_eq!(
        plan.fate((1, FetchMode::Block), &want.cid, Outcome::Absent),
        Verdict::Stays
    );
    // The rest come from the second source. Late responses from the first change nothing.
    let (asked, missing) = run(&mut plan, |place, _, _| {
        assert_eq!(place, 1);
        Outcome::Came
    });
    assert_eq!((asked.len(), missing.len()), (MAX_IN_FLIGHT - 2, 0));
    for (cid, way) in &stuck {
        assert_eq!(plan.fate((0, *way), cid, Outcome::Absent), Verdict::Stays);
    }
    assert_eq!(plan.step(), None);
}

#[test]
fn slow_request_to_only_source_stays_pending() {
    let mut plan = Plan::new(vec![false]);
    plan.want(vec![Want::block(cid(1))]);
    assert!(matches!(plan.step(), Some(Step::Ask(0, ..))));
    plan.late((0, FetchMode::Block), &cid(1));
    assert_eq!(plan.step(), None, "nobody else is there");
    assert_eq!(
        plan.fate((0, FetchMode::Block), &cid(1), Outcome::Came),
        Verdict::Stays
    );
}

#[test]
fn late_altered_block_is_still_reported() {
    let mut plan = Plan::new(vec![false, false]);
    plan.want(vec![Want::block(cid(1))]);
    assert!(matches!(plan.step(), Some(Step::Ask(0, ..))));
    plan.late((0, FetchMode::Block), &cid(1));
    assert_eq!(
        plan.fate((0, FetchMode::Block), &cid(1), Outcome::Wrong),
        Verdict::Altered
    );
    assert!(matches!(plan.step(), Some(Step::Ask(1, ..))));
}
