//! Finds people through mirrors: by name, by handle, and by the URL of their website.

use std::time::Duration;

use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    account::Account,
    feed::clean,
    host::{
        Blob,
        call::{AnonymousCall, ListedUser, Reply, SignedCall},
    },
    limits,
    link::Link,
    verify::{Context, KnownGrants, verify},
};

use super::{FollowTarget, NameQuery, website_urls};
use crate::handle::offload::offload;
use crate::{
    blog::website::FEED,
    handle::Directory,
    hosting::{
        HostCall, HostError,
        client::{self, Host},
        handles,
        server::user::MAX_USERS,
    },
    publishing::site::RECORD,
};

type Result<T> = std::result::Result<T, HostError>;

const CALL_TIMEOUT: Duration = Duration::from_secs(8);

/// Methods fail with a [`HostError`].
impl Directory<'_> {
    fn mirrors(self) -> Result<Vec<Host>> {
        let mut all = client::hosts(&self.0.home().store().read()?)?;
        all.retain(|host| host.is_usable() && !host.is_gone);
        Ok(all)
    }

    /// Whether the user has a mirror with a directory.
    pub fn exists(self) -> Result<bool> {
        Ok(!self.mirrors()?.is_empty())
    }

    /// Asks each mirror that responds. It fails only if none does.
    async fn ask(self, call: AnonymousCall) -> Result<Vec<ListedUser>> {
        let hosts = self.mirrors()?;
        let mut all: Vec<ListedUser> = Vec::new();
        let mut result = hosts
            .first()
            .map_or(Ok(()), |_| Err(HostError::Unreachable));
        for host in hosts {
            match self
                .0
                .call_mirror(&host.address(), &call, CALL_TIMEOUT)
                .await
            {
                Ok(Reply::Users(users)) => {
                    all.extend(users.into_iter().take(MAX_USERS));
                    result = Ok(());
                }
                Err(error) => result = result.or(Err(error)),
                Ok(_) => {}
            }
        }
        let reader = self.0.home().store().read()?;
        let mut users: Vec<ListedUser> = Vec::new();
        for one in all {
            if users.iter().all(|other| other.account != one.account)
                && !reader.denies_account(one.account)?
            {
                users.push(ListedUser {
                    account: one.account,
                    display_name: clean::line(&one.display_name, limits::LINE_BYTES)
                        .unwrap_or_default(),
                    handle: one.handle.and_then(|handle| handles::parse(&handle).ok()),
                });
            }
        }
        result.map(|()| users)
    }

    /// The other users of the user's mirrors who have asked to be listed, and whose name or handle has the query.
    /// The mirrors do not learn the query.
    pub async fn search(self, query: &str) -> Result<Vec<ListedUser>> {
        offload!(self.0, [query], |node| node.directory().search(&query));
        let query = query.trim().trim_start_matches('@');
        let name = NameQuery::new(query);
        let mut all = self.ask(AnonymousCall::Directory {}).await?;
        all.retain(|one| {
            let mut names = one.handle.iter().chain([&one.display_name]);
            one.account != self.0.account()
                && (query.is_empty() || names.any(|one| name.is_in(one)))
        });
        Ok(all)
    }

    /// Whether a text is `@handle`, as opposed to an address or a handle on another network.
    fn is_handle(text: &str) -> bool {
        text.trim().starts_with('@') && handles::parse(text).is_ok()
    }

    /// The account of `@handle` on one of the user's mirrors, or in the browser app that of the URL of a
    /// website on any mirror. `None` for any other text. Only the mirror says whose handle it is, so this is not for payments.
    pub async fn locate(self, text: &str) -> Result<Option<FollowTarget>> {
        offload!(self.0, [text], |node| node.directory().locate(&text));
        if Self::is_handle(text) && self.exists()? {
            let handle = handles::parse(text)?;
            let users = self.ask(AnonymousCall::Handle(handle.clone())).await?;
            return match users[..] {
                [ListedUser { account, .. }] => Ok(Some(FollowTarget::Account(account))),
                [] => Err(HostError::NoHandle(handle)),
                _ => Err(HostError::AmbiguousHandle(handle)),
            };
        }
        // Elsewhere, following a URL reads the website itself, whatever serves it.
        let Some(website) = website_urls::home_page(text).filter(|_| IN_BROWSER) else {
            return Ok(None);
        };
        let account = self.account_at(&website).await?;
        let link = Link::new(account, [""; 0]).on_page(&format!("{website}follow/"));
        Ok(Some(FollowTarget::Invite(link)))
    }

    async fn account_at(self, website: &str) -> Result<Account> {
        let no_website = || HostError::NoWebsite(website.to_owned());
        let url = format!("{website}{FEED}{RECORD}");
        let Blob(record) = self
            .0
            .host_request(HostCall::Fetch(url))
            .await
            .map_err(|_| no_website())?;
        let context = Context {
            now: self.0.now(),
            highest_epoch: 0,
        };
        let record = verify(&record, context, &mut KnownGrants::new()).map_err(|_| no_website())?;
        Ok(record.record().account)
    }

    /// Sets whether a mirror lists the user on its front page, and finds them by name.
    pub async fn set_listed(self, mirror: Option<&str>, is_listed: bool) -> Result<()> {
        offload!(self.0, [mirror], |node| node
            .directory()
            .set_listed(mirror.as_deref(), is_listed));
        let host = self.0.hosts().one(mirror)?;
        host.check_version()?;
        let call = SignedCall::List(is_listed);
        self.0
            .call_as_user(&host.address(), &call, CALL_TIMEOUT)
            .await?;
        self.0.hosts().update(&host.peer, |mut host| {
            host.response.listed = is_listed;
            host
        })
    }
}
