//! Warnings about a file that was attached all the same.

use std::fmt;

/// Why readers may not see a file as its author does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MediaWarning {
    /// Some browsers do not play this codec.
    Codec(&'static str),
    /// A very long image had to be made too narrow to read.
    Narrow,
    /// An HDR image was converted without tone mapping.
    Hdr,
}

impl MediaWarning {
    fn all() -> impl Iterator<Item = Self> {
        [Self::Narrow, Self::Hdr]
            .into_iter()
            .chain(ourspace_media::codec_names().map(Self::Codec))
    }

    /// A number that stands for it in a link. It is valid within one version of the program.
    #[must_use]
    pub fn number(self) -> usize {
        Self::all().position(|one| one == self).unwrap_or(0)
    }

    /// The inverse of [`number`](Self::number).
    #[must_use]
    pub fn from_number(number: usize) -> Option<Self> {
        Self::all().nth(number)
    }
}

impl fmt::Display for MediaWarning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Codec(name) => write!(
                f,
                "it uses {name}, which some browsers cannot play; export it as MP4 with H.264 \
                 video and AAC audio"
            ),
            Self::Hdr => f.write_str(
                "it is an HDR image, and its colors will look dull; export it as SDR (sRGB)",
            ),
            Self::Narrow => f.write_str(
                "it is so long that it was scaled down and its text may be unreadable; split it, \
                 or post it with --original",
            ),
        }
    }
}
