package io.millrace.controller.tier.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TierInfo;
import io.millrace.common.metadata.TierPolicy;
import io.millrace.controller.command.World;
import io.millrace.controller.liveness.HeardTier;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.liveness.Reports;
import io.millrace.controller.liveness.TierReport;
import io.millrace.controller.liveness.TierReport.Usage;
import io.millrace.controller.tier.TierViews;
import io.millrace.controller.topic.command.TopicCommands;
import io.millrace.proto.storage.v1.ConfigureTopicCommand;
import io.millrace.proto.storage.v1.CreateTopicCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.TopicCommand;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TierCommandsTest {
    private static final Duration DAY = Duration.ofDays(1);
    private static final TierInfo TIER = new TierInfo(true, "/mnt/tier", "c/marker/1", DAY, DAY.multipliedBy(7));
    private static final Map<String, String> ENABLED = Map.of("remote.storage.enable", "true");

    private final World world = World.withGroups();

    @Test
    void theTierStartsOnlyWhenEveryNodeSeesTheSameMarker() {
        TierInfo unshared = new TierInfo(true, TIER.place(), "c/marker/2", DAY, TIER.deleteAfter());

        assertThat(heard(TIER, TIER).due()).as("a node is silent").isEmpty();
        assertThat(heard(TIER, TIER, unshared).due()).isEmpty();
        assertThat(heard(TIER, TIER, unshared).problems())
                .singleElement()
                .asString()
                .contains("do not see the same objects");
        assertThat(heard(TIER, TIER, TierInfo.NONE).due()).isEmpty();
        assertThat(heard(TIER, TIER, TierInfo.NONE).problems())
                .singleElement()
                .asString()
                .contains("has no tier.place");
        assertThat(heard(TIER, TIER, TIER).due()).contains(TIER);

        world.accept(TierCommands.set(TIER));
        assertThat(heard(unshared, unshared, unshared).due()).isEmpty();
        world.ignore(TierCommands.set(unshared));
        assertThat(heard(TierInfo.NONE, TierInfo.NONE, TierInfo.NONE).due()).contains(TIER.disabled());
    }

    @Test
    void topicConfigsDecideThePolicy() {
        world.refuse(create("a", ENABLED), ErrorCode.VALIDATION, "set tier.place");
        world.accept(TierCommands.set(TIER));
        world.refuse(
                create("a", Map.of("remote.storage.enable", "true", "cleanup.policy", "compact")),
                ErrorCode.VALIDATION,
                "compacted topic");

        assertThat(policy("plain", Map.of())).isEqualTo(new TierPolicy(true, DAY, -1));
        assertThat(policy("sized", Map.of("local.retention.ms", "5000", "local.retention.bytes", "9")))
                .isEqualTo(new TierPolicy(true, Duration.ofSeconds(5), 9));
        assertThat(policy("short", Map.of("retention.ms", "60000"))).isEqualTo(TierPolicy.LOCAL);
        assertThat(policy("off", Map.of("remote.storage.enable", "false"))).isEqualTo(TierPolicy.LOCAL);
        assertThat(policy("compacted", Map.of("cleanup.policy", "compact"))).isEqualTo(TierPolicy.LOCAL);

        world.refuse(compact("plain", true), ErrorCode.VALIDATION, "records are in the tier");
        world.accept(compact("plain", false));
    }

    @Test
    void anOldEntryAdoptsOnlyAfterARestoreAndOvertakesNobody() {
        MetadataEntry old = TierCommands.takeOver().toBuilder()
                .setFeatureLevel(FeatureLevels.TIER_OWNERS - 1)
                .build();
        world.refuse(old, ErrorCode.INVALID_ARGUMENT, "was not restored");

        MetadataImage image = world.image();
        world.resume(MetadataDelta.next(
                image,
                image.version() + 1,
                List.of(MetadataRecords.cluster(image.cluster().restoredAs("new", new RestoreInfo("old", 1, 2))))));
        world.accept(old);
        assertThat(world.image().cluster().restore())
                .returns(true, RestoreInfo::tierAdopted)
                .returns(0L, RestoreInfo::adoptedMillis);
        world.ignore(old);
    }

    @Test
    void aStreamIsFreeOfObjectsOnlyOnceAllItsLeadersHaveMeasuredTheirGroups() {
        world.accept(TierCommands.set(TIER));
        StreamInfo stream = world.stream("plain", 1).stream("plain");
        GroupId group = world.shard("plain", 0).group();
        Usage measured = new Usage(group, 0, 0, 0);

        assertThatThrownBy(() -> ledWith(group).checkForObjects(stream))
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNAVAILABLE));
        assertThat(ledWith(group, measured).checkForObjects(stream)).isFalse();
        assertThat(ledWith(group, measured, new Usage(group, stream.uid(), 1, 0))
                        .checkForObjects(stream))
                .isTrue();
    }

    private TierViews ledWith(GroupId group, Usage... usages) {
        NodeReport report = Reports.withTier(
                world.image().nodes().keySet().iterator().next(),
                List.of(new NodeReport.Replica(group, NodeReport.Role.LEADER, 1, 0, 0)),
                new TierReport(TIER, List.of(), List.of(usages), Optional.empty()));
        return new TierViews(world.image(), Liveness.startingAt(0, 1000).heard(report, 0), 0);
    }

    private HeardTier heard(TierInfo... seen) {
        Liveness liveness = Liveness.startingAt(0, 1000);
        List<NodeId> nodes = List.copyOf(world.image().nodes().keySet());
        for (int i = 0; i < seen.length; i++) {
            liveness = liveness.heard(
                    Reports.withTier(
                            nodes.get(i), List.of(), new TierReport(seen[i], List.of(), List.of(), Optional.empty())),
                    0);
        }
        return new HeardTier(world.image(), liveness, 0);
    }

    private TierPolicy policy(String name, Map<String, String> configs) {
        world.accept(create(name, configs));
        return TierPolicy.of(world.image(), world.stream(name));
    }

    private static MetadataEntry create(String name, Map<String, String> configs) {
        return TopicCommands.entry(TopicCommand.newBuilder()
                .setCreate(CreateTopicCommand.newBuilder()
                        .setName(name)
                        .setPartitionCount(1)
                        .putAllConfigs(configs)));
    }

    private static MetadataEntry compact(String name, boolean hasObjects) {
        return TopicCommands.entry(TopicCommand.newBuilder()
                .setConfigure(ConfigureTopicCommand.newBuilder()
                        .setName(name)
                        .putSet("cleanup.policy", "compact")
                        .setHasTieredObjects(hasObjects)));
    }
}
