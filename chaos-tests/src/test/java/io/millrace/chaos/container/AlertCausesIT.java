package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.local.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every alert of deploy/prometheus fires by its cause in a real Prometheus, no other one does, and it ends with the cause; none fires
 * while all is well. All times of the rules are divided by {@code alerts.factor}, 20 by default.
 *
 * <p>Its regular counterpart is {@code AlertRulesTest}.
 */
class AlertCausesIT {

    private static final int FACTOR = Integer.getInteger("alerts.factor", 20);

    /** A quarter of an hour of the rules. */
    private static final Duration HEALTHY = Duration.ofMinutes(15).dividedBy(FACTOR);

    /** Takes five real minutes, since a threshold is no time of the rules; so it begins first and ends last. */
    private static final String SLOW_CONSUMER = "MillraceConsumerBehind";

    /** Clocks of a majority must be wrong for ten real minutes: {@code WrongClocksIT} does that. */
    private static final String CLOCK_FOLLOWED = "MillraceClockFollowed";

    /** The containers speak plain text; {@code RenewedCertificatesIT} has certificates. */
    private static final Set<String> CERTIFICATES = Set.of("MillraceCertificateExpires", "MillraceCertificateFailed");

    /**
     * A quantile over five real minutes of a log's syncs, which is no time of the rules: one slow sync of a quiet log stands
     * in it ten times as long as the scaled rule waits. That it does not fire for nothing is the healthy hour's matter.
     */
    private static final String SLOW_DISK = "MillraceSlowDisk";

    /** It looks back over a day of the rules, which is longer than this test. */
    private static final Set<String> OF_A_DAY = Set.of("MillraceBlocksDamaged");

    /** Five minutes and hours of real time: {@code GroupMetricsTest} has the cause, and the test of the rules the times. */
    private static final Set<String> GROUPS = Set.of(
            "MillraceDeliveryBehind",
            "MillraceGroupBehind",
            "MillraceGroupLosesRecords",
            "MillraceGroupNeverCommitted");

    /** The containers run no application: {@code FailingApplicationIT} has the cause and reads the metric. */
    private static final String GROUP_FAILING = "MillraceGroupFailing";

    /** Ten real minutes without progress: {@code DeliveryStreamsIT} has the cause and reads the metric. */
    private static final String DELIVERY_STALLED = "MillraceDeliveryStalled";

    /** The containers run no delivery, so only the test of the rules covers it. */
    private static final String DELIVERY_FAILS_RECORDS = "MillraceDeliveryFailsRecords";

    /** It needs ten minutes without progress: {@code FunctionIT} has the cause and reads the metric. */
    private static final String FUNCTION_STALLED = "MillraceFunctionStalled";

    /** Only a defect causes it: {@code ObservedStallsTest} imitates one and reads the metric. */
    private static final String WORKER_STALLED = "MillraceWorkerStalled";

    /** The keyring cannot become unavailable: {@code KeyServicesIT} has the cause and reads the metric. */
    private static final String DATA_KEY_UNAVAILABLE = "MillraceDataKeyUnavailable";

    /** They need many minutes: {@code QueueIT} has the causes and reads the metrics. */
    private static final List<String> QUEUES =
            List.of("MillraceQueueBehind", "MillraceQueueHasDeadLetters", "MillraceQueueStalled");

    /** Lost records stay lost, so the cluster would not be whole for the next cause: {@code RepairIT} has it. */
    private static final String RECORDS_LOST = "MillraceRecordsLost";

    /** The containers' disks fail no reads, and only a defect violates an invariant: {@code ReadErrorTest} and {@code RetirementTest} read the metrics. */
    private static final Set<String> STORE = Set.of("MillraceDiskReadErrors", "MillraceStoreInvariantViolated");

    /** It needs ten million records: {@code RetentionTest} reads the metric. */
    private static final String COMPACTED_TOPIC = "MillraceCompactedTopicGrows";

    /** {@code CleanerTest} makes passes fail, and reads the metric. */
    private static final String COMPACTION_STALLED = "MillraceCompactionStalled";

    /** {@code BackupsAndRemovalsTest} makes retention fail, and reads the metric. */
    private static final String RETENTION_STALLED = "MillraceRetentionStalled";

    /** The containers have no tier, so only the test of the rules covers these. */
    private static final Set<String> TIER = Set.of(
            "MillraceTierUnavailable",
            "MillraceTierUploadsBehind",
            "MillraceTierObjectsCorrupt",
            "MillraceTierNotConfigured");

    /** The containers run no SQL query: {@code ContinuousQueryIT} reads the metrics, and the test of the rules has the times. */
    private static final Set<String> QUERIES =
            Set.of("MillraceQueryDown", "MillraceQueryStalled", "MillraceQueryBehind");

    /** It needs thousands of resources: {@code GroupMetricsTest} reads the metrics. */
    private static final String LIMIT_NEARLY_REACHED = "MillraceLimitNearlyReached";

    /** It needs 15 real minutes: {@code TransactionApiTest} has the cause and reads the metric. */
    private static final String TRANSACTION_OPEN = "MillraceTransactionOpen";

    /** It accompanies most other alerts. {@code StatusFindingsTest} has its causes. */
    private static final String STATUS = "MillraceStatusNeedsAttention";

    /** {@code LastBackupTest} and {@code DeletedStreamsIT} have the causes and read the metrics. */
    private static final Set<String> LOST_COPIES = Set.of("MillraceBackupOverdue", "MillraceStreamPurgedEarly");

    /** The containers run no delivery: {@code KeptRecordsIT} has the causes. */
    private static final Set<String> HOLDS = Set.of("MillraceRecordsHeld", "MillraceHoldRejectsWrites");

