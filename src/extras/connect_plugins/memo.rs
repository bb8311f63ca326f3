//! What was made of a schema, so that the next record of the same shape costs a comparison of addresses.

use std::sync::Arc;

use crate::{Result, SchemaRef};

/// How many schemas are remembered.
const MOST: usize = 16;

#[derive(Debug)]
pub(crate) struct Memo<T>(Vec<(SchemaRef, T)>);

impl<T> Default for Memo<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T> Memo<T> {
    pub(crate) fn get(&mut self, schema: &SchemaRef, make: impl FnOnce() -> Result<T>) -> Result<&mut T> {
        let same = self.0.iter().position(|(known, _)| Arc::ptr_eq(known, schema));
        match same.or_else(|| self.0.iter().position(|(known, _)| known == schema)) {
            Some(at) => self.0[..=at].rotate_right(1),
            None => {
                self.0.insert(0, (schema.clone(), make()?));
                self.0.truncate(MOST);
            }
        }
        Ok(&mut self.0[0].1)
    }
}
