package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Runs {@link GrowthRun} in network namespaces, and prints its figures. It shows balance, not speed.
 *
 * <p>It also measures Kafka if {@code -Dgrowth.kafka-class-path} has a broker's jars.
 */
@Tag("long")
@EnabledOnOs(OS.LINUX)
@EnabledIfSystemProperty(named = "user.name", matches = "root", disabledReason = "network namespaces need root")
class GrowthIT {
    private static final String KAFKA_CLASS_PATH = "growth.kafka-class-path";

    @Test
    void oneTopicFollowsTheClusterAndLosesNothing() {
        run("growth", GrowthRun.class);
    }

    @Test
    @EnabledIfSystemProperty(
            named = KAFKA_CLASS_PATH,
            matches = ".+",
            disabledReason = "it needs the libraries of a Kafka broker")
    void kafkaOnTheSameLinks() {
        run("growth-kafka", KafkaGrowthRun.class);
    }

    private static void run(String name, Class<?> main) {
        Path directory = HistoryDirectory.emptied(name).toAbsolutePath();
        BackgroundFailures.watchLogs(directory);
        Namespaces namespaces =
                new Namespaces("millrace-" + ProcessHandle.current().pid());
        try {
            namespaces.create();
            try (Program run = Program.start(
                    directory.resolve("run.log"),
                    directory,
                    namespaces.java(
                            Namespaces.CLIENTS,
                            List.of(),
                            main.getName(),
                            namespaces.prefix(),
                            System.getProperty("growth.megabits", "24"),
                            System.getProperty("growth.sizes", "4,6,9"),
                            System.getProperty(KAFKA_CLASS_PATH, "")))) {
                int exitCode = run.exitCode(Duration.ofMinutes(45));
                run.output()
                        .lines()
                        .filter(line -> line.startsWith(GrowthRun.FIGURE))
                        .forEach(System.out::println);
                assertThat(exitCode).as(run::logTail).isZero();
            }
        } finally {
            namespaces.delete();
        }
    }
}
