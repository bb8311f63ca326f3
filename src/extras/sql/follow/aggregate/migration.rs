//! From version 1 of a job's state. There, the functions of [`ByOffset`] have values without their places, and the group
//! null has the empty key.

use kt_records::members::Members;
use serde_json::value::RawValue;

use super::{Aggregate, Function};
use crate::error::Result;
use crate::follow::state::{Group, damaged};
use crate::ksql::by_offset::ByOffset;
use crate::types;

const NULL_GROUP: &str = r#"{"k0":null}"#;
const EMPTY_GROUP: &str = r#"{"k0":""}"#;

impl Function {
    fn by_offset(&self) -> Option<&ByOffset> {
        self.lowered.aggregate.fun().inner().downcast_ref()
    }
}

impl Aggregate {
    pub fn types_in_version_1(&self) -> Vec<String> {
        let mut all = self.types();
        let states = all.split_off(self.keys.len());
        for function in &self.functions {
            match function.by_offset() {
                None => all.extend_from_slice(&states[function.state.clone()]),
                Some(own) => {
                    all.push(types::name(&types::kind(&function.result)));
                    all.extend((!own.is_list).then(|| "BOOLEAN".to_owned()));
                }
            }
        }
        all
    }

    /// `marks_null` if the group null now has another key.
    pub fn migrate(&mut self, marks_null: bool) -> Result {
        if marks_null && self.groups.contains_key(NULL_GROUP) {
            self.pending.to_delete.push(EMPTY_GROUP.into());
            let both = [NULL_GROUP, EMPTY_GROUP]
                .into_iter()
                .filter(|name| self.groups.contains_key(*name));
            self.pending.to_show.extend(both.map(Into::into));
        }
        if self.functions.iter().any(|function| function.by_offset().is_some()) {
            for name in Vec::from_iter(self.groups.keys().cloned()) {
                let old = &self.groups[&name];
                let new = Group::new(
                    self.with_places(old.state.get()).map_err(damaged)?,
                    old.window_end,
                    old.is_shown,
                )?;
                self.set(name.clone(), Some(new))?;
                self.pending.to_store.push(name);
            }
        }
        Ok(())
    }

    /// The old values get a partition of their own, and a time before all others.
    fn with_places(&self, state: &str) -> serde_json::Result<String> {
        let Members(old) = serde_json::from_str(state)?;
        let (mut old, mut new) = (old.into_iter().map(|(_, json)| json.get()), Vec::new());
        for function in &self.functions {
            let Some(own) = function.by_offset() else {
                new.extend(old.by_ref().take(function.state.len()).map(str::to_owned));
                continue;
            };
            let values = match old.next().filter(|value| *value != "null") {
                Some(list) if own.is_list => list.to_owned(),
                value => format!("[{}]", value.unwrap_or_default()),
            };
            if !own.is_list {
                // Whether the value is set.
                old.next();
            }
            let count = serde_json::from_str::<Vec<&RawValue>>(&values)?.len();
            new.push(values);
            for number in [-1, 0, -1] {
                new.push(serde_json::to_string(&vec![number; count])?);
            }
        }
        let fields = Vec::from_iter(new.iter().enumerate().map(|(n, json)| format!("\"s{n}\":{json}")));
        Ok(format!("{{{}}}", fields.join(",")))
    }
}
