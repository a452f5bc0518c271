//! The history of a git clone, for `git-remote-gittorrent`.
//!
//! Git gets only packs that have been validated and compared with the signed record.

use std::{
    fs::File,
    path::{Path, PathBuf},
    sync::Arc,
};

use ourspace_protocol::{
    account::Account,
    gittorrent::{manifest::VerifiedManifest, object::Id},
};

use super::{
    client::{Client, Offer},
    download::download,
    error::{Result, blocking},
    history::{History, create_folder, remove_folder},
    import::Rebuilt,
    log::PackFile,
};

/// An account's history inside a git directory. Only one process has it open.
#[derive(Debug)]
pub struct ClonedHistory {
    folder: PathBuf,
    quarantine: PathBuf,
    history: Option<Arc<History>>,
    /// The manifest of the previous fetch, if the history still continues it.
    previous: Option<VerifiedManifest>,
    restarted: bool,
    _lock: File,
}

impl ClonedHistory {
    /// The folder for a git directory's downloads.
    #[must_use]
    pub fn quarantine(git_dir: &Path) -> PathBuf {
        git_dir.join("gittorrent/quarantine")
    }

    /// Whether anything has been fetched into a git directory.
    #[must_use]
    pub fn exists(git_dir: &Path) -> bool {
        Self::quarantine(git_dir).exists()
    }

    /// Opens it, after any other fetch in this repository has ended.
    ///
    /// # Errors
    /// Those of the disk.
    pub fn open(git_dir: &Path, account: Account) -> Result<Self> {
        let root = git_dir.join("gittorrent");
        let quarantine = Self::quarantine(git_dir);
        create_folder(&root)?;
        let lock = ourspace_platform::lock::directory(&root)?;
        remove_folder(&quarantine)?;
        create_folder(&quarantine)?;
        let folder = root.join(account.to_string());
        let history = History::open(&folder, account).map(Arc::new);
        Ok(Self {
            folder,
            quarantine,
            previous: history.as_ref().map(|it| it.manifest.clone()),
            history,
            restarted: false,
            _lock: lock,
        })
    }

    /// The commit that [`update`](Self::update) would end at. A clone never goes back in time.
    #[must_use]
    pub fn head_after(&self, offered: &VerifiedManifest) -> Id {
        let kept = self.history.as_ref().map(|it| &it.manifest);
        let newer = kept.filter(|kept| kept.version() >= offered.version());
        newer.unwrap_or(offered).get().head
    }

    /// The last commit of the previous fetch, unless the history has restarted since.
    #[must_use]
    pub fn previous_head(&self) -> Option<Id> {
        self.previous.as_ref().map(|it| it.get().head)
    }

    /// Whether the account has replaced the history of the previous fetch.
    #[must_use]
    pub fn was_restarted(&self) -> bool {
        self.restarted
    }

    /// Downloads and verifies an offered history, if it is newer than the kept one.
    ///
    /// # Errors
    /// [`GitTorrentError`](super::GitTorrentError); the kept history then stays as it was.
    pub async fn update(&mut self, client: &Client, offer: &Offer) -> Result<()> {
        if self.history.as_ref().map(|it| it.manifest.version()) >= Some(offer.manifest.version()) {
            return Ok(());
        }
        let draft = download(client, offer, self.history.clone(), &self.quarantine).await?;
        let folder = self.folder.clone();
        let quarantine = self.quarantine.clone();
        let is_extension = draft.is_extension();
        let saved = blocking(move || {
            Rebuilt::of(&draft, &quarantine)?;
            draft.save(&folder, None)
        });
        self.history = Some(Arc::new(saved.await?));
        self.restarted = !is_extension && self.previous.take().is_some();
        Ok(())
    }

    /// The whole history as a pack, or a thin pack of what follows
    /// [`previous_head`](Self::previous_head).
    ///
    /// # Errors
    /// Those of the disk.
    pub fn pack(&self, thin: bool) -> Result<Option<PackFile>> {
        let size = |it: &VerifiedManifest| (it.get().bytes(), it.get().total(|it| it.objects));
        let (start, before) = (self.previous.as_ref().filter(|_| thin)).map_or((0, 0), size);
        let pack = |history: &Arc<History>| {
            let (end, objects) = size(&history.manifest);
            Ok(PackFile::new(
                &history.log,
                start..end,
                objects.saturating_sub(before),
            )?)
        };
        self.history.as_ref().map(pack).transpose()
    }
}
