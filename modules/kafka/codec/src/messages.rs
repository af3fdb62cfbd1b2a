//! The messages that Crema knows, and those of their fields that it reads or sets. All others keep Kafka's defaults.

use crate::tree::{FromTree, Node, ToTree};
use anyhow::{bail, ensure, Result};
use bytes::Bytes;
use kafka_protocol::messages::*;
use kafka_protocol::protocol::{Decodable, Encodable};

macro_rules! apis {
    ($($key:ident: $request:ty, $response:ty;)*) => {
        pub fn decode_request(key: ApiKey, version: i16, bytes: &mut Bytes, to: Node, room: &mut usize) -> Result<()> {
            match key {
                $(ApiKey::$key => <$request>::decode(bytes, version)?.write(to, room),)*
                _ => bail!("{key:?} is not supported"),
            }
        }

        pub fn encode_response(key: ApiKey, version: i16, from: Node, out: &mut Vec<u8>) -> Result<()> {
            match key {
                $(ApiKey::$key => {
                    let response = <$response>::read(from)?;
                    if key == ApiKey::Fetch {
                        out.reserve(response.compute_size(version)?);
                    }
                    response.encode(out, version)
                })*
                _ => bail!("{key:?} is not supported"),
            }
        }
    };
}

macro_rules! received {
    ($($type:ty: $($field:ident)*;)*) => {$(
        impl ToTree for $type {
            fn write(&self, _to: Node, _room: &mut usize) -> Result<()> {
                $(self.$field.write(_to.add_member(stringify!($field)), _room)?;)*
                Ok(())
            }
        }
    )*};
}

macro_rules! sent {
    ($($type:ty: $($field:ident)*;)*) => {$(
        impl FromTree for $type {
            fn read(from: Node) -> Result<Self> {
                let (mut made, mut known) = (Self::default(), 0);
                $(if let Some(node) = from.member(stringify!($field)) {
                    made.$field = FromTree::read(node)?;
                    known += 1;
                })*
                ensure!(known == from.size(), concat!(stringify!($type), " was given a field that messages.rs does not list"));
                Ok(made)
            }
        }
    )*};
}

apis! {
    ApiVersions: ApiVersionsRequest, ApiVersionsResponse;
    CreateTopics: CreateTopicsRequest, CreateTopicsResponse;
    DeleteGroups: DeleteGroupsRequest, DeleteGroupsResponse;
    DescribeConfigs: DescribeConfigsRequest, DescribeConfigsResponse;
    DescribeGroups: DescribeGroupsRequest, DescribeGroupsResponse;
    DescribeLogDirs: DescribeLogDirsRequest, DescribeLogDirsResponse;
    Fetch: FetchRequest, FetchResponse;
    FindCoordinator: FindCoordinatorRequest, FindCoordinatorResponse;
    Heartbeat: HeartbeatRequest, HeartbeatResponse;
    InitProducerId: InitProducerIdRequest, InitProducerIdResponse;
    JoinGroup: JoinGroupRequest, JoinGroupResponse;
    LeaveGroup: LeaveGroupRequest, LeaveGroupResponse;
    ListGroups: ListGroupsRequest, ListGroupsResponse;
    ListOffsets: ListOffsetsRequest, ListOffsetsResponse;
    Metadata: MetadataRequest, MetadataResponse;
    OffsetCommit: OffsetCommitRequest, OffsetCommitResponse;
    OffsetDelete: OffsetDeleteRequest, OffsetDeleteResponse;
    OffsetFetch: OffsetFetchRequest, OffsetFetchResponse;
    Produce: ProduceRequest, ProduceResponse;
    SaslAuthenticate: SaslAuthenticateRequest, SaslAuthenticateResponse;
    SaslHandshake: SaslHandshakeRequest, SaslHandshakeResponse;
    SyncGroup: SyncGroupRequest, SyncGroupResponse;
}

