package io.millrace.backup.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.MethodDescriptor;
import io.millrace.backup.stream.TargetStream.State;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.mirror.MirrorStreamApi;
import io.millrace.controller.stream.command.StreamFences;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.DescribeImportsRequest;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What a restore under the name "orders" measures, with the controller's real decisions. */
class SuccessorsTest implements ClusterCalls.Transport {
    private static final String NAME = "orders";

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private ModelCluster cluster = new ModelCluster(() -> 1_800_000_000_000L);
    private final List<String> notices = new ArrayList<>();
    private final long original = create(NAME);
    private final StreamLayout backedUp = MirrorStreamApi.layout(cluster.image(), NAME);
    private Consumer<Object> beforeCall = request -> {};

    @Test
    void theDeletedOriginalItsRestoresAndItsNamesakesAreMeasured() {
        delete(NAME);
        long restored = restore(NAME, 1);
        delete(NAME);
        long namesake = create(NAME);
        delete(NAME);
        long beside = restore("beside", 1);
        delete("beside");
        create("unrelated");
        delete("unrelated");
        begin(NAME);
        delete(NAME);

        assertThat(measured()).containsExactly(original, restored, namesake, beside);
        assertThat(notices).isEmpty();
    }

    @Test
    void nothingIsKnownOnceTheOriginalIsPurged() {
        restore("beside", 1);
        delete(NAME);
        purge(NAME, original);

        assertThat(measured()).isEmpty();
    }

    @Test
    void nothingIsKnownOnceARestoreWithTheNameIsPurged() {
        delete(NAME);
        purgeRestore("rehearsal");
        assertThat(measured()).containsExactly(original);

        purgeRestore(NAME);
        for (int night = 0; night < 40; night++) {
            purgeRestore("rehearsal-" + night);
        }

        assertThat(measured()).isEmpty();
        List<MetadataRecord> snapshot = new ArrayList<>();
        MetadataImage.addRecords(cluster.image().stream(original).orElseThrow(), snapshot);
        assertThat(snapshot)
                .filteredOn(MetadataRecord::hasMirrorStream)
                .singleElement()
                .satisfies(it -> assertThat(it.getMirrorStream().getPurgedRestoresList())
                        .hasSize(32)
                        .contains(NAME, "rehearsal-39"));
    }

    @Test
    void nothingIsKnownOnceALaterStreamWithTheNameIsPurged() {
        delete(NAME);
        long namesake = create(NAME);
        delete(NAME);
        purge(NAME, namesake);

        assertThat(measured()).isEmpty();
    }

    @Test
    void aRestoreOfARestoreKnowsNothingOnceItsSiblingIsPurged() {
        delete(NAME);
        long first = restore(NAME, 1);
        delete(NAME);
        assertThat(measured(first)).containsExactly(first);

        purgeRestore(NAME);

        assertThat(measured(first)).isEmpty();
    }

    @Test
    void thePurgeOfAnEarlierStreamWithTheNameCostsNothing() {
        delete(NAME);
        long later = create(NAME);
        delete(NAME);
        purge(NAME, original);

        assertThat(measured(later)).containsExactly(later);
    }

    @Test
    void anOriginalRemembersAPurgedRestoreAfterAFence() {
        delete(NAME);
        purgeRestore(NAME);
        cluster.decide(UndeleteCommands.undelete(NAME, original, "found"));
        cluster.decide(StreamFences.command(original));
        cluster.settle();

        assertThat(measured()).isEmpty();
    }

    @Test
    void otherStreamsThatComeAndGoDoNotPreventTheMeasurement() {
        delete(NAME);
        AtomicInteger calls = new AtomicInteger();
        Runnable churn = () -> {
            create("temporary");
            delete("temporary");
        };
        IntStream.range(0, 20).forEach(i -> churn.run());
        beforeCall = request -> {
            if (calls.incrementAndGet() % 15 == 0) {
                churn.run();
            }
        };

        assertThat(measured()).containsExactly(original);
        assertThat(calls).hasValueGreaterThan(15);
    }

    @Test
    void aRestoreThatIsUndeletedDuringTheMeasurementIsNotMissed() {
        delete(NAME);
        long restored = restore(NAME, 1);
        delete(NAME);
        beforeCall = request -> {
            if (request instanceof DescribeLayoutRequest
                    && cluster.image().stream("found").isEmpty()) {
                cluster.decide(UndeleteCommands.undelete(NAME, restored, "found"));
            }
        };

        assertThat(measured()).containsExactlyInAnyOrder(original, restored);
    }

    @Test
    void anOriginalThatMayStillTakeWritesIsWaitedFor() {
        cluster.decide(UndeleteCommands.keeping(MetadataCommands.deleteStream(NAME, true)));

        assertThatThrownBy(this::measured).hasMessageContaining("deletion of stream orders has not reached");
        cluster.settle();
        assertThat(measured()).containsExactly(original);
    }

    @Test
    void anUnreachableShardIsNeverTakenForAnEmptyOne() {
        delete(NAME);
        failMeasuring(ErrorCode.UNAVAILABLE);

        assertThatThrownBy(this::measured).hasMessageContainingAll("no progress", "It has failed.");
    }

    @Test
    void aCallerWhoMayNotMeasureGetsTheSafeGap() {
        delete(NAME);
        failMeasuring(ErrorCode.ACCESS_DENIED);

        assertThat(measured()).isEmpty();
        assertThat(notices).singleElement().asString().contains("safe size", "It has failed.");
    }

