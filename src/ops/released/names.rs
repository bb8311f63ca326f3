//! The old names of renamed public items, so that code written for earlier releases still compiles. Each forwards to
//! the current name.

use kt_client::admin::Admin;
use kt_formats::boxed;

use crate::plan::{Gate, Outcome, Plans};

pub mod wanted {
    pub use crate::apply::desired_state::{DesiredState as Wanted, *};
}

impl Plans {
    #[boxed]
    pub async fn rehearse(&self, admin: &Admin) -> Vec<Outcome> {
        self.dry_run(admin).await
    }
}

impl Gate {
    pub fn take_rehearsed(&self) -> Vec<Outcome> {
        self.take_dry_run_outcomes()
    }
}
