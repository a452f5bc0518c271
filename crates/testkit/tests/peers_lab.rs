//! Tests the lab's link, routers and teardown. Grouped with the peer tests because it needs
//! programs that not every machine has.

use std::{
    fs,
    io::Read as _,
    process::{Command, Stdio},
    time::Duration,
};

use ourspace_testkit::lab::{Host, Lab, Nat, Weather};

#[test]
fn nats_behave_as_their_configured_type() {
    let weather = Weather {
        delay: Duration::from_millis(5),
        ..Weather::FINE
    };
    let mut lab = Lab::new(weather).unwrap();
    let first = lab.host(Nat::Open).unwrap();
    let second = lab.host(Nat::Open).unwrap();
    for nat in [Nat::Open, Nat::Cone, Nat::PortRestricted, Nat::Symmetric] {
        let host = lab.host(nat).unwrap();
        let probed = host.probe(&first, &second).unwrap();
        assert_eq!(probed, nat.expected(), "{nat:?}");
    }
}

/// A browser aborts its requests when a link or an address changes.
#[test]
fn the_network_of_a_new_host_does_not_change() {
    let mut lab = Lab::new(Weather::FINE).unwrap();
    let watch = |host: &Host| {
        let mut monitor = host.command("timeout");
        monitor.args(["3", "ip", "monitor", "link", "address"]);
        monitor.stdout(Stdio::piped()).spawn().unwrap()
    };
    let lan = lab.lan().unwrap();
    let mut monitors = Vec::from(lan.each_ref().map(watch));
    let behind_router = lab.host(Nat::Cone).unwrap();
    monitors.push(watch(&behind_router));
    for monitor in monitors {
        let output = monitor.wait_with_output().unwrap();
        assert_eq!(output.status.code(), Some(124), "it ran until its timeout");
        assert_eq!(String::from_utf8_lossy(&output.stdout), "");
    }
}

#[test]
fn link_applies_the_configured_delay_and_loss() {
    let mut lab = Lab::new(Weather::FINE).unwrap();
    let one = lab.host(Nat::Open).unwrap();
    let other = lab.host(Nat::Open).unwrap();
    let bare = one.ping(&other, 50).unwrap();
    assert!(bare.least < 10.0, "{bare:?}");
    assert_eq!(bare.answers, 50);
    lab.set_weather(Weather {
        delay: Duration::from_millis(50),
        lost: 100,
        late: 100,
        lateness: Duration::from_millis(30),
    });
    let before = lab.traffic();
    let pinged = one.ping(&other, 150).unwrap();
    let after = lab.traffic();
    // 50 ms each way, plus 30 ms for a tenth of the packets: 106 ms on average, or more on a busy machine.
    assert!((100.0..106.0).contains(&pinged.least), "{pinged:?}");
    assert!(pinged.mean > 103.0, "{pinged:?}");
    // About a tenth of the requests and a tenth of the replies are lost.
    assert!((90..150).contains(&pinged.answers), "{pinged:?}");
    let lost = after.lost - before.lost;
    assert_eq!(u64::from(pinged.answers) + lost, 150, "{after:?}");
    assert!((10..50).contains(&(after.late - before.late)), "{after:?}");
    // A partition blocks all packets until it heals.
    lab.set_weather(Weather::FINE);
    lab.cut(&[&one]);
    assert!(one.ping(&other, 3).is_err());
    assert!(lab.traffic().refused > after.refused);
    lab.heal();
    assert_eq!(one.ping(&other, 3).unwrap().answers, 3);
}

#[test]
fn leftovers_of_a_killed_lab_are_cleaned_up() {
    // Fake a dead process's namespace by naming it with an impossible PID.
    let name = "ourspace-lab-4194304-1-0-1";
    let made = Command::new("ip").args(["netns", "add", name]).status();
    assert!(made.unwrap().success());
    let mut left = Command::new("ip")
        .args(["netns", "exec", name, "sleep", "600"])
        .stdin(Stdio::null())
        .spawn()
        .unwrap();
    while Command::new("ip")
        .args(["netns", "pids", name])
        .output()
        .unwrap()
        .stdout
        .is_empty()
    {
        assert_eq!(left.try_wait().unwrap(), None, "another lab cleaned up");
        std::thread::sleep(Duration::from_millis(10));
    }
    let mut lab = Lab::new(Weather::FINE).unwrap();
    assert!(!left.wait().unwrap().success(), "it was killed");
    assert!(!names().contains(&name.to_owned()));
    // Dropping a host removes its namespaces and processes too.
    let host = lab.host(Nat::Symmetric).unwrap();
    let mut child = host.command("sh");
    child
        .args(["-c", "echo; exec sleep 600"])
        .stdout(Stdio::piped());
    let mut child = child.spawn().unwrap();
    // Wait until it runs inside the namespace, or it would not be killed.
    let mut said = [0];
    child
        .stdout
        .as_mut()
        .unwrap()
        .read_exact(&mut said)
        .unwrap();
    let own = format!("ourspace-lab-{}-", std::process::id());
    let ours = || names().iter().filter(|name| name.starts_with(&own)).count();
    assert!(ours() >= 2);
    let before = ours();
    drop(host);
    assert_eq!(ours(), before - 2);
    assert!(!child.wait().unwrap().success(), "it was killed");
}

fn names() -> Vec<String> {
    let entries = fs::read_dir("/run/netns").unwrap();
    entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect()
}
