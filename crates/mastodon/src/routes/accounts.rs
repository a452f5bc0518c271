//! Profiles and lists of accounts.

use ourspace_node::{
    foreign::plain_text::editable,
    people::friends::DefaultAudience,
    publishing::{attach::Attacher, compose::ProfileEdit},
};
use ourspace_protocol::{account::Account, feed::model::Link};

use super::Route;
use crate::{
    call::{Call, ok},
    entities::{AccountSource, CredentialAccount, FamiliarFollowers, Field, Suggestion},
    error::{Error, Result},
    paging::select,
    view::View,
};

pub(super) const ROUTES: &[Route] = &[
    (
        "GET v1/accounts/verify_credentials",
        "read:profile",
        credentials,
    ),
    (
        "PATCH v1/accounts/update_credentials",
        "write:accounts",
        update,
    ),
    ("GET v1/accounts/#", "read:accounts", |call| {
        call.show(|view| view.profile(call.account(&call.id)?))
    }),
    ("GET v1/accounts", "read:accounts", |call| {
        call.show_all(|view| {
            named(call)
                .into_iter()
                .map(|one| view.account(one))
                .collect()
        })
    }),
    ("GET v1/accounts/#/followers", "read:accounts", |call| {
        page(call, |view| view.followers(call.account(&call.id)?))
    }),
    ("GET v1/accounts/#/following", "read:accounts", |call| {
        page(call, |view| view.following(call.account(&call.id)?))
    }),
    (
        "GET v1/accounts/familiar_followers",
        "read:follows",
        familiar,
    ),
    ("GET v1|v2/suggestions", "read:accounts", suggestions),
];

/// The accounts in `id[]` that exist.
pub(super) fn named(call: &Call) -> Vec<Account> {
    call.params
        .all("id")
        .into_iter()
        .take(100)
        .filter_map(|id| call.account(id).ok())
        .collect()
}

/// A page of accounts. Their positions come from their addresses, so that a change to the list moves none.
pub(super) fn page(call: &Call, all: impl Fn(&View<'_>) -> Result<Vec<Account>>) -> Result {
    let position = |account: Account| {
        (
            account.0[13..]
                .iter()
                .fold(1, |sum, byte| sum << 8 | i64::from(*byte)),
            account,
        )
    };
    call.paged(call.render(|view| {
        select(
            all(view)?.into_iter().map(position).collect(),
            call.range(40)?,
            |_, account| view.account(account).map(Some),
        )
    })?)
}

fn credentials(call: &Call) -> Result {
    call.show(|view| {
        let profile = view.snapshot.profile(call.node.account())?;
        let fields = profile.links.value.into_iter().map(|one| Field {
            name: one.label,
            value: one.url,
            verified_at: None,
        });
        Ok(CredentialAccount {
            account: view.profile(call.node.account())?,
            source: AccountSource {
                privacy: default_visibility(call)?,
                sensitive: false,
                language: profile.language.value,
                follow_requests_count: 0,
                note: editable(&profile.bio.value).0,
                fields: fields.collect(),
            },
        })
    })
}

pub(super) fn default_visibility(call: &Call) -> Result<&'static str> {
    Ok(match call.snapshot()?.default_audience()? {
        DefaultAudience::Public => "public",
        DefaultAudience::Friends => "private",
    })
}

fn update(call: &Call) -> Result {
    let visibility = default_visibility(call)?;
    // Ignoring these would leave the user believing that their next posts are private.
    if call.params.flag("locked")
        || call
            .params
            .get("source.privacy")
            .is_some_and(|privacy| privacy != visibility)
    {
        return Err(Error::refused(
            "OurSpace has no locked accounts, and the default visibility is changed in its own settings",
        ));
    }
    if call.params.flag("hide_collections")
        || call.params.flag("source.sensitive")
        || call.params.get("discoverable").is_some() && !call.params.flag("discoverable")
    {
        return Err(Error::refused(
            "OurSpace cannot hide an account or its public follows, or mark all media as sensitive",
        ));
    }
    let (_, syntax) = editable(&call.snapshot()?.profile(call.node.account())?.bio.value);
    let mut attacher = Attacher::new(call.node.home(), call.node.now())?;
    let fields = call.params.objects("fields_attributes");
    let links = fields.iter().filter_map(|one| {
        Some(Link {
            label: (*one.get("name")?).to_owned(),
            url: (*one.get("value").filter(|url| !url.is_empty())?).to_owned(),
        })
    });
    let edit = ProfileEdit {
        display_name: call.params.text("display_name").map(str::to_owned),
        bio: call.params.text("note").map(str::to_owned),
        avatar: call
            .files
            .get("avatar")
            .map(|file| attacher.add_avatar(file).map(Some))
            .transpose()?,
        banner: call
            .files
            .get("header")
            .map(|file| attacher.add_banner(file).map(Some))
            .transpose()?,
        links: (!fields.is_empty()).then(|| links.collect()),
        language: call.params.text("source.language").map(str::to_owned),
        ..ProfileEdit::default()
    };
    call.node
        .edit_profile(ProfileEdit { syntax, ..edit }, Some(attacher.finish()))?;
    credentials(call)
}

fn familiar(call: &Call) -> Result {
    call.show_all(|view| {
        let followed = view.following(call.node.account())?;
        let of_account = |account| {
            let followers = view.followers(account)?.into_iter();
            let known = followers.filter(|one| followed.binary_search(one).is_ok());
            Ok(FamiliarFollowers {
                id: view.account(account)?.id,
                accounts: known
                    .take(10)
                    .map(|one| view.account(one))
                    .collect::<Result<_>>()?,
            })
        };
        named(call).into_iter().map(of_account).collect()
    })
}

fn suggestions(call: &Call) -> Result {
    let accounts: Vec<_> = call.render(|view| {
        view.snapshot
            .suggested_accounts(call.range(40)?.limit)?
            .iter()
            .map(|one| view.account(one.account))
            .collect()
    })?;
    if !call.path.contains("v2") {
        return ok(accounts);
    }
    ok(Vec::from_iter(accounts.into_iter().map(|account| {
        Suggestion {
            source: "past_interactions",
            sources: ["friends_of_friends"],
            account,
        }
    })))
}
