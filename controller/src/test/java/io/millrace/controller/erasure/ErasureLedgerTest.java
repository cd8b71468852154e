package io.millrace.controller.erasure;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.erasure.ErasureBounds;
import io.millrace.common.erasure.KeyHashes;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.ErasureLedger.Row;
import io.millrace.controller.cluster.command.BackupCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.erasure.command.ErasureCommands;
import io.millrace.proto.api.v1.DemoteStreamRequest;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.ImportErasureRequest;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListErasuresResponse;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupPhase;
import io.millrace.proto.storage.v1.ErasureCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.RecordErasure;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ErasureLedgerTest {
    private static final ByteString SALT = ByteString.copyFromUtf8("salt");
    private static final MetadataEntry EXPIRE =
            ErasureCommands.entry(ErasureCommand.newBuilder().setExpire(true));

    private final World world = World.withGroups().stream("s", 1);
    private long nextId = 1;

    @Test
    void anEntryStaysWhileAMirrorOrABackupCanBringItsRecordsBack() {
        world.accept(follow(mirror()));
        world.accept(follow(place()));
        long number = erase(10, true, "ann").getNumber();
        world.wait(ErasureCommands.MIN_AGE);
        world.ignore(EXPIRE);

        world.accept(follow(place().setReceived(number).setApplied(number).setOldestBackupMillis(world.nowMillis())));
        world.accept(follow(mirror().setReceived(number)));
        world.ignore(EXPIRE);

        world.accept(follow(mirror().setReceived(number).setApplied(number)));
        world.accept(follow(place().setReceived(number).setApplied(number)));
        world.ignore(EXPIRE);

        world.accept(follow(place().setReceived(number).setApplied(number).setOldestBackupMillis(world.nowMillis())));
        long young = erase(10, true, "bea").getNumber();
        world.accept(EXPIRE);
        assertThat(world.image().erasures().all()).extracting(Row::number).containsExactly(young);
    }

    @Test
    void noEntryExpiresByAJumpAheadAlone() {
        erase(10, true, "ann");
        world.wait(ErasureCommands.MIN_AGE);
        erase(10, true, "bea");
        ClusterTime now = ClusterTime.of(world.nowMillis());
        ClusterTime jumped = ClockRule.jumped(now, ErasureCommands.MIN_AGE.toMillis());

        assertThat(ErasureCommands.isExpiryDue(world.image(), now)).isTrue();
        assertThat(ErasureCommands.isExpiryDue(world.image(), ClockRule.jumped(now, 60_000)))
                .isTrue();
        assertThat(ErasureCommands.isExpiryDue(world.image(), jumped)).isFalse();
        assertThat(ErasureCommands.isExpiryDue(world.image(), jumped.plus(ClockRule.PROBATION.toMillis())))
                .isTrue();
    }

    @Test
    void anErasureThatAFollowerLacksForAnHourIsOverdue() {
        world.accept(follow(mirror()));
        long number = erase(10, true, "ann").getNumber();
        assertThat(ErasureLedger.overdue(world.image(), world.nowMillis())).isEmpty();

        world.wait(World.DAY);
        assertThat(ErasureLedger.overdue(world.image(), world.nowMillis()))
                .singleElement()
                .asString()
                .startsWith("An erasure in stream s is not finished")
                .contains("west lacks it");

        world.accept(follow(mirror().setReceived(number).setApplied(number)));
        assertThat(ErasureLedger.overdue(world.image(), world.nowMillis())).isEmpty();
    }

    @Test
    void thePlaceOfABackupFromBeforeTheLedgerFollowsItUntilItIsForgotten() {
        world.accept(BackupCommands.announce(BackupAnnouncement.newBuilder()
                .setPhase(BackupPhase.BACKUP_PHASE_SUCCEEDED)
                .setPlace("/backups")
                .build()));
        erase(10, true, "ann");
        assertThat(world.image().erasures().followers().values()).containsExactly(place().build());

        world.accept(forget("/backups"));
        erase(10, true, "bea");
        assertThat(world.image().erasures().followers()).isEmpty();
        world.refuse(forget("/backups"), ErrorCode.VALIDATION, "millrace erasure list");
    }

    @Test
    void aRepetitionReplacesItsEntryAndNeedsNewConfirmationsOnlyIfRecordsMayHaveBeenWritten() {
        long first = erase(10, true, "ann").getNumber();

        ErasureEntry repeated = erase(20, false, "ann");
        assertThat(repeated.getNeededNumber()).isEqualTo(first);
        assertThat(world.image().erasures().all()).extracting(Row::entry).containsExactly(repeated);

        ErasureEntry found = erase(30, true, "ann");
        assertThat(found.getNeededNumber()).isEqualTo(found.getNumber());

        world.wait(World.DAY);
        ErasureEntry afterExpiry = erase(40, false, "ann");
        assertThat(afterExpiry.getNeededNumber()).isEqualTo(afterExpiry.getNumber());

        ErasureEntry late = erase(35, false, "ann");
        assertThat(world.image().erasures().all())
                .extracting(Row::number)
                .containsExactly(afterExpiry.getNumber(), late.getNumber());
    }

    @Test
    void aRepetitionAfterAnInterruptedOneNeedsNewConfirmations() {
        erase(10, true, "ann");
        world.accept(ErasureCommands.entry(ErasureCommand.newBuilder().setRepeat(erasure(20, "ann"))));

        ErasureEntry third = erase(20, false, "ann");

        assertThat(third.getNeededNumber()).isEqualTo(third.getNumber());
    }

    @Test
    void aPromotionKeepsAnImportedEntryFromCoveringLaterRecords() {
        ImportErasureRequest request = ImportErasureRequest.newBuilder()
                .setStreamName("s")
                .setStreamUid(world.stream("s").uid())
                .setErasure(erasure(10, "ann").setNextShardNumber(3).setOpenShards(0, 2))
                .build();
        MetadataEntry imported = ErasureLedgerApi.imported(world.image(), request);
        world.refuse(imported, ErrorCode.RESOURCE_IN_USE, "writable");
        demote();
        world.accept(imported);
        world.ignore(imported);
        assertThat(ErasureBounds.end(last().getErasure(), 0)).isEqualTo(Long.MAX_VALUE);

        promote();

        assertThat(last().getState()).isEqualTo(ErasureEntry.State.STATE_PENDING);
        assertThat(IntStream.range(0, 3).mapToLong(shard -> ErasureBounds.end(last().getErasure(), shard)))
                .containsExactly(4L, 0L, 0L);
    }

    /** The former source applies the first entry only within its bounds, so the repetition must reach it. */
    @Test
    void aRepetitionAfterAPromotionNeedsNewConfirmations() {
        erase(10, true, "ann");
        demote();
        promote();

        ErasureEntry repeated = erase(10, false, "ann");

        assertThat(repeated.getErasure().getPromotions()).isEqualTo(1);
        assertThat(repeated.getNeededNumber()).isEqualTo(repeated.getNumber());
    }

    private void demote() {
        world.accept(MetadataEntry.newBuilder()
                .setDemoteStream(DemoteStreamRequest.newBuilder()
                        .setStreamName("s")
                        .setOwner("mirror")
                        .setOrigin(world.image().cluster().clusterId() + "/"
                                + world.stream("s").uid()))
                .build());
        world.finish("s", shard -> 0);
    }

    private void promote() {
        world.accept(MetadataEntry.newBuilder()
                .setPromoteStream(PromoteStreamRequest.newBuilder()
                        .setStreamName("s")
                        .setOwner("mirror")
                        .putPromotedAt(0, 4))
                .build());
    }

    @Test
    void aFollowerCannotConfirmFutureEntriesOrPoseAsAPlace() {
        long future = world.image().cluster().nextUid();
        world.refuse(
                follow(mirror().setReceived(future).setApplied(future)), ErrorCode.VALIDATION, "list the erasures");
        world.refuse(follow(mirror().setStreamUid(0)), ErrorCode.RESOURCE_NOT_FOUND, "s");
        world.refuse(follow(mirror().setName("a\nb")), ErrorCode.VALIDATION, "printable");
    }

    @Test
    void aHundredThousandKeysAreListedInPages() {
        for (int i = 0; i < 10; i++) {
            int batch = i;
            erase(
                    10,
                    true,
                    IntStream.range(0, 10_000)
                            .mapToObj(key -> batch + "-" + key)
                            .toArray(String[]::new));
        }
        List<ErasureEntry> listed = new ArrayList<>();
        ListErasuresResponse page;
        do {
            page = ErasureLedgerApi.list(
                    world.image(),
                    ListErasuresRequest.newBuilder()
                            .setAfterNumber(
                                    listed.isEmpty() ? 0 : listed.getLast().getNumber())
                            .build());
            assertThat(page.getSerializedSize()).isLessThan(1200 << 10);
            listed.addAll(page.getEntriesList());
        } while (page.getMore());

        assertThat(listed.stream()
                        .mapToInt(it -> KeyHashes.count(it.getErasure()))
                        .sum())
                .isEqualTo(100_000);
    }

    private ErasureEntry erase(long end, boolean found, String... keys) {
        Erasure.Builder erasure = erasure(end, keys);
        world.accept(ErasureCommands.entry(ErasureCommand.newBuilder().setRepeat(erasure)));
        world.accept(ErasureCommands.entry(ErasureCommand.newBuilder()
                .setRecord(RecordErasure.newBuilder().setErasure(erasure).setFoundNothing(!found))));
        return last();
    }

    private ErasureEntry last() {
        return world.image().erasures().all().toList().getLast().entry();
    }

    private Erasure.Builder erasure(long end, String... keys) {
        return Erasure.newBuilder()
                .setId(nextId++)
                .setStreamUid(world.stream("s").uid())
                .setSalt(SALT)
                .setKeyHashes(new KeyHashes(SALT)
                        .ofAll(List.of(keys).stream()
                                .map(ByteString::copyFromUtf8)
                                .toList()))
                .setNextShardNumber(1)
                .addOpenShards(0)
                .addEnds(end);
    }

    private ErasureFollower.Builder mirror() {
        return ErasureFollower.newBuilder()
                .setName("west")
                .setStreamName("s")
                .setStreamUid(world.stream("s").uid());
    }

    private static ErasureFollower.Builder place() {
        return ErasureFollower.newBuilder().setName("/backups");
    }

    private static MetadataEntry follow(ErasureFollower.Builder follower) {
        return ErasureCommands.entry(ErasureCommand.newBuilder().setFollow(follower));
    }

    private static MetadataEntry forget(String name) {
        return ErasureCommands.entry(ErasureCommand.newBuilder().setForget(name));
    }
}
