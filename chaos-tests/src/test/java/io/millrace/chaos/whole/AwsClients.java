package io.millrace.chaos.whole;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.client.builder.AwsSyncClientBuilder;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.DefaultRetryStrategy;

/** Builds AWS clients that do not retry, because the history must know how often a record was sent. */
final class AwsClients {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private AwsClients() {}

    /** Returns a client for the gateway of each controller. */
    static <B extends AwsClientBuilder<B, C> & AwsSyncClientBuilder<B, C>, C> List<C> of(
            Cluster cluster, Supplier<B> builders) {
        return cluster.controllers().stream()
                .map(server -> builders.get()
                        .endpointOverride(server.gateway())
                        .region(Region.US_EAST_1)
                        .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("any", "any")))
                        .httpClientBuilder(UrlConnectionHttpClient.builder()
                                .connectionTimeout(TIMEOUT)
                                .socketTimeout(TIMEOUT))
                        .overrideConfiguration(settings -> settings.retryStrategy(DefaultRetryStrategy.doNotRetry()))
                        .build())
                .toList();
    }
}
