//! Replies to, and likes of, the posts of a web feed.

use ourspace_node::publishing::compose::{self, Draft, Relation};
use ourspace_protocol::feed::model::Target;
use ourspace_testkit::signing::NOW;

use crate::{
    hosts::{Answer, Hosts, rss},
    setup::Setup,
    webfeeds::{URL, follow, poll, timeline},
};

#[test]
fn a_reply_or_a_like_names_the_page_and_not_the_feed() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    let account = follow(&setup, URL);
    let posts = "<item><guid>a</guid><link>https://example.org/page</link><description>linked</description></item><item><guid isPermaLink='false'>b</guid><description>bare</description></item>";
    hosts.say(
        URL,
        Answer {
            status: 200,
            body: rss(posts).into_bytes(),
            ..Answer::default()
        },
    );
    poll(&setup, &hosts, NOW);
    for hit in timeline(&setup).hits {
        let target = Target::Item(account, hit.item.id);
        for (relation, text) in [
            (Relation::Reply(target.clone()), "Yes"),
            (Relation::Like(target, None), ""),
        ] {
            let posted = compose::post(
                &setup.home,
                NOW,
                Draft {
                    relation,
                    text: text.to_owned(),
                    ..Draft::default()
                },
                None,
            );
            let item = |posted: compose::Posted| {
                setup
                    .home
                    .store()
                    .read()
                    .unwrap()
                    .item(setup.account(), posted.id)
                    .unwrap()
                    .unwrap()
            };
            let page = (hit.item.text == "linked")
                .then(|| Target::Url("https://example.org/page".to_owned()));
            assert_eq!(
                posted.ok().map(|posted| item(posted).about.unwrap().target),
                page
            );
        }
    }
}
