//! Pagination by `max_id`, `since_id` and `min_id`, with a `Link` header.

use axum::http::header::LINK;
use ourspace_node::api::IdRange;
use serde::Serialize;
use url::form_urlencoded;

use crate::{
    call::{Call, ok},
    error::{Error, Result},
};

/// Entries with their positions, highest first.
pub(crate) type Page<T> = Vec<(i64, T)>;

impl Call {
    /// The requested page. As in Mastodon, the largest is twice the usual size.
    pub(crate) fn range(&self, usual: usize) -> Result<IdRange> {
        let id = |name| {
            Ok::<_, Error>(
                self.number::<i128>(name)?
                    .map(|id| i64::try_from(id.max(0)).unwrap_or(i64::MAX)),
            )
        };
        Ok(IdRange {
            after: id("min_id")?.max(id("since_id")?).unwrap_or(0),
            before: id("max_id")?.unwrap_or(i64::MAX),
            is_ascending: id("min_id")?.is_some(),
            limit: self
                .number("limit")?
                .filter(|limit| *limit > 0)
                .unwrap_or(usual)
                .min(2 * usual),
        })
    }

    pub(crate) fn paged(&self, page: Page<impl Serialize>) -> Result {
        let link = |name, id: i64, rel| {
            let kept = form_urlencoded::parse(self.query.as_bytes()).filter(|(key, _)| {
                !matches!(&**key, "max_id" | "min_id" | "since_id" | "access_token")
            });
            let query = form_urlencoded::Serializer::new(String::new())
                .extend_pairs(kept)
                .append_pair(name, &id.to_string())
                .finish();
            format!("<{}{}?{query}>; rel=\"{rel}\"", self.base, self.path)
        };
        let links = page.last().zip(page.first()).map(|(last, first)| {
            [
                link("max_id", last.0, "next"),
                link("min_id", first.0, "prev"),
            ]
            .join(", ")
        });
        let mut response = ok(Vec::from_iter(page.into_iter().map(|(_, entry)| entry)))?;
        response
            .headers_mut()
            .extend(links.and_then(|links| Some((LINK, links.try_into().ok()?))));
        Ok(response)
    }
}

/// Renders the entries in a range. Those that render as `None` do not count.
pub(crate) fn select<T, U>(
    mut all: Page<T>,
    range: IdRange,
    render: impl Fn(i64, T) -> Result<Option<U>>,
) -> Result<Page<U>> {
    all.retain(|(id, _)| range.after < *id && *id < range.before);
    all.sort_by_key(|(id, _)| if range.is_ascending { *id } else { -id });
    let rendered = all
        .into_iter()
        .map(|(id, one)| Ok(render(id, one)?.map(|entry| (id, entry))));
    let mut page = rendered
        .filter_map(Result::transpose)
        .take(range.limit)
        .collect::<Result<Page<U>>>()?;
    page.sort_by_key(|(id, _)| -id);
    Ok(page)
}
