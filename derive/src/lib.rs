//! `#[derive(Permute)]`, for types that contain process ids.
//!
//! Symmetry reduction renames interchangeable processes in states, messages and records. The
//! derived implementation of `quorate::protocol::Permute` applies the permutation to every field.
//! Mark a type that contains no ids with `#[permute(no_ids)]`, and it is cloned instead.
//!
//! Import the macro from `quorate::protocol`, which re-exports it with the trait.
//!
//! ```ignore
//! use quorate::protocol::{Permute, ProcessId};
//!
//! #[derive(Permute)]
//! struct Vote {
//!     candidate: ProcessId,
//!     term: u64,
//! }
//! ```

use proc_macro2::TokenStream;
use quote::quote;
use synstructure::{AddBounds, Structure, decl_derive};

decl_derive!(
    [Permute, attributes(permute)] =>
    /// Permutes the ids in each field. A type with the attribute `#[permute(no_ids)]` has none, and is cloned.
    permute
);

fn permute(mut structure: Structure<'_>) -> TokenStream {
    let mut attributes = structure.ast().attrs.iter();
    if let Some(attribute) = attributes.find(|attribute| attribute.path().is_ident("permute")) {
        let parsed = attribute.parse_nested_meta(|meta| match meta.path.is_ident("no_ids") {
            true => Ok(()),
            false => Err(meta.error("expected `#[permute(no_ids)]`")),
        });
        if let Err(error) = parsed {
            return error.to_compile_error();
        }
        structure.add_bounds(AddBounds::None);
        return structure.gen_impl(quote! {
            gen impl ::quorate::protocol::Permute for @Self where Self: Clone {
                fn permuted(&self, _: &::quorate::protocol::Permutation) -> Self {
                    Clone::clone(self)
                }
            }
        });
    }
    structure.add_bounds(AddBounds::Fields);
    let variants = structure.variants().iter().map(|variant| {
        let pattern = variant.pat();
        let permuted = variant.construct(|_, field| {
            let field = &variant.bindings()[field];
            quote!(::quorate::protocol::Permute::permuted(#field, permutation))
        });
        quote!(#pattern => #permuted,)
    });
    let variants: TokenStream = variants.collect();
    structure.gen_impl(quote! {
        gen impl ::quorate::protocol::Permute for @Self {
            fn permuted(&self, permutation: &::quorate::protocol::Permutation) -> Self {
                match *self { #variants }
            }
        }
    })
}
