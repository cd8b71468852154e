package io.millrace.node.job.tier;

import static io.millrace.node.job.tier.TieredWorld.UID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Reply;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.BalanceInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.node.fake.Samples;
import io.millrace.node.job.tier.FaultyStore.Fault;
import io.millrace.node.job.tier.TieredWorld.Seen;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.ShardPositions;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.ReplicaRig;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ReplicaHolds;
import io.millrace.node.replica.state.RowCodec;
import io.millrace.node.shard.MoveState;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.TimeIndex;
import io.millrace.node.tier.Catalog;
import io.millrace.node.tier.ObjectDownloads;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.TierSettings;
import io.millrace.node.tier.TierStanding;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.EraseKeysResponse;
import io.millrace.proto.internal.v1.ErasureState;
import io.millrace.proto.internal.v1.LostRange;
import io.millrace.proto.internal.v1.SkipLostRecordsRequest;
import io.millrace.proto.storage.v1.BackupHold;
import io.millrace.proto.storage.v1.BalanceRecord;
import io.millrace.proto.storage.v1.BalanceState;
import io.millrace.proto.storage.v1.CatalogMetadata;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MoveShards;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.PartitionMove;
import io.millrace.proto.storage.v1.ShardHandover;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tiered storage on real replicas, one case at a time. */
class TierTest {
    private static final GroupId LATER_GROUP = new GroupId(ReplicaRig.GROUP.value() + 1);

    @TempDir
    Path directory;

    private TieredWorld world;

    @AfterEach
    void close() {
        world.close();
    }

    /** Writes 40 blocks with ten records of about 100 bytes, one each second. */
    private void start(int replicas) {
        world = new TieredWorld(directory, replicas, 10_000);
        write(40, 10, 100);
    }

    private void write(int blocks, int records, int bytes) {
        for (int block = 0; block < blocks; block++) {
            String[] texts = new String[records];
            Arrays.setAll(texts, i -> "<key " + i + ">=" + "v".repeat(bytes));
            world.append(world.now(), texts);
            world.env.advance(Duration.ofSeconds(1));
        }
    }

    private void assertAllReadable() {
        assertThat(world.leader().read(0)).containsExactlyElementsOf(world.expected.values());
    }

