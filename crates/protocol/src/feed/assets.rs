//! Static assets shared by every feed: stylesheet, script and transformation.
//!
//! They are part of the renderer version, so they never change within one. A later version's assets
//! replace them at the same paths and must also style the pages of earlier versions.

/// The assets of renderer 1, by path relative to the tree root.
pub const V1: [(&str, &[u8]); 3] = [
    ("feed.css", include_bytes!("assets/v1/feed.css")),
    ("feed.js", include_bytes!("assets/v1/feed.js")),
    ("feed.xsl", include_bytes!("assets/v1/feed.xsl")),
];
