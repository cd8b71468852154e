package io.millrace.kinesislibs;

import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.cloudwatch.CloudWatchAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.kinesis.KinesisAsyncClient;
import software.amazon.kinesis.common.ConfigsBuilder;
import software.amazon.kinesis.common.InitialPositionInStream;
import software.amazon.kinesis.common.InitialPositionInStreamExtended;
import software.amazon.kinesis.common.KinesisClientUtil;
import software.amazon.kinesis.coordinator.Scheduler;
import software.amazon.kinesis.retrieval.polling.PollingConfig;

/** One worker of an application of the KCL 2: it takes the arguments of {@code KclApplication} and polls. */
public final class Kcl2Application {

    private static final Region REGION = Region.US_EAST_1;
    private static final long FAILOVER_MILLIS = 3_000;
    private static final long SYNC_MILLIS = 1_000;
    private static final long POLL_MILLIS = 250;

    private Kcl2Application() {}

    /** Runs a worker. */
    public static void main(String[] args) {
        Options options = new Options(args);
        AwsCredentialsProvider credentials = Credentials.of(options);
        KinesisAsyncClient kinesis = KinesisClientUtil.createKinesisAsyncClient(KinesisAsyncClient.builder()
                .endpointOverride(options.address("kinesis"))
                .region(REGION)
                .credentialsProvider(credentials));
        DynamoDbAsyncClient dynamo = DynamoDbAsyncClient.builder()
                .endpointOverride(options.leases())
                .region(REGION)
                .credentialsProvider(credentials)
                .build();
        CloudWatchAsyncClient cloudWatch = CloudWatchAsyncClient.builder()
                .endpointOverride(options.address("kinesis"))
                .region(REGION)
                .credentialsProvider(credentials)
                .build();
        String stream = options.text("stream");
        String worker = options.text("worker");
        int report = options.number("report");
        ConfigsBuilder configs = new ConfigsBuilder(
                stream,
                options.text("application"),
                kinesis,
                dynamo,
                cloudWatch,
                worker,
                () -> new ReportingProcessor(report, worker));
        new Scheduler(
                        configs.checkpointConfig(),
                        configs.coordinatorConfig().parentShardPollIntervalMillis(SYNC_MILLIS),
                        configs.leaseManagementConfig()
                                .failoverTimeMillis(FAILOVER_MILLIS)
                                .shardSyncIntervalMillis(SYNC_MILLIS)
                                .listShardsCacheAllowedAgeInSeconds(1),
                        configs.lifecycleConfig(),
                        configs.metricsConfig().metricsBufferTimeMillis(SYNC_MILLIS),
                        configs.processorConfig(),
                        configs.retrievalConfig()
                                .initialPositionInStreamExtended(InitialPositionInStreamExtended.newInitialPosition(
                                        InitialPositionInStream.TRIM_HORIZON))
                                .retrievalSpecificConfig(
                                        new PollingConfig(stream, kinesis).idleTimeBetweenReadsInMillis(POLL_MILLIS)))
                .run();
    }
}
