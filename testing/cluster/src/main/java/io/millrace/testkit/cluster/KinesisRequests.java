package io.millrace.testkit.cluster;

import io.millrace.testkit.Await;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.List;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.EncryptionType;
import software.amazon.awssdk.services.kinesis.model.GetRecordsRequest;
import software.amazon.awssdk.services.kinesis.model.GetRecordsResponse;
import software.amazon.awssdk.services.kinesis.model.KinesisException;

/** Calls a gateway that needs no access key with the AWS SDK, and does not retry. */
public final class KinesisRequests {
    private final URI gateway;
    private final KinesisClient kinesis;

    public KinesisRequests(URI gateway) {
        this.gateway = gateway;
        kinesis = KinesisClient.builder()
                .endpointOverride(gateway)
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("any", "any")))
                .httpClientBuilder(UrlConnectionHttpClient.builder().socketTimeout(Await.LIMIT))
                .overrideConfiguration(call -> call.retryStrategy(AwsRetryStrategy.doNotRetry()))
                .build();
    }

    /** Returns the client, which a test cluster closes when it ends. */
    public KinesisClient sdk() {
        return kinesis;
    }

    public void startEncryption(String stream, String keyId) {
        kinesis.startStreamEncryption(
                r -> r.streamName(stream).encryptionType("KMS").keyId(keyId));
    }

    /** Puts a record through the Kinesis API, and returns whether the response says that it is encrypted. */
    public boolean put(String stream, String text) {
        return kinesis.putRecord(r -> r.streamName(stream).partitionKey(text).data(SdkBytes.fromUtf8String(text)))
                        .encryptionType()
                == EncryptionType.KMS;
    }

    /** Reads the first shard through the Kinesis API. Encrypted records are marked with an asterisk. */
    public List<String> get(String stream) {
        String iterator = kinesis.getShardIterator(r ->
                        r.streamName(stream).shardId("shardId-000000000000").shardIteratorType("TRIM_HORIZON"))
                .shardIterator();
        List<String> records = new ArrayList<>();
        GetRecordsResponse page =
                GetRecordsResponse.builder().nextShardIterator(iterator).build();
        do {
            page = kinesis.getRecords(GetRecordsRequest.builder()
                    .shardIterator(page.nextShardIterator())
                    .build());
            page.records()
                    .forEach(record -> records.add(
                            record.data().asUtf8String() + (record.encryptionType() == EncryptionType.KMS ? "*" : "")));
        } while (!page.records().isEmpty());
        return records;
    }

    /** Returns the name of the exception with which the Kinesis API fails a call, or "none". */
    public static String errorOf(Runnable call) {
        try {
            call.run();
            return "none";
        } catch (KinesisException e) {
            return e.awsErrorDetails().errorCode();
        }
    }

    /** Calls an operation of an AWS API in its JSON protocol, and returns the response's body. */
    public String call(String target, String body) {
        return Http.send(HttpRequest.newBuilder(gateway)
                .header("X-Amz-Target", target)
                .header("Content-Type", "application/x-amz-json-" + (target.startsWith("AmazonSQS") ? "1.0" : "1.1"))
                .POST(HttpRequest.BodyPublishers.ofString(body)));
    }
}
