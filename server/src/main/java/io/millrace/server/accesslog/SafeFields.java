package io.millrace.server.accesslog;

import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The fields of requests whose values the access log may show. Every other field is private, including each new one
 * until it is listed here. Never list credentials, URLs, records, partition keys, iterators, or text that servers only
 * pass on.
 */
final class SafeFields {
    private static final String PACKAGE = "millrace.api.v1.";

    /** Each line names a message and its fields. Fields that are messages have lines of their own, except for maps. */
    private static final String DECLARED = """
            AbortTransactionRequest transactional_id number
            Acl resource_type resource_name pattern_type principal host operation effect
            AclFilter resource_type resource_name pattern_type principal host operation effect
            AddOffsetsToTransactionRequest group_name
            AdoptTierRequest force
            AlterClientQuotaRequest validate_only
            AlterPasswordsRequest user remove remove_all
            AlterQuotaRequest validate_only
            AppendBatchesRequest transactional_id
            AppendBlocksRequest stream_name
            BeginOutputRequest group_name
            CanStopNodeRequest node_id claim
            CancelMoveTaskRequest queue_name task_id
            CheckSchemaRequest subject version
            CheckpointRequest group_name
            ClassicHeartbeatRequest group_name
            ClientQuota user default_user client_id write_bytes_per_second read_bytes_per_second
            CommitOffsetsInTransactionRequest group_name
            CommitOffsetsRequest group_name
            CommitOutputRequest group_name
            ConfigureKafkaGroupRequest group_name set reset replace validate_only
            ConfigureTopicRequest name set reset replace validate_only confirm_cleaning
            ConsumerHeartbeatRequest group_name client_id
            CreateAccessKeyRequest description user
            CreateAclsRequest skip_invalid
            CreateDeliveryRequest name tags encryption_key_id
            CreateFunctionRequest name tags paused
            CreateQueueRequest name tags
            CreateStreamRequest stream_name shard_count retention_seconds tags max_record_size_kib mode
            CreateStreamRequest warm_throughput_mibps record_distribution
            CreateTableRequest table_name key_attribute key_attributes deletion_protection
            CreateTopicRequest name partition_count configs validate_only automatic
            DeadLetterSources restricted queue_names
            DeleteAccessKeyRequest id
            DeleteDeliveryRequest name id
            DeleteGroupRequest group_name
            DeleteIdentityRequest name
            DeleteIdleGroupRequest group_name idle_millis dry_run
            DeleteOffsetsRequest group_name share
            DeletePolicyRequest name
            DeleteQueueRequest name id
            DeleteSchemaRequest name
            DeleteStreamRequest stream_name enforce_consumer_deletion stream_uid
            DeleteSubjectRequest subject version permanent
            DeleteTableRequest table_name
            DeliverySpec stream_name format schema_name role_arn
            DeliveryStreamOptions direct_put throughput_mibps source_role_arn partitions
            DemoteStreamRequest stream_name promotions successor
            DeregisterConsumerRequest stream_name consumer_name
            DescribeConsumerRequest stream_name consumer_name
            DescribeDeliveryRequest name only_tags
            DescribeEncryptionRequest exclusive_start_stream_name
            DescribeGroupRequest group_name
            DescribeImportsRequest stream_name
            DescribeLayoutRequest stream_name
            DescribeQueueRequest name id view
            DescribeQuotasRequest user
            DescribeSchemaRequest name
            DescribeStreamLoadRequest stream_name limit
            DescribeStreamRequest stream_name limit exclusive_start_shard_id
            DescribeStreamSummaryRequest stream_name
            DescribeSubjectRequest subject
            DescribeTableRequest table_name
            DescribeTopicsRequest names all
            DescribeTransactionRequest transactional_id
            DrainNodeRequest node_id cancel
            EndSessionRequest owner
            EndTransactionRequest commit
            EraseKeysRequest stream_name with_aggregates dry_run
            ExplainGroupRequest group_name
            FailureDestination stream_name queue_name bucket
            FetchOffsetsRequest group_name topic_names
            FindSchemaVersionRequest subject
            FirehoseNames prefix error_output_prefix file_extension time_zone
            FollowSourceRequest stream_name partition_count
            FunctionRequest name
            FunctionSpec stream_name queue_name consumer_name batch_size batch_window_seconds parallelization
            FunctionSpec max_retries max_age_seconds bisect partial_responses tumbling_window_seconds deaggregate
            FunctionSpec timeout_seconds max_concurrency
            GetRecordsRequest stream_name limit
            GetRegisteredSchemaRequest id guid
            GetRegistryConfigRequest subject
            GetSchemaVersionRequest subject version
            GetShardIteratorRequest stream_name shard_id
            GroupOffset stream_name partition shard offset
            GrowTopicRequest name partition_count validate_only
            ImportBlocksRequest stream_name shard_number
            ImportCheckpointsRequest group_name
            GroupLagRequest group_name
            GroupStream stream_name
            HttpAttribute name
            HttpDestination name gzip size_mib freshness_seconds retry_seconds role_arn all_records
            IcebergTable name user warehouse partition_by compression catalog_arn append_only schema_arn
            Identity name policies groups trust_policy
            ItemQuery index_name
            JoinGroup group_name worker_id host read_mode
            JoinKafkaGroupRequest group_name client_id
            KafkaGroupRequest group_name
            KafkaOffset topic_name partition offset
            KafkaTopicPartitions topic_name partitions
            LeaveKafkaGroupRequest group_name
            ListConsumersRequest stream_name max_results exclusive_start_consumer_name
            ListDeliveriesRequest limit exclusive_start_name stream_names id kind
            ListErrorsRequest name
            ListFunctionsRequest after_name
            ListGroupsRequest limit exclusive_start_group_name
            ListIdleGroupsRequest idle_millis exclusive_start_group_name
            ListMirrorsRequest stream_name
            ListQueuesRequest name_prefix stream_name after_name limit kind dead_letter_queue
            ListShardsRequest stream_name exclusive_start_shard_id max_results filter filter_shard_id
            ListStreamsRequest limit exclusive_start_stream_name
            ListSubjectsRequest prefix include_deleted after
            ListTablesRequest limit exclusive_start_table_name
            ListTagsRequest stream_name consumer_name
            ListTransactionsRequest states producer_ids min_duration_millis after_transactional_id limit
            MergeShardsRequest stream_name shard_id adjacent_shard_id
            MirroredSettings retention_millis max_record_size_kib encryption_key_id
            MovePartitionRequest stream_name partition to_group
            ObjectDestination bucket key_template error_prefix compression freshness_seconds
            ObjectDestination expected_bucket_owner storage_class size_mib
            PartitionBatch stream_name partition
            PartitionFetch stream_name partition
            PartitionOffsetQuery stream_name partition
            PartitionProducersQuery stream_name partition
            PartitionTrim stream_name partition before_offset
            PauseBalancerRequest paused
            PauseDeliveryRequest name
            PeekMessagesRequest queue_name max_messages dead_letters
            PromoteStreamRequest stream_name promotions gap
            ProvisionedUnits read write
            PostgresTable name user key_columns
            PurgeStreamRequest stream_name stream_uid
            PutMetricsRequest namespace
            PutPolicyRequest name document
            PutRecordRequest stream_name dry_run
            PutRecordsRequest stream_name dry_run
            PutResourcePolicyRequest policy
            PutSchemaRequest name
            PutToDeliveryRequest delivery_name batch
            QueueRequest queue_name
            QueueSpec stream_name ordered visibility_timeout_seconds max_receive_count dead_letter_queue
            QueueSpec receive_wait_seconds start start_millis delay_seconds retention_seconds max_message_bytes
            QueueSpec content_based_deduplication deduplicate_per_group policy encryption_key_id
            Quota user write_bytes_per_second read_bytes_per_second
            Quota max_connections max_streams max_groups
            ReadItemsRequest table_name
            ReceiptsRequest queue_name dead_letters
            ReceiveMessagesRequest queue_name dead_letters queue_id
            RecordProcessor step function retries batch_bytes role_arn interval_seconds disabled
            RedshiftTable name user
            RegisterConsumerRequest stream_name consumer_name tags
            RegisterSchemaRequest subject id version
            RemoveNodeRequest node_id
            ReportFunctionRequest name id version
            RewrapStreamKeysRequest stream_name
            RotateMasterKeyRequest key_id
            SchemaReference name subject version
            SetDeliveryEncryptionRequest name key_id
            ReportDeliveryRequest name id version status
            ReportMirrorRequest stream_name mirror_name
            ResetGroupOffsetsRequest group_name by_timestamp dry_run create
            ResetGroupRequest group_name
            Resource stream_name consumer_name
            ResumeDeliveryRequest name
            RetryErrorsRequest name
            SchemaSpec columns
            ScramCredential mechanism iterations
            SearchIndex name rotation type without_ids user elasticsearch
            SendMessagesRequest queue_name
            SetPartitioningRequest name partitioning
            ShardMetrics metrics
            SharePartitionRequest stream_name partition
            ShareRecordsRequest group_name
            SimulatePolicyRequest principal action resource
            SplitShardRequest stream_name shard_id new_starting_hash_key
            SplunkCollector events ack_timeout_seconds acks_optional
            StartMoveTaskRequest queue_name destination max_per_second
            StartingPosition type sequence_number timestamp_millis
            SubscribeRequest stream_name shard_id consumer_name exclusive
            SyncKafkaGroupRequest group_name
            TableIndex index_name hash_attribute range_attribute keys_only
            TagDeliveryRequest name tags removed_keys
            TagFunctionRequest name tags removed_keys
            TagQueueRequest name set remove
            TagStreamRequest stream_name tags consumer_name
            TransactionPartition topic_name partition
            TransactionalProducer transactional_id
            UndeleteStreamRequest stream_name stream_uid new_name
            UntagStreamRequest stream_name keys consumer_name
            UpdateAccountRequest committed
            UpdateDeliveryRequest name version id
            UpdateFunctionRequest name version
            UpdateMatchedTopicsRequest group_name
            UpdateQueueRequest name id
            UpdateRegistryConfigRequest subject compatibility mode normalize force
            UpdateRetentionRequest stream_name retention_seconds direction
            UpdateShardCountRequest stream_name target_shard_count
            UpdateStreamModeRequest stream_name mode
            UpdateStreamSettingsRequest stream_name max_record_size_kib encryption_key_id
            UpdateStreamSettingsRequest warm_throughput_mibps record_distribution
            UpdateTableRequest table_name remove_index deletion_protection expiry_attribute
            WatchStreamMapRequest stream_name
            WriteItemsRequest table_name
            """;

    /** Full names of the fields. */
    static final Set<String> NAMES = DECLARED.lines()
            .map(line -> line.split(" "))
            .flatMap(words -> Arrays.stream(words).skip(1).map(field -> PACKAGE + words[0] + "." + field))
            .collect(Collectors.toUnmodifiableSet());

    private SafeFields() {}

    static boolean contains(FieldDescriptor field) {
        return NAMES.contains(field.getFullName());
    }

    /** Whether it is the URL of a destination, of which an audit needs to know the host. */
    static boolean isDestinationUrl(FieldDescriptor field) {
        return field.getFullName().equals(PACKAGE + "HttpDestination.url")
                || field.getFullName().equals(PACKAGE + "FunctionSpec.url");
    }
}
