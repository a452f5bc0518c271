//! Finds the accounts that a home page links to.

use ourspace_protocol::{account::Account, link::Link, payment::PaymentRequest};
use ourspace_text::html::{Token, tokens};

/// The most tags that are read, and the most accounts that are returned.
const MAX_TAGS: usize = 20_000;
const MAX_ACCOUNTS: usize = 8;

/// The different accounts in a page's `rel="me"` links or, if it has none, in its plain `ethereum:`
/// links. Links that are marked as written by visitors (`ugc`, `nofollow`) are ignored.
#[must_use]
pub fn linked_accounts(page: &[u8]) -> Vec<Account> {
    let text = String::from_utf8_lossy(page);
    let mut own = Vec::new();
    let mut plain = Vec::new();
    let tags = tokens(&text).filter_map(|(token, _)| match token {
        Token::Start(tag) => Some(tag),
        _ => None,
    });
    for tag in tags.take(MAX_TAGS) {
        let Some(href) = tag
            .get("href")
            .filter(|_| tag.name == "a" || tag.name == "link")
        else {
            continue;
        };
        let rel = tag.get("rel").unwrap_or_default();
        let has = |word: &str| {
            rel.split_ascii_whitespace()
                .any(|one| one.eq_ignore_ascii_case(word))
        };
        let payee = href
            .parse::<PaymentRequest>()
            .ok()
            .map(|request| request.to);
        let (list, account) = match has("me") {
            _ if has("ugc") => continue,
            true => (&mut own, payee.or_else(|| identity(href))),
            false if has("nofollow") => continue,
            false => (&mut plain, payee),
        };
        let room = list.len() < MAX_ACCOUNTS;
        list.extend(account.filter(|account| room && !list.contains(account)));
    }
    if own.is_empty() { plain } else { own }
}

/// The account of an invite link or a DID.
fn identity(href: &str) -> Option<Account> {
    let invite = href.parse::<Link>().map(|link| link.account);
    invite.ok().or_else(|| href.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(page: &str) -> Vec<u8> {
        let [ada, bob] = [1, 2].map(|byte| Account([byte; 20]).to_string());
        let page = page.replace("ADA", &ada).replace("BOB", &bob);
        let accounts = linked_accounts(page.as_bytes());
        accounts.iter().map(|account| account.0[0]).collect()
    }

    #[test]
    fn the_owners_link_is_found() {
        for page in [
            "\u{feff}<A HREF='Ethereum:ADA@1'>Donate</A>\r\n<a href=ethereum:ADA>",
            "<a href=ethereum:BOB></a><link rel=\"me ourspace\" href=\"ourspace:ADA\">",
            "<a rel='nofollow ME' href=did:pkh:eip155:1:ADA>",
            "<a href='ethereum:BOB/transfer?address=ADA&amp;uint256=1'>",
            "<a rel='ugc me' href=ethereum:BOB><a rel=nofollow href=ethereum:BOB><a href=ethereum:ADA>",
        ] {
            assert_eq!(found(page), [1], "{page}");
        }
        assert_eq!(found("<a href=ethereum:ADA><a href=ethereum:BOB>"), [1, 2]);
    }

    #[test]
    fn mentions_and_code_are_not_links() {
        let page = "ethereum:ADA <!-- <a href=ethereum:ADA> --><a href=ourspace:ADA>\
                    <script>'<a href=ethereum:ADA>'</script><img href=ethereum:ADA>";
        assert!(found(page).is_empty());
    }
}
