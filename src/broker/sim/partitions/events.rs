//! What happens in a cluster when nothing goes wrong.

use rand::RngExt;

use super::broker::Broker;
use super::control::{Control, Request, Response};
use super::{BROKERS, CLIENTS, CONTROLLER, Event, FETCH_WAIT_MS, ROUND_MS, Simulation, TIMEOUT_MS, TOPIC};
use crate::replica::replication::IsrOutcome;
use crate::sim::{FinalFault, Run, Violation};
use kt_formats::TopicPartition;

impl Simulation {
    pub(super) fn handle(&mut self, event: Event) -> Result<(), Violation> {
        let now_ms = self.timeline.now_ms();
        match event {
            Event::Round(run) => return self.round(run),
            Event::Request(run, request) => {
                let isr = |control: &Control| match &request {
                    Request::Isr { tp, .. } => control.partition(tp).isr,
                    _ => Vec::new(),
                };
                let before = isr(&self.control);
                let response = self.control.answer(run, &request)?;
                let joined = isr(&self.control).into_iter().find(|id| !before.contains(id));
                if let Some(newest) = joined
                    && !self.is_healed
                    && self.rng.random_bool(0.4)
                {
                    self.isolate_and_crash(run.id, newest);
                }
                self.send(CONTROLLER, run.id, Event::Response(run, response));
            }
            Event::Response(run, response) => {
                if let Some(broker) = self.running(run) {
                    match response {
                        Response::Epoch(epoch) => broker.epoch = epoch,
                        Response::Isr(id, tp, answer) => broker.on_isr_outcome(id, &tp, answer, now_ms),
                        Response::Nothing => {}
                    }
                }
                return self.act(run.id);
            }
            Event::IsrTimeout(run, id, tp) => {
                if let Some(broker) = self.running(run) {
                    broker.on_isr_outcome(id, &tp, IsrOutcome::Unknown, now_ms);
                }
            }
            Event::Fetch(wanted) => {
                let Some(leader) = self.brokers.get(&wanted.to) else {
                    return Ok(());
                };
                let (to, fetched) = (wanted.to, leader.serve(&wanted));
                self.send(to, wanted.from.id, Event::Fetched(wanted, fetched));
                return self.act(to);
            }
            Event::Fetched(wanted, fetched) => {
                let waits_for_answer = |b: &&mut Broker| b.fetching.get(&wanted.tp) == Some(&wanted.id);
                let Some(broker) = self.running(wanted.from).filter(waits_for_answer) else {
                    return Ok(());
                };
                broker.replicate(&wanted, &fetched, now_ms)?;
                let pause_ms = if fetched.is_empty() { FETCH_WAIT_MS } else { 0 };
                let run = wanted.from;
                self.timeline
                    .after(pause_ms, Event::EndFetch(run, wanted.id, wanted.tp));
                return self.act(run.id);
            }
            Event::EndFetch(run, id, tp) => {
                let waits_for_answer = |b: &&mut Broker| b.fetching.get(&tp) == Some(&id);
                if let Some(broker) = self.running(run).filter(waits_for_answer) {
                    broker.fetching.remove(&tp);
                    return self.act(run.id);
                }
            }
            Event::Send(producer) => self.produce(producer),
            Event::Append(to, attempt, batch) => {
                if let Some(broker) = self.brokers.get_mut(&to) {
                    broker.produce(attempt, &TopicPartition::new(TOPIC, 0), batch, now_ms);
                }
                return self.act(to);
            }
            Event::Acknowledge(attempt) => {
                self.producers.iter_mut().for_each(|p| p.on_acknowledged(attempt));
            }
            Event::Fence => {
                self.control.fence_silent_brokers()?;
                self.timeline.after(ROUND_MS, Event::Fence);
            }
            Event::Fault => self.inject_fault()?,
            // While one disk is missing, the other brokers must stay up.
            Event::Crash(..) if self.final_fault == FinalFault::Running => {}
            Event::Crash(id, down_ms) => {
                self.timeline.after(down_ms, Event::Restart(id));
                return self.crash(id);
            }
            Event::Restart(id) => return self.restart(id),
            Event::Repair(id) => return self.repair(id),
            Event::Reconnect(from, to) => self.network.reconnect(from, to),
            Event::Alarm(alarm) => {
                // The task may have ended.
                let _ = alarm.send(());
            }
            Event::Heal => {
                self.network.heal();
                self.is_healed = true;
                for id in BROKERS {
                    self.repair(id)?;
                    self.restart(id)?;
                }
            }
        }
        Ok(())
    }

