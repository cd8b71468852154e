package io.millrace.chaos.late;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.server.config.LogLevel;
import io.millrace.server.log.LogOutput;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.Tool;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Readers get what applications were told, on an aged cluster whose clients' requests are late and repeated. */
@Needs(Tool.CONFLUENT_KAFKA)
@EnabledOnOs(value = OS.LINUX, disabledReason = "it needs several loopback addresses")
class LateRequestsIT {

    private static final String KAFKA_LOGGER = "org.apache.kafka";

    @Test
    void shortHistory() throws Exception {
        run(1, Duration.ofSeconds(Integer.getInteger("late.seconds", 25)));
    }

    @Test
    @Tag("long")
    @Timeout(value = 55, unit = TimeUnit.MINUTES)
    void longHistory() throws Exception {
        run(2, Duration.ofMinutes(Integer.getInteger("late.minutes", 30)));
    }

    private static void run(long fixedSeed, Duration duration) throws Exception {
        long seed = Long.getLong("late.seed", Seeds.shifted(fixedSeed));
        // Kafka's client warns of each retry.
        LogLevel before = LogOutput.level(KAFKA_LOGGER, LogLevel.ERROR);
        try {
            assertThat(LateRequestsHistory.run(seed, duration))
                    .as("the findings with -Dlate.seed=%d", seed)
                    .isEmpty();
        } finally {
            LogOutput.level(KAFKA_LOGGER, before);
        }
    }
}
