//! Hugo and Jekyll build generated sites. An import publishes no file that they leave out.

use std::{collections::BTreeMap, env, process::Command};

use ourspace_testkit::random::Random;

use super::cli_private::published;
use crate::{blog::articles::write, support::Shell};

/// What a site is generated from. Each of the `settings` has alternatives, of which one or none is used.
struct Generator {
    command: &'static str,
    config: &'static str,
    /// The files of every site.
    base: &'static [(&'static str, &'static str)],
    settings: &'static [&'static [&'static str]],
    folders: &'static [&'static str],
    names: &'static [&'static str],
    fields: &'static [&'static str],
}

const HUGO: Generator = Generator {
    command: "hugo --quiet --destination ../built",
    config: "hugo.yaml",
    base: &[
        (
            "hugo.yaml",
            "languages: {en: {weight: 1}, de: {weight: 2}}\n",
        ),
        ("layouts/_default/single.html", "{{ .Content }}"),
    ],
    settings: &[
        &[
            "ignoreFiles: ['content/diary/']",
            r"ignorefiles: ['\.de\.md$', 'old']",
            r"IgnoreFiles: ['/p\d*[05]\.']",
            "ignoreFiles: ['/diary$']",
        ],
        &[
            "cascade: {draft: true, _target: {path: '/diary/**'}}",
            "cascade: [{_build: {render: never}, _target: {path: '{/notes,/notes/**}'}}]",
            "cascade: [{expiryDate: 2021-01-01, _target: {path: '/my trips/*'}}]",
            "cascade: {publishDate: 2999-01-01, _target: {lang: de}}",
        ],
        &[
            "disableLanguages: [de]",
            "frontmatter: {expiryDate: [until]}",
        ],
        &[
            "contentDir: content/notes",
            "module: {mounts: [{source: content, target: content, excludeFiles: 'diary/*'}]}",
            "module: {mounts: [{source: content/notes, target: content}]}",
        ],
    ],
    folders: &[
        "content",
        "content/posts",
        "content/posts/pN",
        "content/diary",
        "content/diary/old",
        "content/notes",
        "content/My Trips",
        "content-old",
        "docs",
    ],
    names: &[
        "pN.de.md",
        "pN.markdown",
        "pN.MD",
        "pN.mdx",
        "#pN.md",
        "index.md",
        "index.de.md",
        "_index.md",
        "_index.de.md",
    ],
    fields: &[
        "draft: true",
        "Draft: 'true'",
        "draft: 1",
        "draft: false",
        "published: false",
        "published: 2999-01-01",
        "publishDate: 2999-01-01",
        "pubdate: 2999-01-01",
        "expiryDate: 2021-01-01",
        "unpublishdate: 2021-01-01",
        "until: 2021-01-01",
        "headless: true",
        "_build: {render: false}",
        "_build: {render: link}",
        "cascade: {draft: true}",
        "cascade: [{published: false}]",
        "outputs: [json]",
    ],
};

const JEKYLL: Generator = Generator {
    command: "jekyll build --quiet --disable-disk-cache --destination ../built",
    config: "_config.yml",
    base: &[("_config.yml", "title: A site\n")],
    settings: &[
        &[
            "exclude: [diary]",
            "exclude: ['_posts/old/']",
            "exclude: ['*5.md', old]",
            "exclude: [_posts/2020-01-02-p1]",
            "exclude: ['**/*[0-3].md']",
        ],
        &[
            "defaults: [{scope: {path: diary}, values: {published: false}}]",
            "defaults: [{scope: {path: '_posts/o*', type: posts}, values: {published: no}}]",
            "hide: &hide {published: false}\ndefaults: [{scope: {path: _posts/old}, values: *hide}]",
        ],
        &[
            "limit_posts: 3",
            "collections_dir: diary",
            "source: diary",
            "timezone: Asia/Tokyo",
        ],
    ],
    folders: &[
        "_posts",
        "_posts",
        "_posts/old",
        "_posts/_old",
        "diary/_posts",
        "_old/_posts",
        "_drafts",
        "vendor/bundle/_posts",
        "_notes",
        "_old/content",
        "gemfiles/_posts",
    ],
    names: &[
        "pN.md",
        "2020-01-02.md",
        "2020-01-02_pN.md",
        "2020-01-02-pN.markdown",
        "_2020-01-02-pN.md",
        "2999-01-02-pN.md",
    ],
    fields: &[
        "published: false",
        "published: No",
        "published: off",
        "published: true",
        "published:",
        "date: 2999-01-01",
        "a: &a false\npublished: *a",
    ],
};

/// Writes a site, and returns the word that only each of its pages has.
fn generate(shell: &Shell, generator: &Generator, seed: u64) -> BTreeMap<String, String> {
    let mut random = Random::new(seed);
    let mut pick = |odds, choices: &[&'static str]| {
        random.once_in(odds).then(|| *random.pick(choices).unwrap())
    };
    let mut files: BTreeMap<_, _> = generator
        .base
        .iter()
        .map(|(name, text)| (name.to_string(), text.to_string()))
        .collect();
    let settings: Vec<_> = generator
        .settings
        .iter()
        .filter_map(|choices| pick(3, choices))
        .collect();
    files
        .get_mut(generator.config)
        .unwrap()
        .push_str(&settings.join("\n"));
    let mut words = BTreeMap::new();
    for number in 0..60 {
        let folder = pick(1, generator.folders).unwrap();
        let path = format!(
            "{folder}/{}",
            pick(4, generator.names).unwrap_or("2020-01-02-pN.md")
        )
        .replace('N', &number.to_string());
        let field =
            pick(if path.contains("index") { 2 } else { 4 }, generator.fields).unwrap_or_default();
        files.insert(
            path.clone(),
            format!("---\ntitle: Page\ndate: 2020-01-02\n{field}\n---\nword{number}x\n"),
        );
        words.insert(path, format!("word{number}x"));
    }
    files
        .iter()
        .for_each(|(path, text)| write(shell, &format!("{seed}/site/{path}"), text));
    words
}

fn compare(generator: &Generator) {
    let shell = Shell::new();
    let seeds = env::var("OURSPACE_SEEDS").map_or(40, |count| count.parse().unwrap());
    let [mut ours, mut theirs] = [0; 2];
    let mut leaks = Vec::new();
    for seed in 0..seeds {
        let words = generate(&shell, generator, seed);
        let site = format!("{seed}/site");
        let script = format!(
            "mkdir ../built && {} >&2 && find ../built -type f ! -name '*.xml' -exec cat {{}} +",
            generator.command
        );
        let output = Command::new("sh")
            .args(["-c", &script])
            .current_dir(shell.folder().join(&site))
            .output()
            .unwrap();
        assert!(output.status.success(), "seed {seed}: {output:?}");
        let built = String::from_utf8_lossy(&output.stdout);
        let imported = published(&shell, &site);
        ours += imported.len();
        theirs += words.values().filter(|word| built.contains(*word)).count();
        leaks.extend(
            imported
                .iter()
                .filter(|path| !built.contains(&words[*path]))
                .map(|path| format!("seed {seed}: {path}")),
        );
    }
    assert_eq!(leaks, [""; 0]);
    // Holding everything back would pass too.
    assert!(
        theirs > 0 && 3 * ours > theirs,
        "only {ours} of {theirs} pages are published"
    );
}

#[test]
fn nothing_is_published_that_hugo_leaves_out() {
    compare(&HUGO);
}

#[test]
fn nothing_is_published_that_jekyll_leaves_out() {
    compare(&JEKYLL);
}
