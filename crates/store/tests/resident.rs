//! A running node and commands that write to the same data directory.

use std::{
    io::Read as _,
    thread,
    time::{Duration, Instant},
};

use ourspace_protocol::dag::Cid;
use ourspace_store::{Stage, Store, StoreError};

const WAIT: Duration = Duration::from_secs(20);

const MIB: usize = 1 << 20;

fn add(stage: &mut Stage<'_>, file: &[u8]) -> (Cid, Vec<u8>) {
    (stage.add(&mut &file[..]).unwrap().cid, file.to_vec())
}

fn check(store: &Store, files: &[(Cid, Vec<u8>)]) {
    for (cid, file) in files {
        let mut bytes = Vec::new();
        let mut kept = store.read().unwrap().file(*cid).unwrap().unwrap();
        kept.read_to_end(&mut bytes).unwrap();
        assert_eq!(&bytes, file);
    }
}

fn resident(home: &std::path::Path) -> Store {
    Store::open_resident(home, WAIT).unwrap()
}

#[test]
fn commands_preserve_files_staged_by_a_running_node() {
    let home = tempfile::tempdir().unwrap();
    let node = resident(home.path());
    // The node is staging a small and a large file while a command opens the store.
    let mut stage = node.stage().unwrap();
    let mut files = vec![
        add(&mut stage, &[1; 1000]),
        add(&mut stage, &vec![2; 3 * MIB]),
    ];
    {
        let command = Store::open_waiting(home.path(), WAIT).unwrap();
        let mut theirs = command.stage().unwrap();
        files.push(add(&mut theirs, &[3; 500]));
        files.push(add(&mut theirs, &vec![4; 2 * MIB + 7]));
        command.write(|writer| writer.keep(theirs)).unwrap();
    }
    node.write(|writer| writer.keep(stage)).unwrap();
    check(&node, &files);
    // An exclusive open finds every file and removes none as garbage.
    drop(node);
    check(&Store::open(home.path()).unwrap(), &files);
}

#[test]
fn node_sees_command_writes_and_a_second_node_is_rejected() {
    let home = tempfile::tempdir().unwrap();
    let node = resident(home.path());
    let put = |store: &Store, value: &str| -> Result<(), StoreError> {
        store.write(|writer| writer.put_setting("test.value", &value))
    };
    put(&node, "mine").unwrap();
    let second = Store::open_resident(home.path(), Duration::ZERO);
    assert!(matches!(second, Err(StoreError::InUse { .. })));
    let command = Store::open(home.path()).unwrap();
    put(&command, "theirs").unwrap();
    let seen: Option<String> = node.read().unwrap().setting("test.value").unwrap();
    assert_eq!(seen.as_deref(), Some("theirs"));
    // The node blocks while the command holds the lock.
    thread::scope(|scope| {
        let waits = scope.spawn(|| put(&node, "mine again"));
        thread::sleep(Duration::from_millis(100));
        assert!(!waits.is_finished());
        drop(command);
        waits.join().unwrap().unwrap();
    });
}

#[test]
fn a_busy_node_does_not_keep_commands_waiting() {
    let home = tempfile::tempdir().unwrap();
    let node = resident(home.path());
    let begin = Instant::now();
    thread::scope(|scope| {
        let busy = scope.spawn(|| {
            while begin.elapsed() < Duration::from_secs(3) {
                node.write::<_, StoreError>(|writer| {
                    thread::sleep(Duration::from_millis(60));
                    writer.put_setting("test.busy", &begin.elapsed().as_millis())
                })
                .unwrap();
            }
        });
        thread::sleep(Duration::from_millis(200));
        // Each command gets the lock between transactions, long before the node finishes.
        for _ in 0..5 {
            drop(Store::open_waiting(home.path(), Duration::from_secs(2)).unwrap());
        }
        assert!(!busy.is_finished());
        busy.join().unwrap();
    });
}
