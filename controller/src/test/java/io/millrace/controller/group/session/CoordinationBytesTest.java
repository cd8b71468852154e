package io.millrace.controller.group.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.common.id.ShardId;
import io.millrace.common.limits.Limits;
import io.millrace.common.record.SequenceNumber;
import io.millrace.controller.codec.MetadataEntryCodec;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.group.command.Commands;
import io.millrace.controller.group.command.LeaseMoves;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.Prepared;
import io.millrace.controller.group.state.ReadMode;
import io.millrace.controller.log.command.CoordinationHandlers;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.GroupStreamStart;
import io.millrace.proto.storage.v1.LeaseMove;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePMap;

/** What stands in logs and snapshots: released versions wrote these bytes, so this one reads them and writes the same. */
class CoordinationBytesTest {

    private static final Stamp STAMP = new Stamp(
            5, new Quotas(Duration.ZERO, Duration.ZERO, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0), Optional.empty());
    private static final SequenceNumber NUMBER = new SequenceNumber(1_700_000_000, 3, 41);
    private static final LeasePosition RECORD = new LeasePosition.Processed(NUMBER, LeasePosition.Processed.WHOLE);
    private static final LeasePosition PART = new LeasePosition.Processed(NUMBER, 0);
    private static final GroupSettings SETTINGS =
            new GroupSettings(Duration.ofSeconds(3), Duration.ofSeconds(4), ReadMode.FAN_OUT);
    private static final GroupStreamStart[] STARTS = {
        Commands.trimHorizon("s"), Commands.latest("t"), Commands.at("u", 7)
    };

