//! Building a website of 1,000 articles beside Hugo, updating it, and Lighthouse on an article.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{env, fs, path::Path, process::Command, time::Instant};

use anyhow::{Result, ensure};
use ourspace_bench::{Goal, TABLE, line, median, place::Posts, program};
use ourspace_testkit::web_host::WebHost;

const ARTICLES: usize = 1_000;
const ROUNDS: usize = 5;
const CODE: &str =
    "```python\ndef area(width, height):  # in cm\n    return f\"{width * height} cm\"\n```";
const HUGO: [(&str, &str); 3] = [
    (
        "config.toml",
        "baseURL = 'https://example.org/'\npaginate = 12",
    ),
    (
        "layouts/_default/single.html",
        "<title>{{ .Title }}</title>{{ template \"_internal/opengraph.html\" . }}{{ .Content }}",
    ),
    (
        "layouts/_default/list.html",
        "{{ range .Paginator.Pages }}<a href=\"{{ .RelPermalink }}\">{{ .Title }}</a>{{ .Summary }}{{ end }}",
    ),
];

fn article(posts: &mut Posts, number: usize) -> String {
    let prose = |_| {
        posts
            .next_post()
            .text
            .replace(|c: char| !c.is_alphanumeric() && c != '.', " ")
            .trim()
            .to_owned()
    };
    let body: Vec<String> = (0..30).map(prose).collect();
    let body = body.join("\n\n");
    let tag = number % 20;
    format!(
        "---\ntitle: Article {number}\ndate: 2024-01-{:02}\ntags: [tag{tag}]\n---\n{body}[^1]\n\n## Code\n\n{CODE}\n\n[^1]: A note.\n",
        tag + 1
    )
}

fn seconds(command: &mut Command) -> Result<f64> {
    let start = Instant::now();
    let output = command.output()?;
    ensure!(output.status.success(), "{output:?}");
    Ok(start.elapsed().as_secs_f64())
}

fn write_sources(folder: &Path, posts: &mut Posts) -> Result<()> {
    for name in ["layouts/_default", "content"] {
        fs::create_dir_all(folder.join(name))?;
    }
    for (name, text) in HUGO {
        fs::write(folder.join(name), text)?;
    }
    for number in 0..ARTICLES {
        fs::write(
            folder.join(format!("content/{number}.md")),
            article(posts, number),
        )?;
    }
    Ok(())
}

fn main() -> Result<()> {
    let program = program::build()?;
    let folder = tempfile::tempdir()?;
    let mut posts = Posts::new()?;
    let folder = folder.path();
    let source = Path::new(env!("CARGO_MANIFEST_DIR"));
    program::json(&program, &folder.join("home"), &["init", "--yes"])?;
    let run = |arguments: &[&str]| {
        seconds(
            Command::new(&program)
                .current_dir(folder)
                .args(["--home", "home"])
                .args(arguments),
        )
    };
    let build = |to: &str| run(&["website", "publish", to, "--url", "https://example.org/"]);
    write_sources(folder, &mut posts)?;
    run(&["import", "content", "--yes"])?;
    let mut ours = Vec::new();
    let mut hugo = Vec::new();
    let mut updates = Vec::new();
    for round in 0..ROUNDS {
        ours.push(build(&format!("site{round}"))?);
        hugo.push(seconds(
            Command::new("hugo")
                .current_dir(folder)
                .args(["-d", &format!("hugo{round}")]),
        )?);
    }
    ensure!(
        folder.join("site0/article-999").exists(),
        "the articles were not imported"
    );
    fs::copy(
        source.join("../crates/ourspace/demo/lake.jpg"),
        folder.join("lake.jpg"),
    )?;
    for number in ARTICLES..ARTICLES + ROUNDS {
        fs::write(
            folder.join("new.md"),
            article(&mut posts, number).replacen("date:", "cover: lake.jpg\nwas:", 1),
        )?;
        run(&["article", "new.md", "--new"])?;
        updates.push(build("site0")?);
    }
    let hugo = median(hugo);
    println!("{TABLE}");
    line("Hugo", hugo, "s", None);
    line("build", median(ours), "s", Some(Goal::AtMost(hugo)));
    line(
        "update after one article",
        median(updates),
        "s",
        Some(Goal::AtMost(1.0)),
    );
    report_scores(&folder.join("site0"))
}

fn lighthouse(site: &Path) -> Result<serde_json::Value> {
    let host = WebHost::start(site)?;
    let peers = env::var("OURSPACE_BENCH_PEERS")?;
    let sandbox = if rustix::process::getuid().is_root() {
        "--no-sandbox"
    } else {
        ""
    };
    let output = Command::new("node")
        .arg(format!("{peers}/node/node_modules/lighthouse/cli/index.js"))
        .arg(format!("{}article-{ARTICLES}/", host.url))
        .args(["--output=json", "--quiet", "--no-enable-error-reporting"])
        .arg(format!("--chrome-flags=--headless --disable-gpu {sandbox}"))
        .output()?;
    ensure!(output.status.success(), "{output:?}");
    Ok(serde_json::from_slice(&output.stdout)?)
}

fn report_scores(site: &Path) -> Result<()> {
    let reports = (0..ROUNDS)
        .map(|_| lighthouse(site))
        .collect::<Result<Vec<_>>>()?;
    for category in ["performance", "accessibility", "best-practices", "seo"] {
        let score = |report: &serde_json::Value| {
            report["categories"][category]["score"]
                .as_f64()
                .unwrap_or_default()
        };
        line(
            &format!("Lighthouse, {category}"),
            median(reports.iter().map(score).collect()) * 100.0,
            "",
            Some(Goal::AtLeast(100.0)),
        );
    }
    Ok(())
}
