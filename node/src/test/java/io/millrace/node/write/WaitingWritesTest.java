package io.millrace.node.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Pressure;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.fake.FakeCluster;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.MemoryReplica;
import io.millrace.node.fake.Samples;
import io.millrace.node.throttle.DiskGuard;
import io.millrace.node.throttle.DiskWatermarks;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.internal.v1.MetadataVersionResponse;
import io.millrace.proto.storage.v1.PlacementClaim;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A stream whose writes pile up outside the batcher leaves room for those of another. */
class WaitingWritesTest {

    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final ManualEnvironment env = new ManualEnvironment();
    private final Pressures pressures = new Pressures(env.time());
    private final FakeCluster view = new FakeCluster(new NodeId("n1"));
    private final StreamInfo careless = Samples.streamInfo(1, StreamStatus.ACTIVE);
    private final StreamInfo ordinary = Samples.streamInfo(2, StreamStatus.ACTIVE);

    @Test
    void atThePlacementGate() {
        PlacementGate gate = new PlacementGate(
                view,
                claim -> claim.getStreamUid() == careless.uid()
                        ? new CompletableFuture<>()
                        : CompletableFuture.completedFuture(MetadataVersionResponse.getDefaultInstance()),
                env.timers(),
                Runnable::run,
                pressures);
        view.learn(Samples.cluster());

        var flood = Stream.generate(() -> await(gate, careless))
                .limit(PlacementGate.MAX_WAITING)
                .toList();

        assertThat(flood.getLast()).isCompletedExceptionally();
        assertThat(await(gate, ordinary)).isCompleted();
        assertThat(pressures.warnings()).containsExactly(Pressure.PLACEMENT_WAITS.sentences());
        env.advance(PATIENCE);
        assertThat(await(gate, careless)).as("once its places are free").isNotDone();
    }

    private static CompletableFuture<Void> await(PlacementGate gate, StreamInfo stream) {
        return gate.await(
                stream, PlacementClaim.newBuilder().setStreamUid(stream.uid()).build(), PATIENCE);
    }

    @Test
    void amongImports() {
        ShardInfo shard = Samples.shard(0, 1, Samples.GROUP);
        MemoryReplica replica = new MemoryReplica(Samples.GROUP, view.self());
        replica.apply(Samples.open(shard));
        ImportWriter imports = new ImportWriter(
                env.time(),
                new DataKeys(
                        view::image,
                        MasterKeys.ofKeyring(List::of, env.random("keys")),
                        env.time(),
                        env.random("nonces")),
                new DiskGuard(() -> DiskWatermarks.DEFAULTS, view::disks, env.random("disks")),
                pressures);
        ImportBlocksRequest small = ImportBlocksRequest.getDefaultInstance();
        replica.log().hold();

        assertThatThrownBy(() -> {
                    for (int i = 0; i < 2_000; i++) {
                        var unused = imports.write(replica, careless, shard, small);
                    }
                })
                .hasMessageContaining("Too many imports");

        assertThat(pressures.warnings()).as("while one stream is alone").isEmpty();

        assertThat(imports.write(replica, ordinary, shard, small)).isNotDone();
        assertThatThrownBy(() -> imports.write(replica, careless, shard, small))
                .hasMessageContaining("Too many imports");
        assertThat(replica.log().heldCount())
                .as("of the 2,048 that a log takes")
                .isLessThan(1_024);
        assertThat(pressures.warnings()).containsExactly(Pressure.IMPORTS.sentences());
        replica.log().releaseAll();
        assertThat(imports.write(replica, careless, shard, small)).isDone();
    }
}
