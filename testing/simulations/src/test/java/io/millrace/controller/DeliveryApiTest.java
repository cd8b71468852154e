package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.group.lag.UndeliveredRecords;
import io.millrace.proto.api.v1.CoordinatorMessage;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.DeleteSchemaRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryKind;
import io.millrace.proto.api.v1.DeliveryProgress;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliveryServiceGrpc.DeliveryServiceBlockingStub;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.DeliveryStreamOptions;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.DescribeLimitsRequest;
import io.millrace.proto.api.v1.DescribeLimitsResponse;
import io.millrace.proto.api.v1.DescribeStreamSummaryRequest;
import io.millrace.proto.api.v1.EnvelopeKind;
import io.millrace.proto.api.v1.FinalizeUpgradeRequest;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupStream;
import io.millrace.proto.api.v1.HttpAttribute;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.IcebergTable;
import io.millrace.proto.api.v1.IndexRotation;
import io.millrace.proto.api.v1.JoinGroup;
import io.millrace.proto.api.v1.LeaveGroup;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListDeliveriesResponse;
import io.millrace.proto.api.v1.ListSchemasRequest;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.PauseDeliveryRequest;
import io.millrace.proto.api.v1.PostgresTable;
import io.millrace.proto.api.v1.PutSchemaRequest;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.RecordKeyFormat;
import io.millrace.proto.api.v1.RecordProcessor;
import io.millrace.proto.api.v1.RecordStep;
import io.millrace.proto.api.v1.RedshiftTable;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.ResumeDeliveryRequest;
import io.millrace.proto.api.v1.Schema;
import io.millrace.proto.api.v1.SchemaServiceGrpc;
import io.millrace.proto.api.v1.SchemaServiceGrpc.SchemaServiceBlockingStub;
import io.millrace.proto.api.v1.SchemaSpec;
import io.millrace.proto.api.v1.SearchIndex;
import io.millrace.proto.api.v1.SplunkCollector;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.TableReport;
import io.millrace.proto.api.v1.TagDeliveryRequest;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.proto.internal.v1.HeartbeatRequest;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deliveries as users and workers speak of them, at a controller that leads and at one that does not. */
class DeliveryApiTest {

    @TempDir
    Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void ready() {
        cluster.ready();
        var unused = cluster.admin(1)
                .createStream(CreateStreamRequest.newBuilder()
                        .setStreamName("clicks")
                        .setShardCount(1)
                        .build());
        cluster.env.runFor(Duration.ofSeconds(1));
    }

    private DeliveryServiceBlockingStub deliveries(int controller) {
        return DeliveryServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c" + controller)));
    }

