package io.millrace.gateway.operation;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.CallRates;
import io.millrace.proto.api.v1.AdminServiceGrpc.AdminServiceImplBase;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.DescribeLimitsRequest;
import io.millrace.proto.api.v1.DescribeLimitsResponse;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.SchemaVersion;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Channels over a cluster that has nothing but deliveries. */
class ChannelOperationsTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final RequestContext CONTEXT =
            new RequestContext("id", "123456789012", "eu-west-1", Callers.ANONYMOUS);
    private static final String ARNS = "arn:aws:kinesis:eu-west-1:123456789012:";
    private static final String CREATE = """
            {"ChannelName": "c",
             "ServiceExecutionRoleARN": "arn:aws:iam::123456789012:role/delivery",
             "StreamConfigurationList": [{
                "StreamARN": "arn:aws:kinesis:eu-west-1:123456789012:stream/s",
                "RecordConfiguration": {"RecordFormatType": "JSON"}}],
             "S3DestinationConfiguration": {
                "StorageConfiguration": {
                    "BucketARN": "arn:aws:s3:::archive",
                    "ExpectedBucketOwner": "123456789012",
                    "CompressionType": "GZIP"}},
             "Tags": {"team": "ads"}}
            """;

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final StoredDeliveries deliveries = new StoredDeliveries();
    private String profile = "aws-2026";
    private Server server;
    private ManagedChannel channel;
    private KinesisOperations operations;

    @BeforeEach
    void start() throws IOException {
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .addService(new RegistryServiceGrpc.RegistryServiceImplBase() {
                    @Override
                    public void getSchemaVersion(
                            GetSchemaVersionRequest request, StreamObserver<SchemaVersion> caller) {
                        if (request.getSubject().matches("(shop/)?registered")) {
                            caller.onNext(SchemaVersion.getDefaultInstance());
                            caller.onCompleted();
                        } else if (request.getSubject().startsWith("down/")) {
                            caller.onError(
                                    GrpcErrors.toStatus(new MillraceException(ErrorCode.NO_LEADER, "no leader")));
                        } else {
                            caller.onError(GrpcErrors.toStatus(
                                    new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "no subject")));
                        }
                    }
                })
                .directExecutor()
                .addService(deliveries)
                .addService(new AdminServiceImplBase() {
                    @Override
                    public void describeLimits(
                            DescribeLimitsRequest request, StreamObserver<DescribeLimitsResponse> caller) {
                        answer(
                                caller,
                                DescribeLimitsResponse.newBuilder()
                                        .setProfile(profile)
                                        .setDeliveryCount(3)
                                        .setDeliveryLimit(500)
                                        .build());
                    }
                })
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).directExecutor().build();
        operations = KinesisOperations.over(channel, env, () -> CallRates.NONE, Duration.ofMinutes(5), false);
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    private static <A> void answer(StreamObserver<A> caller, A answer) {
        caller.onNext(answer);
        caller.onCompleted();
    }

    private JsonNode call(String operation, String input) throws IOException {
        return operations.unary().stream()
                .filter(one -> one.name().equals(operation))
                .findFirst()
                .orElseThrow()
                .handle((ObjectNode) JSON.readTree(input), CONTEXT)
                .toCompletableFuture()
                .join();
    }

    /** How a call is refused. */
    private String refusal(String operation, String input) throws IOException {
        try {
            return "answered " + call(operation, input);
        } catch (CompletionException refused) {
            AwsException cause = (AwsException) refused.getCause();
            return cause.code() + ": " + cause.getMessage();
        }
    }

    @Test
    void aChannelIsADelivery() throws IOException {
        JsonNode made = call("CreateChannel", CREATE).get("ChannelDescription");
        assertThat(deliveries.byName.get("c").getSpec())
                .isEqualTo(DeliverySpec.newBuilder()
                        .setStreamName("s")
                        .setStart(StartingPosition.newBuilder().setType(StartType.LATEST))
                        .setFormat(RecordFormat.FORMAT_JSON)
                        .setObject(ObjectDestination.newBuilder()
                                .setBucket("archive")
                                .setExpectedBucketOwner("123456789012")
                                .setCompression(ObjectCompression.COMPRESSION_GZIP))
                        .setRoleArn("arn:aws:iam::123456789012:role/delivery")
                        .setLoggingConfiguration("{\"CloudWatchLogs\":{\"Enabled\":false}}")
                        .build());
        assertThat(deliveries.byName.get("c").getTagsMap()).containsEntry("team", "ads");
        assertThat(made.get("ChannelARN").textValue()).isEqualTo(ARNS + "channel/id-c");
        assertThat(made.get("ChannelStatus").textValue()).isEqualTo("CREATING");
        assertThat(made.at("/StreamConfigurationList/0/StreamARN").textValue()).isEqualTo(ARNS + "stream/s");
        assertThat(made.at("/StreamConfigurationList/0/StreamCreationTimestamp").longValue())
                .isEqualTo(3000);
        assertThat(made.at("/LoggingConfiguration/CloudWatchLogs/Enabled").booleanValue())
                .isFalse();
        assertThat(call("DescribeChannel", arn("id-c")).get("ChannelDescription"))
                .isEqualTo(made);

        String update = "{\"ChannelARN\":\"" + ARNS
                + "channel/id-c\",\"S3DestinationConfiguration\":{\"DataFreshnessInSeconds\":600}}";
        JsonNode changed = call("UpdateChannel", update).get("ChannelDescription");
        assertThat(changed.get("ChannelStatus").textValue()).isEqualTo("UPDATING");
        assertThat(changed.at("/S3DestinationConfiguration/DataFreshnessInSeconds")
                        .intValue())
                .isEqualTo(600);
        assertThat(changed.at("/S3DestinationConfiguration/StorageConfiguration/CompressionType")
                        .textValue())
                .isEqualTo("GZIP");
        assertThat(call("DeleteChannel", arn("id-c"))).isEmpty();
        assertThat(refusal("DescribeChannel", arn("id-c"))).startsWith("ResourceNotFoundException: Channel " + ARNS);
    }

    private static String arn(String id) {
        return "{\"ChannelARN\":\"" + ARNS + "channel/" + id + "\"}";
    }

    @Test
    void listsArePagedAndOfStreams() throws IOException {
        call("CreateChannel", CREATE);
        call("CreateChannel", CREATE.replace("\"c\"", "\"d\"").replace("stream/s", "stream/t"));
        JsonNode page = call("ListChannels", "{\"MaxResults\":1}");
        assertThat(page.get("ChannelSummaries")).hasSize(1);
        assertThat(page.at("/ChannelSummaries/0/ChannelName").textValue()).isEqualTo("c");
        JsonNode rest =
                call("ListChannels", "{\"NextToken\":\"" + page.get("NextToken").textValue() + "\"}");
        assertThat(rest.at("/ChannelSummaries/0/ChannelName").textValue()).isEqualTo("d");
        assertThat(rest.has("NextToken")).isFalse();
        String filter = "{\"StreamFilter\":[{\"StreamARN\":\"" + ARNS + "stream/t\",\"StreamCreationTimestamp\":%d}]}";
        assertThat(call("ListChannels", filter.formatted(3000))
                        .at("/ChannelSummaries/0/Streams/0/StreamARN")
                        .textValue())
                .isEqualTo(ARNS + "stream/t");
        assertThat(call("ListChannels", filter.formatted(9000)).get("ChannelSummaries"))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "JSON" | "GSR_JSON" | RecordFormatType GSR_JSON is not supported
            arn:aws:iam::123456789012:role/delivery | me | ServiceExecutionRoleARN me is not the ARN of a role
            arn:aws:s3:::archive | archive | BucketARN archive is not the ARN of a bucket
            "Tags": | "EncryptionConfiguration": | EncryptionConfiguration is not supported
            "Tags": | "S3TablesDestinationConfiguration": | A channel has one destination
            "S3DestinationConfiguration": | "Other": | A channel needs a destination
            "StorageConfiguration": | "DataFreshnessInSeconds": 60, "StorageConfiguration": | is 60; the limit profile aws-2026 allows 300 to 900
            "StorageConfiguration": | "DataFreshnessInSeconds": 901, "StorageConfiguration": | is 901; the limit profile
            "StorageConfiguration": | "DeadLetterQueueS3Configuration": {"BucketARN": "arn:aws:s3:::other"}, "StorageConfiguration": | names bucket other
            """)
    void whatIsNotOfferedIsNamed(String part, String other, String words) throws IOException {
        assertThat(CREATE).contains(part);
        assertThat(refusal("CreateChannel", CREATE.replace(part, other)))
                .startsWith("InvalidArgumentException: ")
                .contains(words);
        assertThat(deliveries.byName).isEmpty();
    }

    @Test
    void aProfileWithoutLimitsDeliversEachSecond() throws IOException {
        profile = "unlimited";
        call("CreateChannel", CREATE.replace("\"StorageC", "\"DataFreshnessInSeconds\": 1, \"StorageC"));
        assertThat(deliveries.byName.get("c").getSpec().getObject().getFreshnessSeconds())
                .isEqualTo(1);
    }

    @Test
    void whatSomebodyHasPausedDoesNotLookWell() throws IOException {
        call("CreateChannel", CREATE);
        deliveries.byName.computeIfPresent(
                "c",
                (name, it) ->
                        it.toBuilder().setStatus(DeliveryStatus.DELIVERY_PAUSED).build());
        JsonNode shown = call("DescribeChannel", arn("id-c")).get("ChannelDescription");
        assertThat(shown.get("ChannelStatus").textValue()).isEqualTo("FAILED");
        assertThat(shown.get("ChannelStatusReason").textValue()).contains("millrace delivery resume c");
        assertThat(call("DescribeLimits", "{}").get("ChannelCount").intValue()).isEqualTo(3);
    }

    @Test
    void aChannelToATableIsDescribedAsItWasGiven() throws IOException {
        String tables = """
                {"DataFreshnessInSeconds": 300,
                 "DeadLetterQueueS3Configuration": {
                    "BucketARN": "arn:aws:s3:::failed", "ExpectedBucketOwner": "123456789012", "ErrorOutputPrefix": "bad"},
                 "S3TablesConfigurationList": [{
                    "TableBucketARN": "arn:aws:s3tables:eu-west-1:123456789012:bucket/lake", "Namespace": "shop",
                    "TableName": "orders", "CompressionType": "ZSTD",
                    "PartitionSpec": {"PartitionFields": [{"Transform": "TIME_HOUR", "SourceName": "placed"}]}}]}
                """;
        ObjectNode input = (ObjectNode) JSON.readTree(CREATE);
        input.remove("S3DestinationConfiguration");
        input.set("S3TablesDestinationConfiguration", JSON.readTree(tables));
        ((ObjectNode) input.findValue("RecordConfiguration"))
                .put("GSRSchemaARN", "arn:aws:glue:eu-west-1:123456789012:schema/default/order");

        JsonNode made = call("CreateChannel", input.toString()).get("ChannelDescription");

        assertThat(made.get("S3TablesDestinationConfiguration")).isEqualTo(JSON.readTree(tables));
        assertThat(made.findValue("RecordConfiguration")).isEqualTo(input.findValue("RecordConfiguration"));
        DeliverySpec spec = deliveries.byName.get("c").getSpec();
        assertThat(spec.getSchemaName()).isEqualTo("order");
        assertThat(spec.getHttp().getIceberg().getPartitionByList()).containsExactly("hour(placed)");
        String update = "{\"ChannelARN\": " + made.get("ChannelARN") + ", \"%s\": {\"DataFreshnessInSeconds\": 600}}";
        assertThat(refusal("UpdateChannel", update.formatted("S3DestinationConfiguration")))
                .contains("cannot be changed");
        call("UpdateChannel", update.formatted("S3TablesDestinationConfiguration"));
        assertThat(deliveries.byName.get("c").getSpec().getHttp().getFreshnessSeconds())
                .isEqualTo(600);
        assertThat(spec.hasDecoding()).isFalse();
        for (String registry : new String[] {"default", "default-registry", "shop"}) {
            call("CreateChannel", input.toString().replace("default/order", registry + "/registered"));
            DeliverySpec decoding = deliveries.byName.get("c").getSpec();
            assertThat(decoding.hasDecoding()).isTrue();
            assertThat(decoding.getSchemaName()).isEqualTo(registry.equals("shop") ? "shop/registered" : "registered");
        }
        assertThat(refusal("CreateChannel", input.toString().replace("default/order", "down/registered")))
                .contains("no leader");
    }
}
