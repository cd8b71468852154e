package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ReturnValuesOnConditionCheckFailure;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;

/**
 * A hundred writers race for one item of a lease table, round after round, through all servers, while the leading controller is killed with SIGKILL now
 * and then. Each writes "this round is mine" under the condition that the item is at the round before. One wins; the others get a
 * ConditionalCheckFailedException. Who is told neither asks again, and finds its own name if it had won.
 *
 * <p>{@code LeaseRaceSimTest} does the same simulated, in each build. {@code -Dlease-race.rounds=1000} takes four minutes.
 *
 * <p>For the full race, use {@code -Dlease-race.rounds=10000} and {@code -Dlease-race.rounds-per-kill=200}.
 */
@Tag("long")
class LeaseRaceIT {

    private static final int ROUNDS = Integer.getInteger("lease-race.rounds", 10_000);
    private static final int ROUNDS_PER_KILL = Integer.getInteger("lease-race.rounds-per-kill", 200);
    private static final int WRITERS = 100;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration TRY_AGAIN = Duration.ofMillis(50);
    private static final String TABLE = "race";
    private static final String ACCESS_KEY = "racer";
    private static final String SECRET = "the-secret-of-the-race";
    private static final Map<String, AttributeValue> KEY = Map.of("leaseKey", AttributeValue.fromS("shard"));

    private final AtomicInteger uncertain = new AtomicInteger();

    @Test
    void oneWriterWinsEachRoundWhileLeadersAreKilled() throws Exception {
        try (ClusterUnderTest cluster = ClusterUnderTest.of(ClusterUnderTest.builder("lease-race")
                .setting("roles", "[controller, node, gateway]")
                .setting("gateway.access-keys", "[\"" + ACCESS_KEY + ":" + SECRET + "\"]")
                .start())) {
            race(cluster);
        }
    }

    private void race(ClusterUnderTest cluster) throws Exception {
        Steps steps = new Steps();
        List<DynamoDbClient> servers = new ArrayList<>();
        for (int i = 0; i < ClusterUnderTest.SERVERS; i++) {
            servers.add(client(cluster.server(i).kinesisUrl()));
        }
        makeItem(servers.get(0));
        ExecutorService writers = Executors.newFixedThreadPool(WRITERS);
        try {
            for (int round = 1; round <= ROUNDS; round++) {
                boolean kills = round % ROUNDS_PER_KILL == ROUNDS_PER_KILL / 2;
                int leader = kills ? cluster.leadingController() : 0;
                List<Future<Boolean>> calls = new ArrayList<>();
                for (int writer = 0; writer < WRITERS; writer++) {
                    int now = round;
                    int name = writer;
                    calls.add(writers.submit(() -> wins(servers, now, name)));
                }
                if (kills) {
                    cluster.server(leader).kill();
                }
                assertThat(winners(calls)).as("winners of round %d", round).hasSize(1);
                if (kills) {
                    cluster.server(leader).start();
                    cluster.awaitLive(leader);
                    steps.done(cluster.server(leader).id() + " was killed in round " + round + " and is back");
                }
            }
        } finally {
            writers.shutdownNow();
            servers.forEach(DynamoDbClient::close);
        }
        steps.done(ROUNDS + " rounds, " + uncertain + " calls without a certain answer");
        assertThat(uncertain).as("calls that were lost with a leader").hasPositiveValue();
    }

    private static List<Integer> winners(List<Future<Boolean>> calls) throws Exception {
        List<Integer> winners = new ArrayList<>();
        for (int writer = 0; writer < calls.size(); writer++) {
            if (calls.get(writer).get(2 * TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                winners.add(writer);
            }
        }
        return winners;
    }

    /** Whether the round is the writer's; false only after a ConditionalCheckFailedException. */
    private boolean wins(List<DynamoDbClient> servers, int round, int writer) {
        long start = System.nanoTime();
        for (int attempt = 0; ; attempt++) {
            try {
                write(servers.get((writer + attempt) % servers.size()), round, writer);
                return true;
            } catch (ConditionalCheckFailedException lost) {
                assertThat(lost.item()).containsEntry("round", number(round));
                boolean hadWon = lost.item().get("writer").equals(number(writer));
                assertThat(hadWon && attempt == 0)
                        .as("writer %d won round %d with its only call, and was told that it lost", writer, round)
                        .isFalse();
                return hadWon;
            } catch (SdkException unknown) {
                uncertain.incrementAndGet();
                if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                    throw unknown;
                }
                LockSupport.parkNanos(TRY_AGAIN.toNanos());
            }
        }
    }

    private static void write(DynamoDbClient server, int round, int writer) {
        server.updateItem(update -> update.tableName(TABLE)
                .key(KEY)
                .conditionExpression("round = :before")
                .updateExpression("SET round = :round, writer = :writer")
                .expressionAttributeValues(
                        Map.of(":before", number(round - 1), ":round", number(round), ":writer", number(writer)))
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD));
    }

    private static void makeItem(DynamoDbClient server) {
        server.createTable(table -> table.tableName(TABLE)
                .billingMode(BillingMode.PAY_PER_REQUEST)
                .keySchema(key -> key.attributeName("leaseKey").keyType(KeyType.HASH))
                .attributeDefinitions(key -> key.attributeName("leaseKey").attributeType(ScalarAttributeType.S)));
        server.updateItem(update -> update.tableName(TABLE)
                .key(KEY)
                .updateExpression("SET round = :round")
                .expressionAttributeValues(Map.of(":round", number(0))));
    }

    private static AttributeValue number(int value) {
        return AttributeValue.fromN(String.valueOf(value));
    }

    /** One that leaves it to the writers to try again. */
    private static DynamoDbClient client(String url) {
        return DynamoDbClient.builder()
                .endpointOverride(URI.create(url))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(ACCESS_KEY, SECRET)))
                .httpClientBuilder(UrlConnectionHttpClient.builder().socketTimeout(TIMEOUT))
                .overrideConfiguration(settings -> settings.retryStrategy(AwsRetryStrategy.doNotRetry()))
                .build();
    }
}
