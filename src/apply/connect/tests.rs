//! Tests Connect's steps, retries and undo against scripted workers, without a network. The connector is called `c`,
//! and its plugin `Db`.

use std::sync::Arc;
use std::time::Duration;

use kt_changes::journal::{Draft, Journal};
use kt_changes::plan::{Edit, Gate};
use kt_client::rest::NoAnswer;
use kt_common::origin::Origin;
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::undo::Undo;
use super::workers::Transport;
use super::*;

type Response = Result<(u16, String), NoAnswer>;
type SentChanges = Arc<Mutex<Vec<String>>>;

fn ok(body: &Value) -> Response {
    Ok((200, body.to_string()))
}

fn error(status: u16, message: &str) -> Response {
    Ok((status, json!({"error_code": status, "message": message}).to_string()))
}

/// A worker that responds from a script. Each entry has the beginning of a request, such as `POST /connectors`, and its
/// response. If several entries match a request, they are used in order, and the last one is repeated.
///
/// Also returns a log of the requests that would change something.
fn worker(script: Vec<(&'static str, Response)>) -> (Transport, SentChanges) {
    let script = Mutex::new(script);
    let sent = SentChanges::default();
    let log = sent.clone();

    let respond = move |method: &str, path: &str, body: Option<&str>, _| {
        let request = format!("{method} {path} {}", body.unwrap_or_default());
        if method != "GET" && !path.ends_with("validate") {
            log.lock().push(request.trim().to_owned());
        }

        let mut script = script.lock();
        let matching: Vec<usize> = (0..script.len())
            .filter(|index| request.starts_with(script[*index].0))
            .collect();
        let (_, response) = match matching[..] {
            [] if path.ends_with("validate") => return ok(&json!({"configs": []})),
            [] => return error(404, "not found"),
            [only] => script[only].clone(),
            [first, ..] => script.remove(first),
        };
        response
    };
    (Box::new(respond), sent)
}

fn workers(script: Vec<(&'static str, Response)>) -> (Workers, SentChanges) {
    let (transport, sent) = worker(script);
    (Workers::with_transports(vec![("http://w".to_owned(), transport)]), sent)
}

fn definition(pairs: &[(&str, &str)]) -> Option<Definition> {
    let pairs = pairs.iter().chain(&[("connector.class", "Db")]);
    let config = pairs
        .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
        .collect();
    Some(Definition {
        config,
        target: TargetState::Running,
    })
}

/// The script entry for an existing connector with this config.
fn config_response(pairs: &[(&str, &str)]) -> (&'static str, Response) {
    (
        "GET /connectors/c/config ",
        ok(&json!(definition(pairs).unwrap().config)),
    )
}

/// The script entry in which the plugin declares its setting `pin` as a password.
fn declares_pin() -> (&'static str, Response) {
    (
        "GET /connector-plugins/Db/config",
        ok(&json!([{"name": "pin", "type": "PASSWORD"}])),
    )
}

/// Applies a step. Returns its result, the edits in the journal, and the text of the journal's file.
fn apply_with_journal(step: &Step, workers: &Workers) -> (Result<(), Error>, Vec<Edit>, String) {
    let dir = tempfile::tempdir().unwrap();
    let journal = Journal::at(dir.path());
    let gate = Gate::journal(Draft::new(journal.clone(), Origin::default()), |_| {});
    let result = step.apply(workers, Some(&gate));
    let entry = gate.close().and_then(|id| journal.entry(id).unwrap());
    let text = std::fs::read_to_string(dir.path().join("1.jsonl")).unwrap_or_default();
    (result, entry.map(|entry| entry.edits).unwrap_or_default(), text)
}

#[test]
fn a_rebalance_is_waited_for_and_a_refusal_is_not() {
    let (busy, sent) = workers(vec![
        (
            "POST",
            error(409, "Cannot complete request momentarily due to stale configuration"),
        ),
        (
            "POST",
            error(500, "Request cannot be completed because a rebalance is expected"),
        ),
        (
            "POST",
            error(400, "no: hunter2\nYou can also find the above list of errors at"),
        ),
    ]);
    let step = Step::define(&busy, "c", None, definition(&[("db.password", "hunter2")])).unwrap();
    let (result, edits, _) = apply_with_journal(&step, &busy);
    assert_eq!(
        (result, edits, sent.lock().len()),
        (Err(Error::refused("no: [hidden]")), Vec::new(), 3)
    );
}

#[test]
fn another_worker_takes_over_and_a_lost_answer_is_no_failure() {
    // Until its answer is lost, the first worker has no such connector.
    let (first, _) = worker(vec![("POST", Err(NoAnswer::Lost("closed".to_owned())))]);
    let (second, _) = worker(vec![
        ("POST", error(409, "Connector c already exists")),
        config_response(&[]),
    ]);
    let both = Workers::with_transports(vec![("http://a".to_owned(), first), ("http://b".to_owned(), second)]);
    let create = |pairs| {
        Step::define(&both, "c", None, definition(pairs))
            .unwrap()
            .apply(&both, None)
    };
    assert_eq!(create(&[]), Ok(()));
    let refusal = create(&[("a", "b")]).unwrap_err().to_string();
    assert!(refusal.ends_with("connector c has been created"), "{refusal}");
}

#[test]
fn a_change_without_an_answer_stays_in_the_journal() {
    let (silent, _) = workers(vec![("DELETE", error(500, "Request timed out")), config_response(&[])]);
    let silent = silent.waiting(Some(Duration::ZERO));
    let (result, edits, _) = apply_with_journal(&Step::delete(&silent, "c").unwrap(), &silent);
    assert_eq!((result.unwrap_err().kind, edits.len()), (ErrorKind::Unconfirmed, 1));
}

#[test]
fn what_is_no_worker_is_named() {
    for (answer, text) in [
        (Ok((200, "<html>".to_owned())), "it does not respond with JSON"),
        (ok(&json!({"a": 1})), "its JSON has other fields"),
        (Ok((302, String::new())), "HTTP 302"),
        (Ok((401, "no".to_owned())), "connect.basic.auth.user.info"),
        (
            Err(NoAnswer::Away("refused".to_owned())),
            "no Connect worker responds at http://w: refused",
        ),
    ] {
        let e = workers(vec![("GET", answer)]).0.names().unwrap_err();
        assert!(e.is_general() && e.to_string().contains(text), "{e}");
    }
}

#[test]
fn lists_have_connectors_without_a_status_and_traces_have_no_secrets() {
    let info =
        json!({"config": {"connector.class": "Db", "pin": "4711", "x": null}, "tasks": [{}, {}], "type": "sink"});
    let task = json!({"id": 1, "state": "FAILED", "trace": "a.Denied: 4711 is wrong"});
    let status = json!({"connector": {"state": "DEGRADED"}, "tasks": [task]});
    let (workers, _) = workers(vec![
        (
            "GET /connectors?expand",
            ok(&json!({"c": {"info": info, "status": status}})),
        ),
        ("GET /connectors ", ok(&json!(["new", "c", "gone"]))),
        ("GET /connectors/new ", ok(&info)),
        declares_pin(),
    ]);
    let line = |c: status::Connector| format!("{} {} {:?}", c.name, c.status.connector.state, c.status.failure());
    let lines: Vec<_> = workers.connectors().unwrap().into_iter().map(line).collect();
    assert_eq!(
        lines,
        [
            "c DEGRADED Some(\"task 1: Denied: [hidden] is wrong\")",
            "new UNASSIGNED None"
        ]
    );
}

#[test]
fn an_old_worker_restarts_the_failed_tasks_one_by_one() {
    let tasks = json!([{"id": 0, "state": "RUNNING"}, {"id": 1, "state": "FAILED"}]);
    let status = (
        "GET /connectors/c/status",
        ok(&json!({"connector": {"state": "RUNNING"}, "tasks": tasks})),
    );
    let (old, sent) = workers(vec![status, config_response(&[]), ("POST", Ok((204, String::new())))]);
    Step::restart(&old, "c", Restart::Failed)
        .unwrap()
        .apply(&old, None)
        .unwrap();
    assert_eq!(sent.lock()[1..], ["POST /connectors/c/tasks/1/restart"]);
}

#[test]
fn an_undo_restores_what_is_no_secret() {
    let old = [("pin", "old-pin"), ("a", "1.0")];
    let new = [("pin", "new-pin"), ("a", "1"), ("b", "2")];
    let (workers, sent) = workers(vec![
        config_response(&old),
        config_response(&new),
        declares_pin(),
        ("PUT /connectors/", ok(&json!({}))),
    ]);
    let step = Step::define(&workers, "c", definition(&old), definition(&new)).unwrap();
    let (_, edits, text) = apply_with_journal(&step, &workers);
    assert!(text.contains("1.0") && !text.contains("-pin"), "{text}");
    assert_eq!(
        edits.iter().filter_map(Edit::loss).collect::<Vec<_>>(),
        ["the old config pin of connector c"]
    );
    let undo = Undo::plan(&workers, "http://w", &edits).unwrap();
    assert!(undo.conflicts.is_empty() && undo.objections.is_empty(), "{undo:?}");
    Step::apply_all(&undo.steps, &workers, None);
    let expected = r#"PUT /connectors/c/config {"a":"1.0","connector.class":"Db","pin":"new-pin","name":"c"}"#;
    assert_eq!(sent.lock()[1..], [expected]);
}

#[test]
fn a_step_does_not_bring_back_what_was_changed_after_it_was_planned() {
    let (workers, sent) = workers(vec![config_response(&[("pin", "new-pin")]), declares_pin()]);
    let old = [("pin", "old-pin")];
    let new = [("pin", "old-pin"), ("a", "1")];
    for after in [definition(&new), None] {
        let step = Step::define(&workers, "c", definition(&old), after).unwrap();
        let text = step.apply(&workers, None).unwrap_err().to_string();
        assert!(
            text.ends_with("out of date: config pin of connector c has changed"),
            "{text}"
        );
    }
    assert!(sent.lock().is_empty());
}

#[test]
fn an_undo_notices_later_changes_and_does_not_invent_secrets() {
    let (changed, _) = workers(vec![config_response(&[("a", "3")])]);
    let conflicts = |before, after| {
        let edits = Step::define(&changed, "c", before, after).unwrap().edits;
        Undo::plan(&changed, "http://w", &edits).unwrap().conflicts
    };
    let with = |value| definition(&[("a", value)]);
    assert_eq!(
        conflicts(with("1"), with("2")),
        ["config a of connector c was 2 after the change, but is 3 now"]
    );
    assert_eq!(
        conflicts(None, with("2")),
        ["config a of connector c has changed since"]
    );
    assert_eq!(conflicts(with("1"), None), ["connector c was created again"]);
    assert!(conflicts(with("3"), with("2")).is_empty());

    let (empty, _) = workers(Vec::new());
    let deleted = Step::define(&empty, "c", definition(&[("url", "db://u:hunter2@h")]), None).unwrap();
    assert_eq!(
        deleted.edits[0].destroys().unwrap(),
        "connector c, whose config has secrets"
    );
    assert!(Undo::plan(&empty, "http://w", &deleted.edits).unwrap().steps.is_empty());
}

/// A cluster whose connector runs on `a:1`, and its task on `b:1`. Only these workers respond at their addresses.
fn with_live_workers(url: &str, live: &'static [&'static str]) -> Workers {
    let status = json!({
        "connector": {"state": "RUNNING", "worker_id": "a:1"},
        "tasks": [{"id": 0, "state": "RUNNING", "worker_id": "b:1"}],
    });
    let (transport, _) = worker(vec![
        ("GET /connectors/c/status", ok(&status)),
        ("GET /connectors/c ", ok(&json!({"config": {}, "tasks": [{}]}))),
        config_response(&[]),
        ("POST", ok(&status)),
        ("PUT", Ok((202, String::new()))),
    ]);

    let mut workers = Workers::with_transports(vec![(url.to_owned(), transport)]);
    workers.probe = Box::new(|id, _| match live.contains(&id) {
        true => Ok(()),
        false => Err(NoAnswer::Away("refused".to_owned())),
    });
    workers
}

#[test]
fn a_silent_worker_counts_if_it_was_named_or_another_responds() {
    let problem = |url, live| with_live_workers(url, live).connector("c").unwrap().problem();
    let dead = "task 0 is unreachable: it was RUNNING on worker b:1, which does not respond: refused";

    assert_eq!(problem("http://balancer", &["a:1", "b:1"]), None);
    assert_eq!(problem("http://balancer", &[]), None);
    assert_eq!(problem("http://balancer", &["a:1"]).unwrap(), dead);
    assert_eq!(problem("http://balancer,http://b:1", &[]).unwrap(), dead);
}

#[test]
fn a_restart_or_a_pause_that_a_task_does_not_follow_fails_and_stays_in_the_journal() {
    let workers = with_live_workers("http://a:1", &["a:1"]).waiting(Some(Duration::ZERO));

    let restart = Step::restart(&workers, "c", Restart::All)
        .unwrap()
        .apply(&workers, None);
    assert!(restart.unwrap_err().to_string().contains("task 0 is unreachable"));
    let failures = workers.await_running(&["c".to_owned()], Duration::ZERO).unwrap();
    assert!(failures[0].contains("task 0 is unreachable"), "{failures:?}");

    let stop = Step::aim(&workers, "c", TargetState::Stopped)
        .unwrap()
        .apply(&workers, None);
    assert!(
        stop.unwrap_err()
            .to_string()
            .contains("not confirmed: task 0 is unreachable")
    );

    let (result, edits, _) = apply_with_journal(&Step::aim(&workers, "c", TargetState::Paused).unwrap(), &workers);
    assert!(
        result
            .unwrap_err()
            .to_string()
            .contains("does not hold: after 0s, the connector is RUNNING")
    );
    assert_eq!(edits.len(), 1);
}

#[test]
fn a_running_connector_needs_tasks_unless_it_may_have_no_work() {
    let problem = |class: &str| {
        let mut connector = status::Connector {
            class: Some(class.to_owned()),
            ..Default::default()
        };
        connector.status.connector.state = status::State::Running;
        connector.problem()
    };

    assert_eq!(problem("Db").unwrap(), "the connector has no tasks");
    assert_eq!(
        problem("org.apache.kafka.connect.mirror.MirrorCheckpointConnector"),
        None
    );
}

#[test]
fn a_mask_is_not_sent_back_as_a_secret() {
    for (key, value, is_refused) in [
        ("db.password", "••••••••", true),
        ("url", "db://u:****@h", true),
        ("transforms.hide.replacement", "****", false),
    ] {
        let (workers, _) = workers(vec![
            config_response(&[(key, value)]),
            ("PUT /connectors/", ok(&json!({}))),
        ]);
        let changed = definition(&[(key, value), ("tasks.max", "2")]);
        let step = Step::define(&workers, "c", definition(&[(key, value)]), changed).unwrap();

        assert_eq!(
            step.objections(&workers).unwrap().len(),
            usize::from(is_refused),
            "{key}"
        );
        assert_eq!(step.apply(&workers, None).is_err(), is_refused, "{key}");
    }
}
