//! A mirror operator's administration of guests, reports and files.

use ourspace_protocol::{account::Account, feed::clean};

use super::{Node, Wake};
use crate::{
    hosting::{HostCall, HostError, HttpsCheck, guests, handles, takedown},
    sync::mirror::Purge,
};

type Result<T> = std::result::Result<T, HostError>;

const REASON_BYTES: usize = 4_000;

/// The handle from [`Node::operator`]. Methods fail with a [`HostError`].
#[derive(Clone, Copy, Debug)]
pub struct Operator<'n>(&'n Node);

impl Node {
    /// Administers a mirror.
    #[doc(hidden)]
    pub fn operator(&self) -> Result<Operator<'_>> {
        self.require_mirror(true).map(|()| Operator(self))
    }
}

impl Operator<'_> {
    /// The account with a handle.
    pub fn user(self, handle: &str) -> Result<Account> {
        Ok(handles::owner(&self.0.home().store().read()?, handle)?
            .ok_or(HostError::Unknown)?
            .0)
    }

    /// Sets how many guests each user may invite. Existing guests beyond that number stay.
    pub fn set_allowance(self, guests: u8) -> Result<()> {
        self.0
            .home()
            .write(|writer| Ok(writer.put_setting(guests::ALLOWANCE, &guests)?))
    }

    /// Deletes and blocks the file at a URL in all its sizes, or the files of the post there.
    pub fn remove_file(self, url: &str) -> Result<()> {
        let files = takedown::files_at(&self.0.home().store().read()?, &self.0.complete_url(url)?)?;
        files.first().ok_or(HostError::NoFile)?;
        self.0.writable(|node| {
            files
                .into_iter()
                .try_for_each(|cid| node.block(Purge::Cid(cid)))
                .map_err(|error| HostError::Other(error.to_string()))
        })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(())
    }

    /// Stores a visitor's report. Returns false if too many are open.
    pub fn add_report(self, page: &str, reason: &str) -> Result<bool> {
        let reason = clean::line(reason, REASON_BYTES).unwrap_or_default();
        self.0
            .home()
            .write(|writer| Ok(writer.private().add_report(page, &reason, self.0.now())?))
    }

    /// Deletes one report, or all.
    pub fn dismiss(self, report: Option<u32>) -> Result<()> {
        self.0
            .home()
            .write(|writer| Ok(writer.private().delete_reports(report)?))
    }

    /// Checks the name, the port and the certificate.
    pub fn check_https(self) -> Result<HttpsCheck> {
        self.0.host_call(HostCall::CheckHttps)
    }
}