received! {
    RequestHeader: client_id;
    ApiVersionsRequest: ;
    ConsumerProtocolAssignment: assigned_partitions;
    consumer_protocol_assignment::TopicPartition: topic partitions;
    ConsumerProtocolSubscription: topics;
    CreateTopicsRequest: topics;
    create_topics_request::CreatableTopic: name;
    DeleteGroupsRequest: groups_names;
    DescribeConfigsRequest: resources;
    describe_configs_request::DescribeConfigsResource: resource_type resource_name configuration_keys;
    DescribeGroupsRequest: groups;
    DescribeLogDirsRequest: topics;
    describe_log_dirs_request::DescribableLogDirTopic: topic partitions;
    FetchRequest: max_wait_ms min_bytes max_bytes session_id topics;
    fetch_request::FetchTopic: topic partitions;
    fetch_request::FetchPartition: partition fetch_offset partition_max_bytes;
    FindCoordinatorRequest: key_type coordinator_keys;
    HeartbeatRequest: group_id generation_id member_id group_instance_id;
    InitProducerIdRequest: ;
    JoinGroupRequest: group_id session_timeout_ms rebalance_timeout_ms member_id group_instance_id protocol_type protocols;
    join_group_request::JoinGroupRequestProtocol: name metadata;
    LeaveGroupRequest: group_id member_id members;
    leave_group_request::MemberIdentity: member_id group_instance_id;
    ListGroupsRequest: states_filter;
    ListOffsetsRequest: topics;
    list_offsets_request::ListOffsetsTopic: name partitions;
    list_offsets_request::ListOffsetsPartition: partition_index timestamp;
    MetadataRequest: topics;
    metadata_request::MetadataRequestTopic: name topic_id;
    OffsetCommitRequest: group_id generation_id_or_member_epoch member_id group_instance_id topics;
    offset_commit_request::OffsetCommitRequestTopic: name partitions;
    offset_commit_request::OffsetCommitRequestPartition: partition_index committed_offset committed_metadata;
    OffsetDeleteRequest: group_id topics;
    offset_delete_request::OffsetDeleteRequestTopic: name partitions;
    offset_delete_request::OffsetDeleteRequestPartition: partition_index;
    OffsetFetchRequest: group_id topics groups;
    offset_fetch_request::OffsetFetchRequestGroup: group_id topics;
    offset_fetch_request::OffsetFetchRequestTopic: name partition_indexes;
    offset_fetch_request::OffsetFetchRequestTopics: name partition_indexes;
    ProduceRequest: acks topic_data;
    produce_request::TopicProduceData: name partition_data;
    produce_request::PartitionProduceData: index;
    SaslAuthenticateRequest: auth_bytes;
    SaslHandshakeRequest: mechanism;
    SyncGroupRequest: group_id generation_id member_id group_instance_id assignments;
    sync_group_request::SyncGroupRequestAssignment: member_id assignment;
}

sent! {
    ApiVersionsResponse: error_code api_keys;
    api_versions_response::ApiVersion: api_key min_version max_version;
    CreateTopicsResponse: topics;
    create_topics_response::CreatableTopicResult: name error_code error_message;
    DeleteGroupsResponse: results;
    delete_groups_response::DeletableGroupResult: group_id error_code;
    DescribeConfigsResponse: results;
    describe_configs_response::DescribeConfigsResult: error_code resource_type resource_name configs;
    describe_configs_response::DescribeConfigsResourceResult: name value read_only config_source;
    DescribeGroupsResponse: groups;
    describe_groups_response::DescribedGroup: error_code group_id group_state protocol_type protocol_data members;
    describe_groups_response::DescribedGroupMember: member_id group_instance_id client_id client_host member_metadata member_assignment;
    DescribeLogDirsResponse: results;
    describe_log_dirs_response::DescribeLogDirsResult: log_dir topics;
    describe_log_dirs_response::DescribeLogDirsTopic: name partitions;
    describe_log_dirs_response::DescribeLogDirsPartition: partition_index;
    FetchResponse: error_code responses;
    fetch_response::FetchableTopicResponse: topic partitions;
    fetch_response::PartitionData: partition_index error_code high_watermark last_stable_offset log_start_offset records;
    FindCoordinatorResponse: error_code error_message node_id host port coordinators;
    find_coordinator_response::Coordinator: key error_code error_message node_id host port;
    HeartbeatResponse: error_code;
    InitProducerIdResponse: producer_id producer_epoch;
    JoinGroupResponse: error_code generation_id protocol_type protocol_name leader member_id members;
    join_group_response::JoinGroupResponseMember: member_id group_instance_id metadata;
    LeaveGroupResponse: error_code members;
    leave_group_response::MemberResponse: member_id group_instance_id error_code;
    ListGroupsResponse: groups;
    list_groups_response::ListedGroup: group_id protocol_type group_state;
    ListOffsetsResponse: topics;
    list_offsets_response::ListOffsetsTopicResponse: name partitions;
    list_offsets_response::ListOffsetsPartitionResponse: partition_index error_code timestamp offset;
    MetadataResponse: brokers cluster_id controller_id topics;
    metadata_response::MetadataResponseBroker: node_id host port;
    metadata_response::MetadataResponseTopic: error_code name topic_id partitions;
    metadata_response::MetadataResponsePartition: partition_index leader_id replica_nodes isr_nodes offline_replicas;
    OffsetCommitResponse: topics;
    offset_commit_response::OffsetCommitResponseTopic: name partitions;
    offset_commit_response::OffsetCommitResponsePartition: partition_index error_code;
    OffsetDeleteResponse: error_code topics;
    offset_delete_response::OffsetDeleteResponseTopic: name partitions;
    offset_delete_response::OffsetDeleteResponsePartition: partition_index error_code;
    OffsetFetchResponse: error_code topics groups;
    offset_fetch_response::OffsetFetchResponseGroup: group_id error_code topics;
    offset_fetch_response::OffsetFetchResponseTopic: name partitions;
    offset_fetch_response::OffsetFetchResponseTopics: name partitions;
    offset_fetch_response::OffsetFetchResponsePartition: partition_index committed_offset metadata error_code;
    offset_fetch_response::OffsetFetchResponsePartitions: partition_index committed_offset metadata error_code;
    ProduceResponse: responses;
    produce_response::TopicProduceResponse: name partition_responses;
    produce_response::PartitionProduceResponse: index error_code base_offset error_message;
    SaslAuthenticateResponse: error_code error_message session_lifetime_ms;
    SaslHandshakeResponse: error_code mechanisms;
    SyncGroupResponse: error_code protocol_type protocol_name assignment;
}
