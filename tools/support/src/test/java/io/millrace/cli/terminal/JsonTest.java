package io.millrace.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.LimitsDescription;
import io.millrace.client.TierDescription;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Scripts depend on the names, the order and the formats in which records are written. */
class JsonTest {

    public record Worker(Instant created, Duration sinceHeartbeat, OptionalLong limit, Optional<Duration> age) {}

    @Test
    void nestedRecordsKeepTheirOrderAndLeaveOutWhatIsEmpty() {
        TierDescription tier = new TierDescription(
                true,
                "s3://t",
                Duration.ofHours(1),
                Duration.ZERO,
                false,
                List.of("p"),
                List.of(
                        new TierDescription.TieredStream("a", Optional.of(Duration.ofSeconds(2)), 3, 4),
                        new TierDescription.TieredStream("b", Optional.empty(), 5, 6)));
        assertThat(Json.line(Json.of(tier))).isEqualTo("""
                {"enabled":true,"place":"s3://t","localRetentionMillis":3600000,"deleteAfterMillis":0,"awaitsAdoption":false,\
                "problems":["p"],"streams":[{"name":"a","localRetentionMillis":2000,"localBytes":3,"tieredBytes":4},\
                {"name":"b","localBytes":5,"tieredBytes":6}]}""");
    }

    @Test
    void aStandInTakesThePlaceOfAnEmptyOptional() {
        Worker worker = new Worker(Instant.EPOCH, Duration.ofSeconds(1), OptionalLong.of(7), Optional.empty());
        assertThat(Json.line(Json.of(worker, Map.of("limit", 0, "age", Duration.ofMillis(-1)))))
                .isEqualTo("""
                {"created":"1970-01-01T00:00:00Z","millisSinceHeartbeat":1000,"limit":7,"ageMillis":-1}""");
    }

    @Test
    void mapsAreSorted() {
        LimitsDescription limits =
                new LimitsDescription("p", 1, 2, 3, 4, Map.of("zone", 1L, "bytes", 2L, "shards", 3L, "age", 4L));
        assertThat(Json.line(Json.of(limits))).endsWith("""
                "limits":{"age":4,"bytes":2,"shards":3,"zone":1}}""");
    }
}
