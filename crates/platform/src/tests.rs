//! The behavior that every system must have.

use std::{
    fs::File,
    io::{ErrorKind, Read as _, Write as _},
    time::Duration,
};

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use crate::{
    dir::{Dir, Found},
    fs::{self, FileExt as _},
    ipc, lock, names,
};

fn folder() -> tempfile::TempDir {
    fs::private_temp_dir(&std::env::temp_dir(), "Zoë Ü ").unwrap()
}

#[test]
fn a_locked_file_stays_readable_and_closing_releases_it() {
    let folder = folder();
    let path = folder.path().join("lock");
    fs::save(&path, b"holder").unwrap();
    let open = || File::open(&path).unwrap();
    let holder = open();
    assert!(lock::acquire(&holder, Duration::ZERO).unwrap());
    assert!(lock::is_held(&open()));
    assert!(!lock::acquire(&open(), Duration::from_millis(20)).unwrap());
    assert_eq!(std::fs::read(&path).unwrap(), b"holder");
    drop(holder);
    assert!(!lock::is_held(&open()));
}

#[test]
fn a_file_is_replaced_while_a_reader_has_it_open() {
    let folder = folder();
    let path = folder.path().join("state");
    fs::save(&path, b"old").unwrap();
    let reader = File::open(&path).unwrap();
    let reading = std::thread::spawn(move || {
        std::thread::sleep(Duration::from_millis(300));
        std::io::read_to_string(reader).unwrap()
    });
    fs::save(&path, b"new").unwrap();
    assert_eq!(reading.join().unwrap(), "old");
    assert_eq!(std::fs::read(&path).unwrap(), b"new");
}

#[test]
fn positioned_reads_stop_at_the_end() {
    let file = tempfile::tempfile().unwrap();
    file.write_all_at(b"cd", 2).unwrap();
    file.write_all_at(b"ab", 0).unwrap();
    assert_eq!(fs::read_at(&file, 1, 3).unwrap().unwrap(), b"bcd");
    assert_eq!(fs::read_at(&file, 1, 4).unwrap(), None);
}

#[test]
fn only_existing_paths_have_disk_space() {
    let folder = folder();
    let (free, size) = fs::disk_space(folder.path()).unwrap();
    assert!(0 < free && free < size);
    assert!(fs::disk_space(&folder.path().join("missing")).is_err());
}

#[test]
fn a_directory_is_changed_through_its_handle() {
    let folder = folder();
    let root = Dir::open(folder.path()).unwrap();
    let _lock = root.lock().unwrap().unwrap();
    assert!(root.lock().unwrap().is_none());
    root.create_dir("sub").unwrap();
    let sub = root.child("sub").unwrap();
    root.create_new("new").unwrap().write_all(b"ab").unwrap();
    let mut open = root.append("new").unwrap();
    open.write_all(b"c").unwrap();
    root.rename("new", &sub, "file").unwrap();
    drop(open);
    assert!(matches!(sub.find("file").unwrap(), Found::File(_, 3)));
    assert!(matches!(root.find("new").unwrap(), Found::Nothing));
    assert_eq!(root.stat("sub/file").unwrap().size, 3);
    assert_eq!(
        sub.child("file").unwrap_err().kind(),
        ErrorKind::NotADirectory
    );
    assert!(sub.names().unwrap().any(|name| name.unwrap() == "file"));
    sub.remove_file("file").unwrap();
    drop(sub);
    root.remove_dir("sub").unwrap();
}

#[tokio::test]
async fn clients_reach_a_listener_only_while_it_lives() {
    let folder = folder();
    let path = folder.path().join("socket");
    assert_eq!(
        ipc::connect(&path).await.unwrap_err().kind(),
        ErrorKind::NotFound
    );
    drop(ipc::Listener::bind(&path).unwrap());
    assert_eq!(
        ipc::connect(&path).await.unwrap_err().kind(),
        ErrorKind::ConnectionRefused
    );
    let listener = ipc::Listener::bind(&path).unwrap();

    let mut client = ipc::connect_blocking(&path, Duration::from_millis(200)).unwrap();
    client.write_all(&[7]).unwrap();
    let mut server = listener.accept().await.unwrap();
    assert_eq!(server.read_u8().await.unwrap(), 7);
    let silence = client.read(&mut [0]).unwrap_err().kind();
    assert!(matches!(
        silence,
        ErrorKind::TimedOut | ErrorKind::WouldBlock
    ));

    let mut client = ipc::connect(&path).await.unwrap();
    let mut received = Vec::new();
    let send = async { listener.accept().await?.write_all(&vec![1; 300_000]).await };
    tokio::try_join!(send, client.read_to_end(&mut received)).unwrap();
    assert_eq!(received.len(), 300_000);
}

#[test]
fn portable_names_are_not_devices_or_streams() {
    for (given, expected) in [
        ("CON", "_CON"),
        ("nul .tar.gz", "_nul .tar.gz"),
        ("com¹.txt", "_com¹.txt"),
        ("C:run.exe", "C_run.exe"),
        ("why?. ", "why_"),
        ("..", "_"),
        ("console.log", "console.log"),
        ("COM10", "COM10"),
    ] {
        assert_eq!(names::portable(given), expected);
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_confined_thread_cannot_open_the_users_files() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let path = file.path().to_owned();
    let confined = std::thread::spawn(|| {
        crate::sandbox::deny_files().unwrap();
        File::open("/etc/hosts").unwrap();
        File::open(path).unwrap_err().kind()
    });
    assert_eq!(confined.join().unwrap(), ErrorKind::PermissionDenied);
}