    private static void stands(CoordinationEntry command, String hex) {
        MetadataEntry stored =
                MetadataEntryCodec.parse(ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
        assertThat(stored.getCoordination()).isEqualTo(command);
        ByteBuffer written = MetadataEntryCodec.encode(
                STAMP,
                MetadataCommands.coordination(command).toBuilder()
                        .setFeatureLevel(stored.getFeatureLevel())
                        .build());
        assertThat(HexFormat.of().formatHex(written.array())).isEqualTo(hex);
    }

    private static LeaseMove.Builder move(long shardUid, int shard, long seenEpoch) {
        return LeaseMove.newBuilder()
                .setShardUid(shardUid)
                .setStreamUid(1)
                .setShard(shard)
                .setSeenEpoch(seenEpoch);
    }

    @Test
    void commandsAboutGroups() {
        stands(
                Commands.join("g", SETTINGS, STARTS),
                "080110051a00e203240a220a016712050a0173100112050a0174180112050a017520071a0808b81710a01f1802");
        stands(Commands.reset("g", STARTS), "080110051a00e2031a32180a016712050a0173100112050a0174180112050a01752007");
        stands(Commands.delete("g"), "080110051a00e203033a0167");
    }

    @Test
    void movesNameEachWorkerOnce() {
        stands(
                Commands.move(new LeaseMoves("g")
                        .add(move(11, 0, 0), "ann")
                        .add(move(12, 1, 4), "bob")
                        .add(move(13, 2, 5), Lease.NOBODY)
                        .add(move(-14, 3, 6).setStreamUid(-1), "ann")),
                "080110051a00e20371126f0a01671203616e6e1203626f621a14090b0000000000000011010000000000000028011a18090c000000000000001101000000000000001801200428021a16090d00000000000000110100000000000000180220051a1809f2ffffffffffffff11ffffffffffffffff180320062801");
    }

    /** They need a higher level. */
    @Test
    void movesWithReturnedPositions() {
        stands(
                Commands.move(new LeaseMoves("g")
                        .add(move(11, 0, 3).setReturned(CoordinationCodec.encode(RECORD)), "bob")
                        .add(move(12, 1, 4).setReturned(CoordinationCodec.encode(PART)), Lease.NOBODY)),
                "080310051a00e2035812560a01671203626f621a24090b0000000000000011010000000000000020032801320c1a0a0880e2cfaa06100318291a26090c0000000000000011010000000000000018012004320e1a0c0880e2cfaa06100318292000");
    }

    @Test
    void leasesThatAreReleasedOrForgotten() {
        stands(
                Commands.release(
                        "g",
                        "ann",
                        List.of(
                                Commands.lease(11, 3, Optional.of(LeasePosition.SHARD_END)),
                                Commands.lease(12, 4, Optional.empty()))),
                "080110051a00e203281a260a01671203616e6e1a0f090b0000000000000010031a0220011a0b090c000000000000001004");
        stands(Commands.forget("g", 11L, -12L), "080110051a00e203172a150a016712100b00000000000000f4ffffffffffffff");
    }

    @Test
    void gatheredCheckpointsNameEachGroupOnce() {
        FakeLog log = new FakeLog(World.withGroups());
        WriteQueue<CheckpointWrites.Write, Optional<Refused>> queue =
                new WriteQueue<>(log, new CheckpointWrites(group -> {}));
        WriteQueue.Reply<Optional<Refused>> reply = CoordinatorRig.reply(new ArrayList<>());
        queue.offer(new CheckpointWrites.Write("first", List.of(Commands.checkpoint(1, 1, RECORD))), reply);
        queue.offer(
                new CheckpointWrites.Write(
                        "g", List.of(Commands.checkpoint(11, 3, RECORD), Commands.checkpoint(12, 4, PART))),
                reply);
        queue.offer(
                new CheckpointWrites.Write("h", List.of(Commands.checkpoint(11, 5, LeasePosition.SHARD_END))), reply);
        queue.offer(new CheckpointWrites.Write("g", List.of(Commands.checkpoint(13, 6, RECORD))), reply);
        log.settle();
        assertThat(log.applied).hasSize(2);
        stands(
                log.applied.get(1),
                "080110051a00e2036e226c0a01670a01681219110b000000000000001803220c1a0a0880e2cfaa0610031829121b110c000000000000001804220e1a0c0880e2cfaa0610031829200012110801110b000000000000001805220220011219110d000000000000001806220c1a0a0880e2cfaa0610031829");
    }

    @Test
    void recordsOfASnapshot() {
        ConsumerGroup group = ConsumerGroup.empty("g", 1000)
                .with(
                        SETTINGS,
                        TreePMap.<String, LeasePosition>singleton("t", new LeasePosition.AtTimestamp(7))
                                .plus("s", LeasePosition.TRIM_HORIZON));
        Lease held = new Lease(11, 1, new ShardId(0), "ann", 8, PART, 2000);
        Lease finished = new Lease(12, 1, new ShardId(1), Lease.NOBODY, 0, LeasePosition.SHARD_END, 0);
        CoordinationState state = CoordinationState.EMPTY.apply(List.of(
                CoordinationRecord.newBuilder().setNextEpoch(9).build(),
                CoordinationCodec.encode(group),
                CoordinationCodec.encode("g", finished),
                CoordinationCodec.encode("g", held)));
        assertThat(state.group("g").orElseThrow().leases().values()).containsExactlyInAnyOrder(held, finished);
        assertThat(state.toRecords())
                .extracting(it -> HexFormat.of().formatHex(it.toByteArray()))
                .containsExactly(
                        "0809",
                        "12220a016710e8071a0808b81710a01f180222070a01731202080122070a017412021007",
                        "1a2f0a0167110b000000000000001901000000000000002a03616e6e30083a0e1a0c0880e2cfaa0610031829200040d00f",
                        "1a1b0a0167110c0000000000000019010000000000000020013a022001");
        assertThat(CoordinationState.EMPTY.apply(state.toRecords())).isEqualTo(state);
        CoordinationState preparing = state.apply(List.of(CoordinationCodec.encode(
                "g", held.preparing(new Prepared(LeasePosition.SHARD_END, ByteString.copyFromUtf8("state"))))));
        assertThat(preparing).isNotEqualTo(state);
        assertThat(CoordinationState.EMPTY.apply(preparing.toRecords())).isEqualTo(preparing);
    }

    /** A replica that goes on without understanding would decide otherwise than the others. */
    @Test
    void whatIsOfANewerVersionIsNotGuessedAt() {
        refused(CoordinationEntry.getDefaultInstance(), "a consumer group command was written by a newer version");
        refused(
                Commands.join("g", SETTINGS, GroupStreamStart.getDefaultInstance()),
                "a group start was written by a newer version");
        assertThatThrownBy(() -> CoordinationState.EMPTY.apply(List.of(CoordinationRecord.getDefaultInstance())))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("a coordination record was written by a newer version; upgrade this server");
    }

    private static void refused(CoordinationEntry command, String what) {
        Stamp stamp = new Stamp(5, Quotas.of(Limits.UNLIMITED), Optional.empty());
        assertThatThrownBy(() -> CoordinationHandlers.decide(
                        CoordinationState.EMPTY, World.withGroups().image(), stamp, command))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage(what + "; upgrade this server");
    }
}
