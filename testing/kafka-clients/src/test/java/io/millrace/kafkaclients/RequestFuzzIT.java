package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.millrace.kafka.api.Handlers;
import io.millrace.kafka.protocol.ApiVersions;
import io.millrace.kafka.protocol.BadRequestException;
import io.millrace.kafka.protocol.Request;
import io.millrace.testkit.Await;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.cluster.TestCluster;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Random and damaged requests of every kind and version that the port offers. Set -Dfuzz.rounds for a longer run.
 *
 * <p>The regular test has five rounds, and {@code -Dfuzz.seed=N} sets the first seed.
 */
class RequestFuzzIT {

    private static final int ROUNDS = Integer.getInteger("fuzz.rounds", 5);
    private static final long SEED = Long.getLong("fuzz.seed", Seeds.shifted(1));

    private static TestCluster cluster;
    private static RawClient client;
    private static final List<Kind> KINDS = new ArrayList<>();
    private static final Handlers PARSED = new Handlers();

    private record Kind(ApiKeys key, short version) {}

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.builder(directory).start();
        client = new RawClient(cluster.config(0).kafka().port());
        for (ApiVersion offered : client.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class)
                .apiKeys()) {
            ApiKeys key = ApiKeys.forId(offered.apiKey());
            int min = Math.max(offered.minVersion(), key.oldestVersion());
            PARSED.add(key, min, offered.maxVersion(), ApiMessage.class, (context, request) -> null);
            for (int version = min; version <= offered.maxVersion(); version++) {
                KINDS.add(new Kind(key, (short) version));
            }
        }
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void theParserAcceptsOrRejectsDamagedRequestsWithLittleMemory() {
        RandomRequests requests = new RandomRequests(new Random(SEED));
        ApiVersions versions = new ApiVersions(PARSED);
        int rejected = 0;
        for (int round = 0; round < 40 * ROUNDS; round++) {
            for (Kind kind : KINDS) {
                ByteBuffer frame = requests.damage(requests.frame(kind.key(), kind.version()));
                long before = allocatedBytes();
                try {
                    assertThat(Request.parse(frame, versions).key()).isEqualTo(kind.key());
                } catch (BadRequestException e) {
                    rejected++;
                }
                // The first round loads classes.
                assertThat(round == 0 ? 0 : allocatedBytes() - before)
                        .as("%s", kind)
                        .isLessThan(1 << 20);
            }
        }
        assertThat(rejected).isStrictlyBetween(0, 40 * ROUNDS * KINDS.size());
    }

    @Test
    void aRequestOfCountlessEmptyNamesIsRejected() {
        int names = 900_000;
        ByteBuffer frame = ByteBuffer.allocate(14 + 2 * names)
                .putShort(ApiKeys.METADATA.id)
                .putShort((short) 1)
                .putInt(0)
                .putShort((short) 0)
                .putInt(names)
                .clear();

        assertThatThrownBy(() -> Request.parse(frame, new ApiVersions(PARSED)))
                .hasMessageContaining("more than 400000 fields");
    }

    @Test
    void noRequestCausesAnInternalError() {
        Await.until(
                "the topic exists",
                () -> client.call(Requests.metadata(true, "fuzz"), 12, MetadataResponseData.class)
                                .topics()
                                .find("fuzz")
                                .errorCode()
                        == 0);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        var logger = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger("io.millrace");
        logger.addAppender(log);
        RandomRequests requests = new RandomRequests(new Random(SEED));
        List<String> faults = new ArrayList<>();
        int answered = 0;
        try {
            for (int round = 0; round < ROUNDS; round++) {
                for (Kind kind : KINDS) {
                    ByteBuffer frame = requests.frame(kind.key(), kind.version());
                    RequestHeader header = RequestHeader.parse(frame.duplicate());
                    Optional<AbstractResponse> response =
                            client.send(frame).map(bytes -> AbstractResponse.parseResponse(bytes, header));
                    answered += response.isPresent() ? 1 : 0;
                    response.filter(it -> it.errorCounts().containsKey(Errors.UNKNOWN_SERVER_ERROR))
                            .ifPresent(it -> faults.add(kind + " " + it));
                }
            }
        } finally {
            logger.detachAppender(log);
        }

        log.list.stream()
                .filter(event -> event.getLevel().equals(Level.ERROR))
                .forEach(event -> faults.add(event.getFormattedMessage() + " "
                        + ThrowableProxyUtil.asString(event.getThrowableProxy())
                                .lines()
                                .limit(4)
                                .toList()));
        assertThat(faults.stream().distinct()).isEmpty();
        assertThat(answered).isGreaterThan(ROUNDS * KINDS.size() * 3 / 4);
    }

    private static long allocatedBytes() {
        return ((com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }
}
