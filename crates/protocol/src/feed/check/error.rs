//! Named validation errors.

/// A violation of the feed validation rules.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ItemError {
    /// A string is longer than its limit.
    #[error("{field} is longer than {limit} bytes")]
    TooLong {
        /// The field's name.
        field: &'static str,
        /// Its limit in bytes.
        limit: usize,
    },
    /// A list has more entries than its limit.
    #[error("more than {limit} {field}")]
    TooMany {
        /// The field's name.
        field: &'static str,
        /// Its limit in entries.
        limit: usize,
    },
    /// A string is empty but must not be.
    #[error("{field} is empty; omit it instead")]
    Empty {
        /// The field's name.
        field: &'static str,
    },
    /// A control character other than line feed or tab, or a character invalid in XML. Single-line
    /// strings and tags also forbid bidi controls.
    #[error("{field} contains the character {character:?}, which is not allowed in a feed")]
    Character {
        /// The field's name.
        field: &'static str,
        /// The first such character.
        character: char,
    },
    /// A line feed or tab in a single-line string.
    #[error("{field} must be a single line")]
    NotOneLine {
        /// The field's name.
        field: &'static str,
    },
    /// A timestamp exceeds the protocol's maximum.
    #[error("{field} must be a date no later than the year 9998")]
    Date {
        /// The field's name.
        field: &'static str,
    },
    /// A number that JSON cannot represent exactly, or an invalid zero.
    #[error("{field} is out of range")]
    Number {
        /// The field's name.
        field: &'static str,
    },
    /// A list has duplicate entries.
    #[error("duplicate {field}")]
    Duplicate {
        /// The field's name.
        field: &'static str,
    },
    /// A field equals its default, which would give the item two encodings.
    #[error("{field} is redundant; omit it")]
    Redundant {
        /// The field's name.
        field: &'static str,
    },
    /// Not a valid HTTP or HTTPS URL.
    #[error(
        "{field} is not a valid URL: it must be http or https, in ASCII, with no spaces and no \
         username"
    )]
    Url {
        /// The field's name.
        field: &'static str,
    },
    /// Not a language tag.
    #[error("not a language tag: expected BCP 47, such as en or pt-BR")]
    Language,
    /// Not a tag.
    #[error("not a tag: it must not contain # or spaces")]
    Tag,
    /// Not the path of a media file.
    #[error("not a media path: expected media/YYYY/MM/CID.ext")]
    MediaPath,
    /// Not a media type.
    #[error("not a media type: expected a type such as image/webp")]
    MediaType,
    /// The file extension does not match the media type.
    #[error(
        "the file extension does not match the media type (.webp for image/webp, .bin for types \
         that pages do not display)"
    )]
    Ending,
    /// The file must be an image.
    #[error("{field} must be an image")]
    NotPicture {
        /// The field's name.
        field: &'static str,
    },
    /// One path has conflicting sizes, types or dimensions.
    #[error("the same file has two conflicting descriptions")]
    FileConflict,
    /// The CID's codec does not match the file size.
    #[error(
        "the size does not match the CID: files up to {} bytes use the raw codec, larger ones \
         dag-pb",
        crate::limits::CHUNK_BYTES
    )]
    Codec,
    /// A timestamp in the feed is later than its record's.
    #[error("{field} is dated later than its signed record; a device's clock is wrong")]
    AheadOfRecord {
        /// The field's name.
        field: &'static str,
    },
    /// Not a thumbhash.
    #[error("not a thumbhash: expected 5 to 48 bytes in base64")]
    Thumbhash,
    /// An item of this kind needs a target.
    #[error("a {0} must have a target")]
    AboutMissing(&'static str),
    /// A plain post has a target.
    #[error("a post cannot have a target; make it a reply or a quote")]
    AboutUnexpected,
    /// A vote has no choice.
    #[error("a vote must have a choice")]
    ValueMissing,
    /// Only likes and votes have a value.
    #[error("only likes and votes can have a value")]
    ValueUnexpected,
    /// An item has content, such as text or attachments, that its kind forbids.
    #[error("a {kind} must have no {field}")]
    Content {
        /// Its kind.
        kind: &'static str,
        /// The forbidden field.
        field: &'static str,
    },
    /// An unknown renderer version, whose rules may differ.
    #[error("written for renderer {0}, which this version does not support; update OurSpace")]
    Renderer(u32),
    /// A Tox ID is malformed or has a bad checksum.
    #[error("not a Tox ID: expected 76 uppercase hexadecimal digits with a valid checksum")]
    Tox,
    /// Not an email address.
    #[error("not an email address")]
    Email,
    /// Not a valid payment currency or network.
    #[error("not a currency or network: expected up to 32 characters from a-z, 0-9 and -")]
    PaymentKind,
    /// Not a payment address.
    #[error("not a payment address: expected printable ASCII without spaces")]
    PaymentAddress,
    /// Not a valid extension field name.
    #[error(
        "not a valid name for an extra field: expected 1 to 64 characters from a-z, 0-9, -, _ and ."
    )]
    MoreName,
    /// Not a domain or ENS name.
    #[error("not a name: expected a lowercase domain or ENS name")]
    Name,
}

impl ItemError {
    /// The error's name in test vectors and APIs.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::TooLong { .. } => "too_long",
            Self::TooMany { .. } => "too_many",
            Self::Empty { .. } => "empty",
            Self::Character { .. } => "character",
            Self::NotOneLine { .. } => "not_one_line",
            Self::Date { .. } => "date",
            Self::Number { .. } => "number",
            Self::Duplicate { .. } => "duplicate",
            Self::Redundant { .. } => "redundant",
            Self::Url { .. } => "url",
            Self::Language => "language",
            Self::Tag => "tag",
            Self::MediaPath => "media_path",
            Self::MediaType => "media_type",
            Self::Ending => "ending",
            Self::NotPicture { .. } => "not_picture",
            Self::FileConflict => "file_conflict",
            Self::Codec => "codec",
            Self::AheadOfRecord { .. } => "ahead_of_record",
            Self::Thumbhash => "thumbhash",
            Self::AboutMissing(_) => "about_missing",
            Self::AboutUnexpected => "about_unexpected",
            Self::ValueMissing => "value_missing",
            Self::ValueUnexpected => "value_unexpected",
            Self::Content { .. } => "content",
            Self::Renderer(_) => "renderer",
            Self::Tox => "tox",
            Self::Email => "email",
            Self::PaymentKind => "payment_kind",
            Self::PaymentAddress => "payment_address",
            Self::MoreName => "more_name",
            Self::Name => "name",
        }
    }
}