    /** It needs a second cluster: {@code MirrorIT} has a cause and reads the metrics. */
    private static final String MIRROR_BEHIND = "MillraceMirrorBehind";

    /** The containers have no Kafka clients: {@code ShareGroupsIT} has the cause and reads the metric. */
    private static final String SHARE_GROUP_DISCARDS = "MillraceShareGroupDiscardsRecords";

    /** It needs three real minutes of a full heap: {@code HeapWatchTest} has the cause and reads the metric. */
    private static final String HEAP_NEARLY_FULL = "MillraceHeapNearlyFull";

    /** Its cause is made in FrozenClientsIT, which checks the status. The rule is checked in rules-test.yml. */
    private static final String UNDER_PRESSURE = "MillraceUnderPressure";

    private final List<String> table = new ArrayList<>();

    /** Also without Docker: who adds an alert adds its cause, or says here why not. */
    @Test
    void everyAlertHasACause() {
        Set<String> caused = new TreeSet<>();
        caused.add(SLOW_CONSUMER);
        caused.add(CLOCK_FOLLOWED);
        caused.addAll(HOLDS);
        caused.add(GROUP_FAILING);
        caused.add(DELIVERY_STALLED);
        caused.add(DELIVERY_FAILS_RECORDS);
        caused.add(FUNCTION_STALLED);
        caused.add(WORKER_STALLED);
        caused.add(DATA_KEY_UNAVAILABLE);
        caused.addAll(QUEUES);
        caused.add(RECORDS_LOST);
        caused.addAll(STORE);
        caused.add(COMPACTED_TOPIC);
        caused.add(COMPACTION_STALLED);
        caused.add(RETENTION_STALLED);
        caused.addAll(TIER);
        caused.addAll(CERTIFICATES);
        caused.addAll(GROUPS);
        caused.addAll(QUERIES);
        caused.add(LIMIT_NEARLY_REACHED);
        caused.add(TRANSACTION_OPEN);
        caused.add(MIRROR_BEHIND);
        caused.add(STATUS);
        caused.addAll(LOST_COPIES);
        caused.add(SHARE_GROUP_DISCARDS);
        caused.add(HEAP_NEARLY_FULL);
        caused.add(UNDER_PRESSURE);
        EnumSet.allOf(AlertCause.class).forEach(cause -> caused.addAll(cause.alerts()));
        assertThat(caused).containsExactlyInAnyOrderElementsOf(ScaledRules.alerts(ScaledRules.original()));
    }

    @Test
    @Tag("long")
    void everyAlertFiresByItsCauseAndEndsWithIt() throws IOException {
        Path directory = Path.of("target", "histories", "alerts").toAbsolutePath();
        LocalCluster.deleteTree(directory);
        Files.createDirectories(directory);
        try (AlertScene scene = AlertScene.start(directory, FACTOR)) {
            nothingFiresWhileAllIsWell(scene);
            long start = System.nanoTime();
            scene.beginToReadSlowly();
            Set<String> lasting = new HashSet<>(Set.of(SLOW_CONSUMER, SLOW_DISK));
            for (AlertCause cause : chosen()) {
                fires(scene, cause, lasting);
            }
            scene.awaitFiring(Set.of(SLOW_CONSUMER));
            note("a registered consumer reads nothing", start, Set.of(SLOW_CONSUMER));
            scene.endToReadSlowly();
            scene.awaitSilent(OF_A_DAY);
            note("all is well again", start, Set.of());
        } finally {
            Files.write(directory.resolve("alerts.txt"), table);
        }
    }

    /** All, or those of {@code alerts.causes}. */
    private static Set<AlertCause> chosen() {
        String given = System.getProperty("alerts.causes", "");
        return given.isEmpty()
                ? EnumSet.allOf(AlertCause.class)
                : Arrays.stream(given.split(","))
                        .map(name ->
                                AlertCause.valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_')))
                        .collect(Collectors.toCollection(() -> EnumSet.noneOf(AlertCause.class)));
    }

    private void nothingFiresWhileAllIsWell(AlertScene scene) {
        scene.await("all servers were scraped", () -> scene.prometheus().hasScraped(3));
        long start = System.nanoTime();
        scene.await("a healthy while", () -> System.nanoTime() - start > HEALTHY.toNanos());
        assertThat(scene.unexpected(start, Set.of()))
                .as("alerts of a healthy cluster" + scene.state())
                .isEmpty();
        note("nothing, " + HEALTHY.toSeconds() + " s", start, Set.of());
    }

    private void fires(AlertScene scene, AlertCause cause, Set<String> lasting) {
        long start = System.nanoTime();
        Set<String> allowed = new HashSet<>(cause.allowed());
        allowed.addAll(lasting);
        allowed.add(STATUS);
        cause.begin(scene);
        scene.awaitFiring(cause.alerts());
        note(cause.name(), start, cause.alerts());
        assertThat(scene.unexpected(start, allowed))
                .as("other alerts at " + cause + scene.state())
                .isEmpty();
        cause.heal(scene);
        lasting.addAll(cause.lasting());
        scene.awaitSilent(lasting);
        scene.await("the cluster is whole", () -> scene.cluster().isWhole());
        note(cause.name() + " healed", start, Set.of());
    }

    private void note(String what, long startNanos, Set<String> alerts) {
        String line = String.format(
                "%-40s %6.1f s  %s",
                what, (System.nanoTime() - startNanos) / 1e9, String.join(", ", new TreeSet<>(alerts)));
        System.out.println(line);
        table.add(line);
    }
}
