//! Infers from a post's fields whether it was public. A field that only might limit the audience also holds
//! the post back: one whose name or value suggests an audience, or an unknown switch.

use serde_json::{Map, Value};

use super::metadata::{Metadata, is_in, normalized};

const TRUE: &str = "true yes on y 1";
const FALSE: &str = "false no off n 0";
/// Fields that make a post private unless they are false.
const HIDING: &str =
    "draft isdraft private isprivate hidden unlisted password headless localonly directmessage";
/// Fields that make a post private if they are false.
const SHOWING: &str = "published ispublished publish dgpublish public ispublic visible render";
const PUBLIC_VALUES: &str = "public published publish everyone everybody anyone all always live";
const PRIVATE_VALUES: &str = "draft drafts private secret hidden unlisted unpublished confidential internal protected restricted nopublish donotpublish membersonly friendsonly privat privado privé entwurf borrador brouillon 草稿 私密 非公開 下書き";
const GROUPS: &str =
    "friends family members subscribers followers patrons paid premium staff team nobody me wip";
/// Parts of the names of fields that may limit an audience.
const SUSPECT_NAMES: &str = "draft priva secret hidden passw passph passcode pwd crypt cipher protect restrict confiden visib audience access permission member subscriber paywall premium embargo exclusive login allowed readers viewers noindex ignore exclude unpub nopub publishto ispaid patreon subscriptionlevel sharewith sharedwith trustedfriend circle kennwort sichtbar contraseña motdepasse 密码";
const SUSPECT_WORDS: &str = "status state stage scope tier tiers role roles acl auth pin lock locked hide showto paid eleventycomputed";
/// Fields that hold the post's content or describe a part of its page.
const CONTENT: &str = "title linktitle subtitle description summary excerpt slug url aliases author authors keywords series cover image images header banner thumbnail resources menu menus editpost lang language locale replies cascade date lastmod";
/// Parts of the names of switches that only change a page's looks.
const COSMETIC: &str = "comment disqus toc tableofcontents math katex latex mermaid diagram chart feature pinned sticky sidebar author reading readtime related breadcrumb wordcount highlight hljs code linenumber anchor image cover photo gallery lightbox fancybox thumbnail hero header footer title summary meta date tags nav pagination social sharing showshare disableshare copyright license reward donate width cjk emoji rtl liquid fullcontent dghome button ruby fraction fontawesome linktomarkdown rssfulltext";

/// Why a post is not published by default.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Restriction {
    /// Whether the source says that it was not public. Otherwise it only might not have been.
    pub is_certain: bool,
    pub reason: String,
}

impl Restriction {
    pub(super) fn certain(reason: impl Into<String>) -> Self {
        Self {
            is_certain: true,
            reason: reason.into(),
        }
    }

    pub(super) fn possible(reason: impl Into<String>) -> Self {
        Self {
            is_certain: false,
            reason: reason.into(),
        }
    }

    /// A restriction by a field. Its text leaves out the value, which may be a password.
    fn by_field(name: &str, is_certain: bool) -> Self {
        match is_certain {
            true => Self::certain(format!("the field `{name:.60}` marks it as not public")),
            false => Self::possible(format!("the field `{name:.60}` may limit who can read it")),
        }
    }
}

pub(super) fn is_true(value: &str) -> bool {
    is_in(TRUE, &normalized(value))
}

pub(super) fn is_false(value: &str) -> bool {
    is_in(FALSE, &normalized(value))
}

/// Whether a tag or a value is a word such as "private".
pub(super) fn is_private_word(text: &str) -> bool {
    text.split('/')
        .any(|part| is_in(PRIVATE_VALUES, &normalized(part)))
}

/// Whether the name of a field or a template tag suggests a limited audience.
pub(super) fn is_suspect(name: &str) -> bool {
    let name = normalized(name);
    is_in(SUSPECT_WORDS, &name)
        || name.ends_with("only")
        || SUSPECT_NAMES.split(' ').any(|part| name.contains(part))
}

