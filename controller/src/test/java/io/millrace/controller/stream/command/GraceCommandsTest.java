package io.millrace.controller.stream.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.metadata.RetentionGrace;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.topic.command.TopicCommands;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.storage.v1.ConfigureTopicCommand;
import io.millrace.proto.storage.v1.FormerLimits;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.QueueCommand;
import io.millrace.proto.storage.v1.RetentionChange;
import io.millrace.proto.storage.v1.TopicCommand;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GraceCommandsTest {
    private static final Duration GRACE = Duration.ofMinutes(5);
    private static final Duration ROUNDING = Duration.ofSeconds(30);
    private static final Duration WEEK = Duration.ofDays(7);

    private final World world = World.withGroups().stream("s", 1);

    @Test
    void aShorterPeriodAppliesAfterTheGracePeriod() {
        retention(WEEK);
        assertThat(stream().formerLimits()).isEmpty();

        retention(World.DAY);
        world.wait(GRACE.minusMillis(1));
        assertThat(stream().retention()).isEqualTo(World.DAY);
        assertThat(period()).isEqualTo(WEEK);

        world.wait(ROUNDING);
        assertThat(period()).isEqualTo(World.DAY);
        assertThat(RetentionGrace.end(stream(), now())).isEmpty();
    }

    @Test
    void aChangeAfterAJumpAheadKeepsTheEarlierGracePeriod() {
        retention(WEEK);
        retention(World.DAY.multipliedBy(2));
        ClusterTime jumped = ClockRule.jumped(ClusterTime.of(world.nowMillis()), World.DAY.toMillis());
        world.wait(World.DAY);
        world.accept(MetadataCommands.keepTime(jumped));

        retention(World.DAY);

        assertThat(stream().formerLimits())
                .extracting(FormerLimits::getRetentionMillis)
                .contains(WEEK.toMillis());
    }

    @Test
    void undoingAChangeOrEndingTheGracePeriodLeavesNothingBehind() {
        configure(Map.of("retention.ms", "1000", "retention.bytes", "1"));
        assertThat(RetentionGrace.bytes(stream(), now())).isEqualTo(-1);
        configure(Map.of("retention.ms", "86400000"));
        assertThat(stream().formerLimits()).isEmpty();

        configure(Map.of("retention.ms", "1000", "retention.bytes", "1"));
        world.accept(GraceCommands.end("s"));
        assertThat(period()).isEqualTo(Duration.ofSeconds(1));
        assertThat(RetentionGrace.bytes(stream(), now())).isEqualTo(1);
    }

    @Test
    void theConfigsThatUndoAChangeKeepAsMuchAsBefore() {
        configure(Map.of("retention.ms", "86400000"));
        List<Map<String, String>> toUndo = List.of(
                Map.of("retention.ms", "1000", "retention.bytes", "1"),
                Map.of("cleanup.policy", "compact", "retention.ms", "1000", "retention.bytes", "1"),
                Map.of("cleanup.policy", "compact,delete"));
        toUndo.forEach(this::assertUndone);

        configure(Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "5000"));
        world.wait(GRACE.plus(ROUNDING));
        assertThat(RetentionGrace.undoing(stream(), now())).isEmpty();
        assertUndone(Map.of("min.compaction.lag.ms", "0", "delete.retention.ms", "1"));
        assertUndone(Map.of("cleanup.policy", "compact,delete"));
    }

    private void alter(Map<String, String> changes) {
        Map<String, String> configs = new HashMap<>(stream().topic().configs());
        configs.putAll(changes);
        configure(configs);
    }

    private void assertUndone(Map<String, String> change) {
        FormerLimits before = RetentionGrace.configured(stream());
        alter(change);
        assertThat(RetentionGrace.configured(stream())).isNotEqualTo(before);

        alter(RetentionGrace.undoing(stream(), now()));

        assertThat(RetentionGrace.configured(stream())).as("%s", change).isEqualTo(before);
        world.wait(GRACE.plus(ROUNDING));
    }

    @Test
    void theCleanupPolicyHasAGracePeriodInBothDirections() {
        configure(Map.of("cleanup.policy", "compact"));
        assertThat(RetentionGrace.postponesCleaning(stream(), now())).isTrue();
        world.wait(GRACE.plus(ROUNDING));
        assertThat(RetentionGrace.postponesCleaning(stream(), now())).isFalse();

        configure(Map.of("segment.ms", "1000"));
        assertThat(stream().retention()).isLessThanOrEqualTo(WEEK);
        assertThat(period()).isEqualTo(TopicInfo.FOREVER);
    }

    @Test
    void frequentChangesNeitherPileUpNorPostponeEarlierOnes() {
        for (int i = 1; i <= 200; i++) {
            configure(Map.of("retention.ms", String.valueOf(10_000_000 - i)));
            world.wait(Duration.ofSeconds(5));
            assertThat(stream().formerLimits()).hasSizeLessThanOrEqualTo(11);
        }

        assertThat(period().toMillis()).isBetween(10_000_000L - 141, 10_000_000L - 133);
    }

    @Test
    void aStandaloneQueueKeepsItsFormerPeriod() {
        QueueSpec.Builder spec = QueueSpec.newBuilder();
        QueueCommand.Builder queue = QueueCommand.newBuilder().setName("q").setId("id");
        change(MetadataEntry.newBuilder()
                .setQueue(queue.setCreate(spec.setRetentionSeconds(3600).build().toByteString()))
                .build());
        change(MetadataEntry.newBuilder()
                .setQueue(queue.setUpdate(spec.setRetentionSeconds(60).build().toByteString()))
                .build());

        assertThat(RetentionGrace.period(Duration.ofMinutes(1), world.stream("queue.q"), now()))
                .isEqualTo(Duration.ofHours(1));
    }

    @Test
    void nothingIsStoredBeforeTheUpgradeIsFinalized() {
        retention(WEEK);
        MetadataEntry command = MetadataCommands.updateRetention("s", World.DAY, RetentionChange.RETENTION_CHANGE_ANY);

        assertThat(GraceCommands.withGrace(
                        command, GRACE, world.image().cluster().withFeatureLevel(10)))
                .isEqualTo(command);
        world.accept(command);
        assertThat(stream().formerLimits()).isEmpty();
    }

    private void retention(Duration period) {
        change(MetadataCommands.updateRetention("s", period, RetentionChange.RETENTION_CHANGE_ANY));
    }

    /** Resets all other configs, as Kafka's AlterConfigs does. */
    private void configure(Map<String, String> configs) {
        change(TopicCommands.entry(TopicCommand.newBuilder()
                .setConfigure(ConfigureTopicCommand.newBuilder()
                        .setName("s")
                        .putAllSet(configs)
                        .setReplace(true))));
    }

    private void change(MetadataEntry command) {
        world.accept(GraceCommands.withGrace(command, GRACE, world.image().cluster()));
    }

    private ClusterTime now() {
        return ClusterTime.of(world.nowMillis());
    }

    private StreamInfo stream() {
        return world.stream("s");
    }

    private Duration period() {
        return RetentionGrace.period(stream(), now());
    }
}
