package io.millrace.node.job.audit;

import com.google.common.collect.Lists;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.Leadership;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.record.Block;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.fake.FakeLog;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.ServingNode;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.PackingReplica;
import io.millrace.node.replica.ReplicaRig;
import io.millrace.node.replica.repair.StoredRanges.ReplaceReason;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.internal.v1.AuditPass;
import io.millrace.proto.internal.v1.AuditState;
import io.millrace.proto.internal.v1.DescribeAuditsRequest;
import io.millrace.proto.internal.v1.GroupAuditStatus;
import io.millrace.proto.internal.v1.StartAuditRequest;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.Await;
import io.millrace.testkit.ForgedBlock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Three nodes with a replica of one group each, on real stores, which reach each other over gRPC. */
public final class AuditTrio implements AutoCloseable {

    static final GroupId GROUP = ReplicaRig.GROUP;
    static final int RECORDS = 3;

    final ManualEnvironment env = new ManualEnvironment();
    final List<ServingNode> nodes;
    public final List<PackingReplica> stores = new ArrayList<>();

    /** The processes that run on the stores now. */
    public final List<ReplicaRig> rigs = Lists.transform(stores, store -> store.rig);

    private final List<FakeLog> logs = new ArrayList<>();

    private long passes;

    /** The first node leads. */
    public AuditTrio(Path directory) {
        this(directory, 0);
    }

    public AuditTrio(Path directory, long seed) {
        nodes = ServingNode.start(env, Limits.UNLIMITED, "a", "b", "c");
        List<NodeId> members = nodes.stream().map(node -> node.id).toList();
        // A leader's own jobs may propose at any time, and the comparison of share groups waits for their entries.
        AtomicLong lastIndex = new AtomicLong();
        for (ServingNode node : nodes) {
            PackingReplica store = PackingReplica.simulated(
                    directory.resolve(node.id.value()), GROUP, RemovalRules.STANDARD, 3 * seed + stores.size());
            ReplicaRig rig = store.rig;
            FakeLog log = new FakeLog(GROUP, node.id, lastIndex, bytes -> new GroupResult.Done());
            rig.replica.attach(log, () -> ClusterInfo.NONE);
            stores.add(store);
            logs.add(log);
            node.cluster.replica(rig.replica);
        }
        leader(0);
        nodes.forEach(node -> node.cluster.learn(MetadataRecords.group(GROUP, members)));
    }

    /** Cuts the power of a replica, and starts it again. */
    public void crash(int index) {
        stores.get(index).crash();
        rigs.get(index).replica.attach(logs.get(index), () -> ClusterInfo.NONE);
        nodes.get(index).cluster.replica(rigs.get(index).replica);
    }

    public void leader(int index) {
        for (int i = 0; i < logs.size(); i++) {
            logs.get(i).leadership(new Leadership(1, nodes.get(index).id, i == index));
        }
    }

    /** All apply it. */
    void apply(GroupCommand command) {
        rigs.forEach(rig -> rig.apply(command));
    }

    /** All get a shard with blocks. */
    void fill(long uid, int blocks) {
        apply(Commands.open(uid));
        for (int i = 0; i < blocks; i++) {
            byte[] block = Commands.random(uid * 1000 + i, RECORDS, 2000);
            rigs.forEach(rig -> rig.append(1000, Commands.block(uid, block)));
        }
    }

    /** One replica's block gets other bytes and right checksums. */
    void forge(int node, long uid, long base) {
        stores.get(node).damageIsInjected = true;
        StoredBlock before = block(node, uid, base);
        byte[] forged = ForgedBlock.of(before.bytes(), 1);
        rigs.get(node)
                .replica
                .maintenance()
                .ranges()
                .replace(
                        uid,
                        0,
                        List.of(new StoredBlock(base, Block.read(forged).header(), forged)),
                        ReplaceReason.DIVERGENT);
    }

    /** One replica's block fails its checksums. */
    void damage(int node, long uid, long base) {
        stores.get(node).damageIsInjected = true;
        StoredBlock before = block(node, uid, base);
        byte[] damaged = before.bytes().clone();
        damaged[damaged.length - 1] ^= 1;
        rigs.get(node)
                .replica
                .maintenance()
                .ranges()
                .replace(uid, 0, List.of(new StoredBlock(base, before.header(), damaged)), ReplaceReason.DAMAGED);
    }

    StoredBlock block(int node, long uid, long base) {
        return rigs.get(node).replica.records().read(uid, base, 1, 1).blocks().get(0);
    }

    /** Has a node compare its group, and waits for the end. */
    public AuditState audited(int leader) {
        long id = ++passes;
        nodes.get(leader)
                .audits()
                .startAudit(StartAuditRequest.newBuilder().setAuditId(id).build());
        return awaitEnd(leader, id);
    }

    AuditState awaitEnd(int leader, long id) {
        Await.until("the audit's end", () -> {
            env.advance(Duration.ofMillis(300));
            AuditPass pass = status(leader).getState().getPass();
            return pass.getId() == id && pass.getEndedMillis() > 0;
        });
        return status(leader).getState();
    }

    GroupAuditStatus status(int leader) {
        return nodes.get(leader)
                .audits()
                .describeAudits(DescribeAuditsRequest.getDefaultInstance())
                .getGroups(0);
    }

    double metric(int node, String name) {
        Double value =
                nodes.get(node).registry.getSampleValue(name, new String[] {"group"}, new String[] {GROUP.toString()});
        return value == null ? Double.NaN : value;
    }

    @Override
    public void close() {
        nodes.forEach(ServingNode::close);
        stores.forEach(PackingReplica::close);
    }
}
