package io.millrace.node.job.tier;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.job.JobKind;
import io.millrace.node.job.JobRunner;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.throttle.DiskWatermarks;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.CorruptObjects;
import io.millrace.node.tier.ObjectDownloads;
import io.millrace.node.tier.TierMetrics;
import io.millrace.node.tier.TierPlace;
import io.millrace.node.tier.TieredBlocks;
import io.millrace.proto.internal.v1.DescribeTierResponse;
import io.millrace.proto.internal.v1.LostRange;
import io.millrace.proto.internal.v1.SkipLostRecordsRequest;
import io.millrace.proto.internal.v1.TierServiceGrpc;
import io.millrace.proto.internal.v1.VerifyObjectRequest;
import io.prometheus.client.CollectorRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** Assembles the tiered storage of a node. Thread-safe. */
public final class Tier implements AutoCloseable {

    private static final int MAX_LISTED_PROBLEMS = 3;

    private final ClusterView view;
    private final TierThreads threads;
    private final TierTask.Parts parts;
    private final ObjectVerifier verifier;
    private final ObjectDownloads downloads;
    private final TieredBlocks blocks;
    private final TierTask task;
    private final TierErasure erasure;
    private final UnusedObjects unusedObjects;
    private final LostObjects lost;

    /**
     * The other parts of the node.
     *
     * @param watermarks says when a disk is full; called repeatedly
     * @param others has the evicted blocks that no object covers
     * @param verify calls TierService on another node
     */
    public record Node(
            Environment env,
            ClusterView view,
            DataKeys keys,
            Supplier<DiskWatermarks> watermarks,
            RemoteBlocks others,
            Pressures pressures,
            BiFunction<NodeId, VerifyObjectRequest, CompletableFuture<?>> verify) {}

    /** Creates the parts, which do nothing until {@link #run} is called. */
    public Tier(TierPlace place, Node node, TierThreads threads, JobRunner jobs, CollectorRegistry registry) {
        this.threads = threads;
        view = node.view();
        TimeSource time = node.env().time();
        Bucket bucket = new Bucket(place, () -> view.image().cluster(), time, new TierMetrics(registry));
        CorruptObjects corrupt = new CorruptObjects(bucket, time);
        TierLog log = new TierLog(time);
        verifier = new ObjectVerifier(view, bucket, node.verify()::apply);
        parts = new TierTask.Parts(
                bucket,
                corrupt,
                log,
                new Uploader(view, node.keys(), bucket, verifier, log),
                new Evictions(bucket, corrupt, log, time),
                new Deletions(view, bucket, log),
                new ObjectPatrol(bucket, corrupt, time),
                new StreamLabels(bucket),
                new CatalogJobs(view, bucket),
                jobs.pool(JobKind.TIER, threads.jobs()));
        downloads = new ObjectDownloads(
                bucket,
                corrupt,
                () -> place.settings().get().memoryBytes(),
                node.env(),
                threads.downloads(),
                node.pressures());
        blocks = new TieredBlocks(view, downloads, node.others());
        task = new TierTask(view, time, place.settings(), node.watermarks(), parts);
        erasure = new TierErasure(view, parts, time);
        unusedObjects = new UnusedObjects(view, parts, erasure, node.env().random("tier-revisions"));
        lost = new LostObjects(new StreamCatalog(view), corrupt, log);

        registry.register(new TierGauges(bucket, corrupt, blocks, task::summary));
    }

    /** Looks for objects to upload, evict and delete. One thread at a time; waits for neither the store nor the log. */
    public void run() {
        downloads.expire();
        task.run();
    }

    public RemoteBlocks blocks() {
        return blocks;
    }

    public TierErasure erasure() {
        return erasure;
    }

    public UnusedObjects unusedObjects() {
        return unusedObjects;
    }

    /**
     * Returns TierService.
     *
     * @param disk reads rows; may throw OVERLOADED
     */
    public TierServiceGrpc.TierServiceImplBase service(Executor disk) {
        return new TierApi(view, verifier, threads.checks(), disk);
    }

    /** Says how much of each shard of a replica is in the bucket. Reads from disk. */
    public static DescribeTierResponse describe(GroupReplica replica) {
        return TierApi.describe(replica);
    }

    /** Lists the tiered records of a stream that are lost and, unless it is a dry run, skips them. Call it on the leader. */
    public CompletableFuture<List<LostRange>> skipLost(GroupReplica replica, SkipLostRecordsRequest request) {
        return parts.corrupt().all().isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : CompletableFuture.supplyAsync(() -> lost.skip(replica, request), threads.checks());
    }

    /** Returns a few sentences about what does not work, or none. Reads nothing. */
    public List<String> problems() {
        List<String> problems = new ArrayList<>(parts.bucket().problems());
        if (problems.isEmpty()) {
            addSome(problems, parts.jobs().problems(), "tasks of tiered storage fail too");
        }
        int unreachable = task.summary().unreachableShards();
        if (unreachable > 0) {
            problems.add("This server leads " + unreachable
                    + " shards with tiered records, but has no tier.place. Give it the"
                    + " setting of the other servers.");
        }
        addSome(
                problems,
                parts.corrupt().all().stream().map(this::describe).sorted().toList(),
                "objects are missing or corrupt too");
        return problems;
    }

    private String describe(CorruptObjects.Finding finding) {
        String stream = view.image().stream(finding.object().getStreamUid())
                .map(StreamInfo::name)
                .orElse("(deleted)");
        return finding.message() + " Readers of stream " + stream
                + " stop there. Put the object back to keep its records. To give them up for good, run"
                + " `millrace cluster skip-lost-records " + stream + "`.";
    }

    private static void addSome(List<String> problems, List<String> all, String predicate) {
        problems.addAll(all.subList(0, Math.min(all.size(), MAX_LISTED_PROBLEMS)));
        if (all.size() > MAX_LISTED_PROBLEMS) {
            problems.add("Another " + (all.size() - MAX_LISTED_PROBLEMS) + " " + predicate + ".");
        }
    }

    @Override
    public void close() {
        threads.close();
    }
}
