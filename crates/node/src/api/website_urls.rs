//! Resolves the plain URLs of websites on mirrors, which lack the fragment that "Copy link" adds.

use ourspace_protocol::{
    account::Account,
    feed::{model::Target, state::FeedState as _},
};
use percent_encoding::percent_decode_str;

use super::Node;
use crate::{
    blog::website::{FEED, OnMirror, Website, hosted::Hosted},
    hosting::handles,
    reading::read::ReadError,
    sync::webfeeds,
};

/// The website's URL, its handle and the rest of the path.
fn split(url: &str) -> Option<(String, &str, &str)> {
    let (origin, rest) = url.trim().split(['#', '?']).next()?.split_once("/@")?;
    let (handle, path) = rest.split_once('/').unwrap_or((rest, ""));
    Some((format!("{origin}/@{handle}/"), handle, path))
        .filter(|(website, ..)| handles::is_website(website))
}

/// The website on a mirror that a URL is the home page or the Follow page of. Without a scheme, it is `https`.
pub(super) fn home_page(url: &str) -> Option<String> {
    let url = match url.contains("://") {
        true => url.to_owned(),
        false => format!("https://{}", url.trim()),
    };
    let (website, _, path) = split(&url).filter(|_| !url.contains("#ourspace:"))?;
    ["", "follow/"].contains(&path).then_some(website)
}

impl Node {
    /// Asks a mirror whose website this is.
    pub(super) fn account_at(&self, url: &str) -> Option<Account> {
        let website = home_page(url)?;
        let online = self.online().ok()?;
        let base = format!("{website}{FEED}");
        online
            .wait(webfeeds::account_at(
                &*online.services.web,
                &base,
                online.services.local,
                online.now,
            ))
            .ok()?
    }

    /// Adds the `ourspace:` link to the URL of a stored article, and leaves any other text as it is. A profile can
    /// claim any website, so this is not for payments.
    pub fn complete_url(&self, text: &str) -> Result<String, ReadError> {
        let Some((url, handle, path)) = split(text).filter(|_| !text.contains("#ourspace:")) else {
            return Ok(text.to_owned());
        };
        let reader = self.home().store().read()?;
        let mut owners = Vec::new();
        if self.home().is_mirror_only()? {
            owners.extend(handles::owner(&reader, handle)?.map(|(account, _)| account));
        } else {
            for account in reader
                .follows()?
                .iter()
                .map(|one| one.account)
                .chain([self.account()])
            {
                owners.extend(
                    (Hosted::of(&reader.feed(account)?.profile()?).url.as_ref() == Some(&url))
                        .then_some(account),
                );
            }
        }
        let [account] = owners[..] else {
            return Ok(text.to_owned());
        };
        let page = format!("{url}{path}");
        let site = Website::load_hosted(
            &reader,
            account,
            OnMirror {
                url,
                downloads: Vec::new(),
                app: None,
            },
        )?;
        let id = site.article_at(&format!(
            "{}/",
            percent_decode_str(path.trim_end_matches('/')).decode_utf8_lossy()
        ));
        Ok(id.map_or_else(
            || text.to_owned(),
            |id| format!("{page}#{}", Target::Item(account, id)),
        ))
    }
}
