//! Records of `__cluster_metadata`. Generated, see `generator`.

pub use abort_transaction_record::AbortTransactionRecord;

pub mod abort_transaction_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        AbortTransactionRecord {
            reason with_reason: Option<StrBytes>, tag 0;
        }
    }
}

pub use access_control_entry_record::AccessControlEntryRecord;

pub mod access_control_entry_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        AccessControlEntryRecord {
            id with_id: Uuid;
            resource_type with_resource_type: i8;
            resource_name with_resource_name: StrBytes;
            pattern_type with_pattern_type: i8;
            principal with_principal: StrBytes;
            host with_host: StrBytes;
            operation with_operation: i8;
            permission_type with_permission_type: i8;
        }
    }
}

pub use begin_transaction_record::BeginTransactionRecord;

pub mod begin_transaction_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        BeginTransactionRecord {
            name with_name: Option<StrBytes>, tag 0;
        }
    }
}

pub use broker_registration_change_record::BrokerRegistrationChangeRecord;

pub mod broker_registration_change_record {
    use crate::prelude::*;

    messages! { 0-3, flexible 0;
        BrokerRegistrationChangeRecord {
            broker_id with_broker_id: BrokerId;
            broker_epoch with_broker_epoch: i64;
            fenced with_fenced: i8, tag 0;
            in_controlled_shutdown with_in_controlled_shutdown: i8, 1+, tag 1;
            log_dirs with_log_dirs: Vec<Uuid>, 2+, tag 2;
            cordoned_log_dirs with_cordoned_log_dirs: Option<Vec<Uuid>>, 3+, tag 3;
        }
    }
}

pub use clear_elr_record::ClearElrRecord;

pub mod clear_elr_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ClearElrRecord {
            topic_name with_topic_name: TopicName;
        }
    }
}

pub use client_quota_record::ClientQuotaRecord;

pub mod client_quota_record {
    use crate::prelude::*;

    pub use crate::api::describe_client_quotas_response::EntityData;

    messages! { 0-0, flexible 0;
        ClientQuotaRecord {
            entity with_entity: Vec<EntityData>;
            key with_key: StrBytes;
            value with_value: f64;
            remove with_remove: bool;
        }
    }
}

pub use config_record::ConfigRecord;

pub mod config_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ConfigRecord {
            resource_type with_resource_type: i8;
            resource_name with_resource_name: StrBytes;
            name with_name: StrBytes;
            value with_value: Option<StrBytes> = empty;
        }
    }
}

pub use delegation_token_record::DelegationTokenRecord;

pub mod delegation_token_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        DelegationTokenRecord {
            owner with_owner: StrBytes;
            requester with_requester: StrBytes;
            renewers with_renewers: Vec<StrBytes>;
            issue_timestamp with_issue_timestamp: i64;
            max_timestamp with_max_timestamp: i64;
            expiration_timestamp with_expiration_timestamp: i64;
            token_id with_token_id: StrBytes;
        }
    }
}

pub use end_transaction_record::EndTransactionRecord;

pub mod end_transaction_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        EndTransactionRecord {
        }
    }
}

pub use feature_level_record::FeatureLevelRecord;

pub mod feature_level_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        FeatureLevelRecord {
            name with_name: StrBytes;
            feature_level with_feature_level: i16;
        }
    }
}

pub use fence_broker_record::FenceBrokerRecord;

pub mod fence_broker_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        FenceBrokerRecord {
            id with_id: BrokerId;
            epoch with_epoch: i64;
        }
    }
}

pub use no_op_record::NoOpRecord;

pub mod no_op_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        NoOpRecord {
        }
    }
}

pub use partition_change_record::PartitionChangeRecord;

