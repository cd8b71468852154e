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
import io.millrace.common.limits.CallRates;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.wire.BodyFormat;
import io.millrace.gateway.wire.InputReader;
import io.millrace.gateway.wire.InputValidator;
import io.millrace.gateway.wire.OutputWriter;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.OrcOptions;
import io.millrace.proto.api.v1.PutRecordsResponse;
import io.millrace.proto.api.v1.PutRecordsResult;
import io.millrace.proto.api.v1.PutToDeliveryRequest;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StreamServiceGrpc.StreamServiceImplBase;
import io.millrace.testkit.SimulatedEnvironment;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The Firehose API over a cluster that has nothing but deliveries; inputs and answers pass the service model as they do in the gateway. */
class FirehoseOperationsTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final RequestContext CONTEXT =
            new RequestContext("id", "123456789012", "eu-west-1", Callers.ANONYMOUS);
    private static final String S3 =
            "\"RoleARN\": \"arn:aws:iam::123456789012:role/f\", \"BucketARN\": \"arn:aws:s3:::lake\"";

    private final StoredDeliveries deliveries = new StoredDeliveries();
    private PutToDeliveryRequest put = PutToDeliveryRequest.getDefaultInstance();
    private Server server;
    private ManagedChannel channel;
    private KinesisOperations operations;

    @BeforeEach
    void start() throws Exception {
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .directExecutor()
                .addService(deliveries)
                .addService(new StreamServiceImplBase() {
                    @Override
                    public void putToDelivery(PutToDeliveryRequest request, StreamObserver<PutRecordsResponse> caller) {
                        put = request;
                        caller.onNext(stored(request));
                        caller.onCompleted();
                    }
                })
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).directExecutor().build();
        operations = KinesisOperations.over(
                channel, new SimulatedEnvironment(1), () -> CallRates.NONE, Duration.ofMinutes(5), false);
    }

    /** Records that say "full" find a full shard. */
    private static PutRecordsResponse stored(PutToDeliveryRequest request) {
        PutRecordsResponse.Builder response = PutRecordsResponse.newBuilder();
        request.getDataList().forEach(data -> {
            boolean full = data.toStringUtf8().equals("full");
            response.addResults(
                    full
                            ? PutRecordsResult.newBuilder()
                                    .setErrorCode(ErrorCode.THROUGHPUT_EXCEEDED.name())
                                    .setErrorMessage("Rate exceeded")
                            : PutRecordsResult.newBuilder().setSequenceNumber("7"));
            response.setFailedCount(response.getFailedCount() + (full ? 1 : 0));
        });
        return response.build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    private JsonNode call(String operation, String input) throws Exception {
        var model = ServiceModel.firehose().operation(operation).orElseThrow();
        ObjectNode read = InputReader.read(BodyFormat.JSON, input.getBytes(StandardCharsets.UTF_8), model.input());
        InputValidator.check(read, model.input());
        ObjectNode output = operations.unary().stream()
                .filter(one -> one.name().equals(operation) && one.service() == ServiceModel.firehose())
                .findFirst()
                .orElseThrow()
                .handle(read, CONTEXT)
                .toCompletableFuture()
                .join();
        return JSON.readTree(OutputWriter.write(BodyFormat.JSON, output, model.output()));
    }

    private String refusal(String operation, String input) throws Exception {
        try {
            return "answered " + call(operation, input);
        } catch (CompletionException refused) {
            Throwable cause = refused.getCause();
            while (cause instanceof CompletionException) {
                cause = cause.getCause();
            }
            return ((AwsException) cause).code() + ": " + cause.getMessage();
        }
    }

    private static String create(String members) {
        return "{\"DeliveryStreamName\": \"f\", " + members + "}";
    }

    private static String extended(String members) {
        return create("\"ExtendedS3DestinationConfiguration\": {" + S3 + members + "}");
    }

    private DeliverySpec spec() {
        return deliveries.byName.get("f").getSpec();
    }

    @Test
    void whatIsCreatedIsDescribed() throws Exception {
        assertThat(call("CreateDeliveryStream", extended("""
                        , "Prefix": "a/!{timestamp:yyyy}/", "ErrorOutputPrefix": "e/!{firehose:error-output-type}/",
                        "BufferingHints": {"SizeInMBs": 64, "IntervalInSeconds": 0}, "CompressionFormat": "Snappy",
                        "FileExtension": ".txt", "CustomTimeZone": "Asia/Tokyo",
                        "CloudWatchLoggingOptions": {"Enabled": true, "LogGroupName": "g", "LogStreamName": "s"},
                        "ProcessingConfiguration": {"Enabled": true, "Processors": [
                          {"Type": "Decompression", "Parameters": [
                            {"ParameterName": "CompressionFormat", "ParameterValue": "GZIP"}]},
                          {"Type": "RecordDeAggregation", "Parameters": [
                            {"ParameterName": "SubRecordType", "ParameterValue": "DELIMITED"},
                            {"ParameterName": "Delimiter", "ParameterValue": "IyMjIw=="}]},
                          {"Type": "AppendDelimiterToRecord", "Parameters": [
                            {"ParameterName": "Delimiter", "ParameterValue": "\\\\n"}]}]},
                        "S3BackupMode": "Disabled", "DataFormatConversionConfiguration": {"Enabled": false}
                        """))
                        .path("DeliveryStreamARN")
                        .asText())
                .isEqualTo("arn:aws:firehose:eu-west-1:123456789012:deliverystream/f");
        assertThat(spec().getDeliveryStream().getDirectPut()).isTrue();
        assertThat(spec().getStart().getType()).isEqualTo(StartType.TRIM_HORIZON);
        assertThat(spec().getProcessors(1).getDelimiter().toStringUtf8()).isEqualTo("####");
        assertThat(spec().getProcessors(2).getDelimiter().toStringUtf8()).isEqualTo("\n");

        JsonNode described =
                call("DescribeDeliveryStream", create("\"Limit\": 1")).path("DeliveryStreamDescription");
        assertThat(described.path("DeliveryStreamType").asText()).isEqualTo("DirectPut");
        assertThat(described.path("DeliveryStreamStatus").asText()).isEqualTo("CREATING");
        assertThat(described.path("VersionId").asText()).isEqualTo("1");
        JsonNode destination = described.path("Destinations").path(0);
        assertThat(destination.path("ExtendedS3DestinationDescription")).isEqualTo(JSON.readTree("""
                        {"RoleARN": "arn:aws:iam::123456789012:role/f", "BucketARN": "arn:aws:s3:::lake",
                        "Prefix": "a/!{timestamp:yyyy}/", "ErrorOutputPrefix": "e/!{firehose:error-output-type}/",
                        "BufferingHints": {"SizeInMBs": 64, "IntervalInSeconds": 0}, "CompressionFormat": "Snappy",
                        "EncryptionConfiguration": {"NoEncryptionConfig": "NoEncryption"},
                        "CloudWatchLoggingOptions": {"Enabled": true, "LogGroupName": "g", "LogStreamName": "s"},
                        "ProcessingConfiguration": {"Enabled": true, "Processors": [
                          {"Type": "Decompression", "Parameters": [
                            {"ParameterName": "CompressionFormat", "ParameterValue": "GZIP"}]},
                          {"Type": "RecordDeAggregation", "Parameters": [
                            {"ParameterName": "SubRecordType", "ParameterValue": "DELIMITED"},
                            {"ParameterName": "Delimiter", "ParameterValue": "IyMjIw=="}]},
                          {"Type": "AppendDelimiterToRecord", "Parameters": [
                            {"ParameterName": "Delimiter", "ParameterValue": "\\\\n"}]}]},
                        "S3BackupMode": "Disabled", "DataFormatConversionConfiguration": {"Enabled": false},
                        "FileExtension": ".txt", "CustomTimeZone": "Asia/Tokyo"}
                        """));
        assertThat(destination.path("S3DestinationDescription").path("Prefix").asText())
                .isEqualTo("a/!{timestamp:yyyy}/");
    }

    @Test
    void aTableNamesASchema() throws Exception {
        String conversion = """
                {"SchemaConfiguration": {"RoleARN": "r", "DatabaseName": "shop", "TableName": "orders", "VersionId": "LATEST"},
                "InputFormatConfiguration": {"Deserializer": {"OpenXJsonSerDe": {"CaseInsensitive": true}}},
                "OutputFormatConfiguration": {"Serializer": {"ParquetSerDe": {"Compression": "GZIP"}}}}""";
        call("CreateDeliveryStream", extended(", \"DataFormatConversionConfiguration\": " + conversion));
        assertThat(spec().getFormat()).isEqualTo(RecordFormat.FORMAT_PARQUET);
        assertThat(spec().getSchemaName()).isEqualTo("shop.orders");
        assertThat(spec().getObject().getCompression()).isEqualTo(ObjectCompression.COMPRESSION_GZIP);
        assertThat(spec().getObject().getSizeMib()).isEqualTo(128);
        JsonNode described = call("DescribeDeliveryStream", create("\"Limit\": 1"))
                .at("/DeliveryStreamDescription/Destinations/0/ExtendedS3DestinationDescription");
        assertThat(described.path("DataFormatConversionConfiguration")).isEqualTo(JSON.readTree(conversion));
        assertThat(described.path("CompressionFormat").asText()).isEqualTo("UNCOMPRESSED");

        String update = "\"CurrentDeliveryStreamVersionId\": \"%d\", \"DestinationId\": \"destinationId-000000000001\","
                + " \"ExtendedS3DestinationUpdate\": {%s}";
        assertThat(refusal("UpdateDestination", create(update.formatted(1, "\"CompressionFormat\": \"GZIP\""))))
                .contains("CompressionFormat must be UNCOMPRESSED");
        DeliverySpec before = spec();
        call("UpdateDestination", create(update.formatted(1, "\"CompressionFormat\": \"UNCOMPRESSED\"")));
        assertThat(spec()).isEqualTo(before);
        call(
                "UpdateDestination",
                create(update.formatted(2, "\"DataFormatConversionConfiguration\": {\"Enabled\": false}")));
        assertThat(spec().getFormat()).isEqualTo(RecordFormat.FORMAT_BYTES);
        assertThat(spec().getSchemaName()).isEmpty();
        assertThat(spec().getObject().getCompression()).isEqualTo(ObjectCompression.COMPRESSION_NONE);
    }

    @Test
    void anUpdateChangesWhatItNamesAndNothingElse() throws Exception {
        call("CreateDeliveryStream", create("\"S3DestinationConfiguration\": {" + S3 + ", \"Prefix\": \"p/\"}"));
        String update = "\"CurrentDeliveryStreamVersionId\": \"%s\", \"DestinationId\": \"%s\","
                + " \"ExtendedS3DestinationUpdate\": {\"CompressionFormat\": \"GZIP\"}";
        String id = "destinationId-000000000001";
        assertThat(refusal("UpdateDestination", create(update.formatted("2", id))))
                .startsWith("ConcurrentModificationException: ");
        assertThat(refusal("UpdateDestination", create(update.formatted("1", "d-2"))))
                .startsWith("InvalidArgumentException: Destination Id d-2 not found");
        DeliverySpec before = spec();
        call("UpdateDestination", create(update.formatted("1", id)));
        assertThat(spec().getObject().getCompressionValue()).isEqualTo(1);
        assertThat(spec().toBuilder()
                        .setObject(spec().getObject().toBuilder().clearCompression())
                        .build())
                .isEqualTo(before);
        JsonNode described =
                call("DescribeDeliveryStream", create("\"Limit\": 1")).path("DeliveryStreamDescription");
        assertThat(described.path("DeliveryStreamStatus").asText()).isEqualTo("ACTIVE");
        assertThat(described.path("VersionId").asText()).isEqualTo("2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            "SnowflakeDestinationConfiguration": {}|SnowflakeDestinationConfiguration is not supported
            "Tags": [{"Key": "a"}]|Exactly one destination configuration
            "DeliveryStreamType": "MSKAsSource"|DeliveryStreamType MSKAsSource is not supported
            "DeliveryStreamType": "KinesisStreamAsSource"|KinesisStreamSourceConfiguration is required with

            """)
    void whatIsNotOfferedIsRefusedByName(String members, String problem) throws Exception {
        assertThat(refusal("CreateDeliveryStream", create(members)))
                .startsWith("InvalidArgumentException: ")
                .contains(problem);
    }

    private static String http(String members) {
        return create("\"HttpEndpointDestinationConfiguration\": {\"S3Configuration\": {" + S3 + "}, " + members + "}");
    }

    private JsonNode httpDescription() throws Exception {
        return call("DescribeDeliveryStream", create("\"Limit\": 1"))
                .at("/DeliveryStreamDescription/Destinations/0/HttpEndpointDestinationDescription");
    }

    @Test
    void anHttpEndpointIsDescribedWithoutItsAccessKey() throws Exception {
        call("CreateDeliveryStream", http("""
                "EndpointConfiguration": {"Url": "https://hooks.example/a", "Name": "hooks", "AccessKey": "secret"},
                "RequestConfiguration": {"ContentEncoding": "GZIP", "CommonAttributes": [
                  {"AttributeName": "team", "AttributeValue": "ads"}]},
                "BufferingHints": {"SizeInMBs": 1, "IntervalInSeconds": 60}, "RetryOptions": {"DurationInSeconds": 0},
                "S3BackupMode": "FailedDataOnly"
                """));
        assertThat(spec().getHttp().getAccessKey()).isEqualTo("secret");
        assertThat(spec().getHttp().getFailed().getBucket()).isEqualTo("lake");
        assertThat(httpDescription()).isEqualTo(JSON.readTree("""
                {"EndpointConfiguration": {"Url": "https://hooks.example/a", "Name": "hooks"},
                "BufferingHints": {"SizeInMBs": 1, "IntervalInSeconds": 60},
                "CloudWatchLoggingOptions": {"Enabled": false},
                "RequestConfiguration": {"ContentEncoding": "GZIP", "CommonAttributes": [
                  {"AttributeName": "team", "AttributeValue": "ads"}]},
                "ProcessingConfiguration": {"Enabled": false, "Processors": []},
                "RetryOptions": {"DurationInSeconds": 0}, "S3BackupMode": "FailedDataOnly",
                "S3DestinationDescription": {
                  "RoleARN": "arn:aws:iam::123456789012:role/f", "BucketARN": "arn:aws:s3:::lake",
                  "Prefix": "", "ErrorOutputPrefix": "", "BufferingHints": {"SizeInMBs": 5, "IntervalInSeconds": 300},
                  "CompressionFormat": "UNCOMPRESSED", "EncryptionConfiguration": {"NoEncryptionConfig": "NoEncryption"},
                  "CloudWatchLoggingOptions": {"Enabled": false}}}
                """));

        String update =
                "\"CurrentDeliveryStreamVersionId\": \"1\", \"DestinationId\": \"destinationId-000000000001\", ";
        assertThat(refusal("UpdateDestination", create(update + "\"S3DestinationUpdate\": {}")))
                .contains("specify HttpEndpointDestinationUpdate");
        DeliverySpec before = spec();
        call("UpdateDestination", create(update + """
                "HttpEndpointDestinationUpdate": {"RetryOptions": {"DurationInSeconds": 9}, "S3Update": {"Prefix": "p/"}}
                """));
        assertThat(httpDescription().at("/RetryOptions/DurationInSeconds").asInt())
                .isEqualTo(9);
        assertThat(httpDescription().at("/S3DestinationDescription/Prefix").asText())
                .isEqualTo("p/");
        assertThat(spec().getHttp().getAccessKey()).isEqualTo(before.getHttp().getAccessKey());
    }

    private static String search(String members) {
        return create("\"AmazonopensearchserviceDestinationConfiguration\": {\"S3Configuration\": {" + S3
                + "}, \"RoleARN\": \"arn:aws:iam::123456789012:role/s\", \"IndexName\": \"logs\", " + members + "}");
    }

    @Test
    void aSearchClusterIsDescribedWithoutItsPassword() throws Exception {
        call("CreateDeliveryStream", search("""
                "ClusterEndpoint": "https://elastic:a%40b+c@search.example:9200", "IndexRotationPeriod": "OneWeek",
                "BufferingHints": {"SizeInMBs": 100, "IntervalInSeconds": 60}, "RetryOptions": {"DurationInSeconds": 9},
                "S3BackupMode": "AllDocuments"
                """));
        assertThat(spec().getHttp().getAccessKey()).isEqualTo("a@b+c");
        assertThat(spec().getHttp().getIndex().getUser()).isEqualTo("elastic");
        String path = "/DeliveryStreamDescription/Destinations/0/AmazonopensearchserviceDestinationDescription";
        JsonNode described =
                call("DescribeDeliveryStream", create("\"Limit\": 1")).at(path);
        assertThat(((ObjectNode) described).remove("S3DestinationDescription")).isNotNull();
        assertThat(described).isEqualTo(JSON.readTree("""
                {"RoleARN": "arn:aws:iam::123456789012:role/s", "ClusterEndpoint": "https://search.example:9200",
                "IndexName": "logs", "IndexRotationPeriod": "OneWeek",
                "BufferingHints": {"SizeInMBs": 100, "IntervalInSeconds": 60}, "RetryOptions": {"DurationInSeconds": 9},
                "CloudWatchLoggingOptions": {"Enabled": false},
                "ProcessingConfiguration": {"Enabled": false, "Processors": []}, "S3BackupMode": "AllDocuments"}
                """));

        String update =
                "\"CurrentDeliveryStreamVersionId\": \"1\", \"DestinationId\": \"destinationId-000000000001\", ";
        assertThat(refusal("UpdateDestination", create(update + "\"ElasticsearchDestinationUpdate\": {}")))
                .contains("specify AmazonopensearchserviceDestinationUpdate");
        call("UpdateDestination", create(update + """
                "AmazonopensearchserviceDestinationUpdate": {"IndexName": "other", "S3Update": {"Prefix": "p/"}}
                """));
        assertThat(spec().getHttp().getIndex().getName()).isEqualTo("other");
        assertThat(spec().getHttp().getAccessKey()).isEqualTo("a@b+c");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            "DomainARN": "arn:aws:es:eu-west-1:123456789012:domain/logs"|DomainARN is not supported: give the cluster's ClusterEndpoint
            "TypeName": "t"|ClusterEndpoint is missing
            "ClusterEndpoint": "https://a:%zz@b"|is not a URL like https://USER:PASSWORD@
            """)
    void clustersThatCannotBeFoundAreRefused(String members, String problem) throws Exception {
        assertThat(refusal("CreateDeliveryStream", search(members)))
                .startsWith("InvalidArgumentException: ")
                .contains(problem);
    }

    @Test
    void functionsAndPartitionKeysAreDescribedAsTheyWereGiven() throws Exception {
        String processing = """
                {"Enabled": true, "Processors": [
                  {"Type": "MetadataExtraction", "Parameters": [
                    {"ParameterName": "MetadataExtractionQuery", "ParameterValue": "{customer: .id}"},
                    {"ParameterName": "JsonParsingEngine", "ParameterValue": "JQ-1.6"}]},
                  {"Type": "Lambda", "Parameters": [
                    {"ParameterName": "LambdaArn", "ParameterValue": "arn:aws:lambda:eu-west-1:123456789012:function:clean:$LATEST"},
                    {"ParameterName": "NumberOfRetries", "ParameterValue": "1"},
                    {"ParameterName": "RoleArn", "ParameterValue": "arn:aws:iam::123456789012:role/f"},
                    {"ParameterName": "BufferSizeInMBs", "ParameterValue": "0.256"},
                    {"ParameterName": "BufferIntervalInSeconds", "ParameterValue": "90"}]}]}""";
        call("CreateDeliveryStream", extended("""
                , "DynamicPartitioningConfiguration": {"Enabled": true}, "ErrorOutputPrefix": "e/",
                "Prefix": "c/!{partitionKeyFromQuery:customer}/", "ProcessingConfiguration": """ + processing));
        JsonNode described = call("DescribeDeliveryStream", create("\"Limit\": 1"))
                .at("/DeliveryStreamDescription/Destinations/0/ExtendedS3DestinationDescription");
        assertThat(described.path("ProcessingConfiguration")).isEqualTo(JSON.readTree(processing));
        assertThat(described.at("/DynamicPartitioningConfiguration/Enabled").asBoolean())
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"Enabled": false, "RetryOptions": {"DurationInSeconds": 300}}|plain/
            {"Enabled": true, "RetryOptions": {"DurationInSeconds": 0}}|!{partitionKeyFromLambda:k}/
            """)
    void dynamicPartitioningIsDescribedAsItWasGiven(String partitioning, String prefix) throws Exception {
        call(
                "CreateDeliveryStream",
                extended(", \"Prefix\": \"" + prefix + "\", \"DynamicPartitioningConfiguration\": " + partitioning));
        assertThat(call("DescribeDeliveryStream", create("\"Limit\": 1")).findValue("DynamicPartitioningConfiguration"))
                .isEqualTo(JSON.readTree(partitioning));
    }

    @Test
    void documentIdOptionsAreDescribedWhenTheyWereGiven() throws Exception {
        String options = "{\"DefaultDocumentIdFormat\": \"FIREHOSE_DEFAULT\"}";
        call("CreateDeliveryStream", search("\"ClusterEndpoint\": \"https://a\", \"DocumentIdOptions\": " + options));
        assertThat(call("DescribeDeliveryStream", create("\"Limit\": 1")).findValue("DocumentIdOptions"))
                .isEqualTo(JSON.readTree(options));
    }

    @Test
    void aBackupHasABucketOfItsOwn() throws Exception {
        call("CreateDeliveryStream", extended("""
                , "S3BackupMode": "Enabled", "S3BackupConfiguration": {"BucketARN": "arn:aws:s3:::source",
                  "RoleARN": "arn:aws:iam::123456789012:role/b", "Prefix": "raw/"}"""));
        assertThat(spec().getBackup().getBucket()).isEqualTo("source");
        assertThat(spec().getRoleArn()).isEqualTo("arn:aws:iam::123456789012:role/f");
        JsonNode described = call("DescribeDeliveryStream", create("\"Limit\": 1"))
                .at("/DeliveryStreamDescription/Destinations/0/ExtendedS3DestinationDescription");
        assertThat(described.path("S3BackupMode").asText()).isEqualTo("Enabled");
        assertThat(described.at("/S3BackupDescription/Prefix").asText()).isEqualTo("raw/");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            "SecretsManagerConfiguration": {"Enabled": true}|SecretsManagerConfiguration is not supported
            "BufferingHints": {"SizeInMBs": 5}|both SizeInMBs and IntervalInSeconds, or neither
            """)
    void optionsOfEndpointsThatAreNotOfferedAreRefusedByName(String member, String problem) throws Exception {
        String endpoint = "\"EndpointConfiguration\": {\"Url\": \"https://hooks.example\"}, ";
        assertThat(refusal("CreateDeliveryStream", http(endpoint + member)))
                .startsWith("InvalidArgumentException: ")
                .contains(problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            "S3BackupMode": "Enabled"|needs S3BackupConfiguration
            "BufferingHints": {"SizeInMBs": 5}|both SizeInMBs and IntervalInSeconds, or neither
            "DynamicPartitioningConfiguration": {"Enabled": true}|Enabled is required with a Prefix with partition keys
            "DataFormatConversionConfiguration": {"Enabled": true}|needs DatabaseName and TableName
            "DataFormatConversionConfiguration": {"SchemaConfiguration": {"DatabaseName": "a", "TableName": "b", "VersionId": "3"}}|Use LATEST
            "DataFormatConversionConfiguration": {"SchemaConfiguration": {"DatabaseName": "a", "TableName": "b"}, "OutputFormatConfiguration": {"Serializer": {"OrcSerDe": {"EnablePadding": true}}}}|EnablePadding is not supported
            "DataFormatConversionConfiguration": {"SchemaConfiguration": {"DatabaseName": "a", "TableName": "b"}}, "CompressionFormat": "GZIP"|CompressionFormat must be UNCOMPRESSED
            "ProcessingConfiguration": {"Enabled": true, "Processors": [{"Type": "Lambda"}]}|Lambda needs a LambdaArn
            "ProcessingConfiguration": {"Processors": [{"Type": "RecordDeAggregation"}]}|needs SubRecordType
            """)
    void optionsThatAreNotOfferedAreRefusedByName(String member, String problem) throws Exception {
        assertThat(refusal("CreateDeliveryStream", extended(", " + member)))
                .startsWith("InvalidArgumentException: ")
                .contains(problem);
    }

    @Test
    void aStreamCanBeTheSource() throws Exception {
        call("CreateDeliveryStream", create("""
                "DeliveryStreamType": "KinesisStreamAsSource", "KinesisStreamSourceConfiguration": {
                  "KinesisStreamARN": "arn:aws:kinesis:eu-west-1:123456789012:stream/s",
                  "RoleARN": "arn:aws:iam::123456789012:role/r"},
                "S3DestinationConfiguration": {%s}""".formatted(S3)));
        assertThat(spec().getStreamName()).isEqualTo("s");
        assertThat(call("DescribeDeliveryStream", create("\"Limit\": 1"))
                        .at("/DeliveryStreamDescription/Source/KinesisStreamSourceDescription/RoleARN")
                        .asText())
                .isEqualTo("arn:aws:iam::123456789012:role/r");
    }

    @Test
    void deliveryStreamsAreListedAndTaggedApartFromChannels() throws Exception {
        deliveries.byName.put(
                "channel", Delivery.newBuilder().setName("channel").build());
        for (String name : new String[] {"b", "a", "c"}) {
            call("CreateDeliveryStream", extended("").replace("\"f\"", "\"" + name + "\""));
        }
        assertThat(call("ListDeliveryStreams", "{\"Limit\": 2}"))
                .isEqualTo(
                        JSON.readTree("{\"DeliveryStreamNames\": [\"a\", \"b\"], \"HasMoreDeliveryStreams\": true}"));
        assertThat(call("ListDeliveryStreams", "{\"ExclusiveStartDeliveryStreamName\": \"b\"}"))
                .isEqualTo(JSON.readTree("{\"DeliveryStreamNames\": [\"c\"], \"HasMoreDeliveryStreams\": false}"));
        String a = "{\"DeliveryStreamName\": \"a\", ";
        call("TagDeliveryStream", a + "\"Tags\": [{\"Key\": \"k\", \"Value\": \"v\"}, {\"Key\": \"l\"}]}");
        call("UntagDeliveryStream", a + "\"TagKeys\": [\"l\"]}");
        assertThat(call("ListTagsForDeliveryStream", a + "\"Limit\": 5}"))
                .isEqualTo(JSON.readTree("{\"Tags\": [{\"Key\": \"k\", \"Value\": \"v\"}], \"HasMoreTags\": false}"));
        call("DeleteDeliveryStream", a + "\"AllowForceDelete\": true}");
        for (String gone : new String[] {"a", "channel"}) {
            assertThat(refusal("DescribeDeliveryStream", "{\"DeliveryStreamName\": \"" + gone + "\"}"))
                    .isEqualTo(
                            "ResourceNotFoundException: Firehose " + gone + " under account 123456789012 not found.");
        }
    }

    @Test
    void putsSayWhatBecameOfEachRecord() throws Exception {
        String record = "{\"Data\": \"YQ==\"}";
        String full = "{\"Data\": \"ZnVsbA==\"}";
        assertThat(call("PutRecord", create("\"Record\": " + record)))
                .isEqualTo(JSON.readTree("{\"RecordId\": \"7\", \"Encrypted\": false}"));
        assertThat(put.getBatch()).isFalse();
        assertThat(refusal("PutRecord", create("\"Record\": " + full)))
                .isEqualTo("ServiceUnavailableException: Rate exceeded");
        assertThat(call("PutRecordBatch", create("\"Records\": [" + full + ", " + record + "]")))
                .isEqualTo(JSON.readTree("""
                        {"FailedPutCount": 1, "Encrypted": false, "RequestResponses": [
                          {"ErrorCode": "ServiceUnavailableException", "ErrorMessage": "Rate exceeded"},
                          {"RecordId": "7"}]}"""));
        assertThat(put.getBatch()).isTrue();
    }

    private static String iceberg(String table, String members) {
        return create("""
                "IcebergDestinationConfiguration": {"RoleARN": "arn:aws:iam::123456789012:role/f", "S3Configuration": {%s},
                  "CatalogConfiguration": {"CatalogARN": "arn:aws:glue:eu-west-1:123456789012:catalog"},
                  "DestinationTableConfigurationList": [{"DestinationDatabaseName": "shop", "DestinationTableName": "orders"%s}]%s}
                """.formatted(S3, table, members));
    }

    @Test
    void anIcebergTableIsDescribedAsItWasGiven() throws Exception {
        call(
                "CreateDeliveryStream",
                iceberg("", ", \"AppendOnly\": true, \"RetryOptions\": {\"DurationInSeconds\": 60}"));
        call("UpdateDestination", create("""
                "CurrentDeliveryStreamVersionId": "1", "DestinationId": "destinationId-000000000001",
                "IcebergDestinationUpdate": {"BufferingHints": {"SizeInMBs": 8, "IntervalInSeconds": 10}}"""));
        assertThat(spec().getFormat()).isEqualTo(RecordFormat.FORMAT_JSON);
        assertThat(spec().getHttp().getIceberg().getName()).isEqualTo("shop.orders");
        JsonNode described =
                call("DescribeDeliveryStream", create("\"Limit\": 1")).findValue("IcebergDestinationDescription");
        JsonNode given = JSON.readTree(iceberg("", "")).findValue("IcebergDestinationConfiguration");
        for (String member : new String[] {"RoleARN", "CatalogConfiguration", "DestinationTableConfigurationList"}) {
            assertThat(described.get(member)).isEqualTo(given.get(member));
        }
        assertThat(described.path("AppendOnly").asBoolean()).isTrue();
        assertThat(described.at("/BufferingHints/IntervalInSeconds").asInt()).isEqualTo(10);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            , "UniqueKeys": ["id"]|``|UniqueKeys is not supported
            , "PartitionSpec": {"Identity": []}|``|PartitionSpec is not supported
            , "S3ErrorOutputPrefix": "e/"|``|S3ErrorOutputPrefix is not supported
            }, {"DestinationDatabaseName": "a", "DestinationTableName": "b"|``|has 2 tables
            ``|, "SchemaEvolutionConfiguration": {"Enabled": true}|SchemaEvolutionConfiguration is not supported
            ``|, "TableCreationConfiguration": {"Enabled": true}|TableCreationConfiguration is not supported
            ``|, "S3BackupMode": "AllData"|AllData is not supported
            """)
    void icebergOptionsThatAreNotSupportedAreNamed(String table, String members, String words) throws Exception {
        assertThat(refusal("CreateDeliveryStream", iceberg(table, members))).contains(words);
    }

    @Test
    void orcKeepsItsOptions() throws Exception {
        String conversion = """
                {"SchemaConfiguration": {"DatabaseName": "shop", "TableName": "orders"},
                "OutputFormatConfiguration": {"Serializer": {"OrcSerDe": {"Compression": "ZLIB", "RowIndexStride": 2000,
                "BloomFilterColumns": ["id"], "BloomFilterFalsePositiveProbability": 0.01, "FormatVersion": "V0_11"}}}}""";
        call("CreateDeliveryStream", extended(", \"DataFormatConversionConfiguration\": " + conversion));
        assertThat(spec().getFormat()).isEqualTo(RecordFormat.FORMAT_ORC);
        assertThat(spec().getObject().getCompression()).isEqualTo(ObjectCompression.COMPRESSION_GZIP);
        assertThat(spec().getOrc())
                .isEqualTo(OrcOptions.newBuilder()
                        .setRowIndexStride(2000)
                        .addBloomFilterColumns("id")
                        .setBloomFilterFalsePositiveProbability(0.01)
                        .setHive11(true)
                        .build());
        assertThat(call("DescribeDeliveryStream", create("\"Limit\": 1"))
                        .findValue("DataFormatConversionConfiguration"))
                .isEqualTo(JSON.readTree(conversion));
    }

    @Test
    void redshiftIsDescribedWithoutItsPassword() throws Exception {
        call("CreateDeliveryStream", create("""
                "RedshiftDestinationConfiguration": {"RoleARN": "arn:aws:iam::123456789012:role/loader", "Username": "ann",
                "Password": "SECRET", "ClusterJDBCURL": "jdbc:redshift://db.example:5439/shop",
                "CopyCommand": {"DataTableName": "orders", "CopyOptions": "JSON 'auto'"},
                "S3Configuration": {%1$s, "BufferingHints": {"SizeInMBs": 9, "IntervalInSeconds": 60}},
                "S3BackupMode": "Enabled", "S3BackupConfiguration": {%1$s}}""".formatted(S3)));
        assertThat(spec().getHttp().getUrl()).isEqualTo("redshift://db.example:5439/shop");
        assertThat(spec().getHttp().getSizeMib()).isEqualTo(9);
        JsonNode described =
                call("DescribeDeliveryStream", create("\"Limit\": 1")).findValue("RedshiftDestinationDescription");
        assertThat(described
                        .at("/S3DestinationDescription/BufferingHints/IntervalInSeconds")
                        .asInt())
                .isEqualTo(60);
        assertThat(described.toString())
                .contains("jdbc:redshift://", "JSON 'auto'", "S3BackupDescription")
                .doesNotContain("SECRET");
    }

    @Test
    void onlyALimitOnRetriesIsDescribed() throws Exception {
        call("CreateDeliveryStream", http("""
                "EndpointConfiguration": {"Url": "https://hooks.example/a"}, "RetryOptions": {"DurationInSeconds": 300}
                """));
        assertThat(httpDescription().at("/RetryOptions/DurationInSeconds").asInt())
                .isEqualTo(300);

        call("UpdateDestination", create("""
                "CurrentDeliveryStreamVersionId": "1", "DestinationId": "destinationId-000000000001",
                "HttpEndpointDestinationUpdate": {"RetryOptions": {}}
                """));
        assertThat(spec().getHttp().hasRetrySeconds()).isFalse();
        assertThat(httpDescription().has("RetryOptions")).isFalse();
    }
}
