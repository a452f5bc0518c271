//! JSON Schemas of the types that serialize as text.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

use crate::{
    account::Account,
    dag::Cid,
    feed::model::{Followee, ItemId, Target},
    gittorrent::object::Id,
    name::Name,
    payment::{TxHash, Units},
    tox::{Peer, ToxId},
};

macro_rules! text_schemas {
    ($($type:ty: $description:literal $(, $pattern:literal)?;)*) => {$(
        impl JsonSchema for $type {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                stringify!($type).into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!({ "type": "string", "description": $description $(, "pattern": $pattern)? })
            }
        }
    )*};
}

text_schemas! {
    Account: "An account address (EIP-55).", "^0x[0-9a-fA-F]{40}$";
    Cid: "A content identifier (CIDv1).", "^b[a-z2-7]{58}$";
    Followee: "An account address, or the URL of a web feed.", "^(0x[0-9a-fA-F]{40}$|https?://)";
    Id: "A SHA-1 hash.", "^[0-9a-f]{40}$";
    ItemId: "An item's ID within its feed.", "^[a-z2-7]{16}$";
    Name: "A domain or ENS name.";
    Peer: "An account address, a Tox key or a group's ID.", "^(0x[0-9a-fA-F]{40}|[0-9A-F]{64})$";
    Target: "An item link (`ourspace:ACCOUNT/ID`) or a web page URL.";
    ToxId: "A Tox ID.", "^[0-9A-F]{76}$";
    TxHash: "A transaction hash.", "^0x[0-9a-f]{64}$";
    Units: "An amount in the asset's smallest unit.", "^[0-9]+$";
}
