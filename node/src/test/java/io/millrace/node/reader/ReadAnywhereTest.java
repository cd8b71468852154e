package io.millrace.node.reader;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.ShardId;
import io.millrace.common.limits.Limits;
import io.millrace.common.limits.ShardCapacity;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.fake.FakeLog;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.Samples;
import io.millrace.node.fake.ServingNode;
import io.millrace.node.iterator.IteratorTokens;
import io.millrace.node.load.LoadMeters;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.peer.Peers;
import io.millrace.node.peer.Tips;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.ReplicaRig;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.throttle.Throttles;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.testkit.Await;
import io.prometheus.client.CollectorRegistry;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads of queues on a follower that is behind its leader. */
class ReadAnywhereTest {
    private static final ShardInfo SHARD =
            new ShardInfo(10, new ShardId(0), HashKeyRange.ALL, ReplicaRig.GROUP, 1000, List.of(), 0, -1);

    private final ManualEnvironment env = new ManualEnvironment();

    @Test
    void aFollowerThatLacksOnlyTheCommitAsksItsLeader(@TempDir Path directory) {
        List<ServingNode> nodes = ServingNode.start(env, Limits.UNLIMITED, "leader", "follower");
        try (ReplicaRig behind = new ReplicaRig(directory);
                ServingNode leader = nodes.get(0);
                ServingNode follower = nodes.get(1)) {
            BlockAppend.Builder block = Commands.block(SHARD.uid(), Commands.records("a", "b")).toBuilder();
            ServingNode.lead(List.of(leader, follower), SHARD).apply(Commands.append(1000, block.build()));
            block.getTransactionBuilder().setNumber(5).setProducerId(105);
            behind.apply(Samples.open(SHARD));
            behind.append(1000, block.build());
            behind.replica.attach(
                    new FakeLog(SHARD.group(), leader.id, bytes -> new GroupResult.Done()), () -> ClusterInfo.NONE);
            follower.cluster.replica(behind.replica);

            Page page = reader(follower)
                    .readAnywhere(SHARD, 0, ReadLimit.ofBytes(1000), Runnable::run)
                    .join();

            assertThat(page.slices()).extracting(BlockSlice::records).containsExactly(2);
        }
    }

    private ShardReader reader(ServingNode node) {
        Peers peers = new Peers(node.channels(), Await.LIMIT);
        ServingContext context = new ServingContext(
                env,
                node.cluster,
                new StreamCatalog(node.cluster),
                peers,
                new Tips(node.cluster, peers, env.timers(), Runnable::run),
                new IteratorTokens(() -> new byte[1], env.time()),
                new Throttles(() -> Limits.UNLIMITED, env),
                new TrafficMetrics(new CollectorRegistry()),
                new LoadMeters(() -> ShardCapacity.of(Limits.UNLIMITED), env));
        MasterKeys masterKeys = MasterKeys.ofKeyring(List::of, env.random("keyring"));
        DataKeys keys = new DataKeys(node.cluster::image, masterKeys, env.time(), env.random("nonces"));
        return new ShardReader(context, keys, RemoteBlocks.NONE, Runnable::run);
    }
}
