package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.IndirectPermissions.UPDATE_DESTINATION;

import io.grpc.MethodDescriptor;
import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.DeliveryKind;
import io.millrace.proto.api.v1.DeliveryRetry;
import io.millrace.proto.api.v1.DeliveryRetryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.TagDeliveryRequest;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import java.util.List;
import java.util.stream.Stream;

/** Declares DeliveryService: the definitions and status of deliveries. */
final class DeliveryActions {

    /** AWS requires both actions on the stream. */
    private static final List<String> CREATE_CHANNEL =
            List.of("kinesis:CreateChannel", "kinesis:AssociateStreamsWithChannel");

    private static final List<String> CREATE = List.of("firehose:CreateDeliveryStream");
    private static final List<String> UPDATE = List.of("kinesis:UpdateChannel", UPDATE_DESTINATION);
    private static final List<String> DELETE = List.of("kinesis:DeleteChannel", "firehose:DeleteDeliveryStream");
    private static final List<String> LIST = List.of("kinesis:ListChannels", "firehose:ListDeliveryStreams");
    private static final List<String> TAGS = List.of("firehose:TagDeliveryStream", "firehose:UntagDeliveryStream");

    private static final List<String> DESCRIPTIONS =
            List.of("kinesis:DescribeChannel", "firehose:DescribeDeliveryStream", "firehose:ListTagsForDeliveryStream");

    private static final List<String> ON_BEHALF =
            List.of(IndirectPermissions.READ_SOURCE, IndirectPermissions.READ_SCHEMA);

    static final PublicService SERVICE = new PublicService(
            DeliveryServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            call(DeliveryServiceGrpc.getCreateDeliveryMethod(), Effect.READS, Effect.QUOTES)
                    .needsSome(
                            QueueRules.concat(CREATE_CHANNEL, CREATE),
                            it -> it.getSpec().hasDeliveryStream() ? CREATE : CREATE_CHANNEL,
                            DeliveryActions::newDelivery)
                    .needsComputed(
                            ON_BEHALF,
                            (it, names) -> withSchemas(
                                    IndirectPermissions.readSource(it.getSpec(), names), it.getSpec(), names))
                    .settingTags(it -> it.getTagsMap())
                    .logs("name tags encryption_key_id")
                    .logsIn("DeliverySpec", "stream_name format role_arn schema_name !logging_configuration")
                    .logsIn(
                            "DeliverySpec",
                            "!firehose_layout !typed_tables !exact_columns !keeps_nanoseconds !envelope !limits_as_given")
                    .logsIn("StartingPosition", "type sequence_number timestamp_millis")
                    .logsIn("RecordProcessor", "step function retries batch_bytes role_arn interval_seconds disabled")
                    .logsIn("RecordProcessor", "!query")
                    .logsIn("DeliveryStreamOptions", "direct_put throughput_mibps source_role_arn partitions")
                    .logsIn("DeliveryStreamOptions", "!partition_retry_seconds !format_conversion !draining")
                    .logsIn("ObjectDestination", "bucket key_template error_prefix compression freshness_seconds")
                    .logsIn("ObjectDestination", "expected_bucket_owner storage_class size_mib !role_arn")
                    .logsIn("ObjectDestination", "!logging_configuration")
                    .logsIn("FirehoseNames", "prefix error_output_prefix file_extension time_zone")
                    .logsIn("FirehoseNames", "!amazon_compression")
                    .logsIn("HttpDestination", "name gzip size_mib freshness_seconds retry_seconds role_arn")
                    .logsIn("HttpDestination", "all_records !url !access_key !logging_configuration")
                    .logsIn("HttpAttribute", "name !value")
                    .logsIn("SearchIndex", "name rotation type without_ids user elasticsearch !id_options_named")
                    .logsIn("SplunkCollector", "events ack_timeout_seconds acks_optional")
                    .logsIn("PostgresTable", "name user key_columns !key_format")
                    .logsIn("IcebergTable", "name user warehouse partition_by compression catalog_arn append_only")
                    .logsIn("IcebergTable", "schema_arn key_columns !key_format !location !oauth_url !oauth_scope")
                    .logsIn("RedshiftTable", "name user !columns !copy_options")
                    .logsIn("Decoding", "!registry_url !user !password !message")
                    .logsIn("OrcOptions", "!stripe_size_bytes !row_index_stride !bloom_filter_columns")
                    .logsIn("OrcOptions", "!bloom_filter_false_positive_probability !dictionary_key_threshold")
                    .logsIn("OrcOptions", "!hive11"),
            call(DeliveryServiceGrpc.getUpdateDeliveryMethod(), Effect.READS, Effect.QUOTES, Effect.OWNED_RECORDS)
                    .needsComputed(UPDATE, (it, names) -> byApi(UPDATE, it.getName(), names))
                    .needsComputed(ON_BEHALF, (it, names) -> withSchemas(updatedSource(it, names), it.getSpec(), names))
                    .logs("name version id"),
            call(DeliveryServiceGrpc.getDescribeDeliveryMethod(), Effect.QUOTES)
                    .needsComputed(DESCRIPTIONS, DeliveryActions::describing)
                    .logs("name only_tags")
                    .routine(),
            call(DeliveryServiceGrpc.getListDeliveriesMethod(), Effect.QUOTES)
                    .needsSome(
                            LIST,
                            it -> List.of(LIST.get(isOfDeliveryStreams(it) ? 1 : 0)),
                            DeliveryActions::listedDeliveries)
                    .logs("limit exclusive_start_name stream_names id kind")
                    .routine(),
            call(DeliveryServiceGrpc.getPauseDeliveryMethod(), Effect.QUOTES)
                    .needs("millrace:PauseDelivery", (it, names) -> names.delivery(it.getName()))
                    .logs("name"),
            call(DeliveryServiceGrpc.getResumeDeliveryMethod(), Effect.READS, Effect.QUOTES)
                    .needs("millrace:ResumeDelivery", (it, names) -> names.delivery(it.getName()))
                    .needsComputed(
                            List.of(IndirectPermissions.READ_SOURCE),
                            (it, names) -> IndirectPermissions.readSourceOf(it.getName(), names))
                    .logs("name"),
            call(DeliveryServiceGrpc.getDeleteDeliveryMethod(), Effect.QUOTES, Effect.OWNED_RECORDS)
                    .needsComputed(DELETE, (it, names) -> byApi(DELETE, it.getName(), names))
                    .logs("name id force"),
            call(DeliveryServiceGrpc.getReportDeliveryMethod(), Effect.QUOTES)
                    .needs("millrace:ReportDelivery", (it, names) -> names.delivery(it.getName()))
                    .logs("name id version status !reason !message !from_check")
                    .logsIn("DeliveryProgress", "!server !stalled_since_millis !reason")
                    .logsIn("TableReport", "!data_files !delete_files !sequence_number !compaction_failure !warning")
                    .routine(),
            call(DeliveryServiceGrpc.getTagDeliveryMethod(), Effect.QUOTES)
                    .needsSome(TAGS, DeliveryActions::tagging, (it, names) -> names.delivery(it.getName()))
                    .changingTags(it -> it.getTagsMap(), it -> it.getRemovedKeysList())
                    .logs("name tags removed_keys"),
            retry(DeliveryServiceGrpc.getStartDeliveryRetryMethod()).logs("name id"),
            retry(DeliveryServiceGrpc.getDescribeDeliveryRetryMethod()).routine(),
            retry(DeliveryServiceGrpc.getStopDeliveryRetryMethod()));