    private void assertFails(CompletableFuture<?> read, ErrorCode code) {
        assertThat(read).isCompletedExceptionally();
        assertThatThrownBy(read::join)
                .cause()
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLateWriteToTheCatalogDoesNotUndoARevert(boolean leaderChanges) {
        start(3);
        world.tierAll();
        Catalog catalog = new Catalog(world.store, "first");
        Supplier<Optional<CatalogMetadata>> document =
                () -> catalog.get(Catalog.stream(Samples.STREAM_UID), CatalogMetadata.parser())
                        .flatMap(Catalog.Document::content);
        CatalogMetadata before = document.get().orElseThrow();
        MetadataRecord lasting = Samples.stream(StreamStatus.ACTIVE);

        world.learn(MetadataRecords.stream(lasting.getStream().toBuilder().setRetentionMillis(1)));
        world.store.stallsWrites = key -> key.contains("/catalog/streams/");
        world.run(Duration.ofSeconds(1));
        world.store.stallsWrites = key -> false;

        world.learn(lasting);
        world.lead(leaderChanges ? 1 : 0);
        world.tierAll();
        int objects = world.store.objects.size();
        world.store.finishStalled();
        assertThat(world.store.objects).as("the late write arrives").hasSize(objects + 1);

        assertThat(document.get()).contains(before);
    }

    @Test
    void aSingleServerReadsItsUploadsBackItself() {
        start(1);
        world.store.faults = () -> Fault.CORRUPT;
        world.tierAll();
        assertThat(world.offsets().local()).isZero();
        assertThat(world.leader().tier.problems())
                .anySatisfy(problem -> assertThat(problem).contains("upload of", "corrupt"));

        world.store.faults = () -> Fault.NONE;
        world.tierAll();
        assertThat(world.offsets().local()).isEqualTo(400);
        assertAllReadable();
    }

    /** Caches, deletions and names rely on the ID, also after a shard has moved with its objects. */
    @Test
    void twoGroupsNeverGiveAShardTheSameObjectId() {
        List<Long> ids = new ArrayList<>();
        start(1);
        world.tierAll();
        world.rows().forEach(row -> ids.add(row.getId()));
        world.close();

        world = new TieredWorld(directory.resolve("other"), 1, 10_000, new GroupId(4));
        write(40, 10, 100);
        world.tierAll();

        assertThat(world.rows()).extracting(ObjectRow::getId).hasSameSizeAs(ids).doesNotContainAnyElementsOf(ids);
        assertAllReadable();
    }

    @Test
    void aWrongBlockOnTheLeaderDoesNotBecomeTheOnlyCopy() {
        world = new TieredWorld(directory, 3, 10_000);
        world.leader().applies =
                command -> Commands.append(world.now(), Commands.block(UID, Commands.records("wrong")));
        world.append(1, "key=right");
        world.leader().applies = UnaryOperator.identity();
        world.tierAll();
        assertThat(world.offsets().local()).isZero();
        assertThat(world.leader().tier.problems()).singleElement().asString().contains("differs from the leader's");
        assertThat(world.leader().metric("millrace_tier_upload_delay_seconds")).isPositive();

        world.lead(1);
        world.tierAll();
        assertThat(world.offsets().local()).isEqualTo(1);
        assertAllReadable();
    }

    @Test
    void anOutageFailsOnlyOldReadsAndEvictsNothing() {
        start(1);
        world.tierAll();
        write(40, 10, 100);
        world.run(Duration.ZERO);
        world.store.faults = () -> Fault.FAIL;
        world.tierAll();

        assertThat(world.offsets().local()).isEqualTo(400);
        assertFails(world.leader().page(0, 1000), ErrorCode.UNAVAILABLE);
        assertThat(world.leader().read(400)).hasSize(400);
        assertThat(world.leader().metric("millrace_tier_available")).isZero();
        assertThat(world.rows()).noneMatch(ObjectRow::getAbandoned);
        world.expire(Duration.ofMinutes(20));
        assertThat(world.offsets().first()).isEqualTo(400);

        world.store.faults = () -> Fault.NONE;
        world.tierAll();
        assertThat(world.leader().tier.problems()).isEmpty();
        assertAllReadable();
    }

    @Test
    void aDownloadOutlivesTheReadThatTimedOut() {
        start(1);
        world.tierAll();
        world.leader().page(0, 1).join();
        Deque<Runnable> stalled = new ArrayDeque<>();
        world.downloads = stalled::add;
        CompletableFuture<Page> read = world.leader().page(300, 1000);
        stalled.remove().run();
        world.env.advance(ObjectDownloads.TIMEOUT);
        assertFails(read, ErrorCode.UNAVAILABLE);
        assertFails(world.leader().page(300, 1000), ErrorCode.UNAVAILABLE);

        stalled.remove().run();
        assertThat(world.leader().page(300, 1000)).isCompleted();
    }

    @Test
    void abortedRecordsThatExpireDuringTheirDownloadStayHidden() {
        world = new TieredWorld(directory, 1, 10_000);
        world.appendAborted(1, "key=aborted");
        world.append(1, "key=committed");
        world.tierAll();
        Deque<Runnable> stalled = new ArrayDeque<>();
        world.downloads = stalled::add;
        CompletableFuture<Page> read = world.leader().page(0, 1000);
        assertThat(read).isNotDone();

        world.expire(Duration.ZERO);
        while (!stalled.isEmpty()) {
            stalled.remove().run();
        }

        assertThat(read.handle((page, failure) -> page == null ? List.<Seen>of() : TieredWorld.records(page))
                        .join())
                .extracting(Seen::value)
                .doesNotContain("aborted");
        assertFails(read, ErrorCode.UNAVAILABLE);
        assertAllReadable();
    }

    /** The rows of the objects are in the other group until the shard's second move ends. */
    @Test
    void aLeaderThatWakesUpAfterTwoMovesDeletesNoStoredObject() {
        world = new TieredWorld(directory, 1, 10_000);
        write(1, 10, 100);
        List<ObjectRow> stored = new ArrayList<>();
        world.afterLog = () -> {
            if (stored.isEmpty() && stored.addAll(world.leader().replica.tier().storedAfter(UID, 0, 1))) {
                GroupResult.Frozen frozen = (GroupResult.Frozen) commit(move(7, MoveShards.Step.FREEZE));
                commit(move(7, MoveShards.Step.RELEASE));
                for (ShardHandover handover : frozen.shards()) {
                    Shard returning = RowCodec.shard(handover.getRow().toByteArray());
                    returning.setMove(MoveState.leaving(8, ReplicaRig.GROUP.value() + 1, false));
                    commit(move(8, MoveShards.Step.ADOPT)
                            .addHandovers(handover.toBuilder().setRow(ByteString.copyFrom(RowCodec.shard(returning)))));
                }
                throw new MillraceException(ErrorCode.OUTCOME_UNKNOWN, "The leader was frozen.");
            }
        };

        world.run(TieredWorld.LOCAL_RETENTION);

        assertThat(world.leader().replica.shard(UID).orElseThrow().move().role())
                .isEqualTo(MoveState.Role.ADOPTED);
        assertThat(world.objectKeys()).containsExactly(ObjectNames.key(stored.get(0)));
    }

    private static MoveShards.Builder move(long id, MoveShards.Step step) {
        return MoveShards.newBuilder()
                .setMoveId(id)
                .setSourceGroup(ReplicaRig.GROUP.value())
                .setStep(step)
                .addShardUids(UID);
    }

    private GroupResult commit(MoveShards.Builder step) {
        return world.commit(GroupCommand.newBuilder().setMoveShards(step).build());
    }

    @Test
    void lostObjectsStopReadersUntilAnOperatorSkipsThem() {
        start(1);
        world.tierAll();
        List<ObjectRow> rows = world.rows();
        world.store.objects.get(ObjectNames.key(rows.get(0)))[40] ^= 1;
        byte[] removed = world.store.objects.remove(ObjectNames.key(rows.get(1)));
        world.store.objects.remove(ObjectNames.key(rows.get(2)));
        assertFails(world.leader().page(0, 1000), ErrorCode.CORRUPT);
        assertFails(world.leader().page(rows.get(1).getFromOffset(), 1000), ErrorCode.CORRUPT);
        assertFails(world.leader().page(rows.get(2).getFromOffset(), 1000), ErrorCode.CORRUPT);
        assertThat(world.leader().metric("millrace_tier_corrupt_objects")).isEqualTo(3);
        assertThat(world.leader().tier.problems())
                .anyMatch(text -> text.contains(ObjectNames.key(rows.get(1)) + " in tier.place is missing"));

        world.store.objects.put(ObjectNames.key(rows.get(1)), removed);
        List<LostRange> lost = world.leader()
                .tier
                .skipLost(
                        world.leader().replica,
                        SkipLostRecordsRequest.newBuilder()
                                .setStreamName(Samples.STREAM)
                                .build())
                .join();
        assertThat(lost)
                .extracting(LostRange::getRecords)
                .containsExactly(20L, rows.get(2).getToOffset() - rows.get(2).getFromOffset());
        world.expected.headMap(20L).clear();
        world.expected
                .subMap(rows.get(2).getFromOffset(), rows.get(2).getToOffset())
                .clear();
        world.run(Duration.ofSeconds(5));
        assertAllReadable();
        assertThat(world.leader().page(0, 1000).join().gaps())
                .as("lost records are not passed off as a gap")
                .isEmpty();
        assertThat(world.leader().tier.problems()).isEmpty();

        world.erase("<key 1>", false);
        assertThat(world.bucketContains("<key 1>")).isFalse();
        assertAllReadable();
    }

    @Test
    void anObjectThatDisappearsBeforeItsEvictionIsUploadedAgain() {
        start(1);
        world.run(Duration.ZERO);
        assertThat(world.store.objects.pollFirstEntry()).isNotNull();
        world.tierAll();
        assertThat(world.offsets().local()).isEqualTo(400);
        assertAllReadable();
    }

    @Test
    void aFillingDiskEvictsEarly() {
        start(1);
        world.run(Duration.ofSeconds(30));
        world.run(Duration.ofSeconds(5));
        assertThat(world.offsets().local()).isZero();

        world.diskFill = 0.81;
        world.run(Duration.ofSeconds(5));
        world.run(Duration.ofSeconds(5));
        assertThat(world.offsets().local()).isEqualTo(400);
    }

    @Test
    void aRestoredClusterOnlyReadsTheOldObjectsUntilItAdoptsThem() {
        start(1);
        world.tierAll();
        write(40, 10, 100);
        world.run(Duration.ZERO);
        Map<String, byte[]> before = new TreeMap<>(world.store.objects);
        world.change(cluster -> cluster.restoredAs("second", RestoreInfo.NONE));
        world.tierAll();
        assertThat(world.leader()
                        .replica
                        .tier()
                        .objectAt(UID, 400)
                        .orElseThrow()
                        .getClusterId())
                .isEqualTo("second");
        assertAllReadable();
        assertThatThrownBy(() -> world.erase("<key 1>", false)).hasMessageContaining("millrace tier adopt");

        world.expire(Duration.ZERO);
        world.run(Duration.ZERO);
        world.run(TieredWorld.DELETE_AFTER);
        assertThat(world.store.objects.keySet())
                .filteredOn(key -> !key.startsWith("second/catalog/"))
                .containsExactlyElementsOf(before.keySet());
        before.forEach((key, bytes) -> assertThat(world.store.objects.get(key)).isSameAs(bytes));

        world.change(cluster -> cluster.restoredAs("second", RestoreInfo.NONE.withTierAdopted()));
        world.run(Duration.ofMinutes(1));
        assertThat(world.objectKeys()).isEmpty();
    }

    @Test
    void anErasureCountsVisibleRecordsAndRemovesHiddenAndExpiredOnesToo() {
        start(3);
        world.appendAborted(1, "<key 1>=aborted");
        world.tierAll();
        world.commit(Commands.trim(UID, 150));
        world.expected.headMap(150L).clear();

        assertThat(world.erase("<key 1>", true)).isEqualTo(25);
        assertThat(world.bucketContains("<key 1>")).isTrue();
        assertThat(world.erase("<key 1>", false)).isEqualTo(25);
        assertThat(world.bucketContains("<key 1>")).isFalse();
        assertAllReadable();
    }

    @Test
    void aCatchUpReadCostsAboutOneRequestFor4MibWithinItsMemory() {
        world = new TieredWorld(directory, 1, 16 << 20);
        world.settings = new TierSettings(16 << 20, 0, 16 << 20);
        write(320, 100, 1000);
        world.tierAll();
        world.store.reads.set(0);

        for (long offset = 0; offset < 32_000; ) {
            offset = world.leader().page(offset, 1 << 20).join().next();
            assertThat(world.leader().metric("millrace_tier_cache_bytes")).isLessThanOrEqualTo(16 << 20);
        }
        assertThat(world.store.reads.get())
                .as("eight ranges, two indexes, and slack")
                .isBetween(8, 12);

        // The time index has lost its spans, and the objects stand in for them.
        for (long offset : List.of(0L, 9_900L, 20_000L, 31_900L)) {
            Seen wanted = world.expected.get(offset);
            List<TimeIndex.Span> found = new ArrayList<>();
            ShardPositions positions = world.leader().reader.positions();
            positions.visitTimeSpans(
                    world.leader().replica,
                    UID,
                    0,
                    span -> span.maxTimestampMillis() < wanted.timestampMillis() || !found.add(span));
            assertThat(positions
                            .skipOlder(world.leader().replica, UID, found.get(0).from(), wanted.timestampMillis())
                            .join())
                    .isBetween(offset - 1100, offset);
        }
    }

    @Test
    void anIdleShardIsMeasuredOnce() {
        world = new TieredWorld(directory, 1, 1 << 20);
        write(40, 10, 100);
        world.run(Duration.ofSeconds(3));
        assertThat(world.maintenanceCalls).isPositive();
        world.maintenanceCalls = 0;

        world.run(Duration.ofSeconds(3));

        assertThat(world.maintenanceCalls).isZero();
        write(10, 100, 1020);
        world.run(Duration.ofSeconds(3));
        assertThat(world.rows()).as("the old and new blocks fill an object").hasSize(1);
    }

    @Test
    void aLeavingShardIsTieredWhenTheDisksFillUp() {
        start(3);
        int source = ReplicaRig.GROUP.value();
        world.learn(BalanceInfo.recordOf(BalanceRecord.newBuilder()
                .setMove(PartitionMove.newBuilder()
                        .setId(7)
                        .setStreamUid(Samples.STREAM_UID)
                        .setFromGroup(source)
                        .setToGroup(source + 1)
                        .setPhase(PartitionMove.Phase.COPYING))));
        commit(move(7, MoveShards.Step.FREEZE).setKeepTiering(true));
        world.tierAll();
        assertThat(world.rows()).isEmpty();

        world.diskFill = 0.84;
        world.tierAll();

        assertThat(world.offsets().local()).isEqualTo(400);
        assertAllReadable();
    }

    @Test
    void anObjectThatDisappearsAfterItsEvictionIsReportedWithoutAReader() {
        start(1);
        world.tierAll();
        String key = world.store.objects.pollFirstEntry().getKey();
        world.run(ObjectPatrol.PERIOD);

        assertThat(world.leader().tier.problems()).singleElement().asString().contains(key, "is missing");
    }

    @Test
    void thePatrolReadsOneIntactObjectAndListsTheOthers() {
        start(1);
        world.tierAll();
        List<String> keys = world.objectKeys();
        assertThat(keys).hasSizeGreaterThan(3);
        world.store.reads.set(0);
        world.run(ObjectPatrol.PERIOD);
        assertThat(world.store.reads).hasValue(1);
        assertThat(world.leader().tier.problems()).isEmpty();

        world.store.objects.remove(keys.get(1));
        world.store.objects.put(keys.get(keys.size() - 1), new byte[3]);
        world.run(ObjectPatrol.PERIOD);
        assertThat(String.join(" ", world.leader().tier.problems())).contains(keys.get(1), keys.get(keys.size() - 1));
    }

    @Test
    void aClusterWhoseTierWasAdoptedKeepsItsRecordsOnDiskAndDeletesNothing() {
        start(1);
        world.tierAll();
        write(40, 10, 100);
        world.run(Duration.ZERO);
        List<String> before = world.objectKeys();
        world.standing = new TierStanding(TierStanding.State.SUPERSEDED, "second");
        world.tierAll();
        assertThat(world.offsets().local()).isEqualTo(400);
        assertThatThrownBy(() -> world.erase("<key 1>", false)).hasMessageContaining("second has adopted");

        world.commit(Commands.drop(UID));
        world.run(Duration.ZERO);
        world.run(TieredWorld.DELETE_AFTER);
        assertThat(world.objectKeys()).isEqualTo(before);
        assertThat(world.leader().tier.problems()).singleElement().asString().contains("second has adopted");
        assertThat(world.leader().metric("millrace_tier_available")).isZero();
    }

    /** Another server has searched the last shard, so nothing has made this one ask for the news. */
    @Test
    void aLeaderWithLateMetadataLeavesNoGroupOutOfAnErasure() {
        start(1);
        world.leader()
                .news
                .await(() -> world.learn(
                        MetadataRecords.group(
                                LATER_GROUP, List.of(world.leader().view.self())),
                        Samples.record(Samples.shard(1, 2, LATER_GROUP))));

        assertThat(afterPurgeOf(ReplicaRig.GROUP).getGroup()).isEqualTo(LATER_GROUP.value());
    }

    @Test
    void anErasurePurgesNoGroupByUnconfirmedMetadata() {
        start(1);
        world.leader().news.loseControllers();

        assertThat(afterPurgeOf(ReplicaRig.GROUP).getGroup()).isEqualTo(ReplicaRig.GROUP.value());
    }

    @Test
    void aDeletedGroupDoesNotEndThePurgesOfAnErasure() {
        start(1);
        world.learn(BalanceInfo.recordOf(BalanceRecord.newBuilder()
                .setState(BalanceState.newBuilder().setHighestDeletedGroup(LATER_GROUP.value()))));

        assertThat(afterPurgeOf(LATER_GROUP).getGroup()).isEqualTo(ReplicaRig.GROUP.value());
    }

    /** The children of a reshard take records before the metadata has them. */
    @Test
    void anErasureThatBeginsDuringAReshardSearchesItsChildren() {
        start(1);
        ShardInfo parent = Samples.shard(0, 1, ReplicaRig.GROUP);
        ShardInfo child = Samples.child(1, parent.range(), parent);
        world.learn(Samples.stream(StreamStatus.UPDATING));
        world.commit(Samples.reshard(List.of(parent), List.of(child)));
        world.commit(Commands.append(world.now(), Commands.block(child.uid(), Samples.block("<key 1>"))));
        world.env
                .timers()
                .after(
                        Duration.ofMinutes(1),
                        () -> world.learn(
                                Samples.record(parent.closed(world.now())),
                                Samples.record(child),
                                Samples.stream(StreamStatus.ACTIVE)));

        assertThat(world.erase("<key 1>", false)).isEqualTo(41);
    }

    private ErasureState afterPurgeOf(GroupId group) {
        EraseKeysRequest request = EraseKeysRequest.newBuilder()
                .setStreamName(Samples.STREAM)
                .addKeys(ByteString.copyFromUtf8("<key 1>"))
                .setContinuation(ErasureState.newBuilder()
                        .setStreamUid(Samples.STREAM_UID)
                        .setGroup(group.value())
                        .build()
                        .toByteString())
                .build();
        CompletableFuture<EraseKeysResponse> response =
                Reply.to(observer -> world.leader().erasures.eraseKeys(request, observer));
        world.env.advance(Duration.ofSeconds(1));
        assertThat(response).isCompleted();
        return assertDoesNotThrow(() -> ErasureState.parseFrom(response.join().getContinuation()));
    }

    @Test
    void aSlowStepOfAnErasureIsAnsweredInTimeAndRunsOnce() {
        start(1);
        Deque<Runnable> queued = new ArrayDeque<>();
        world.erasing = queued::add;
        EraseKeysRequest.Builder request =
                EraseKeysRequest.newBuilder().setStreamName(Samples.STREAM).addKeys(ByteString.copyFromUtf8("<key 1>"));
        Supplier<EraseKeysResponse> call = () -> {
            CompletableFuture<EraseKeysResponse> response =
                    Reply.to(observer -> world.leader().erasures.eraseKeys(request.build(), observer));
            world.env.advance(Duration.ofSeconds(5));
            assertThat(response).isCompleted();
            request.setContinuation(response.join().getContinuation());
            return response.join();
        };

        assertThat(List.of(call.get(), call.get()))
                .allMatch(response -> response.getActivity().contains("still working"));
        queued.remove().run();
        assertThat(call.get().getErasedRecords()).isEqualTo(40);
        assertThat(queued).isEmpty();
    }

    /** An earlier backup has only the earlier data keys. */
    @Test
    void anErasureDoesNotGiveTieredRecordsANewerDataKey() {
        start(1);
        world.tierAll();
        world.encrypt();
        world.erase("<key 1>", false);

        assertThat(world.bucketContains("<key 1>")).isFalse();
        assertThat(world.bucketContains("<key 2>")).isTrue();
    }

    @Test
    void recordsStayAsTheyAreStoredIfAStreamThatHasStoppedEncryptingIsRewritten() {
        world = new TieredWorld(directory, 1, 10_000);
        world.append(world.now(), "<key 1>=erased", "<key 2>=plain-before");
        world.encrypt();
        world.append(world.now(), "<key 1>=erased", "<key 2>=secret");
        world.stopEncrypting();
        world.append(world.now(), "<key 1>=erased", "<key 2>=plain-after");

        assertThat(world.erase("<key 1>", false)).isEqualTo(3);
        world.tierAll();

        assertAllReadable();
        assertThat(List.of("erased", "plain-before", "secret", "plain-after"))
                .filteredOn(world::bucketContains)
                .containsExactly("plain-before", "plain-after");
    }

    @Test
    void anErasureNamesTheVersionsThatItCannotDelete() {
        start(1);
        world.tierAll();
        world.store.locksVersions = true;

        assertThatThrownBy(() -> world.erase("<key 1>", false))
                .hasMessageContainingAll("noncurrent versions below first/", "locked");
    }

    @Test
    void anObjectThatDisappearsDuringABackupIsNotLostWhileItsRecordsAreOnDisk() {
        start(1);
        world.run(Duration.ZERO);
        world.store.objects.pollFirstEntry();
        world.commit(ReplicaHolds.command(7, BackupHold.Step.PLACE, 0));
        world.tierAll();
        assertThat(world.leader().metric("millrace_tier_corrupt_objects")).isZero();
        assertThat(world.leader().tier.problems()).singleElement().asString().contains("still on disk");

        world.commit(ReplicaHolds.command(7, BackupHold.Step.LIFT, 0));
        world.tierAll();
        assertThat(world.offsets().local()).isEqualTo(400);
        assertAllReadable();
    }

    @Test
    void anErasureAfterARestoreReachesLocalRecordsThatASubstituteLacks() {
        start(1);
        world.tierAll();
        world.erase("<key 1>", false);
        Map<String, byte[]> erased = replaceWorld();
        write(40, 10, 100);
        world.run(Duration.ZERO);
        world.store.objects.clear();
        world.store.objects.putAll(erased);
        world.change(cluster -> cluster.restoredAs("second", RestoreInfo.NONE.withTierAdopted()));

        long counted = world.erase("<key 1>", true);
        long removed = world.erase("<key 1>", false);
        assertAllReadable();
        assertThat(List.of(counted, removed)).containsOnly(40L);
    }

    @Test
    void otherRecordsWithTheSameOffsetsAreNoSubstitute() {
        start(1);
        world.tierAll();
        world.erase("<key 1>", false);
        Map<String, byte[]> ofClone = replaceWorld();
        world.env.advance(Duration.ofMillis(1));
        write(40, 10, 100);
        world.tierAll();
        world.store.objects.clear();
        world.store.objects.putAll(ofClone);
        world.change(cluster -> cluster.restoredAs("second", RestoreInfo.NONE));

        assertFails(world.leader().page(0, 1000), ErrorCode.CORRUPT);
    }

    @Test
    void anErasureNamesSingleObjectsWithAnUnknownDataKeyAndNotTheFolderInUse() {
        world = new TieredWorld(directory, 1, 10_000);
        world.encrypt();
        write(1, 10, 100);
        world.tierAll();
        String key = world.objectKeys().get(0);
        Map<String, byte[]> ofLostCluster = replaceWorld();
        world.store.objects.putAll(ofLostCluster);

        assertThatThrownBy(() -> world.erase("<key 1>", false)).hasMessageContaining(key + " cannot be searched");
    }

    @Test
    void anErasureReachesARevisionThatAnInterruptedOneHasLeft() {
        start(1);
        world.tierAll();
        String key = world.objectKeys().get(0);
        world.erase("<key 1>", false);
        String replacement = world.objectKeys().get(0);
        byte[] erased = replaceWorld().get(replacement);
        write(40, 10, 100);
        world.tierAll();
        world.store.objects.put(key + ".000001-" + "0".repeat(16), world.store.objects.remove(key));
        world.store.objects.put(key + ".000002-" + "0".repeat(16), erased);
        world.change(cluster -> cluster.restoredAs("second", RestoreInfo.NONE.withTierAdopted()));

        world.erase("<key 1>", false);
        assertThat(world.bucketContains("<key 1>")).isFalse();
        assertAllReadable();
    }

    /** Starts again at the same time with an empty shard and bucket, and returns the objects of the former world. */
    private Map<String, byte[]> replaceWorld() {
        Map<String, byte[]> objects = world.store.objects;
        world.close();
        world = new TieredWorld(directory.resolve("other"), 1, 10_000);
        return objects;
    }
}
