//! A profile's handles for other payment services: shown as links, and edited in Settings.

use std::collections::BTreeMap;

use axum::Form;
use ourspace_node::{payments::warning::Warning, publishing::compose::ProfileEdit};
use ourspace_protocol::{
    feed::model::{Payment, Profile},
    payment::handle::{SERVICES, Service},
};

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, go},
};

/// A payment entry of a profile. Without a link it is shown as text.
pub(super) struct Handle {
    pub(super) label: String,
    pub(super) address: String,
    pub(super) link: Option<String>,
}

/// The entries to show. A moved account has none, because a thief may have changed them.
pub(super) fn of(profile: &Profile, warnings: &[Warning]) -> Vec<Handle> {
    if warnings
        .iter()
        .any(|one| matches!(one, Warning::Successor { .. }))
    {
        return Vec::new();
    }
    let handles = profile.payments.value.iter().map(|payment| {
        let service = Service::of(&payment.kind);
        Handle {
            label: service
                .map_or(payment.kind.as_str(), |service| service.label)
                .to_owned(),
            address: payment.address.clone(),
            link: service.and_then(|service| service.link(&payment.address)),
        }
    });
    handles.collect()
}

/// Each service with the profile's first handle for it.
pub(super) fn fields(profile: &Profile) -> Vec<(&'static Service, &str)> {
    let handle = |service| {
        let mut all = profile.payments.value.iter();
        let found = all.find(|payment| Service::of(&payment.kind) == Some(service));
        found.map_or("", |payment| payment.address.as_str())
    };
    SERVICES
        .iter()
        .map(|service| (service, handle(service)))
        .collect()
}

/// Saves the fields that have changed. Other entries stay.
pub(super) fn save(
    request: &PageRequest,
    Form(sent): Form<BTreeMap<String, String>>,
) -> PageResult {
    let profile = request.snapshot()?.profile(request.own())?;
    let mut payments = profile.payments.value.clone();
    for (service, old) in fields(&profile) {
        let Some(text) = sent
            .get(service.kind)
            .map(|text| text.trim())
            .filter(|text| *text != old)
        else {
            continue;
        };
        payments.retain(|payment| Service::of(&payment.kind) != Some(service));
        if !text.is_empty() {
            let wrong = || PageError::refused(request.words.x("handle-wrong", service.label));
            payments.push(Payment {
                kind: service.kind.to_owned(),
                address: service.handle(text).ok_or_else(wrong)?.to_owned(),
            });
        }
    }
    let edit = ProfileEdit {
        payments: Some(payments),
        ..ProfileEdit::default()
    };
    request.node().edit_profile(edit, None)?;
    Ok(go("/settings"))
}
