//! Which codecs all current browsers play.

/// MP4 sample entries and Matroska codec IDs that play everywhere, each in its own container.
const PLAYABLE: [&str; 13] = [
    "avc1", "avc3", "av01", "vp09", "mp4a", ".mp3", "Opus", "fLaC", "V_VP8", "V_VP9", "V_AV1",
    "A_OPUS", "A_VORBIS",
];
/// Stands for H.264 with 10 bits or more colour detail than 4:2:0.
pub(crate) const PROFESSIONAL_H264: &str = "avc-high";
/// H.264 plays everywhere only in MP4.
pub const H264_IN_WEBM: &str = "H.264 in WebM";

/// The names of other codecs, with their IDs. The last stands for all that are not listed.
const OTHERS: [(&str, &[&str]); 14] = [
    (H264_IN_WEBM, &["V_MPEG4/ISO/AVC"]),
    (
        "HEVC (H.265)",
        &["hvc1", "hev1", "dvh1", "dvhe", "V_MPEGH/ISO/HEVC"],
    ),
    ("H.264 High 10 / 4:2:2 / 4:4:4", &[PROFESSIONAL_H264]),
    ("MPEG-4 Part 2", &["mp4v"]),
    ("ProRes", &["apch", "apcn", "apcs", "apco", "ap4h", "ap4x"]),
    ("Motion JPEG", &["jpeg", "mjpa", "mjpb"]),
    ("H.263", &["s263", "h263"]),
    ("AC-3", &["ac-3", "ec-3", "ac-4"]),
    ("Apple Lossless", &["alac"]),
    ("AMR", &["samr", "sawb"]),
    (
        "PCM",
        &[
            "sowt",
            "twos",
            "lpcm",
            "in24",
            "fl32",
            "ipcm",
            "A_PCM/INT/LIT",
            "A_PCM/FLOAT/IEEE",
        ],
    ),
    ("AAC in WebM", &["A_AAC"]),
    ("MP3 in WebM", &["A_MPEG/L3"]),
    ("an uncommon codec", &[]),
];

/// The names that [`unplayable`](crate::Stream::unplayable) may have.
pub fn codec_names() -> impl Iterator<Item = &'static str> {
    OTHERS.iter().map(|(name, _)| *name)
}

/// The name of a codec that some browsers do not play.
pub(crate) fn unplayable(id: &[u8]) -> Option<&'static str> {
    match contains(&PLAYABLE, id) {
        true => None,
        false => listed(id).or_else(|| codec_names().last()),
    }
}

/// Whether the codec is one whose private data in Matroska holds no metadata that is kept.
pub(crate) fn is_known(id: &[u8]) -> bool {
    contains(&PLAYABLE, id) || listed(id).is_some()
}

fn listed(id: &[u8]) -> Option<&'static str> {
    let found = OTHERS.iter().find(|(_, ids)| contains(ids, id));
    found.map(|(name, _)| *name)
}

fn contains(ids: &[&str], id: &[u8]) -> bool {
    ids.iter().any(|one| one.as_bytes() == id)
}
