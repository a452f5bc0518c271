//! The packages, made of the test build and unpacked by tar and dpkg.

use crate::{
    dist,
    run::{command, output},
};

#[test]
fn both_packages_run_outside_the_checkout() {
    let test = std::env::current_exe().unwrap();
    let folder = tempfile::tempdir().unwrap();
    dist::package(
        test.ancestors().nth(2).unwrap(),
        Some("crates/webapp/static".as_ref()),
        None,
        folder.path(),
    )
    .unwrap();
    let script = "
        dpkg-deb -x *.deb deb; mkdir tar; tar -xf *.tar.gz -C tar --strip-components=1
        diff -r tar deb/usr; dpkg-deb -f *.deb Depends; cd tar
        desktop-file-validate share/applications/ourspace.desktop
        bash -n share/bash-completion/completions/ourspace; test -x bin/git-remote-gittorrent
        test -f share/ourspace-webapp/index.html; gzip -cd share/man/man1/ourspace.1.gz
        export XDG_DATA_HOME=$PWD/share OURSPACE_PASSWORD=test OURSPACE_LOCAL=1
        bin/ourspace init --yes >/dev/null; bin/ourspace post Packaged; bin/ourspace timeline";
    let said = output(command("sh").args(["-ec", script]).current_dir(&folder)).unwrap();
    for expected in ["libc6 (>= ", ".SH SYNOPSIS", "Packaged"] {
        assert!(said.contains(expected), "{expected}: {said}");
    }
}
