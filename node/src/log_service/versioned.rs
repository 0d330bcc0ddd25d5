//! The request of a client that may know a roster.
//!
//! A client without a roster sends a bare [`Operation`]. Any other client sends the variant that
//! this enum reserves, with the version of its roster and a [`Call`]. Serde cannot derive an enum
//! that extends another, so the encoding is written by hand.

use std::fmt;
use std::marker::PhantomData;

use serde::de::value::{EnumAccessDeserializer, U32Deserializer};
use serde::de::{DeserializeSeed, EnumAccess, VariantAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::extension::Call;
use super::{Operation, Values};

/// The index of the variant that [`Operation`] reserves.
const VERSIONED: u32 = 8;

pub(super) type ReceivedOf<V> = Received<<V as Values>::Command, <V as Values>::Query>;

/// A call that a client sends.
pub(super) struct Outgoing<'a, C, Q> {
    pub(super) call: &'a Call<C, Q>,
    /// The version of the client's roster, or `None` if the cluster's members are fixed.
    pub(super) version: Option<u64>,
}

impl<C: Serialize, Q: Serialize> Serialize for Outgoing<'_, C, Q> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match (self.version, self.call) {
            (None, Call::Operation(operation)) => operation.serialize(serializer),
            (version, call) => {
                let content = (version.unwrap_or(0), call);
                serializer.serialize_newtype_variant("Operation", VERSIONED, "Versioned", &content)
            }
        }
    }
}

/// A call that a node has received.
#[derive(Debug)]
pub struct Received<C, Q> {
    pub(super) call: Call<C, Q>,
    /// The version of the client's roster. A node with a newer roster returns that roster instead of
    /// serving the call.
    pub(super) version: Option<u64>,
}

impl<'de, C: Deserialize<'de>, Q: Deserialize<'de>> Deserialize<'de> for Received<C, Q> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_enum("Operation", &[], CallVisitor(PhantomData))
    }
}

struct CallVisitor<C, Q>(PhantomData<(C, Q)>);

impl<'de, C: Deserialize<'de>, Q: Deserialize<'de>> Visitor<'de> for CallVisitor<C, Q> {
    type Value = Received<C, Q>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an operation, or a versioned call")
    }

    fn visit_enum<A: EnumAccess<'de>>(self, data: A) -> Result<Self::Value, A::Error> {
        let (index, content) = data.variant()?;
        if index == VERSIONED {
            let (version, call) = content.newtype_variant()?;
            let version = Some(version);
            return Ok(Received { call, version });
        }
        let variant = EnumAccessDeserializer::new(Variant { index, content });
        Ok(Received {
            call: Call::Operation(Operation::deserialize(variant)?),
            version: None,
        })
    }
}

/// A variant whose index has already been read.
struct Variant<V> {
    index: u32,
    content: V,
}

impl<'de, V: VariantAccess<'de>> EnumAccess<'de> for Variant<V> {
    type Error = V::Error;
    type Variant = V;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, V), V::Error> {
        let index = seed.deserialize(U32Deserializer::new(self.index))?;
        Ok((index, self.content))
    }
}