    fn running(&mut self, run: Run) -> Option<&mut Broker> {
        self.brokers.get_mut(&run.id).filter(|b| b.is_up() && b.run == run)
    }

    /// Sends a message, which may get lost.
    fn send(&mut self, from: i32, to: i32, message: Event) {
        if let Some(travel_ms) = self.network.travel_ms(from, to, &mut self.rng) {
            self.timeline.after(travel_ms, message);
        }
    }

    /// What a broker does all the time.
    fn round(&mut self, run: Run) -> Result<(), Violation> {
        let (image, applied, now_ms) = (self.control.image(), self.control.applied(), self.timeline.now_ms());
        let config = self.control.config.clone();
        let is_reachable = self.network.travel_ms(CONTROLLER, run.id, &mut self.rng).is_some();
        let is_maintained = self.rng.random_bool(0.1);
        let Some(broker) = self.brokers.get_mut(&run.id).filter(|b| b.is_up() && b.run == run) else {
            return Ok(());
        };
        if is_reachable && applied > broker.applied {
            let problems = broker.learn(&config, (image, applied), now_ms);
            if !problems.is_empty() && !self.disks.is_bad(broker.dir()) {
                return Err(format!("{run:?}: {problems:?}"));
            }
        }
        if let Some(replicas) = &broker.replicas {
            replicas.wake_offline();
        }
        if is_maintained {
            broker.maintain();
        }
        let contact = match broker.epoch {
            -1 => Request::Register(broker.online_dirs()),
            _ => Request::Heartbeat(broker.heartbeat()),
        };
        let (epoch, proposals) = (broker.epoch, broker.propose(now_ms));
        self.send(run.id, CONTROLLER, Event::Request(run, contact));
        for (id, tp, proposed) in proposals {
            self.timeline.after(TIMEOUT_MS, Event::IsrTimeout(run, id, tp.clone()));
            let request = Request::Isr {
                id,
                epoch,
                tp,
                proposed,
            };
            self.send(run.id, CONTROLLER, Event::Request(run, request));
        }
        let wait_ms = self.rng.random_range(1..=ROUND_MS * 2);
        self.timeline.after(wait_ms, Event::Round(run));
        self.act(run.id)
    }

    /// Lets a broker do what is due, after anything that happened to it.
    fn act(&mut self, id: i32) -> Result<(), Violation> {
        let Some(broker) = self.brokers.get_mut(&id) else {
            return Ok(());
        };
        self.judge.check(broker)?;
        let (acknowledged, next) = (broker.acknowledged(), broker.next_fetches());
        for attempt in acknowledged {
            self.judge.acknowledge(attempt);
            self.send(id, CLIENTS, Event::Acknowledge(attempt));
        }
        for fetch in next {
            let end = Event::EndFetch(fetch.from, fetch.id, fetch.tp.clone());
            self.timeline.after(TIMEOUT_MS, end);
            self.send(id, fetch.to, Event::Fetch(fetch));
        }
        Ok(())
    }

    fn produce(&mut self, at: usize) {
        let leader = self.control.partition(&TopicPartition::new(TOPIC, 0)).leader;
        let to = if self.rng.random_bool(0.8) {
            leader
        } else {
            self.any_broker()
        };
        let now_ms = self.timeline.now_ms();
        let producer = &mut self.producers[at];
        // In the end, producers only repeat what was not acknowledged.
        if !(self.is_healed && now_ms >= self.final_fault_ends_ms && producer.is_idle) {
            producer.is_idle = false;
            let (attempt, batch) = producer.batch(now_ms);
            self.send(CLIENTS, to, Event::Append(to, attempt, batch));
        }
        let wait_ms = self.rng.random_range(1..60);
        self.timeline.after(wait_ms, Event::Send(at));
    }
}
