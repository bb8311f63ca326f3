paths!(kt_ops:
    Names, apply, connect, groups, health, journal, jq, lag, patience, plan, reassign, records, rows, status, storage,
    subjects, time, topics, words,
);
paths!(kt_ops::apply: Fault, Place, Scope, drift, export, files, schemas, wanted);
paths!(kt_ops::apply::drift: Drift, Factors, Options, find, moves);
paths!(kt_ops::apply::export: Export, export, yaml);
paths!(kt_ops::apply::files: Reading, one_connector, read);
paths!(kt_ops::apply::schemas: Step, export, find, registration);
methods!(kt_ops::apply::schemas::Step: apply);
paths!(kt_ops::apply::wanted: Credential, Quotas, Subject, Wanted);
methods!(kt_ops::apply::wanted::Wanted: has_only_connectors, is_empty, place_of);
paths!(kt_ops::connect:
    Config, Definition, Error, ErrorKind, PREFIX, Restart, Spec, Step, Target, URL, Workers, drift, offsets, plugins,
    secrets, status, stored, undo,
);
methods!(kt_ops::connect::Error: is_general);
paths!(kt_ops::connect::ErrorKind: NotFound, Refused, Unconfirmed, Unreachable);
paths!(kt_ops::connect::Restart: All, Failed, Task);
methods!(kt_ops::connect::Spec: over);
methods!(kt_ops::connect::Step: aim, apply, define, delete, is_deletion, objections, offsets, outcomes, restart);
paths!(kt_ops::connect::Target: Paused, Running, Stopped);
methods!(kt_ops::connect::Target: NAMES, name, named);
methods!(kt_ops::connect::Workers:
    await_running, cluster_id, connector, connectors, definition, existing, from_properties, health, limited_to, names,
    offsets, plugins, settings, topics, urls, validate, waiting,
);
paths!(kt_ops::connect::drift: find);
paths!(kt_ops::connect::offsets: Offset);
methods!(kt_ops::connect::offsets::Offset: parse_all, shown);
paths!(kt_ops::connect::plugins: Mistake, Plugin, Setting);
paths!(kt_ops::connect::secrets: HIDDEN, Secrets, hide_embedded, is_secret_key);
methods!(kt_ops::connect::secrets::Secrets: hide_in, shown, shown_config);
paths!(kt_ops::connect::status: Connector, Health, Instance, State, Status);
methods!(kt_ops::connect::status::Instance: cause, name);
paths!(kt_ops::connect::status::State: Failed, Other, Paused, Restarting, Running, Stopped, Unassigned);
methods!(kt_ops::connect::status::Status: failed, failure, instances);
paths!(kt_ops::connect::stored: HideSecrets);
methods!(kt_ops::connect::stored::HideSecrets: value);
paths!(kt_ops::connect::undo: Undo, places);
methods!(kt_ops::connect::undo::Undo: plan);
paths!(kt_ops::groups: Committed, GroupStates, Kind, committed, list, reset, states);
paths!(kt_ops::groups::Kind: Consumer, Share, Streams);
methods!(kt_ops::groups::Kind: name, types);
paths!(kt_ops::groups::reset: Missed, NewOffset, ResetError, To, in_range, new_offsets);
paths!(kt_ops::groups::reset::Missed: Offset, Time);
paths!(kt_ops::groups::reset::ResetError: NothingCommitted, Request);
paths!(kt_ops::groups::reset::To: Current, Earliest, Latest, Offset, Shifted, Time);
paths!(kt_ops::health: ANSWER_LIMIT, Quorum, presence, quorum, silent_brokers);
paths!(kt_ops::health::Quorum: Led, Lost, Unknown);
paths!(kt_ops::journal: Draft, Entry, Journal, MAX_BYTES, MAX_ENTRIES, Origin, Status, create_private_dir);
methods!(kt_ops::journal::Draft: new, nowhere);
methods!(kt_ops::journal::Entry: command, local_time);
methods!(kt_ops::journal::Journal: dir, entry, ids, mark, mark_undone);
paths!(kt_ops::journal::Status: Done, Final, Unconfirmed, Undone);
methods!(kt_ops::journal::Status: name);
paths!(kt_ops::jq: Jq, Json, MAX_DEPTH, Nesting);
methods!(kt_ops::jq::Jq: compile, run);
methods!(kt_ops::jq::Json: is_null, is_number, is_true, parse, write);
methods!(kt_ops::jq::Nesting: take);
paths!(kt_ops::lag:
    Commit, Group, Member, Options, Partition, PartitionLag, Report, Rules, Topic, Tracker, Verdict, metadata,
    record_ages,
);
methods!(kt_ops::lag::Group: catch_up_ms, lag, lag_ms, rate, reason, verdict, worst);
methods!(kt_ops::lag::PartitionLag: catch_up_ms, rate);
methods!(kt_ops::lag::Report: by_urgency, group, partition, rates_since, topic);
methods!(kt_ops::lag::Rules: completeness, judge);
methods!(kt_ops::lag::Topic: offline, offsets, under_replicated);
methods!(kt_ops::lag::Tracker: forget, new, round);
paths!(kt_ops::lag::Verdict: Err, Ok, Rewind, Stall, Stop, Unknown, Warn);
methods!(kt_ops::lag::Verdict: name);
paths!(kt_ops::patience: GaveUp, MAX_LIMIT, Tell, Watch);
methods!(kt_ops::patience::Watch: new, run);
paths!(kt_ops::plan:
    Change, ConnectorPart, Each, Edit, Gate, Outcome, Plan, Plans, State, Thing, acls, actions, apply, configs,
    features, groups, leaders, quotas, records, replicas, scram, send, stages, throttles, topics, undo, wording,
);
paths!(kt_ops::plan::ConnectorPart: Config, Offset, Run, Target, Whole);
methods!(kt_ops::plan::Edit: destroys, is_change, loss, new);
methods!(kt_ops::plan::Gate: bypass, close, dry_run, guard, identify, is_dry_run, take_rehearsed);
methods!(kt_ops::plan::Outcome: is_refused);
methods!(kt_ops::plan::Plans: apply, edits, read, rehearse);
paths!(kt_ops::plan::State: Absent, Is, Secret, Unknown);
methods!(kt_ops::plan::State: equals, may_equal, there_if);
paths!(kt_ops::plan::Thing:
    Acl, Config, Connector, Credential, Offset, Other, Partitions, Quota, Records, Replicas, Topic,
);
methods!(kt_ops::plan::Thing: key, kind, owner, within_topic);
paths!(kt_ops::plan::acls: AddAcls, RemoveAcls, all_acls, supported_operations);
methods!(kt_ops::plan::acls::AddAcls: without_existing);
paths!(kt_ops::plan::actions: Action, Intervention, SetTokenExpiry);
paths!(kt_ops::plan::actions::Intervention:
    AbortTransaction, AddController, FenceProducer, RemoveController, RemoveMembers, UnregisterBroker,
);
paths!(kt_ops::plan::configs: AlterConfigs, Found, Setting, mean_the_same, own_source);
methods!(kt_ops::plan::configs::AlterConfigs: delete, new);
paths!(kt_ops::plan::configs::Setting: Inherited, Own, Secret);
methods!(kt_ops::plan::configs::Setting: value);
paths!(kt_ops::plan::features: SetFeature);
methods!(kt_ops::plan::features::SetFeature: validate);
paths!(kt_ops::plan::groups: DeleteGroup, DeleteOffsets, DeleteShareOffsets, SetOffsets);
paths!(kt_ops::plan::leaders: Candidate, ElectLeaders);
paths!(kt_ops::plan::quotas: all_quotas, sorted);
paths!(kt_ops::plan::records: DeleteRecords, Extent);
methods!(kt_ops::plan::records::DeleteRecords: before_time, new_start);
paths!(kt_ops::plan::replicas: Assignment, MoveToDir, Placement, Reassign, assignment, log_dirs);
methods!(kt_ops::plan::replicas::Placement: at, during);
methods!(kt_ops::plan::replicas::Reassign: to);
paths!(kt_ops::plan::scram: AlterCredentials, all_credentials);
paths!(kt_ops::plan::send: SendRecord, choose_partition);
paths!(kt_ops::plan::stages: Stage, has_failed, in_order);
paths!(kt_ops::plan::stages::Stage: Cluster, DeleteConnectors, OtherConnectors);
methods!(kt_ops::plan::stages::Stage: has);
paths!(kt_ops::plan::throttles:
    Move, is_mark, is_rate, moves, off_brokers, off_topics, on_brokers, on_dirs, on_topics, topic_throttles,
);
paths!(kt_ops::plan::topics: AddPartitions, Definition, DeleteTopic, definitions);
methods!(kt_ops::plan::topics::Definition: in_state, new_topic, state);
paths!(kt_ops::plan::undo: Undo, net);
methods!(kt_ops::plan::undo::Undo: plan);
paths!(kt_ops::plan::wording: action, line, shown);
paths!(kt_ops::reassign: mover, planner, snapshot, summary, survey);
paths!(kt_ops::reassign::mover: Event, Pace, Progress, Report, Stop, run);
paths!(kt_ops::reassign::mover::Event: Note, Progress);
methods!(kt_ops::reassign::mover::Report: troubles);
paths!(kt_ops::reassign::mover::Stop: BrokersDown, Failed, Interrupted);
paths!(kt_ops::reassign::planner: Goal, Move, Proposal, Refusal, plan);
paths!(kt_ops::reassign::planner::Goal: Add, BalanceCount, BalanceLeaders, BalanceSize, Drain, ReplicationFactor);
methods!(kt_ops::reassign::planner::Move: bytes_to_copy, change, edit, gaining, topic_partition);
paths!(kt_ops::reassign::snapshot: Broker, Partition, Snapshot);
methods!(kt_ops::reassign::snapshot::Snapshot: check);
paths!(kt_ops::reassign::summary: BrokerChange, Holdings, brokers, duration);
paths!(kt_ops::reassign::survey: Copied, moves_to, moving, progress, snapshot);
methods!(kt_ops::reassign::survey::Copied: percent);
paths!(kt_ops::records:
    Cause, Chunk, Decoded, Decoder, Event, Filter, Gap, OwnedRecord, Partitions, Patience, Pattern, Range, Reader,
    Received, Record, Selection, SelectionError, Sink, Span, Subscription, Taken, Times, Timestamp, Topics, json, last,
    scan, search,
);
paths!(kt_ops::records::Cause: Deleted, Recreated, Truncated, Unavailable);
methods!(kt_ops::records::Chunk: batches, high_watermark, is_empty, offsets, partition, topic_id, visit);
paths!(kt_ops::records::Event: End, Missing, Records);
methods!(kt_ops::records::Filter: parse, passes, test, test_all);
paths!(kt_ops::records::Gap: Offsets, Partitions, Recreated, Rewound);
methods!(kt_ops::records::Gap: partitions);
methods!(kt_ops::records::OwnedRecord: new);
methods!(kt_ops::records::Partitions: find, has_no_topic, of_topics, set, with);
methods!(kt_ops::records::Pattern: find);
methods!(kt_ops::records::Range: ALL);
methods!(kt_ops::records::Reader: follow, give_up, next, of_spans, range);
methods!(kt_ops::records::Record: header_name);
methods!(kt_ops::records::Selection: apply);
paths!(kt_ops::records::SelectionError: Undecided, Undecodable);
methods!(kt_ops::records::Subscription: close, deliver, join, next);
paths!(kt_ops::records::Taken: Last, No, Yes);
methods!(kt_ops::records::Taken: flow);
methods!(kt_ops::records::Times: ALL, contains);
paths!(kt_ops::records::Timestamp: Create, LogAppend, None);
methods!(kt_ops::records::Timestamp: ms);
paths!(kt_ops::records::Topics: Matching, Named);
paths!(kt_ops::records::json: write);
paths!(kt_ops::records::last: Last, find);
methods!(kt_ops::records::last::Last: follow);
paths!(kt_ops::records::scan: extents, matches);
paths!(kt_ops::records::search: Found, Order, Search);
paths!(kt_ops::records::search::Found: End, Match, Missing, Progress);
paths!(kt_ops::records::search::Order: NewestFirst, OldestFirst);
paths!(kt_ops::rows:
    acl, connector, described_connector, entry, group_lag, outcome, partition, partition_lags, plan_file, reassignment,
    schema, subject, topic,
);
paths!(kt_ops::status: GroupLag, Status, disks, report, status, without_groups);
paths!(kt_ops::status::disks: Disk, Disks, describe);
methods!(kt_ops::status::disks::Disk: is_nearly_full, percent_full);
paths!(kt_ops::status::report: Problem, as_json, connectors, disk_text, problems);
paths!(kt_ops::storage: BACKOFF, Topic, describe_new, is_other, lane, offsets, producer, read, settled, trouble);
methods!(kt_ops::storage::Topic: count_partitions, ensure);
paths!(kt_ops::storage::lane: Lane);
methods!(kt_ops::storage::lane::Lane: advance, forget, new, number, tidy);
paths!(kt_ops::storage::producer: Producer, is_about_the_records, leader, partition_of, requests);
methods!(kt_ops::storage::producer::Producer: commit, commit_with_offsets, is_transactional, new, send);
paths!(kt_ops::storage::trouble: about, describe, passes, passing);
paths!(kt_ops::subjects: Subject, encoder, list);
methods!(kt_ops::subjects::Subject: describe);
paths!(kt_ops::time: parse_duration, parse_time, record_timestamp, short_duration);
paths!(kt_ops::topics: ByTopic, Topic, partitions, reassignments);
methods!(kt_ops::topics::Topic: describe, overrides, replication_factor);
paths!(kt_ops::words: count, parse_rate, shell_word, size);
