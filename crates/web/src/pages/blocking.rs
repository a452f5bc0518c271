//! Mounts plain functions as pages.

use std::{pin::Pin, sync::Arc};

use axum::{
    extract::{FromRequest, FromRequestParts, Request},
    handler::Handler,
    response::Response,
};

use super::{error::PageResult, request::PageRequest};
use crate::state::AppState;

/// A handler that runs a function where it may block on disk I/O, and renders its error as a page.
/// The function takes a `&PageRequest` and up to two extractors.
#[derive(Clone, Copy)]
pub(super) struct Blocking<F>(pub(super) F);

type App = Arc<AppState>;

macro_rules! handler {
    ($($marker:ident; $($part:ident: $Part:ident,)* => $last:ident: $Last:ident)?) => {
        impl<F $(, $marker, $($Part,)* $Last)?> Handler<(PageRequest, $($marker, $($Part,)* $Last)?), App> for Blocking<F>
        where
            F: Fn(&PageRequest $(, $($Part,)* $Last)?) -> PageResult + Copy + Send + Sync + 'static,
            $(
                $($Part: FromRequestParts<App> + Send + 'static,)*
                $Last: FromRequest<App, $marker> + Send + 'static,
            )?
        {
            type Future = Pin<Box<dyn Future<Output = Response> + Send>>;

            fn call(self, request: Request, app: App) -> Self::Future {
                let handler = move |request: PageRequest $(, $($part: $Part,)* $last: $Last)?| {
                    request.answer(move |request| (self.0)(request $(, $($part,)* $last)?))
                };
                Handler::call(handler, request, app)
            }
        }
    };
}

handler!();
handler!(Marker; => first: First);
handler!(Marker; first: First, => second: Second);

/// Like [`Blocking`], for an `async` function that also waits for the network. It takes an `Arc<PageRequest>` and
/// one or two extractors.
#[derive(Clone, Copy)]
pub(super) struct Offloaded<F>(pub(super) F);

macro_rules! offloaded_handler {
    ($($part:ident: $Part:ident)?) => {
        impl<F, Page, Marker, $($Part,)? Last> Handler<(PageRequest, Marker, $($Part,)? Last), App> for Offloaded<F>
        where
            F: Fn(Arc<PageRequest>, $($Part,)? Last) -> Page + Copy + Send + Sync + 'static,
            Page: Future<Output = PageResult> + Send + 'static,
            $($Part: FromRequestParts<App> + Send + 'static,)?
            Last: FromRequest<App, Marker> + Send + 'static,
        {
            type Future = Pin<Box<dyn Future<Output = Response> + Send>>;

            fn call(self, request: Request, app: App) -> Self::Future {
                let handler = move |request: PageRequest, $($part: $Part,)? last: Last| {
                    request.answer_offloaded(Box::new(move |request| Box::pin((self.0)(request, $($part,)? last))))
                };
                Handler::call(handler, request, app)
            }
        }
    };
}

offloaded_handler!();
offloaded_handler!(first: First);