/// Judges one field by its name.
pub(super) fn of_field(name: &str, value: &str) -> Option<Restriction> {
    let key = normalized(name);
    let is_public = is_in(PUBLIC_VALUES, &normalized(value));
    let is_certain = if key == "password" {
        (value != "false").then_some(true)
    } else if is_in(HIDING, &key) {
        (!is_false(value)).then_some(true)
    } else if is_in(SHOWING, &key) {
        (!is_true(value) && !is_public && super::dates::parse(value).is_none())
            .then(|| is_false(value) || value == "never")
    } else if is_suspect(&key) {
        let grants = ["visib", "sichtbar", "access", "allowed", "stat"]
            .iter()
            .any(|part| key.contains(part));
        (!is_public && (grants || !is_false(value)))
            .then(|| is_private_word(value) || ["direct", "local"].contains(&value))
    } else {
        None
    };
    is_certain.map(|is_certain| Restriction::by_field(name, is_certain))
}

/// Judges the fields of a post in JSON, apart from the `known` ones.
pub(super) fn of_json(post: &Map<String, Value>, known: &str) -> Option<Restriction> {
    let judge = |(name, value): (&String, &Value)| match value {
        Value::Null => None,
        Value::String(text) if text.is_empty() => None,
        Value::String(text) => of_field(name, text),
        Value::Array(all) if all.is_empty() => None,
        // The extensions of JSON Feed.
        Value::Object(inner) if name.starts_with('_') => of_json(inner, ""),
        Value::Array(_) | Value::Object(_) => of_field(name, "*"),
        other => of_field(name, &other.to_string()),
    };
    post.iter()
        .filter(|(name, _)| !is_in(known, name))
        .filter_map(judge)
        .max()
}

/// Judges front matter, or the defaults for it.
pub(super) fn of_front_matter(fields: &Metadata) -> Option<Restriction> {
    fields
        .items()
        .iter()
        .flat_map(Metadata::entries)
        .filter_map(|(name, value)| {
            let key = normalized(name);
            let values = value.scalars();
            let doubt = |applies: bool| applies.then(|| Restriction::by_field(name, false));
            let is_cosmetic = COSMETIC.split(' ').any(|part| key.contains(part))
                || is_in("pin top", &key) && values.iter().all(|one| is_true(one) || is_false(one));
            match key.as_str() {
                _ if is_in(CONTENT, &key) => None,
                "tags" | "tag" | "categories" | "category" | "taxonomies" => doubt(
                    values
                        .iter()
                        .flat_map(|tags| {
                            tags.split(|c| {
                                c == ','
                                    || c == ' '
                                        && (tags.contains('#')
                                            || matches!(value, Metadata::Text(_)))
                            })
                        })
                        .any(is_private_word),
                ),
                // Together with a layout, `share` only controls a theme's buttons.
                "share" if fields.first("layout").is_some() => None,
                "published" | "publish" if values.is_empty() => doubt(true),
                "for" | "to" | "who" => doubt(
                    values
                        .iter()
                        .any(|one| !is_in(PUBLIC_VALUES, &normalized(one))),
                ),
                "permalink" | "share" | "sitemap" | "ready" | "live" | "enabled" | "active" => {
                    doubt(values.iter().any(|one| is_false(one)))
                }
                "build" => doubt(
                    !value
                        .all("render list")
                        .all(|one| is_true(one) || one == "always"),
                ),
                "outputs" => doubt(!values.iter().any(|one| one.eq_ignore_ascii_case("html"))),
                "robots" => doubt(
                    values
                        .iter()
                        .any(|one| one.to_lowercase().contains("noindex")),
                ),
                // A YAML merge key, or an alias for a key.
                "" => doubt(true),
                _ if is_in(HIDING, &key) || is_in(SHOWING, &key) => {
                    values.iter().filter_map(|one| of_field(name, one)).max()
                }
                _ if is_cosmetic && (!is_suspect(&key) || key == "pin") => None,
                _ if is_suspect(&key) => values.iter().filter_map(|one| of_field(name, one)).max(),
                _ if value.items().iter().any(|one| !one.entries().is_empty()) => {
                    of_front_matter(value)
                }
                _ => doubt(values.iter().any(|one| {
                    is_private_word(one)
                        || is_in(GROUPS, &normalized(one))
                        || one.contains("crypt") && key == "layout"
                        || one.parse::<f32>().is_err() && (is_true(one) || is_false(one))
                })),
            }
        })
        .max()
}
