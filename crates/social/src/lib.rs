//! Adapter for Bluesky, Mastodon and Nostr, over any HTTP client. It keeps no state of its own.
//! Internal to the workspace.

mod bluesky;
mod client;
mod mastodon;
mod nostr;
mod text;

use std::sync::Arc;

use ourspace_protocol::{
    foreign::{Network, PostRef},
    seams::{
        api_client::ApiClient,
        social::{Call, Change, History, Login, NewPost, Outcome, Page, Query, SignIn, Social},
    },
};

pub use crate::client::Config;
use crate::client::{Client, NoHistory};

/// Creates the adapter.
#[must_use]
pub fn adapter(http: Arc<dyn ApiClient>, config: Config) -> Arc<dyn Social> {
    Arc::new(Adapter {
        http,
        config,
        history: &NoHistory,
        is_quiet: true,
    })
}

struct Adapter<'h> {
    http: Arc<dyn ApiClient>,
    config: Config,
    history: &'h dyn History,
    is_quiet: bool,
}

/// Calls the function of this name in the network's module.
macro_rules! dispatch {
    ($adapter:ident, $call:ident, $function:ident, $argument:ident) => {
        Box::pin(async move {
            let network = $call.network;
            let client = &mut Client::new(&*$adapter.http, &$adapter.config, $call);
            client.history = $adapter.history;
            client.is_quiet = $adapter.is_quiet;
            match network {
                Network::Bluesky => bluesky::$function(client, $argument).await,
                Network::Mastodon => mastodon::$function(client, $argument).await,
                Network::Nostr => nostr::$function(client, $argument).await,
            }
        })
    };
}

impl Social for Adapter<'_> {
    fn scoped<'a>(&self, history: &'a dyn History, is_quiet: bool) -> Option<Box<dyn Social + 'a>> {
        Some(Box::new(Adapter {
            http: Arc::clone(&self.http),
            config: self.config.clone(),
            history,
            is_quiet,
        }))
    }

    fn sign_in<'a>(&'a self, call: Call<'a>, login: &'a Login) -> Outcome<'a, SignIn> {
        dispatch!(self, call, sign_in, login)
    }

    fn read<'a>(&'a self, call: Call<'a>, query: Query<'a>) -> Outcome<'a, Page> {
        dispatch!(self, call, read, query)
    }

    fn publish<'a>(&'a self, call: Call<'a>, post: &'a NewPost) -> Outcome<'a, PostRef> {
        dispatch!(self, call, publish, post)
    }

    fn change<'a>(&'a self, call: Call<'a>, change: Change<'a>) -> Outcome<'a, ()> {
        dispatch!(self, call, change, change)
    }

    fn locate<'a>(&'a self, call: Call<'a>, url: &'a str) -> Outcome<'a, (String, bool)> {
        Box::pin(async move {
            let client = Client::new(&*self.http, &self.config, call);
            let url = match url
                .strip_prefix("at://")
                .and_then(|rest| rest.split_once('/'))
            {
                Some((did, cid)) => bluesky::blob_url(&client, did, cid).await?,
                None => url.to_owned(),
            };
            let is_trusted = client.trusts(&url);
            Ok((url, is_trusted))
        })
    }
}
