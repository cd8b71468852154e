package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.fetch.BufferPool;
import io.millrace.kafka.api.ByteBudget;
import io.millrace.kafka.protocol.ApiVersions;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Keeps the manual's table of requests in step with what the port offers. */
class ServedRequestsTest {

    private static final Path PAGE = Path.of("../../docs/reference/kafka-requests.md");
    private static final Pattern ROW = Pattern.compile("\\| \\w+ \\| \\d+(–\\d+)? \\|");

    @Test
    void theManualListsEveryRequestWithItsVersions() throws IOException {
        List<String> documented = Files.readAllLines(PAGE).stream()
                .map(ROW::matcher)
                .filter(Matcher::lookingAt)
                .map(Matcher::group)
                .toList();

        assertThat(documented)
                .as(
                        "The table in docs/reference/kafka-requests.md needs one row for each request: | Name | versions | notes |")
                .containsExactlyInAnyOrderElementsOf(
                        offered().map(ServedRequestsTest::row).toList());
    }

    @Test
    void everyRequestIsOfferedUpToItsLatestStableVersion() {
        // Only brokers send the later versions of AddPartitionsToTxn.
        assertThat(offered().filter(offered -> offered.apiKey() != ApiKeys.ADD_PARTITIONS_TO_TXN.id))
                .allSatisfy(offered -> assertThat(offered.maxVersion())
                        .as("the highest version of %s", ApiKeys.forId(offered.apiKey()).name)
                        .isEqualTo(ApiKeys.forId(offered.apiKey()).latestVersion(false)));
    }

    private static Stream<ApiVersion> offered() {
        KafkaSettings settings = new KafkaSettings("", Map.of(), Map.of(), 1, 2, 1, Map.of());

        return new ApiVersions(KafkaPort.handlers(
                        settings,
                        new ByteBudget(1),
                        new ByteBudget(1),
                        new BufferPool(0),
                        null,
                        new CollectorRegistry(),
                        id -> false))
                .offered().stream();
    }

    private static String row(ApiVersion offered) {
        ApiKeys key = ApiKeys.forId(offered.apiKey());
        int min = Math.max(offered.minVersion(), key.oldestVersion());
        return "| " + key.name + " | " + (min == offered.maxVersion() ? "" : min + "–") + offered.maxVersion() + " |";
    }
}
