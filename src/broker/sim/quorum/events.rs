//! What happens in a quorum when nothing goes wrong.

use rand::RngExt;

use super::member::{Call, Channel, Member, TIMEOUTS};
use super::message::{self, Request};
use super::{Event, FETCH_WAIT_MS, Quorum};
use crate::sim::{FinalFault, Run, Violation};

impl Quorum {
    pub(super) fn handle(&mut self, event: Event) -> Result<(), Violation> {
        match event {
            Event::Wake(run) => self.act(run.id),
            Event::Request(call) => self.serve(call, false),
            Event::FetchDue(call) => {
                let Some(member) = self.members.get_mut(&call.to) else {
                    return Ok(());
                };
                let Some(at) = member.waiting.iter().position(|c| c.id == call.id) else {
                    return Ok(());
                };
                member.waiting.remove(at);
                self.serve(call, true)
            }
            Event::Answer(call, answer) => {
                let Some(member) = self.caller(&call) else {
                    return Ok(());
                };
                member.calls.remove(&call.channel);
                let (dir, next) = (member.dir.clone(), member.on_answer(&call, answer));
                match next {
                    Ok(Some(next)) => self.send(call.from, call.channel, call.to, next),
                    Err(why) if !self.disks.is_bad(&dir) => return Err(why),
                    _ => {}
                }
                self.act(call.from.id)
            }
            Event::ConnectionRefused(call) => {
                if let Some(member) = self.caller(&call)
                    && call.channel == Channel::Fetch
                    && let Some(node) = &member.node
                {
                    node.on_leader_unreachable();
                }
                self.act(call.from.id)
            }
            Event::GiveUp(run, channel, call) => {
                if let Some(member) = self.members.get_mut(&run.id)
                    && member.run == run
                    && member.calls.get(&channel) == Some(&call)
                {
                    member.calls.remove(&channel);
                }
                self.act(run.id)
            }
            Event::Change => self.change(),
            Event::Fault => self.inject_fault(),
            Event::Restart(id) => self.restart(id),
            Event::Repair(id) => self.repair(id),
            Event::Reconnect(from, to) => {
                self.network.reconnect(from, to);
                Ok(())
            }
            Event::Heal => {
                self.network.heal();
                self.is_healed = true;
                (1..=self.size()).try_for_each(|id| {
                    self.repair(id)?;
                    self.restart(id)
                })
            }
        }
    }

    /// The sender of a call, if it still waits for the answer.
    fn caller(&mut self, call: &Call) -> Option<&mut Member> {
        let member = self.members.get_mut(&call.from.id)?;
        (member.run == call.from && member.calls.get(&call.channel) == Some(&call.id)).then_some(member)
    }

    /// Lets a node do what is due, after anything that happened to it.
    pub(super) fn act(&mut self, id: i32) -> Result<(), Violation> {
        let Some(member) = self.members.get_mut(&id) else {
            return Ok(());
        };
        let Some(node) = member.node.clone() else { return Ok(()) };
        let deadline_ms = node.tick();
        if node.has_failed() {
            return Ok(());
        }
        self.judge.check(member.run, &node, &mut member.seen)?;
        for change in member.acknowledged() {
            self.judge.acknowledge(change);
        }
        let (run, requests, now_ms) = (member.run, member.requests(self.fetch_bytes), self.timeline.now_ms());
        // A leader calls voters that have been silent for a while.
        let next_ms = match node.is_active() {
            true => deadline_ms.min(now_ms + TIMEOUTS.fetch_ms / 4),
            false => deadline_ms,
        };
        if next_ms < member.wakes_at_ms || member.wakes_at_ms <= now_ms {
            member.wakes_at_ms = next_ms.max(now_ms + 1);
            self.timeline
                .after(member.wakes_at_ms.saturating_sub(now_ms), Event::Wake(run));
        }
        let status = node.status();
        let news = (status.epoch, status.end_offset, status.high_watermark);
        let has_changed = std::mem::replace(&mut member.checked, news) != news;
        let waiting = if has_changed {
            std::mem::take(&mut member.waiting)
        } else {
            Vec::new()
        };
        for (channel, to, request) in requests {
            self.send(run, channel, to, request);
        }
        waiting.into_iter().try_for_each(|call| self.serve(call, false))
    }

    fn send(&mut self, from: Run, channel: Channel, to: i32, request: Request) {
        self.calls += 1;
        let id = self.calls;
        let call = Call {
            id,
            from,
            channel,
            to,
            request,
        };
        if let Some(member) = self.members.get_mut(&from.id) {
            member.calls.insert(channel, id);
        }
        if let Some(wait_ms) = self.network.travel_ms(from.id, to, &mut self.rng) {
            self.timeline.after(wait_ms, Event::Request(call));
        }
        let patience_ms = if channel == Channel::Fetch {
            FETCH_WAIT_MS + TIMEOUTS.fetch_ms
        } else {
            TIMEOUTS.election_ms
        };
        self.timeline.after(patience_ms, Event::GiveUp(from, channel, id));
    }

    /// Answers a request, or lets it wait.
    fn serve(&mut self, call: Call, is_due: bool) -> Result<(), Violation> {
        let (from, to) = (call.from.id, call.to);
        let Some(member) = self.members.get_mut(&to) else {
            return Ok(());
        };
        let travel_ms = self.network.travel_ms(to, from, &mut self.rng);
        let Some(node) = member.node.clone() else {
            if let Some(travel_ms) = travel_ms {
                self.timeline.after(travel_ms, Event::ConnectionRefused(call));
            }
            return Ok(());
        };
        match message::serve(&node, &call.request, is_due) {
            Some(answer) => {
                if let Some(travel_ms) = travel_ms {
                    self.timeline.after(travel_ms, Event::Answer(call, answer));
                }
            }
            None => {
                member.waiting.push(call.clone());
                self.timeline.after(FETCH_WAIT_MS, Event::FetchDue(call));
            }
        }
        self.act(to)
    }

    /// A client creates a topic.
    fn change(&mut self) -> Result<(), Violation> {
        let active = self
            .members
            .values_mut()
            .filter(|m| m.node.as_ref().is_some_and(|n| n.is_ready()));
        let active: Vec<_> = active.collect();
        let chosen = self.rng.random_range(0..active.len().max(1));
        let mut touched = None;
        if let Some(member) = active.into_iter().nth(chosen) {
            self.changes += 1;
            member.change(self.changes);
            touched = Some(member.run.id);
        }
        if !self.is_healed || self.final_fault == FinalFault::Running {
            self.timeline.after(self.rng.random_range(5..80), Event::Change);
        }
        touched.map_or(Ok(()), |id| self.act(id))
    }
}
