//! Resolution of relative URLs.

use url::Url;

/// The origin of a site whose address is unknown. Its links become relative.
pub(super) const UNKNOWN_SITE: &str = "https://site.invalid";

/// Stands in for the unknown host of a base that is an absolute path.
const NO_HOST: &str = "http://relative.invalid";

/// Resolves `relative` against `base` as browsers do. Without a usable base it is unchanged.
pub(super) fn join(base: Option<&str>, relative: &str) -> String {
    let resolve = |base: &str| Some(String::from(Url::parse(base).ok()?.join(relative).ok()?));
    let joined = match base {
        Some(path) if path.starts_with('/') && !path.starts_with("//") => {
            let url = resolve(&format!("{NO_HOST}{path}")).filter(|_| !relative.starts_with("//"));
            url.map(|url| url.strip_prefix(NO_HOST).unwrap_or(&url).to_owned())
        }
        base => base.and_then(resolve),
    };
    joined.unwrap_or_else(|| relative.to_owned())
}

pub(super) fn is_web(text: &str) -> bool {
    text.starts_with("http://") || text.starts_with("https://")
}
