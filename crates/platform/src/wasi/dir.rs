//! Open directories. Only the export of folders needs them, which the browser app does not offer.

use std::{ffi::OsString, fs::File, io, iter::Empty, path::Path};

pub use crate::types::{Found, Stat};

pub type Lock = File;

#[derive(Debug)]
pub struct Dir(std::convert::Infallible);

impl Dir {
    pub fn open(_path: &Path) -> io::Result<Self> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub fn reopen(&self) -> io::Result<Self> {
        match self.0 {}
    }

    pub fn child(&self, _: &str) -> io::Result<Self> {
        match self.0 {}
    }

    pub fn lock(&self) -> io::Result<Option<Lock>> {
        match self.0 {}
    }

    pub fn find(&self, _: &str) -> io::Result<Found> {
        match self.0 {}
    }

    pub fn stat(&self, _: &str) -> Option<Stat> {
        match self.0 {}
    }

    pub fn names(&self) -> io::Result<Empty<io::Result<OsString>>> {
        match self.0 {}
    }

    pub fn create_dir(&self, _: &str) -> io::Result<()> {
        match self.0 {}
    }

    pub fn create_new(&self, _: &str) -> io::Result<File> {
        match self.0 {}
    }

    pub fn append(&self, _: &str) -> io::Result<File> {
        match self.0 {}
    }

    pub fn rename(&self, _: &str, _: &Self, _: &str) -> io::Result<()> {
        match self.0 {}
    }

    pub fn remove_file(&self, _: &str) -> io::Result<()> {
        match self.0 {}
    }

    pub fn remove_dir(&self, _: &str) -> io::Result<()> {
        match self.0 {}
    }

    pub fn sync(&self) -> io::Result<()> {
        match self.0 {}
    }
}