pub mod partition_change_record {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        PartitionChangeRecord {
            partition_id with_partition_id: i32 = (-1);
            topic_id with_topic_id: Uuid;
            isr with_isr: Option<Vec<BrokerId>>, tag 0;
            leader with_leader: BrokerId = (-2), tag 1;
            replicas with_replicas: Option<Vec<BrokerId>>, tag 2;
            removing_replicas with_removing_replicas: Option<Vec<BrokerId>>, tag 3;
            adding_replicas with_adding_replicas: Option<Vec<BrokerId>>, tag 4;
            leader_recovery_state with_leader_recovery_state: i8 = (-1), tag 5;
            directories with_directories: Option<Vec<Uuid>>, 1+, tag 8;
            eligible_leader_replicas with_eligible_leader_replicas: Option<Vec<BrokerId>>, 2+, tag 6;
            last_known_elr with_last_known_elr: Option<Vec<BrokerId>>, 2+, tag 7;
        }
    }
}

pub use partition_record::PartitionRecord;

pub mod partition_record {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        PartitionRecord {
            partition_id with_partition_id: i32 = (-1);
            topic_id with_topic_id: Uuid;
            replicas with_replicas: Vec<BrokerId>;
            isr with_isr: Vec<i32>;
            removing_replicas with_removing_replicas: Vec<BrokerId>;
            adding_replicas with_adding_replicas: Vec<BrokerId>;
            leader with_leader: BrokerId = (-1);
            leader_recovery_state with_leader_recovery_state: i8, tag 0;
            leader_epoch with_leader_epoch: i32 = (-1);
            partition_epoch with_partition_epoch: i32 = (-1);
            directories with_directories: Vec<Uuid>, 1+;
            eligible_leader_replicas with_eligible_leader_replicas: Option<Vec<BrokerId>>, 2+, tag 1;
            last_known_elr with_last_known_elr: Option<Vec<BrokerId>>, 2+, tag 2;
        }
    }
}

pub use producer_ids_record::ProducerIdsRecord;

pub mod producer_ids_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ProducerIdsRecord {
            broker_id with_broker_id: BrokerId;
            broker_epoch with_broker_epoch: i64 = (-1);
            next_producer_id with_next_producer_id: i64;
        }
    }
}

pub use register_broker_record::RegisterBrokerRecord;

pub mod register_broker_record {
    use crate::prelude::*;

    messages! { 0-4, flexible 0;
        RegisterBrokerRecord {
            broker_id with_broker_id: BrokerId;
            is_migrating_zk_broker with_is_migrating_zk_broker: bool, 2+;
            incarnation_id with_incarnation_id: Uuid;
            broker_epoch with_broker_epoch: i64;
            end_points with_end_points: Vec<BrokerEndpoint>;
            features with_features: Vec<BrokerFeature>;
            rack with_rack: Option<StrBytes> = empty;
            fenced with_fenced: bool = true;
            in_controlled_shutdown with_in_controlled_shutdown: bool, 1+;
            log_dirs with_log_dirs: Vec<Uuid>, 3+, tag 0;
            cordoned_log_dirs with_cordoned_log_dirs: Option<Vec<Uuid>>, 4+, tag 1;
        }
        BrokerEndpoint {
            name with_name: StrBytes;
            host with_host: StrBytes;
            port with_port: u16;
            security_protocol with_security_protocol: i16;
        }
        BrokerFeature {
            name with_name: StrBytes;
            min_supported_version with_min_supported_version: i16;
            max_supported_version with_max_supported_version: i16;
        }
    }
}

pub use register_controller_record::RegisterControllerRecord;

pub mod register_controller_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        RegisterControllerRecord {
            controller_id with_controller_id: i32;
            incarnation_id with_incarnation_id: Uuid;
            zk_migration_ready with_zk_migration_ready: bool;
            end_points with_end_points: Vec<ControllerEndpoint>;
            features with_features: Vec<ControllerFeature>;
        }
        ControllerEndpoint {
            name with_name: StrBytes;
            host with_host: StrBytes;
            port with_port: u16;
            security_protocol with_security_protocol: i16;
        }
        ControllerFeature {
            name with_name: StrBytes;
            min_supported_version with_min_supported_version: i16;
            max_supported_version with_max_supported_version: i16;
        }
    }
}

pub use remove_access_control_entry_record::RemoveAccessControlEntryRecord;

pub mod remove_access_control_entry_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        RemoveAccessControlEntryRecord {
            id with_id: Uuid;
        }
    }
}

pub use remove_delegation_token_record::RemoveDelegationTokenRecord;

