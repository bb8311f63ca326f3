//! The picture of a partition: which broker has a replica, which leads, and which are in sync.

use maud::{Html, html};

/// With more brokers than this, a column for each would be too wide.
const MAX_COLUMNS: usize = 6;

#[derive(Debug)]
pub struct Replicas<'a> {
    pub leader: Option<i32>,
    pub all: &'a [i32],
    pub in_sync: &'a [i32],
    pub down: &'a [i32],
}

impl Replicas<'_> {
    fn chip(&self, broker: i32, names_broker: bool) -> Html {
        let (class, text) = match (self.leader == Some(broker), self.in_sync.contains(&broker)) {
            _ if self.down.contains(&broker) => ("down", "Down"),
            (true, _) => ("leader", "Leader"),
            (_, true) => ("synced", "In sync"),
            _ => ("behind", "Out of sync"),
        };
        html! { span class={ "replica " (class) } { @if names_broker { b { (broker) } " " } (text) } }
    }

    /// A cell below each of [`headings`].
    pub fn cells(&self, brokers: &[i32]) -> Html {
        html! {
            @if brokers.len() > MAX_COLUMNS {
                td { @for broker in self.all { (self.chip(*broker, true)) " " } }
            } @else {
                @for broker in brokers { td.lane { @if self.all.contains(broker) { (self.chip(*broker, false)) } } }
            }
        }
    }
}

pub fn headings(noun: &str, brokers: &[i32]) -> Html {
    html! {
        @if brokers.len() > MAX_COLUMNS {
            th scope="col" { "Replicas" }
        } @else {
            @for broker in brokers { th.lane scope="col" { (noun) " " (broker) } }
        }
    }
}
