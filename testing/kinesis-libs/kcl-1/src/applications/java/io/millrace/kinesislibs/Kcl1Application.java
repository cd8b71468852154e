package io.millrace.kinesislibs;

import com.amazonaws.auth.AWSCredentialsProvider;
import com.amazonaws.auth.AWSStaticCredentialsProvider;
import com.amazonaws.auth.BasicAWSCredentials;
import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.services.cloudwatch.AmazonCloudWatchClientBuilder;
import com.amazonaws.services.dynamodbv2.AmazonDynamoDBClientBuilder;
import com.amazonaws.services.kinesis.AmazonKinesisClientBuilder;
import com.amazonaws.services.kinesis.clientlibrary.interfaces.v2.IRecordProcessorFactory;
import com.amazonaws.services.kinesis.clientlibrary.lib.worker.InitialPositionInStream;
import com.amazonaws.services.kinesis.clientlibrary.lib.worker.KinesisClientLibConfiguration;
import com.amazonaws.services.kinesis.clientlibrary.lib.worker.Worker;

/** One worker of an application of the KCL 1: it takes the arguments of {@code KclApplication} and polls. */
public final class Kcl1Application {

    private static final String REGION = "us-east-1";
    private static final long FAILOVER_MILLIS = 3_000;
    private static final long SYNC_MILLIS = 1_000;
    private static final long POLL_MILLIS = 250;

    private Kcl1Application() {}

    /** Runs a worker. */
    public static void main(String[] args) {
        Options options = new Options(args);
        AWSCredentialsProvider credentials = new AWSStaticCredentialsProvider(
                new BasicAWSCredentials(options.text("access-key"), options.text("secret-key")));
        EndpointConfiguration millrace = new EndpointConfiguration(options.text("kinesis"), REGION);
        String worker = options.text("worker");
        int report = options.number("report");
        IRecordProcessorFactory processors = () -> new Kcl1Processor(report, worker);
        // No withRegionName: the library would give the clients Amazon's addresses.
        KinesisClientLibConfiguration configuration = new KinesisClientLibConfiguration(
                        options.text("application"), options.text("stream"), credentials, worker)
                .withInitialPositionInStream(InitialPositionInStream.TRIM_HORIZON)
                .withFailoverTimeMillis(FAILOVER_MILLIS)
                .withShardSyncIntervalMillis(SYNC_MILLIS)
                .withParentShardPollIntervalMillis(SYNC_MILLIS)
                .withIdleTimeBetweenReadsInMillis(POLL_MILLIS)
                .withMetricsBufferTimeMillis(SYNC_MILLIS);
        new Worker.Builder()
                .recordProcessorFactory(processors)
                .config(configuration)
                .kinesisClient(AmazonKinesisClientBuilder.standard()
                        .withEndpointConfiguration(millrace)
                        .withCredentials(credentials)
                        .build())
                .dynamoDBClient(AmazonDynamoDBClientBuilder.standard()
                        .withEndpointConfiguration(
                                new EndpointConfiguration(options.leases().toString(), REGION))
                        .withCredentials(credentials)
                        .build())
                .cloudWatchClient(AmazonCloudWatchClientBuilder.standard()
                        .withEndpointConfiguration(millrace)
                        .withCredentials(credentials)
                        .build())
                .build()
                .run();
    }
}
