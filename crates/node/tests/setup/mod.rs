//! Fixture: a data directory whose wallet is a test key, with no password or keystore.

use ourspace_node::{Home, home::put_account, reading::view::ItemView};
use ourspace_protocol::{
    account::Account,
    feed::model::ItemId,
    grant::{Grant, PUBLISH},
    time::Millis,
    verify::{KnownGrants, verify_grant},
};
use ourspace_store::{Search, StoreError};
use ourspace_testkit::signing::{DAY, NOW, TestKey, sign_grant};
use ourspace_wallet::device;
use tempfile::TempDir;

/// A small PNG that differs for each `seed`.
pub(crate) fn picture(seed: u8) -> Vec<u8> {
    let mut bytes = std::io::Cursor::new(Vec::new());
    let pixels = image::RgbImage::from_fn(64, 48, |x, y| image::Rgb([x as u8 * 4, y as u8, seed]));
    pixels
        .write_to(&mut bytes, image::ImageFormat::Png)
        .unwrap();
    bytes.into_inner()
}

/// A temporary data directory.
pub(crate) struct Setup {
    pub(crate) folder: TempDir,
    pub(crate) home: Home,
}

impl Setup {
    /// Creates a device whose grant runs from a month before [`NOW`] to 300 days after.
    pub(crate) fn new() -> Self {
        Self::of("compose")
    }

    /// One of the user's items.
    pub(crate) fn item(&self, id: ItemId) -> ItemView {
        let own = self.account();
        let item = self.home.store().read().unwrap().item(own, id).unwrap();
        ItemView::new(own, &item.unwrap())
    }

    /// The user's newest posts.
    pub(crate) fn timeline(&self) -> Vec<ItemView> {
        let own = self.account();
        let items = self.home.store().read().unwrap().timeline(own, None, 9);
        Vec::from_iter(items.unwrap().iter().map(|item| ItemView::new(own, item)))
    }

    /// All posts that contain the words, if there are only a few.
    pub(crate) fn search(&self, query: &str) -> Vec<ItemView> {
        let search = Search {
            query,
            account: None,
            from: None,
            limit: 9,
        };
        let found = self.home.store().read().unwrap().search(&search).unwrap();
        assert_eq!(found.next, None);
        Vec::from_iter(
            found
                .hits
                .iter()
                .map(|hit| ItemView::new(hit.account, &hit.item)),
        )
    }

    /// Like `new`, for the account of the named test key.
    pub(crate) fn of(name: &str) -> Self {
        let folder = TempDir::new().unwrap();
        let path = folder.path().join("home");
        let home = Home::open_or_make(&path).unwrap();
        std::fs::create_dir_all(path.join("keys")).unwrap();
        let wallet = TestKey::named(name);
        let device = device::create(&home.device_path()).unwrap();
        let signed = sign_grant(
            Grant {
                account: wallet.address(),
                device: device.address(),
                encryption_key_hash: [1; 32],
                successor_hash: [2; 32],
                scope: PUBLISH.to_owned(),
                issued_at: NOW - 30 * DAY,
                expires_at: NOW + 300 * DAY,
                epoch: 0,
            },
            &wallet,
        );
        let grant = verify_grant(&signed.to_bytes(), &mut KnownGrants::new()).unwrap();
        let made: Result<(), StoreError> = home.store().write(|writer| {
            writer.put_grant(&grant)?;
            put_account(writer, wallet.address())
        });
        made.unwrap();
        // As after `init`, the next command opens it again.
        drop(home);
        Self {
            folder,
            home: Home::open(&path).unwrap(),
        }
    }

    pub(crate) fn account(&self) -> Account {
        self.home.account().unwrap()
    }

    /// Root, record timestamp and outbox length, none of which a rejected change may alter.
    pub(crate) fn state(&self) -> (Option<String>, Option<Millis>, usize) {
        let account = self.account();
        let reader = self.home.store().read().unwrap();
        let root = reader.root(account).unwrap();
        let heads = reader.heads(account).unwrap();
        (
            root.map(|link| link.cid.to_string()),
            heads.newest().map(|head| head.record().timestamp),
            reader.outbox(1_000).unwrap().len(),
        )
    }
}