    @Test
    void aClusterThatCannotDescribeDeletedStreamsKnowsNothingAfterANamesake() {
        Successors early = new Successors(new ClusterCalls(this), "copy", original, 0, () -> false);
        restore("other", 1);
        delete("other");
        assertThat(early.measure()).hasSize(1);

        restore("copy", 1);
        delete("copy");
        assertThat(early.measure()).isEmpty();
    }

    @Test
    void aClusterThatIsNotFinalizedMeasuresNoDeletedStreamAndDecidesAsBefore() {
        cluster = new ModelCluster(() -> 1_800_000_000_000L, FeatureLevels.MEASURED_DELETIONS - 1);
        long uid = create(NAME);
        assertThat(uid).isEqualTo(original);
        delete(NAME);
        purgeRestore("rehearsal");
        assertThat(measured()).isEmpty();
        restore(NAME, 1);
        delete(NAME);

        cluster.decide(UndeleteCommands.undelete(NAME, uid, ""));

        assertThat(MirrorStreamApi.layout(cluster.image(), NAME).getPurgedRestoresList())
                .isEmpty();
    }

    @Test
    void aRestoreThatIsPurgedBetweenItsLayoutAndItsEndsIsNotMissed() {
        delete(NAME);
        long restored = restore(NAME, 1);
        delete(NAME);
        beforeCall = request -> {
            if (request instanceof DescribeImportsRequest it && it.getStreamUid() == restored) {
                purge(NAME, restored);
            }
        };

        assertThat(measured()).isEmpty();
    }

    @Test
    void aStreamDoesNotReturnToTheNameUnderWhichARestoreHasContinuedIt() {
        delete(NAME);
        long first = restore(NAME, 1);
        delete(NAME);
        long second = restore(NAME, 5);
        delete(NAME);

        for (long uid : List.of(original, first)) {
            assertThatThrownBy(() -> cluster.decide(UndeleteCommands.undelete(NAME, uid, "")))
                    .hasMessageContainingAll("has continued", "--as");
        }
        cluster.decide(UndeleteCommands.undelete(NAME, original, "found"));
        cluster.decide(UndeleteCommands.undelete(NAME, second, ""));
    }

    @Test
    void aNamesakeDoesNotReturnEitherIfTheRestoreHasMeasuredIt() {
        delete(NAME);
        long namesake = create(NAME);
        delete(NAME);
        restore(NAME, 5);
        delete(NAME);

        assertThatThrownBy(() -> cluster.decide(UndeleteCommands.undelete(NAME, namesake, "")))
                .hasMessageContaining("has continued");
    }

    @Test
    void aRestoreWithALongGapIsContinuedByTheNextOne() {
        delete(NAME);
        long first = restore(NAME, 1L << 30);
        delete(NAME);
        restore(NAME, (1L << 30) + 5);
        delete(NAME);

        assertThatThrownBy(() -> cluster.decide(UndeleteCommands.undelete(NAME, first, "")))
                .hasMessageContaining("has continued");
    }

    @Test
    void aStreamReturnsToItsNameAfterALongGap() {
        delete(NAME);
        restore(NAME, 1L << 30);
        delete(NAME);

        cluster.decide(UndeleteCommands.undelete(NAME, original, ""));

        assertThat(uid(NAME)).isEqualTo(original);
    }

    private void failMeasuring(ErrorCode code) {
        beforeCall = request -> {
            if (request instanceof DescribeImportsRequest) {
                throw new MillraceException(code, "It has failed.");
            }
        };
    }

    private List<Long> measured() {
        return measured(original);
    }

    private List<Long> measured(long backedUpUid) {
        return new TargetStream(new ClusterCalls(this), NAME, Duration.ofSeconds(2), environment.time(), notices::add)
                .successors(backedUpUid, new State(StreamLayout.getDefaultInstance(), Map.of())).stream()
                        .map(state -> state.layout().getStreamUid())
                        .toList();
    }

    private long create(String name) {
        cluster.decide(MetadataCommands.createStream(
                name, 1, Duration.ofDays(1), 1024, Map.of(), StreamMode.PROVISIONED, StreamOptions.NONE));
        cluster.settle();
        return uid(name);
    }

    private void begin(String name) {
        var unused = cluster.serve(FollowSourceRequest.newBuilder()
                .setStreamName(name)
                .setOwner(MirrorStreams.RESTORE_OWNER)
                .setLineage(
                        Lineage.newBuilder().setOrigin(new RestoreMark("0".repeat(64), original, 1, "backup").origin()))
                .setSettings(backedUp.getSettings())
                .addAllShards(backedUp.getShardsList())
                .build());
        cluster.settle();
    }

    private long restore(String name, long gap) {
        begin(name);
        var unused = cluster.serve(PromoteStreamRequest.newBuilder()
                .setStreamName(name)
                .setOwner(MirrorStreams.RESTORE_OWNER)
                .putPromotedAt(0, 0)
                .setGap(gap)
                .build());
        cluster.settle();
        return uid(name);
    }

    private void delete(String name) {
        cluster.decide(UndeleteCommands.keeping(MetadataCommands.deleteStream(name, true)));
        cluster.settle();
    }

    private void purge(String name, long uid) {
        cluster.decide(UndeleteCommands.purge(name, uid));
        cluster.settle();
    }

    private void purgeRestore(String name) {
        long uid = restore(name, 1);
        delete(name);
        purge(name, uid);
    }

    private long uid(String name) {
        return cluster.image().stream(name).map(StreamInfo::uid).orElseThrow();
    }

    @Override
    @SuppressWarnings("unchecked") // The cluster responds with the type of the method.
    public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
        beforeCall.accept(request);
        return (A) cluster.serve(request);
    }

    @Override
    public void pause(Duration time) {
        environment.runFor(time);
    }
}
