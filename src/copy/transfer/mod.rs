//! Carries out a read plan. The [`read_loop`] takes batches from a [`source`], has them [`shape`]d for the target, which can
//! [`mask`] fields, and hands them to a [`sink`].

pub(crate) mod mask;
pub(crate) mod read_loop;
pub(crate) mod shape;
pub(crate) mod sink;
pub(crate) mod source;