pub mod remove_delegation_token_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        RemoveDelegationTokenRecord {
            token_id with_token_id: StrBytes;
        }
    }
}

pub use remove_topic_record::RemoveTopicRecord;

pub mod remove_topic_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        RemoveTopicRecord {
            topic_id with_topic_id: Uuid;
        }
    }
}

pub use remove_user_scram_credential_record::RemoveUserScramCredentialRecord;

pub mod remove_user_scram_credential_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        RemoveUserScramCredentialRecord {
            name with_name: StrBytes;
            mechanism with_mechanism: i8;
        }
    }
}

pub use topic_record::TopicRecord;

pub mod topic_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        TopicRecord {
            name with_name: TopicName;
            topic_id with_topic_id: Uuid;
        }
    }
}

pub use unfence_broker_record::UnfenceBrokerRecord;

pub mod unfence_broker_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        UnfenceBrokerRecord {
            id with_id: BrokerId;
            epoch with_epoch: i64;
        }
    }
}

pub use unregister_broker_record::UnregisterBrokerRecord;

pub mod unregister_broker_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        UnregisterBrokerRecord {
            broker_id with_broker_id: BrokerId;
            broker_epoch with_broker_epoch: i64;
        }
    }
}

pub use unregister_controller_record::UnregisterControllerRecord;

pub mod unregister_controller_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        UnregisterControllerRecord {
            controller_id with_controller_id: i32;
        }
    }
}

pub use user_scram_credential_record::UserScramCredentialRecord;

pub mod user_scram_credential_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        UserScramCredentialRecord {
            name with_name: StrBytes;
            mechanism with_mechanism: i8;
            salt with_salt: Bytes;
            stored_key with_stored_key: Bytes;
            server_key with_server_key: Bytes;
            iterations with_iterations: i32;
        }
    }
}

pub use zk_migration_state_record::ZkMigrationStateRecord;

pub mod zk_migration_state_record {
    use crate::prelude::*;

    messages! { 0-0, flexible 0;
        ZkMigrationStateRecord {
            zk_migration_state with_zk_migration_state: i8;
        }
    }
}

records! {
    REGISTER_BROKER = 0: RegisterBrokerRecord;
    UNREGISTER_BROKER = 1: UnregisterBrokerRecord;
    TOPIC = 2: TopicRecord;
    PARTITION = 3: PartitionRecord;
    CONFIG = 4: ConfigRecord;
    PARTITION_CHANGE = 5: PartitionChangeRecord;
    FENCE_BROKER = 7: FenceBrokerRecord;
    UNFENCE_BROKER = 8: UnfenceBrokerRecord;
    REMOVE_TOPIC = 9: RemoveTopicRecord;
    DELEGATION_TOKEN = 10: DelegationTokenRecord;
    USER_SCRAM_CREDENTIAL = 11: UserScramCredentialRecord;
    FEATURE_LEVEL = 12: FeatureLevelRecord;
    CLIENT_QUOTA = 14: ClientQuotaRecord;
    PRODUCER_IDS = 15: ProducerIdsRecord;
    BROKER_REGISTRATION_CHANGE = 17: BrokerRegistrationChangeRecord;
    ACCESS_CONTROL_ENTRY = 18: AccessControlEntryRecord;
    REMOVE_ACCESS_CONTROL_ENTRY = 19: RemoveAccessControlEntryRecord;
    NO_OP = 20: NoOpRecord;
    ZK_MIGRATION_STATE = 21: ZkMigrationStateRecord;
    REMOVE_USER_SCRAM_CREDENTIAL = 22: RemoveUserScramCredentialRecord;
    BEGIN_TRANSACTION = 23: BeginTransactionRecord;
    END_TRANSACTION = 24: EndTransactionRecord;
    ABORT_TRANSACTION = 25: AbortTransactionRecord;
    REMOVE_DELEGATION_TOKEN = 26: RemoveDelegationTokenRecord;
    REGISTER_CONTROLLER = 27: RegisterControllerRecord;
    CLEAR_ELR = 28: ClearElrRecord;
    UNREGISTER_CONTROLLER = 29: UnregisterControllerRecord;
}
