//! A mirror with HTTPS whose users each bring 40 feeds. A tenth of them stay online.

use std::{
    fs,
    path::Path,
    process::Command,
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, median,
    program::{self, ALONE, Running},
};
use ourspace_node::Home;

use super::{Instance, SETTLE, measure, user};

const FEEDS_EACH: usize = 40;
const NGINX_PORT: u16 = 18_443;

fn output(folder: &Path, line: &str) -> Result<String> {
    let mut words = line.split(' ');
    let output = Command::new(words.next().context("no program")?)
        .args(words)
        .current_dir(folder)
        .output()?;
    ensure!(
        output.status.success(),
        "{line}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(String::from_utf8(output.stdout)?)
}

fn get(folder: &Path, url: &str) -> Result<String> {
    output(
        folder,
        &format!("curl -fsS --noproxy * --cacert cert.pem {url}"),
    )
}

fn requests_per_second(folder: &Path, url: &str) -> Result<f64> {
    let report = output(folder, &format!("wrk -t1 -c32 -d5s {url}"))?;
    ensure!(!report.contains("Non-2xx"), "{report}");
    Ok(report
        .lines()
        .find_map(|line| line.strip_prefix("Requests/sec:"))
        .context("no rate")?
        .trim()
        .parse()?)
}

fn beside_nginx(folder: &Path, url: &str) -> Result<()> {
    fs::write(folder.join("index.html"), get(folder, url)?)?;
    let server = format!(
        "listen 127.0.0.1:{NGINX_PORT} ssl; ssl_protocols TLSv1.3; ssl_certificate cert.pem; ssl_certificate_key key.pem; root .;"
    );
    fs::write(
        folder.join("nginx.conf"),
        format!(
            "user root; worker_processes auto; pid nginx.pid; error_log nginx.log; events {{}} http {{ access_log off; keepalive_requests 1000000; server {{ {server} }} }}"
        ),
    )?;
    let nginx = "/usr/sbin/nginx -p . -e nginx.log -c nginx.conf";
    output(folder, nginx)?;
    let round = |_| {
        Ok((
            requests_per_second(folder, url)?,
            requests_per_second(
                folder,
                &format!("https://localhost:{NGINX_PORT}/index.html"),
            )?,
        ))
    };
    let rounds: Result<(Vec<_>, Vec<_>)> = (0..3).map(round).collect();
    output(folder, &format!("{nginx} -s stop"))?;
    let (ours, theirs) = rounds?;
    let theirs = median(theirs);
    line("nginx", theirs, "requests/s", None);
    line(
        "a cached page",
        median(ours),
        "requests/s",
        Some(Goal::AtLeast(theirs / 2.0)),
    );
    Ok(())
}

fn until_on_website(folder: &Path, author: &Instance, url: &str, text: &str) -> Result<f64> {
    sleep(Duration::from_secs(2));
    let start = Instant::now();
    author.run(&["post", text])?;
    while !get(folder, url)?.contains(text) {
        ensure!(
            start.elapsed() < Duration::from_mins(1),
            "the post has not arrived"
        );
    }
    Ok(start.elapsed().as_secs_f64())
}

/// Pairs the users that are new, five at a time, and reports the cost of each `step` of them.
fn admit(mirror: &Instance, node: &Running, all: &[Instance], step: usize) -> Result<()> {
    let mut count = mirror.run(&["host"])?["mirror"]["users"]
        .as_array()
        .map_or(0, Vec::len);
    let home = Home::open_reader(&mirror.home)?;
    for some in all[count..].chunks(step) {
        let before = node.cpu()?;
        for batch in some.chunks(5) {
            let mut online = Vec::new();
            for one in batch {
                online.push(one.start(None)?);
                let pairing = mirror.run(&["host", "pair"])?;
                one.run(&[
                    "host",
                    "add",
                    pairing["code"].as_str().context("no code")?,
                    "--handle",
                    &format!("user{count}"),
                ])?;
                count += 1;
            }
            let start = Instant::now();
            while home.store().read()?.follows()?.len() < count * FEEDS_EACH
                || !home.store().read()?.awaited_feeds()?.is_empty()
            {
                ensure!(
                    start.elapsed() < Duration::from_mins(10),
                    "some feeds have not arrived"
                );
                sleep(Duration::from_millis(500));
            }
        }
        line(
            &format!("admitting a user, up to {count}"),
            (node.cpu()? - before) / some.len() as f64,
            "CPU-seconds",
            None,
        );
    }
    mirror.wait_for_feeds(count * FEEDS_EACH)
}

pub(crate) fn run(users: usize) -> Result<()> {
    let program = program::build()?;
    let temporary = tempfile::tempdir()?;
    let kept = program::option("--keep");
    let folder = kept.as_ref().map_or(temporary.path(), Path::new);
    let instance = |name: &str| Instance {
        label: "club",
        program: program.clone(),
        home: folder.join(name),
    };
    output(
        folder,
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout key.pem -out cert.pem",
    )?;
    for number in 0..users {
        let home = instance(&number.to_string()).home;
        if !home.exists() {
            user(&home, FEEDS_EACH)?;
        }
    }
    let mirror = instance("mirror");
    mirror.run(&["init", "--mirror-only"])?;
    let mut command = Command::new(&program);
    command.current_dir(folder);
    let https =
        "--domain localhost --https-port 0 --tls-cert cert.pem --tls-key key.pem".split(' ');
    let node = Running::start(
        command,
        &mirror.home,
        &Vec::from_iter(ALONE.into_iter().chain(https)),
    )?;
    println!("{TABLE}");
    let all = Vec::from_iter((0..users).map(|number| instance(&number.to_string())));
    let tenth = users.div_ceil(10);
    admit(&mirror, &node, &all, tenth)?;
    let _online: Vec<Running> = all
        .iter()
        .rev()
        .take(tenth)
        .map(|one| one.start(Some(&node)))
        .collect::<Result<_>>()?;
    sleep(SETTLE);
    measure("club", &node, 3_000.0, 400.0)?;
    let author = instance(&(users - 1).to_string());
    let status = author.run(&["host"])?;
    let url = status["hosts"][0]["website"]
        .as_str()
        .context("no website")?;
    let delays = (0..9).map(|number| {
        until_on_website(
            folder,
            &author,
            url,
            &format!("Post {number} of run {}", std::process::id()),
        )
    });
    line(
        "a new post is on the website",
        median(delays.collect::<Result<_>>()?),
        "s",
        Some(Goal::AtMost(1.0)),
    );
    beside_nginx(folder, url)
}
