//! The list of a node's services.

mod messages;
mod monitor;

use std::sync::Arc;

use axum::Router;
use ourspace_node::{api::Node, background::BackgroundCheck, sync::gittorrent::Outputs};
use ourspace_protocol::seams::Mailer as _;
use ourspace_services::delivery::{Loops, check};
use ourspace_web::Site;
use tokio_util::sync::CancellationToken;

use self::messages::Messages;
use crate::{
    control::{self, Control},
    error::Result,
    http::{WebServer, mastodon::MastodonServer, phone::PhoneServer, public_server::PublicServer},
    https,
    internet::presence,
    known_peers, mirror_server,
    options::Options,
    supervisor::{
        Service,
        Stage::{Delivery, Network, Producers},
    },
    tor::TorService,
    wiring::Parts,
};

/// Every service except [`mastodon`] and the two of [`http`], which also run without a writable data directory.
pub(crate) fn all(
    node: &Arc<Node>,
    control: &Control,
    site: &Arc<Site>,
    loops: Loops,
    options: &Options,
) -> Result<Vec<Service>> {
    let parts = &control.parts;
    let socket = (
        control.clone(),
        Arc::new(control::listen(parts.home.path())?),
    );
    let messages = Messages::new(Arc::clone(node), control, options);
    let tor = TorService {
        switch: parts.uplink.tor.clone(),
        site: Arc::clone(site),
        node: parts.node.clone(),
        inputs: parts.inputs.clone(),
    };
    let mut all = loops.into_services();
    if options.sync_only {
        all.push(Service::new("peers", Delivery, parts, peers));
        return Ok(all);
    }
    all.extend([
        Service::new("tor", Network, &tor, TorService::run),
        Service::new("control", Network, &socket, |(control, listener), stop| {
            control::serve(control, listener, stop)
        }),
        Service::new(
            "public",
            Producers,
            &control.public_server,
            PublicServer::run,
        ),
        Service::new("monitor", Delivery, control, monitor::run),
        Service::new("discovery", Delivery, parts, discovery),
        Service::new("mainline", Delivery, parts, mainline),
        Service::new("peers", Delivery, parts, peers),
        Service::new("gittorrent", Delivery, parts, gittorrent),
        check("account", node, BackgroundCheck::Account),
        check("alerts", node, BackgroundCheck::Alerts),
    ]);
    let state = (Arc::clone(node), Arc::clone(parts));
    all.push(Service::new(
        "hosting",
        Producers,
        &state,
        |(node, parts), stop| mirror_server::serve(node, parts, stop),
    ));
    if parts.home.is_mirror_only()? {
        if let Some(https) = &parts.https {
            let server = Arc::new(https::Server::new(
                https,
                node,
                site,
                parts.websockets.clone(),
                parts.node.own(),
                parts.uplink.tor.egress.clone(),
            ));
            let state = (Arc::clone(https), parts.uplink.tor.egress.clone());
            all.extend([
                Service::new("https", Network, &server, https::Server::run),
                Service::new(
                    "certificate",
                    Producers,
                    &state,
                    |(https, egress), stop| async move {
                        stop.run_until_cancelled(https.keep_certificate(&egress))
                            .await
                            .unwrap_or(Ok(()))
                    },
                ),
            ]);
        }
        return Ok(all);
    }
    all.extend([
        Service::new("contacts", Delivery, parts, contacts),
        Service::new("messages", Producers, &messages, Messages::run),
        Service::new("phone", Producers, &control.phone, PhoneServer::run),
        check("payments", node, BackgroundCheck::Payments),
        check("names", node, BackgroundCheck::Names),
        check("friends", node, BackgroundCheck::Friends),
        check("export", node, BackgroundCheck::Export),
        check("backups", node, BackgroundCheck::Backups),
        check("hosts", node, BackgroundCheck::Hosts),
        check("connections", node, BackgroundCheck::Connections),
        check("drafts", node, BackgroundCheck::Drafts),
        check("website", node, BackgroundCheck::Website),
    ]);
    Ok(all)
}

/// The server of the app or of the feed.
pub(crate) fn http(name: &'static str, server: &WebServer, router: Router) -> Service {
    Service::new(name, Producers, server, move |server, stop| {
        server.serve(router.clone(), stop)
    })
}

pub(crate) fn mastodon(server: &MastodonServer) -> Service {
    Service::new("mastodon", Producers, server, MastodonServer::run)
}

async fn discovery(parts: Arc<Parts>, stop: CancellationToken) -> Result<()> {
    parts
        .uplink
        .clone()
        .discover(Arc::clone(&parts.home), stop)
        .await;
    Ok(())
}

async fn mainline(parts: Arc<Parts>, stop: CancellationToken) -> Result<()> {
    stop.run_until_cancelled(parts.uplink.mainline.keep_announcing(&parts.home))
        .await;
    Ok(())
}

async fn peers(parts: Arc<Parts>, stop: CancellationToken) -> Result<()> {
    stop.run_until_cancelled(known_peers::run(&parts))
        .await
        .unwrap_or(Ok(()))
}

async fn contacts(parts: Arc<Parts>, stop: CancellationToken) -> Result<()> {
    stop.run_until_cancelled(Box::pin(parts.uplink.people.contacts.run()))
        .await;
    Ok(())
}

async fn gittorrent(parts: Arc<Parts>, stop: CancellationToken) -> Result<()> {
    if let Some(switch) = &parts.uplink.gittorrent {
        let outputs = Outputs {
            inputs: parts.inputs.clone(),
            events: parts.events.clone(),
            push: Arc::clone(&parts.adapters.push),
            transfers: Arc::clone(&parts.transfers),
        };
        let run = switch.service.run(outputs, presence(parts.node.clone()));
        stop.run_until_cancelled(Box::pin(run)).await;
    }
    Ok(())
}
