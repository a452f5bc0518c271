//! File types and processing results.

/// A file's category, detected from its content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Kind {
    /// A still or animated image: JPEG, PNG, GIF, WebP.
    Picture,
    /// Video, usually with audio: MP4, MOV, WebM.
    Video,
    /// Audio only: MP3, M4A, AAC, OGG, Opus, FLAC, WAV, WebM.
    Audio,
}

/// A supported file type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Type {
    /// Its category.
    pub kind: Kind,
    /// Its media type as browsers expect it, such as `video/mp4`.
    pub mime: &'static str,
    /// The usual file extension, without a dot.
    pub extension: &'static str,
}

impl Type {
    pub(crate) const JPEG: Self = Self::new(Kind::Picture, "image/jpeg", "jpg");
    pub(crate) const PNG: Self = Self::new(Kind::Picture, "image/png", "png");
    pub(crate) const GIF: Self = Self::new(Kind::Picture, "image/gif", "gif");
    pub(crate) const WEBP: Self = Self::new(Kind::Picture, "image/webp", "webp");
    pub(crate) const MP4: Self = Self::new(Kind::Video, "video/mp4", "mp4");
    pub(crate) const MOV: Self = Self::new(Kind::Video, "video/quicktime", "mov");
    pub(crate) const M4A: Self = Self::new(Kind::Audio, "audio/mp4", "m4a");
    pub(crate) const WEBM: Self = Self::new(Kind::Video, "video/webm", "webm");
    pub(crate) const WEBM_SOUND: Self = Self::new(Kind::Audio, "audio/webm", "webm");
    pub(crate) const MP3: Self = Self::new(Kind::Audio, "audio/mpeg", "mp3");
    pub(crate) const AAC: Self = Self::new(Kind::Audio, "audio/aac", "aac");
    pub(crate) const OGG: Self = Self::new(Kind::Audio, "audio/ogg", "ogg");
    pub(crate) const OPUS: Self = Self::new(Kind::Audio, "audio/ogg", "opus");
    pub(crate) const FLAC: Self = Self::new(Kind::Audio, "audio/flac", "flac");
    pub(crate) const WAV: Self = Self::new(Kind::Audio, "audio/wav", "wav");

    const fn new(kind: Kind, mime: &'static str, extension: &'static str) -> Self {
        Self {
            kind,
            mime,
            extension,
        }
    }
}

/// An output image file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Encoded {
    /// The whole file.
    pub bytes: Vec<u8>,
    /// Its media type.
    pub mime: &'static str,
    /// The usual file extension, without a dot.
    pub extension: &'static str,
    /// Width in pixels as shown (for an original: after its orientation is applied).
    pub width: u32,
    /// Height in pixels as shown.
    pub height: u32,
}

/// The variants of a processed image.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Picture {
    /// Lossy WebP, upright, sRGB, at most 1600 px on its longer side. A long picture has at most
    /// 1080 px on its shorter side instead.
    pub wide: Encoded,
    /// The same at 480 px; `None` when `wide` is not larger than that.
    pub small: Option<Encoded>,
    /// The thumbhash (about 25 bytes), a placeholder to show while the image loads.
    pub thumbhash: Vec<u8>,
    /// The original with unchanged pixels and no metadata, if requested.
    pub original: Option<Encoded>,
}

/// Properties of a cleaned video or audio file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Clean {
    /// The file type. An MP4 or WebM without a video track counts as audio.
    pub media: Type,
    /// Bytes written.
    pub size: u64,
    /// Duration in milliseconds, if known.
    pub duration: Option<u64>,
    /// Display width and height of the first video stream.
    pub pixels: Option<(u32, u32)>,
    /// The embedded title, which the copy omits. Ask the author before publishing it.
    pub title: Option<String>,
}

/// A video or sound that was copied, and whether browsers will play it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stream {
    /// What is known of the copy.
    pub clean: Clean,
    /// The name of a codec in it that some browsers do not play; the video's, if both are such.
    pub unplayable: Option<&'static str>,
}
