package io.millrace.controller.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.auth.StoredSecret;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeDuty;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.common.metadata.ProcessInfo.MovePhase;
import io.millrace.common.metadata.RecordDistribution;
import io.millrace.common.metadata.ShardMetric;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.autoscale.ScalePlan;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.command.World;
import io.millrace.controller.log.command.CommandHandlers;
import io.millrace.controller.placement.Loads;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataEntry.CommandCase;
import io.millrace.proto.storage.v1.MetricNames;
import io.millrace.proto.storage.v1.OrphanShardReport;
import io.millrace.proto.storage.v1.RetentionChange;
import io.millrace.proto.storage.v1.UpdateStreamOptionCommand;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class MetadataEntryCodecTest {

    private static final Optional<Loads> LOADS =
            Optional.of(new Loads(Map.of(new GroupId(1), 0.5), Map.of(77L, 12_345.6)));

    private static final MetadataEntry CREATE_ACCESS_KEY =
            MetadataCommands.createAccessKey("ID", new StoredSecret.Clear("secret"), "", "words");

    /** In the order of released-commands.hex, which has the entries that commit 0f9e8b8 wrote for them. */
    private static final List<MetadataEntry> SAMPLES = List.of(
            MetadataCommands.createCluster("c", "00ff", 4),
            MetadataCommands.raiseLevel(4),
            MetadataCommands.registerNode(World.node("n1", "z", -5)),
            MetadataCommands.createGroups(List.of(new GroupInfo(new GroupId(3), List.of(new NodeId("n1")), 0))),
            MetadataCommands.createStream(
                    "s",
                    7,
                    Duration.ofMillis(1500),
                    2048,
                    Map.of("k", "v"),
                    StreamMode.PROVISIONED,
                    StreamOptions.NONE),
            MetadataCommands.streamOpened(-1),
            MetadataCommands.deleteStream("s", true),
            MetadataCommands.streamDropped(2),
            MetadataCommands.splitShard("s", new ShardId(4), HashKey.MAX),
            MetadataCommands.dropOrphans(List.of(OrphanShardReport.newBuilder()
                    .setShardUid(7)
                    .setStreamUid(3)
                    .setGroup(2)
                    .build())),
            MetadataCommands.mergeShards("s", new ShardId(0), new ShardId(1)),
            MetadataCommands.updateShardCount("s", 9),
            MetadataCommands.updateStreamMode("s", StreamMode.ON_DEMAND),
            MetadataCommands.scaleStream(
                    -9,
                    new ScalePlan(
                            List.of(new ScalePlan.Split(new ShardId(3), HashKey.MAX)),
                            List.of(new ScalePlan.Merge(new ShardId(4), new ShardId(5))))),
            MetadataCommands.parentsSealed(3, 1),
            MetadataCommands.childrenOpened(3, 2),
            MetadataCommands.updateRetention("s", Duration.ofHours(48), RetentionChange.RETENTION_CHANGE_DECREASE),
            MetadataCommands.updateRetention("s", Duration.ofHours(48), RetentionChange.RETENTION_CHANGE_INCREASE),
            MetadataCommands.updateRetention("s", Duration.ofHours(48), RetentionChange.RETENTION_CHANGE_ANY),
            MetadataCommands.createStream(
                    "s",
                    7,
                    Duration.ofMillis(1500),
                    2048,
                    Map.of(),
                    StreamMode.ON_DEMAND,
                    StreamOptions.NONE.withWarmThroughput(5).withDistribution(RecordDistribution.AUTO)),
            MetadataCommands.updateStreamOption(
                    "s", UpdateStreamOptionCommand.newBuilder().setMaxRecordKib(2048)),
            MetadataCommands.updateStreamOption(
                    "s",
                    UpdateStreamOptionCommand.newBuilder()
                            .setEnableMetrics(MetricNames.newBuilder()
                                    .addAllNames(OptionCodec.names(Set.of(ShardMetric.INCOMING_BYTES))))),
            MetadataCommands.updateStreamOption(
                    "s",
                    UpdateStreamOptionCommand.newBuilder()
                            .setDisableMetrics(MetricNames.newBuilder()
                                    .addAllNames(OptionCodec.names(Set.of(ShardMetric.INCOMING_BYTES))))),
            MetadataCommands.updateStreamOption(
                    "s", UpdateStreamOptionCommand.newBuilder().setEncryptionKeyId("")),
            MetadataCommands.updateStreamOption(
                    "s", UpdateStreamOptionCommand.newBuilder().setWarmThroughputMibps(7)),
            MetadataCommands.updateStreamOption(
                    "s",
                    UpdateStreamOptionCommand.newBuilder().setDistribution(OptionCodec.rule(RecordDistribution.AUTO))),
            MetadataCommands.putPolicy("s", "c", "{}"),
            MetadataCommands.updateAccount(true),
            CREATE_ACCESS_KEY,
            MetadataCommands.deleteAccessKey("ID"),
            MetadataCommands.tagStream("s", "c", Map.of("a", "")),
            MetadataCommands.untagStream("s", "c", List.of("a")),
            MetadataCommands.registerConsumer("s", "c", Map.of("a", "b")),
            MetadataCommands.tagStream("s", "", Map.of("a", "")),
            MetadataCommands.untagStream("s", "", List.of("a", "b")),
            MetadataCommands.registerConsumer("s", "c", Map.of()),
            MetadataCommands.deregisterConsumer("s", "c"),
            MetadataCommands.forgetShards(List.of(1L, -2L)),
            MetadataCommands.shardsDropped(8),
            MetadataCommands.assignNode(new NodeId("n1"), NodeDuty.DRAINING),
            MetadataCommands.assignNode(new NodeId("n1"), NodeDuty.SERVING),
            MetadataCommands.removeNode(new NodeId("n1")),
            MetadataCommands.moveReplica(new GroupId(3), new NodeId("n1"), new NodeId("n2")),
            MetadataCommands.abandonMove(-4),
            MetadataCommands.endMove(-4, MovePhase.JOINING),
            MetadataCommands.endMove(4, MovePhase.ABANDONED));

    private static final Stamp STAMP = new Stamp(1_700_000_000_123L, World.withOneGroupLimit(Limits.AWS_2026), LOADS);

    private static List<String> released() throws IOException {
        try (InputStream in =
                Objects.requireNonNull(MetadataEntryCodecTest.class.getResourceAsStream("released-commands.hex"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        }
    }

    @Test
    void theBytesInTheLogAreThoseOfTheReleasedVersion() throws IOException {
        List<String> released = released();
        assertThat(released).hasSameSizeAs(SAMPLES);
        for (int i = 0; i < SAMPLES.size(); i++) {
            int level = MetadataEntryCodec.parse(ByteBuffer.wrap(HexFormat.of().parseHex(released.get(i))))
                    .getFeatureLevel();
            ByteBuffer bytes = MetadataEntryCodec.encode(
                    STAMP, SAMPLES.get(i).toBuilder().setFeatureLevel(level).build());
            assertThat(HexFormat.of().formatHex(bytes.array()))
                    .as("%s", SAMPLES.get(i).getCommandCase())
                    .isEqualTo(released.get(i));
        }
    }

    @Test
    void stampsRoundTrip() {
        for (Limits limits : List.of(Limits.AWS_2026, Limits.CLASSIC, Limits.UNLIMITED)) {
            Stamp stamp = new Stamp(1_700_000_000_123L, Quotas.of(limits), LOADS);
            ByteBuffer bytes = MetadataEntryCodec.encode(stamp, SAMPLES.get(0)).asReadOnlyBuffer();
            assertThat(MetadataEntryCodec.stamp(MetadataEntryCodec.parse(bytes)))
                    .isEqualTo(stamp);
        }
    }

    @Test
    void samplesHoldEveryCommandThatWasReleased() {
        Set<CommandCase> others = EnumSet.of(
                CommandCase.COORDINATION,
                CommandCase.COMMAND_NOT_SET,
                CommandCase.KEEP_TIME,
                CommandCase.FINISH_RESTORE,
                CommandCase.BALANCE,
                CommandCase.SET_TIER,
                CommandCase.ADOPT_TIER,
                CommandCase.UNDELETE_STREAM,
                CommandCase.PURGE_STREAM,
                CommandCase.STREAM_FENCED,
                CommandCase.ANNOUNCE_BACKUP,
                CommandCase.EXPECT_BACKUPS,
                CommandCase.END_RETENTION_GRACE,
                CommandCase.SET_RETENTION_HOLD,
                CommandCase.FENCE_STREAM,
                CommandCase.RECORD_ORIGIN,
                CommandCase.STOP_DEFINITION,
                CommandCase.FORGET_ORIGIN,
                CommandCase.ERASURE,
                CommandCase.TOPIC,
                CommandCase.REGISTRY,
                CommandCase.FOLLOW_SOURCE,
                CommandCase.PROMOTE_STREAM,
                CommandCase.DEMOTE_STREAM,
                CommandCase.SEAL_ACCESS_KEYS,
                CommandCase.PUT_IDENTITY,
                CommandCase.DELETE_IDENTITY,
                CommandCase.PUT_IDENTITY_POLICY,
                CommandCase.DELETE_IDENTITY_POLICY,
                CommandCase.END_SESSION,
                CommandCase.ALTER_QUOTA,
                CommandCase.ALTER_CLIENT_QUOTA,
                CommandCase.ALTER_PASSWORDS,
                CommandCase.RESEAL_PASSWORDS,
                CommandCase.CREATE_ACLS,
                CommandCase.DELETE_ACLS,
                CommandCase.QUEUE,
                CommandCase.UPDATE_DATA_KEYS,
                CommandCase.PUT_DEFINITION,
                CommandCase.MOVE_DEFINITION,
                CommandCase.DELETE_DEFINITION,
                CommandCase.TAG_DEFINITION);
        assertThat(SAMPLES.stream().map(MetadataEntry::getCommandCase).collect(Collectors.toSet()))
                .isEqualTo(EnumSet.complementOf(EnumSet.copyOf(others)));
    }

    @Test
    void secretsInReleasedLogsAreRead() throws IOException {
        String released = released().get(SAMPLES.indexOf(CREATE_ACCESS_KEY));
        MetadataEntry entry =
                MetadataEntryCodec.parse(ByteBuffer.wrap(HexFormat.of().parseHex(released)));
        assertThat(CommandHandlers.decide(MetadataImage.EMPTY, STAMP, entry))
                .isInstanceOfSatisfying(
                        Outcome.Accepted.class,
                        accepted -> assertThat(MetadataDelta.next(MetadataImage.EMPTY, 1, accepted.records())
                                        .accessKey("ID"))
                                .contains(new AccessKeyInfo(
                                        "ID", new StoredSecret.Clear("secret"), "", "words", STAMP.nowMillis())));
    }

    @Test
    void newerAndDamagedEntriesAreNotGuessedAt() {
        byte[] newer = MetadataEntry.newBuilder()
                .setFeatureLevel(99)
                .setStreamOpened(1)
                .build()
                .toByteArray();
        assertThatThrownBy(() -> MetadataEntryCodec.parse(ByteBuffer.wrap(newer)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("feature level 99");
        MetadataEntry unknown = MetadataEntryCodec.parse(ByteBuffer.allocate(0));
        assertThatThrownBy(() -> CommandHandlers.decide(MetadataImage.EMPTY, STAMP, unknown))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("newer version");
        assertThatThrownBy(() -> MetadataEntryCodec.parse(ByteBuffer.wrap(new byte[] {1, 2, 3})))
                .hasMessageContaining("not a metadata command");
    }

    @Test
    void loadsThatSpreadAStreamRoundTrip() {
        Loads loads = new Loads(Map.of(new GroupId(1), 0.5), Map.of(), true, Set.of(new GroupId(2)));
        Stamp stamp = new Stamp(1, Quotas.of(Limits.AWS_2026), Optional.of(loads));
        MetadataEntry entry =
                MetadataEntryCodec.parse(MetadataEntryCodec.encode(stamp, MetadataCommands.streamOpened(1)));
        assertThat(MetadataEntryCodec.stamp(entry).loads()).contains(loads);
    }
}