    private static DeliverySpec.Builder spec() {
        return DeliverySpec.newBuilder()
                .setStreamName("clicks")
                .setStart(StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON))
                .setFormat(RecordFormat.FORMAT_JSON)
                .setObject(ObjectDestination.newBuilder().setBucket("archive"));
    }

    private static DeliverySpec.Builder spec(UnaryOperator<ObjectDestination.Builder> change) {
        DeliverySpec.Builder spec = spec();
        return spec.setObject(change.apply(spec.getObjectBuilder()));
    }

    private Delivery create(String name, DeliverySpec.Builder spec) {
        return deliveries(2)
                .createDelivery(CreateDeliveryRequest.newBuilder()
                        .setName(name)
                        .setSpec(spec)
                        .putTags("team", "ads")
                        .build());
    }

    private Delivery describe(String name) {
        return deliveries(1)
                .describeDelivery(
                        DescribeDeliveryRequest.newBuilder().setName(name).build());
    }

    private Delivery report(Delivery delivery, DeliveryStatus status, String reason) {
        return deliveries(3)
                .reportDelivery(ReportDeliveryRequest.newBuilder()
                        .setName(delivery.getName())
                        .setId(delivery.getId())
                        .setVersion(delivery.getVersion())
                        .setStatus(status)
                        .setReason(reason)
                        .build());
    }

    @Test
    void aRequestForAFormerDeliveryOfTheNameChangesNothing() {
        ready();
        Delivery current = create("d", spec());

        refused(ErrorCode.RESOURCE_NOT_FOUND, "no delivery d", () -> {
            var unused = deliveries(2)
                    .updateDelivery(UpdateDeliveryRequest.newBuilder()
                            .setName("d")
                            .setId("former")
                            .setVersion(current.getVersion())
                            .setSpec(spec())
                            .build());
        });
        refused(ErrorCode.RESOURCE_NOT_FOUND, "no delivery d", () -> {
            var unused = deliveries(2)
                    .deleteDelivery(DeleteDeliveryRequest.newBuilder()
                            .setName("d")
                            .setId("former")
                            .build());
        });
        assertThat(describe("d").getStatus()).isEqualTo(current.getStatus());
    }

    private static void refused(ErrorCode code, String words, Runnable call) {
        assertThat(GrpcErrors.fromStatus(catchThrowable(call::run)))
                .returns(code, MillraceException::code)
                .hasMessageContaining(words);
    }

    @Test
    void aDeliveryIsMadeChangedStoppedAndDeleted() {
        ready();
        Delivery made = create("d", spec());
        assertThat(made.getStatus()).isEqualTo(DeliveryStatus.DELIVERY_CREATING);
        assertThat(made.getId()).matches("[0-9a-f]{16}");
        assertThat(made.getTagsMap()).containsEntry("team", "ads");
        assertThat(made.getSpec().getObject().getFreshnessSeconds()).isEqualTo(300);
        assertThat(made.getSpec().getObject().getKeyTemplate()).startsWith("kinesis-channel/!{channel-name}/");
        assertThat(made.getSpec().getObject().getErrorPrefix()).isEqualTo("kinesis-channel-errors/d");
        assertThat(describe("d")).isEqualTo(made);
        assertThat(report(made, DeliveryStatus.DELIVERY_ACTIVE, "").getStatus())
                .isEqualTo(DeliveryStatus.DELIVERY_ACTIVE);

        Delivery changed = deliveries(1)
                .updateDelivery(UpdateDeliveryRequest.newBuilder()
                        .setName("d")
                        .setVersion(1)
                        .setSpec(spec(it -> it.setFreshnessSeconds(60)))
                        .build());
        assertThat(changed)
                .returns(2L, Delivery::getVersion)
                .returns(DeliveryStatus.DELIVERY_UPDATING, Delivery::getStatus)
                .returns(60, it -> it.getSpec().getObject().getFreshnessSeconds());
        assertThat(report(changed, DeliveryStatus.DELIVERY_FAILED, "no such bucket"))
                .returns(DeliveryStatus.DELIVERY_FAILED, Delivery::getStatus)
                .returns("no such bucket", Delivery::getStatusReason);
        assertThat(deliveries(1)
                        .resumeDelivery(
                                ResumeDeliveryRequest.newBuilder().setName("d").build())
                        .getStatus())
                .isEqualTo(DeliveryStatus.DELIVERY_UPDATING);
        assertThat(deliveries(1)
                        .pauseDelivery(
                                PauseDeliveryRequest.newBuilder().setName("d").build())
                        .getStatus())
                .isEqualTo(DeliveryStatus.DELIVERY_PAUSED);
        assertThat(delete("d").getStatus()).isEqualTo(DeliveryStatus.DELIVERY_DELETING);
        cluster.env.runFor(Duration.ofSeconds(1));
        refused(ErrorCode.RESOURCE_NOT_FOUND, "There is no delivery d", () -> describe("d"));
    }

    private SchemaServiceBlockingStub schemas(int controller) {
        return SchemaServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c" + controller)));
    }

    private Schema put(String name, String columns) {
        return schemas(2)
                .putSchema(PutSchemaRequest.newBuilder()
                        .setName(name)
                        .setSpec(SchemaSpec.newBuilder().setColumns(columns))
                        .build());
    }

    @Test
    void tablesHaveTheColumnsOfASchema() {
        ready();
        DeliverySpec.Builder tables =
                spec().setFormat(RecordFormat.FORMAT_PARQUET).setSchemaName("shop.orders");
        refused(
                ErrorCode.RESOURCE_NOT_FOUND,
                "create one with `millrace schema put shop.orders FILE`",
                () -> create("d", tables));
        refused(ErrorCode.INVALID_ARGUMENT, "line 1: 'moeny' is not a type", () -> put("shop.orders", "total moeny"));
        refused(ErrorCode.VALIDATION, "'name'", () -> put("shop/orders", "id integer"));
        assertThat(put("shop.orders", "id int").getVersion()).isEqualTo(1);
        assertThat(create("d", tables).getSchema().getColumns()).isEqualTo("id int");

        assertThat(put("shop.orders", "id int\ntotal double")).returns(2L, Schema::getVersion);
        assertThat(describe("d").getSchema().getColumns()).isEqualTo("id int, total double");
        assertThat(schemas(1)
                        .listSchemas(ListSchemasRequest.getDefaultInstance())
                        .getSchemasList())
                .singleElement()
                .returns(List.of("d"), Schema::getDeliveryNamesList);
        DeleteSchemaRequest delete =
                DeleteSchemaRequest.newBuilder().setName("shop.orders").build();
        refused(
                ErrorCode.RESOURCE_IN_USE,
                "used by delivery d",
                () -> schemas(3).deleteSchema(delete));

        var unused = delete("d");
        cluster.env.runFor(Duration.ofSeconds(1));
        assertThat(schemas(3).deleteSchema(delete).getVersion()).isEqualTo(2);
        refused(
                ErrorCode.RESOURCE_NOT_FOUND,
                "There is no schema",
                () -> schemas(3).deleteSchema(delete));
        assertThat(put("shop.orders", "id int").getVersion()).isEqualTo(1);
    }

    @Test
    void aQueryIsCheckedWhenItIsGiven() {
        ready();
        refused(
                ErrorCode.INVALID_ARGUMENT,
                "jq 1.6 has no function lower",
                () -> create("d", withQuery("{k: .k | lower}")));
        var unused = create("d", withQuery("{k: .k | ascii_downcase}"));
        refused(ErrorCode.INVALID_ARGUMENT, "but found the end", () -> replace("d", withQuery("{k: ")));
    }

    private static DeliverySpec.Builder withQuery(String query) {
        return spec().addProcessors(RecordProcessor.newBuilder()
                .setStep(RecordStep.EXTRACT_KEYS)
                .setQuery(query));
    }

    @Test
    void aFormatAndItsSchemaGoTogether() {
        ready();
        var unused = put("s", "id int");
        refused(ErrorCode.VALIDATION, "schema_name", () -> create("d", spec().setSchemaName("s")));
        refused(ErrorCode.VALIDATION, "schema_name", () -> create("d", spec().setFormat(RecordFormat.FORMAT_PARQUET)));
        refused(
                ErrorCode.VALIDATION,
                "COMPRESSION_SNAPPY for FORMAT_PARQUET",
                () -> create(
                        "d",
                        spec(it -> it.setCompression(ObjectCompression.COMPRESSION_ZIP))
                                .setFormat(RecordFormat.FORMAT_PARQUET)
                                .setSchemaName("s")));
    }

    @Test
    void whereNoServerDeliversItSaysSo() {
        ready();
        assertThat(create("d", spec()).getStatusReason()).startsWith("No running server has the role delivery");
        var unused = cluster.internal(1)
                .heartbeat(HeartbeatRequest.newBuilder()
                        .setNodeId("n1")
                        .setIncarnation(1)
                        .setFeatureLevel(FeatureLevels.KNOWN)
                        .addRoles("node")
                        .addRoles("delivery")
                        .build());
        assertThat(describe("d").getStatusReason()).isEmpty();
        cluster.env.runFor(Duration.ofMinutes(1));
        assertThat(describe("d").getStatusReason()).isNotEmpty();
    }

    private Delivery delete(String name) {
        return deliveries(1)
                .deleteDelivery(DeleteDeliveryRequest.newBuilder().setName(name).build());
    }

    @Test
    void listsAreInNameOrderAndPaged() {
        ready();
        create("b", spec());
        create("a", spec());
        create("c", spec());
        ListDeliveriesResponse page = deliveries(2)
                .listDeliveries(ListDeliveriesRequest.newBuilder().setLimit(2).build());
        assertThat(page.getDeliveriesList()).extracting(Delivery::getName).containsExactly("a", "b");
        assertThat(page.getHasMore()).isTrue();
        ListDeliveriesResponse rest = deliveries(2)
                .listDeliveries(ListDeliveriesRequest.newBuilder()
                        .setExclusiveStartName("b")
                        .addStreamNames("other")
                        .addStreamNames("clicks")
                        .build());
        assertThat(rest.getDeliveriesList()).extracting(Delivery::getName).containsExactly("c");
        assertThat(rest.getHasMore()).isFalse();
        assertThat(deliveries(2)
                        .listDeliveries(ListDeliveriesRequest.newBuilder()
                                .addStreamNames("other")
                                .build())
                        .getDeliveriesList())
                .isEmpty();
        assertThat(deliveries(2)
                        .listDeliveries(ListDeliveriesRequest.newBuilder()
                                .setId(describe("b").getId())
                                .build())
                        .getDeliveriesList())
                .extracting(Delivery::getName)
                .containsExactly("b");
        assertThat(cluster.admin(3)
                        .describeStreamSummary(DescribeStreamSummaryRequest.newBuilder()
                                .setStreamName("clicks")
                                .build())
                        .getDeliveryCount())
                .isEqualTo(3);
        assertThat(cluster.admin(3).describeLimits(DescribeLimitsRequest.getDefaultInstance()))
                .returns(3L, DescribeLimitsResponse::getDeliveryCount)
                .returns(500L, DescribeLimitsResponse::getDeliveryLimit);
    }

    @Test
    void wrongRequestsAreRefusedWithMemberAndValue() {
        ready();
        refused(ErrorCode.VALIDATION, "'a b' at 'name'", () -> create("a b", spec()));
        refused(ErrorCode.VALIDATION, "at 'stream_name'", () -> create("d", spec().clearStreamName()));
        refused(ErrorCode.VALIDATION, "be TRIM_HORIZON, LATEST or", () -> create("d", spec().clearStart()));
        refused(ErrorCode.VALIDATION, "be FORMAT_JSON", () -> create("d", spec().clearFormat()));
        refused(ErrorCode.VALIDATION, "at 'destination'", () -> create("d", spec().clearObject()));
        refused(ErrorCode.VALIDATION, "'A' at 'bucket'", () -> create("d", spec(it -> it.setBucket("A"))));
        refused(
                ErrorCode.VALIDATION,
                "'901' at 'freshness_seconds'",
                () -> create("d", spec(it -> it.setFreshnessSeconds(901))));
        refused(
                ErrorCode.VALIDATION,
                "'../x' at 'error_prefix'",
                () -> create("d", spec(it -> it.setErrorPrefix("../x"))));
        refused(
                ErrorCode.VALIDATION,
                "'12' at 'expected_",
                () -> create("d", spec(it -> it.setExpectedBucketOwner("12"))));
        refused(ErrorCode.INVALID_ARGUMENT, "!{no}", () -> create("d", spec(it -> it.setKeyTemplate("a/!{no}"))));
        refused(ErrorCode.RESOURCE_NOT_FOUND, "Stream other", () -> create("d", spec().setStreamName("other")));
        Delivery made = create("d", spec());
        refused(
                ErrorCode.INVALID_ARGUMENT,
                "has already started",
                () -> deliveries(1)
                        .updateDelivery(UpdateDeliveryRequest.newBuilder()
                                .setName("d")
                                .setVersion(1)
                                .setSpec(spec().setStart(
                                                StartingPosition.newBuilder().setType(StartType.LATEST)))
                                .build()));
        refused(
                ErrorCode.VALIDATION,
                "be DELIVERY_ACTIVE or DELIVERY_FAILED",
                () -> report(made, DeliveryStatus.DELIVERY_PAUSED, ""));
    }

    /** Otherwise one that is made again would go on where the old one has stopped. */
    @Test
    void aDeletedDeliveryTakesItsConsumerGroupAlong() {
        ready();
        create("d", spec());
        StreamObserver<WorkerMessage> worker = GroupServiceGrpc.newStub(cluster.channel(cluster.endpoint("c1")))
                .work(new Ignoring());
        worker.onNext(WorkerMessage.newBuilder()
                .setJoin(JoinGroup.newBuilder()
                        .setGroupName("delivery.d")
                        .setWorkerId("w")
                        .addStreams(GroupStream.newBuilder()
                                .setStreamName("clicks")
                                .setStart(StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON))))
                .build());
        delete("d");
        cluster.env.runFor(Duration.ofSeconds(1));
        assertThat(describe("d").getStatus()).isEqualTo(DeliveryStatus.DELIVERY_DELETING);
        worker.onNext(WorkerMessage.newBuilder()
                .setLeave(LeaveGroup.getDefaultInstance())
                .build());
        cluster.env.runFor(Duration.ofSeconds(1));
        assertThat(image().definitions().byKey()).isEmpty();
        assertThat(cluster.controllers.get(0).stateMachine().coordination().groups())
                .isEmpty();
        assertThat(create("d", spec()).getVersion()).isEqualTo(1);
    }

    private static DeliverySpec.Builder deliveryStream(FirehoseNames.Builder names) {
        return spec(it -> it.setNames(names))
                .clearStreamName()
                .setDeliveryStream(DeliveryStreamOptions.newBuilder().setDirectPut(true));
    }

    @Test
    void aDeliveryStreamHasAStreamOfItsOwnThatGoesWithIt() {
        ready();
        Delivery made = create("d", deliveryStream(FirehoseNames.newBuilder()));
        assertThat(made.getSpec().getStreamName()).isEqualTo("firehose.d");
        cluster.env.runFor(Duration.ofSeconds(1));
        assertThat(image().stream("firehose.d").orElseThrow().openShards()).hasSize(4);
        refused(
                ErrorCode.INVALID_ARGUMENT,
                "The source of delivery d cannot be changed",
                () -> deliveries(1)
                        .updateDelivery(UpdateDeliveryRequest.newBuilder()
                                .setName("d")
                                .setVersion(1)
                                .setSpec(made.getSpec().toBuilder().clearDeliveryStream())
                                .build()));
        assertThat(deliveries(2)
                        .tagDelivery(TagDeliveryRequest.newBuilder()
                                .setName("d")
                                .putTags("stage", "test")
                                .addRemovedKeys("team")
                                .build())
                        .getTagsMap())
                .containsExactly(Map.entry("stage", "test"));
        assertThat(deliveries(1)
                        .listDeliveries(ListDeliveriesRequest.newBuilder()
                                .setKind(DeliveryKind.DELIVERY_KIND_CHANNEL)
                                .build())
                        .getDeliveriesList())
                .isEmpty();
        delete("d");
        cluster.env.runFor(Duration.ofSeconds(5));
        assertThat(image().stream("firehose.d")).isEmpty();
        refused(ErrorCode.RESOURCE_NOT_FOUND, "There is no delivery d", () -> describe("d"));
    }

    @Test
    void namesThatCannotBeAreRefusedBeforeAnythingIsMade() {
        ready();
        refused(
                ErrorCode.INVALID_ARGUMENT,
                "ErrorOutputPrefix can't be null",
                () -> create("d", deliveryStream(FirehoseNames.newBuilder().setPrefix("!{timestamp:yyyy}/"))));
        refused(
                ErrorCode.INVALID_ARGUMENT,
                "'Mars' is unknown",
                () -> create("d", deliveryStream(FirehoseNames.newBuilder().setTimeZone("Mars"))));
        refused(
                ErrorCode.VALIDATION,
                "'other' at 'stream_name'",
                () -> create("d", deliveryStream(FirehoseNames.newBuilder()).setStreamName("other")));
        assertThat(image().streams().keySet()).containsExactly("clicks");
    }

    private static DeliverySpec.Builder endpoint(UnaryOperator<HttpDestination.Builder> change) {
        return spec().setFormat(RecordFormat.FORMAT_BYTES)
                .setHttp(change.apply(HttpDestination.newBuilder()
                        .setUrl("https://hooks.example/records")
                        .setAccessKey("the secret")
                        .setFailed(ObjectDestination.newBuilder()
                                .setBucket("archive")
                                .setNames(FirehoseNames.getDefaultInstance()))));
    }

    private Delivery update(Delivery seen, UnaryOperator<HttpDestination.Builder> change) {
        DeliverySpec.Builder spec = seen.getSpec().toBuilder();
        return deliveries(1)
                .updateDelivery(UpdateDeliveryRequest.newBuilder()
                        .setName(seen.getName())
                        .setVersion(seen.getVersion())
                        .setSpec(spec.setHttp(change.apply(spec.getHttpBuilder())))
                        .build());
    }

    @Test
    void theUrlAndAttributesAreSealedAndFollowTheSealingKey() {
        ready();
        Delivery made = create(
                "d",
                endpoint(it -> it.setUrl("https://hooks.example/token-1")
                        .addAttributes(HttpAttribute.newBuilder().setName("key").setValue("token-2"))));
        assertThat(made.toString()).contains("token-1", "token-2");
        assertThat(Deliveries.in(image()).toString()).doesNotContain("token-");
        assertThat(update(made, it -> it)).isEqualTo(made);

        cluster.sealing = SealingKeys.of(List.of("new", "old"));
        cluster.env.runFor(Duration.ofSeconds(5));
        cluster.sealing = SealingKeys.of(List.of("new"));
        assertThat(describe("d")).isEqualTo(made);

        cluster.sealing = SealingKeys.of(List.of("another"));
        refused(ErrorCode.INVALID_ARGUMENT, "security.sealing-keys", () -> update(describe("d"), it -> it));
        assertThat(update(made, it -> it).getSpec()).isEqualTo(made.getSpec());
    }

    @Test
    void aUrlThatWasStoredInClearIsSealedWithoutChangingItsDelivery() {
        ready();
        cluster.logs.commit(
                cluster.env.time().wallMillis(),
                MetadataEntry.newBuilder()
                        .setFeatureLevel(5)
                        .setPutDefinition(PutDefinitionCommand.newBuilder()
                                .setKind(Deliveries.KIND)
                                .setName("d")
                                .setId("old")
                                .setStreamName("clicks")
                                .setSpec(endpoint(it -> it.setUrl("https://hooks.example/token")
                                                .clearAccessKey())
                                        .build()
                                        .toByteString()))
                        .build());

        cluster.env.runFor(Duration.ofSeconds(5));
        assertThat(Deliveries.in(image()).toString()).doesNotContain("/token");
        assertThat(keys().withUrl(Deliveries.in(image()).get(0))
                        .getSpec()
                        .getHttp()
                        .getUrl())
                .endsWith("/token");
        assertThat(describe("d").getVersion()).isOne();
    }

    private String openedKey() {
        return keys().accessKey(Deliveries.in(image()).get(0));
    }

    private EndpointKeys keys() {
        return new EndpointKeys(() -> cluster.sealing, cluster.env.random("test"));
    }

    @Test
    void theAccessKeyOfAnEndpointIsStoredSealedAndNeverShown() {
        ready();
        Delivery made = create("d", endpoint(it -> it));
        assertThat(made.getSpec().getHttp())
                .returns("***", HttpDestination::getAccessKey)
                .returns(ByteString.EMPTY, HttpDestination::getSealedAccessKey)
                .returns(5, HttpDestination::getSizeMib)
                .returns(300, HttpDestination::getFreshnessSeconds)
                .returns(false, HttpDestination::hasRetrySeconds);
        assertThat(describe("d")).isEqualTo(made);
        ByteString stored = image().definitions().of("delivery").get(0).getSpec();
        assertThat(stored.toString(StandardCharsets.ISO_8859_1)).doesNotContain("the secret");
        assertThat(openedKey()).isEqualTo("the secret");

        Delivery kept = update(made, it -> it.setUrl("https://hooks.example/others"));
        assertThat(openedKey()).isEqualTo("the secret");
        refused(
                ErrorCode.INVALID_ARGUMENT,
                "points to a different host than before; specify the access key",
                () -> update(kept, it -> it.setUrl("https://other.example/")));
        Delivery moved = update(kept, it -> it.setUrl("https://other.example/").setAccessKey("another"));
        assertThat(openedKey()).isEqualTo("another");

        cluster.sealing = SealingKeys.of(List.of("new", "old"));
        cluster.env.runFor(Duration.ofSeconds(5));
        cluster.sealing = SealingKeys.of(List.of("new"));
        assertThat(openedKey()).isEqualTo("another");
        assertThat(describe("d").getVersion()).isEqualTo(moved.getVersion());

        assertThat(update(describe("d"), HttpDestination.Builder::clearAccessKey)
                        .getSpec()
                        .getHttp()
                        .getAccessKey())
                .isEmpty();
        assertThat(openedKey()).isEmpty();
    }

    @Test
    void thePasswordOfARegistryIsSealedAndFollowsTheSealingKey() {
        ready();
        Decoding.Builder registry =
                Decoding.newBuilder().setRegistryUrl("https://registry.example").setPassword("of the registry");
        Delivery made = create("d", endpoint(it -> it).setDecoding(registry));
        assertThat(made.getSpec().getDecoding())
                .isEqualTo(registry.setPassword("***").build());
        var unused = update(made, it -> it.setSizeMib(1));

        cluster.sealing = SealingKeys.of(List.of("new", "old"));
        cluster.env.runFor(Duration.ofSeconds(5));
        cluster.sealing = SealingKeys.of(List.of("new"));

        assertThat(keys().decoding(Deliveries.in(image()).get(0)).getPassword()).isEqualTo("of the registry");
        assertThat(openedKey()).isEqualTo("the secret");
        refused(
                ErrorCode.VALIDATION,
                "'https://***@registry.example' at 'decoding.registry_url'",
                () -> create("e", spec().setDecoding(registry.setRegistryUrl("https://u:p@registry.example"))));
    }

    @Test
    void endpointsThatCannotBeAreRefused() {
        ready();
        for (String url : List.of("hooks.example", "ftp://hooks.example", "https://u:p@hooks.example", "https://a b")) {
            refused(ErrorCode.VALIDATION, "at 'http.url'", () -> create("d", endpoint(it -> it.setUrl(url))));
        }
        refused(
                ErrorCode.VALIDATION,
                "Value 'https://***@hooks.example/***' at",
                () -> create("d", endpoint(it -> it.setUrl("https://ann:secret@hooks.example/token"))));
        refused(
                ErrorCode.VALIDATION,
                "'***' at 'http.access_key'",
                () -> create("d", endpoint(it -> it.setAccessKey("a\r\nHost: b"))));
        refused(
                ErrorCode.VALIDATION,
                "at 'http.failed'",
                () -> create("d", endpoint(HttpDestination.Builder::clearFailed)));
        refused(ErrorCode.VALIDATION, "'65' at 'http.size_mib'", () -> create("d", endpoint(it -> it.setSizeMib(65))));
        refused(
                ErrorCode.VALIDATION,
                "be FORMAT_BYTES for an HTTP endpoint",
                () -> create("d", endpoint(it -> it).setFormat(RecordFormat.FORMAT_JSON)));
        Delivery made = create("d", spec());
        refused(
                ErrorCode.INVALID_ARGUMENT,
                "goes to a bucket, and that cannot be changed",
                () -> deliveries(1)
                        .updateDelivery(UpdateDeliveryRequest.newBuilder()
                                .setName("d")
                                .setVersion(made.getVersion())
                                .setSpec(endpoint(it -> it))
                                .build()));
    }

    @Test
    void anIndexHasItsUsualRotationAndANameThatClustersTake() {
        ready();
        DeliverySpec.Builder index = endpoint(
                        it -> it.setIndex(SearchIndex.newBuilder().setName("logs")))
                .setFormat(RecordFormat.FORMAT_JSON);
        assertThat(create("d", index).getSpec().getHttp().getIndex().getRotation())
                .isEqualTo(IndexRotation.INDEX_ROTATION_DAY);
        for (String name : List.of("", "Logs", "_logs", "a b", "a/b", "x".repeat(81))) {
            index.getHttpBuilder().getIndexBuilder().setName(name);
            refused(ErrorCode.VALIDATION, "at 'http.index.name'", () -> create("e", index));
        }
        refused(
                ErrorCode.VALIDATION,
                "be FORMAT_JSON for a search index",
                () -> create("e", index.setFormat(RecordFormat.FORMAT_BYTES)));
    }

    private MetadataImage image() {
        return cluster.controllers.get(0).image();
    }

    private static final class Ignoring implements StreamObserver<CoordinatorMessage> {

        @Override
        public void onNext(CoordinatorMessage message) {
            // The test looks at what the controllers know.
        }

        @Override
        public void onError(Throwable failure) {
            // As above.
        }

        @Override
        public void onCompleted() {
            // As above.
        }
    }

    @Test
    void aNewDeliveryHasTheFirehoseLayoutWhateverRequestsSay() {
        ready();
        assertThat(create("d", spec()).getSpec().getFirehoseLayout()).isTrue();
        assertThat(replace("d", spec()).getSpec().getFirehoseLayout()).isTrue();
    }

    @Test
    void aDeliveryFromAnEarlierLevelKeepsItsLayout() {
        ready();
        replayCreation("d", spec());
        assertThat(replace("d", spec().setFirehoseLayout(true)).getSpec().getFirehoseLayout())
                .isFalse();
    }

    /** Stores a delivery as a cluster of feature level 5 did, without the marks that new ones get. */
    private Delivery replayCreation(String name, DeliverySpec.Builder spec) {
        cluster.logs.commit(
                cluster.env.time().wallMillis(),
                MetadataEntry.newBuilder()
                        .setFeatureLevel(5)
                        .setPutDefinition(PutDefinitionCommand.newBuilder()
                                .setKind(Deliveries.KIND)
                                .setName(name)
                                .setId(name)
                                .setStreamName(spec.getStreamName())
                                .setSpec(spec.build().toByteString()))
                        .build());
        return describe(name);
    }

    private Delivery replace(String name, DeliverySpec.Builder spec) {
        return deliveries(1)
                .updateDelivery(UpdateDeliveryRequest.newBuilder()
                        .setName(name)
                        .setVersion(describe(name).getVersion())
                        .setSpec(spec)
                        .build());
    }

    @Test
    void theLongestStallIsShownUntilItsServerWithdrawsItOrFallsSilent() {
        ready();
        Delivery made = report(create("d", spec()), DeliveryStatus.DELIVERY_ACTIVE, "");
        reportStall(made, "a:1", 2_000_000, "no memory");
        reportStall(made, "b:1", 1_000_000, "the store is away");
        assertThat(describe("d"))
                .returns(DeliveryStatus.DELIVERY_ACTIVE, Delivery::getStatus)
                .returns(1_000_000L, Delivery::getStalledSinceMillis)
                .returns(
                        "Stalled since 1970-01-01T00:16:40Z on server b:1: the store is away",
                        Delivery::getStatusReason);

        reportStall(made, "b:1", 0, "");
        assertThat(describe("d").getStatusReason()).endsWith("a:1: no memory");
        cluster.env.runFor(Duration.ofSeconds(31));
        assertThat(describe("d").getStalledSinceMillis()).isZero();
        assertThat(describe("d").getStatusReason()).startsWith("Stalled: no running server has the role delivery");
    }

    private void reportStall(Delivery delivery, String server, long sinceMillis, String reason) {
        var unused = deliveries(3)
                .reportDelivery(ReportDeliveryRequest.newBuilder()
                        .setName(delivery.getName())
                        .setId(delivery.getId())
                        .setProgress(DeliveryProgress.newBuilder()
                                .setServer(server)
                                .setStalledSinceMillis(sinceMillis)
                                .setReason(reason))
                        .build());
    }

    private static DeliverySpec.Builder iceberg(String... key) {
        return spec().setHttp(HttpDestination.newBuilder()
                .setIceberg(IcebergTable.newBuilder().setName("shop.clicks").addAllKeyColumns(List.of(key)))
                .setFailed(ObjectDestination.newBuilder()
                        .setBucket("failed")
                        .setNames(FirehoseNames.getDefaultInstance())));
    }

    @Test
    void aKeyForAnIcebergTableWaitsUntilTheUpgradeIsFinalized() {
        var unused = cluster.madeAtLevel(FeatureLevels.FLOOR);
        ready();
        refused(ErrorCode.RESOURCE_IN_USE, "finalize", () -> create("d", iceberg("id")));
        assertThat(create("d", iceberg()).getName()).isEqualTo("d");
    }

    @Test
    void theReportsOfATableAreCombinedAndLeaveAStallAlone() {
        ready();
        refused(ErrorCode.VALIDATION, "key_columns", () -> create("d", iceberg("id", "id")));
        Delivery made = report(create("d", iceberg("id")), DeliveryStatus.DELIVERY_ACTIVE, "");
        reportStall(made, "a:1", 2_000_000, "no memory");
        Map.of(
                        "a:1",
                                TableReport.newBuilder()
                                        .setSequenceNumber(4)
                                        .setDataFiles(30)
                                        .setCompactionFailure("denied"),
                        "b:1", TableReport.newBuilder().setSequenceNumber(5).setDataFiles(3))
                .forEach((server, table) -> deliveries(3)
                        .reportDelivery(ReportDeliveryRequest.newBuilder()
                                .setName("d")
                                .setId(made.getId())
                                .setProgress(DeliveryProgress.newBuilder().setServer(server))
                                .setTableReport(table)
                                .build()));

        assertThat(describe("d").getTableReport())
                .returns(3L, TableReport::getDataFiles)
                .returns("denied", TableReport::getCompactionFailure);
        assertThat(describe("d").getStatusReason()).endsWith("no memory");
        cluster.env.runFor(Duration.ofSeconds(61));
        assertThat(describe("d").hasTableReport()).isFalse();
    }

    private static DeliverySpec.Builder splunk(UnaryOperator<HttpDestination.Builder> change) {
        HttpDestination.Builder http = HttpDestination.newBuilder()
                .setUrl("https://splunk.example:8088")
                .setAccessKey("token")
                .setSplunk(SplunkCollector.getDefaultInstance())
                .setFailed(ObjectDestination.newBuilder()
                        .setBucket("failed")
                        .setNames(FirehoseNames.getDefaultInstance()));
        return spec().setFormat(RecordFormat.FORMAT_BYTES).setHttp(change.apply(http));
    }

    @Test
    void splunkNeedsATokenAndNoOtherDestination() {
        ready();
        refused(ErrorCode.VALIDATION, "token", () -> create("d", splunk(it -> it.setAccessKey(""))));
        refused(ErrorCode.VALIDATION, "gzip", () -> create("d", splunk(it -> it.setGzip(true))));
        refused(
                ErrorCode.VALIDATION,
                "one kind",
                () -> create("d", splunk(it -> it.setIndex(SearchIndex.getDefaultInstance()))));
        assertThat(create("d", splunk(it -> it)).getSpec().getHttp())
                .returns("***", HttpDestination::getAccessKey)
                .returns(60, HttpDestination::getFreshnessSeconds);
    }

    @Test
    void onlyNewDeliveriesGetTypedTables() {
        ready();
        DeliverySpec.Builder decoded =
                spec().setDecoding(Decoding.getDefaultInstance()).setTypedTables(true);
        DeliverySpec.Builder named = spec().setDecoding(Decoding.newBuilder().setMessage("Order"));
        DeliverySpec.Builder keyed = endpoint(it -> it.setUrl("postgresql://db.example/shop")
                        .setPostgres(PostgresTable.newBuilder()
                                .setName("t")
                                .setUser("u")
                                .addKeyColumns("id")
                                .setKeyFormat(RecordKeyFormat.KEY_FORMAT_INTEGER)))
                .setFormat(RecordFormat.FORMAT_JSON)
                .setSchemaName("s")
                .setDecoding(Decoding.getDefaultInstance());
        Delivery old = replayCreation("old", decoded.clone().clearTypedTables());
        ReportDeliveryRequest pin = ReportDeliveryRequest.newBuilder()
                .setName("old")
                .setId(old.getId())
                .setVersion(old.getVersion())
                .setMessage("Order")
                .build();

        assertThat(deliveries(1).reportDelivery(pin))
                .returns(old.getVersion(), Delivery::getVersion)
                .returns("Order", it -> it.getSpec().getDecoding().getMessage());
        assertThat(replace("old", decoded).getSpec().getTypedTables()).isFalse();
        assertThat(create("named", named).getSpec().getTypedTables()).isTrue();
        assertThat(create("keyed", keyed).getSpec().getTypedTables()).isTrue();
    }

    @Test
    void onlyNewDeliveriesGetExactColumns() {
        ready();
        DeliverySpec.Builder decoded = spec().setFormat(RecordFormat.FORMAT_PARQUET)
                .setSchemaName("s")
                .setDecoding(Decoding.getDefaultInstance())
                .setExactColumns(true);
        DeliverySpec.Builder whole = decoded.clone().setEnvelope(EnvelopeKind.ENVELOPE_NONE);
        replayCreation("old", decoded.clone().clearExactColumns());

        assertThat(replace("old", whole).getSpec())
                .returns(false, DeliverySpec::getExactColumns)
                .returns(false, DeliverySpec::getKeepsNanoseconds)
                .returns(EnvelopeKind.ENVELOPE_NONE, DeliverySpec::getEnvelope);
        assertThat(create("whole", whole).getSpec())
                .returns(true, DeliverySpec::getExactColumns)
                .returns(true, DeliverySpec::getKeepsNanoseconds);
    }

    @Test
    void theSettingsOfOrcAndRedshiftAreChecked() {
        ready();
        DeliverySpec.Builder orc =
                spec().setFormat(RecordFormat.FORMAT_ORC).setSchemaName("s").setDecoding(Decoding.getDefaultInstance());
        DeliverySpec.Builder redshift = endpoint(it -> it.setUrl("redshift://db.example/shop")
                .setRoleArn("arn:aws:iam::123456789012:role/r")
                .setRedshift(RedshiftTable.newBuilder().setName("t").setUser("u")));

        assertThat(create("redshift", redshift).getSpec().getHttp().hasRetrySeconds())
                .isFalse();
        DeliverySpec.Builder withPassword = redshift.clone();
        withPassword.getHttpBuilder().setUrl("redshift://db.example/shop;UID=u;PWD=secret");
        refused(ErrorCode.VALIDATION, "'redshift://db.example/***'", () -> create("password", withPassword));
        redshift.getHttpBuilder().getFailedBuilder().setCompression(ObjectCompression.COMPRESSION_SNAPPY);
        refused(ErrorCode.VALIDATION, "GZIP for Redshift", () -> create("snappy", redshift));
        orc.getOrcBuilder().setBloomFilterFalsePositiveProbability(Double.NaN);
        refused(ErrorCode.VALIDATION, "false_positive", () -> create("orc", orc));
    }

    @Test
    void onlyTheUserLimitsRetries() {
        cluster.madeAtLevel(FeatureLevels.UNLIMITED_RETRIES - 1);
        ready();
        RecordProcessor.Builder handler =
                RecordProcessor.newBuilder().setStep(RecordStep.CALL_FUNCTION).setFunction("clean");
        Delivery old = create("old", endpoint(it -> it).addProcessors(handler));
        // Earlier versions would read missing limits as zero.
        assertThat(Deliveries.spec(image().definitions().of("delivery").get(0).getSpec()))
                .returns(false, DeliverySpec::getLimitsAsGiven)
                .returns(300, it -> it.getHttp().getRetrySeconds())
                .returns(3, it -> it.getProcessors(0).getRetries());
        assertThat(create("short", endpoint(it -> it.setRetrySeconds(0)))
                        .getSpec()
                        .getHttp()
                        .hasRetrySeconds())
                .isTrue();

        var unused = cluster.operations(1).finalizeUpgrade(FinalizeUpgradeRequest.getDefaultInstance());
        Delivery fresh = create("new", endpoint(it -> it).addProcessors(handler));
        assertThat(List.of(old, update(old, it -> it.setName("hooks")), fresh))
                .noneMatch(it -> it.getSpec().getHttp().hasRetrySeconds())
                .noneMatch(it -> it.getSpec().getProcessors(0).hasRetries());
        Delivery limited =
                create("limited", endpoint(it -> it.setRetrySeconds(300)).addProcessors(handler.setRetries(3)));
        assertThat(update(limited, it -> it.setName("hooks")).getSpec())
                .returns(300, it -> it.getHttp().getRetrySeconds())
                .returns(3, it -> it.getProcessors(0).getRetries());
    }

    private void createWithWaitingRecords() {
        ready();
        create("d", deliveryStream(FirehoseNames.newBuilder()));
        cluster.env.runFor(Duration.ofSeconds(1));
        cluster.nodes.unreadSinceMillis = 1;
    }

    @Test
    void aDeletionWaitsUntilTheRecordsAreKnownToBeDelivered() {
        createWithWaitingRecords();
        Delivery draining = delete("d");
        assertThat(draining.getStatus()).isEqualTo(DeliveryStatus.DELIVERY_DELETING);
        // An update, which may correct the destination, does not end the deletion.
        replace("d", deliveryStream(FirehoseNames.newBuilder().setPrefix("other/")));
        cluster.env.runFor(Duration.ofMinutes(1));
        assertThat(describe("d").getStatusReason()).contains("remaining records", "No running server", "--force");

        UndeliveredRecords unmeasured =
                new UndeliveredRecords((group, positions, answer) -> answer.accept(Map.of()), name -> Optional.empty());
        assertThat(unmeasured
                        .count(image().definitions().of("delivery").get(0), image())
                        .join())
                .isEmpty();

        cluster.nodes.unreadSinceMillis = 0;
        cluster.env.runFor(Duration.ofSeconds(5));
        refused(ErrorCode.RESOURCE_NOT_FOUND, "There is no delivery d", () -> describe("d"));
    }

    @Test
    void theRecordsAreCountedOnlyAfterEveryShardHasAFence() {
        createWithWaitingRecords();
        cluster.nodes.unreadSinceMillis = 0;
        cluster.nodes.refuse(ErrorCode.UNAVAILABLE);
        var unused = delete("d");
        cluster.env.runFor(Duration.ofMinutes(1));
        assertThat(cluster.nodes.commands)
                .anyMatch(command -> command.getReshard().getFenceShardUidsCount() > 0);
        assertThat(image().definitions().of("delivery").get(0).getStage())
                .isNotEqualTo(DefinitionStage.DEFINITION_STAGE_DELETING);

        cluster.nodes.work();
        cluster.env.runFor(Duration.ofMinutes(1));
        refused(ErrorCode.RESOURCE_NOT_FOUND, "There is no delivery d", () -> describe("d"));
    }

    @Test
    void aDeletionIsRefusedWhileRecordsWaitAndTheClusterCannotDrain() {
        cluster.madeAtLevel(FeatureLevels.DRAINED_DELIVERIES - 1);
        createWithWaitingRecords();
        refused(ErrorCode.RESOURCE_IN_USE, "has 4 undelivered records", () -> delete("d"));

        cluster.nodes.unreadSinceMillis = 0;
        assertThat(delete("d").getSpec().getDeliveryStream().getDraining()).isFalse();
        cluster.env.runFor(Duration.ofSeconds(5));
        assertThat(image().stream("firehose.d")).isEmpty();
    }
}