    private DeliveryActions() {}

    /** The reason in each response may quote a record. */
    private static Call<DeliveryRetryRequest> retry(MethodDescriptor<DeliveryRetryRequest, DeliveryRetry> method) {
        return call(method, Effect.READS)
                .needs("millrace:RetryDeliveryErrors", (it, names) -> names.delivery(it.getName()))
                .needsComputed(
                        List.of(IndirectPermissions.READ_SOURCE),
                        (it, names) -> IndirectPermissions.readSourceOf(it.getName(), names))
                .since(FeatureLevels.RETRY_RECEIPTS, "the receipts that retry-errors writes");
    }

    private static List<Permission> withSchemas(List<Permission> source, DeliverySpec spec, ResourceNames names) {
        List<Permission> schemas =
                IndirectPermissions.readSchemas(spec.hasDecoding(), spec.getDecoding(), spec.getSchemaName(), names);
        return Stream.concat(source.stream(), schemas.stream()).toList();
    }

    private static String newDelivery(CreateDeliveryRequest request, ResourceNames names) {
        return request.getSpec().hasDeliveryStream()
                ? names.deliveryStream(request.getName())
                : names.stream(request.getSpec().getStreamName());
    }

    /** The controller rejects any source but the stored one, so the request's source is used while this server lags. */
    private static List<Permission> updatedSource(UpdateDeliveryRequest request, ResourceNames names) {
        List<Permission> stored = IndirectPermissions.readSourceOf(request.getName(), names);
        return stored.isEmpty() && !request.getSpec().getStreamName().isEmpty()
                ? IndirectPermissions.readSource(request.getSpec(), names)
                : stored;
    }

    private static boolean isOfDeliveryStreams(ListDeliveriesRequest request) {
        return request.getKind() == DeliveryKind.DELIVERY_KIND_DELIVERY_STREAM;
    }

    private static String listedDeliveries(ListDeliveriesRequest request, ResourceNames names) {
        return isOfDeliveryStreams(request) ? "*" : names.stream("*");
    }

    private static List<String> tagging(TagDeliveryRequest request) {
        if (request.getTagsCount() == 0) {
            return request.getRemovedKeysCount() == 0 ? TAGS : TAGS.subList(1, 2);
        }
        return request.getRemovedKeysCount() == 0 ? TAGS.subList(0, 1) : TAGS;
    }

    /** A delivery is protected by the actions of the API through which it was created: Kinesis first, then Firehose. */
    private static List<Permission> byApi(List<String> both, String name, ResourceNames names) {
        return List.of(new Permission(both.get(names.isDeliveryStream(name) ? 1 : 0), names.delivery(name)));
    }

    private static List<Permission> describing(DescribeDeliveryRequest request, ResourceNames names) {
        String ofDeliveryStream = DESCRIPTIONS.get(request.getOnlyTags() ? 2 : 1);
        return byApi(List.of(DESCRIPTIONS.get(0), ofDeliveryStream), request.getName(), names);
    }
}
