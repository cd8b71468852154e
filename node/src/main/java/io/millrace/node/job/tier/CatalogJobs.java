package io.millrace.node.job.tier;

import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.job.JobPool;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.tier.Bucket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Lists the work that keeps the {@link Catalog} up to date on this node. One thread at a time; waits for nothing. */
final class CatalogJobs {
    private final ClusterView view;
    private final Bucket bucket;
    private final Map<Tenure, Writers> writers = new HashMap<>();

    /** What a writer remembers of the catalog holds only while these stay the same. */
    private record Tenure(String clusterId, GroupId group, long term, boolean prune) {}

    private record Writers(StreamDocuments streams, ShardDocuments shards) {}

    CatalogJobs(ClusterView view, Bucket bucket) {
        this.view = view;
        this.bucket = bucket;
    }

    List<JobPool.Work> due(MetadataImage image, List<GroupReplica> led) {
        if (!image.cluster().tier().exists() || !bucket.standing().mayEvict()) {
            return List.of();
        }
        List<JobPool.Work> jobs = new ArrayList<>();
        Set<Tenure> current = new HashSet<>();
        for (GroupReplica replica : led) {
            Tenure tenure = new Tenure(
                    image.cluster().clusterId(),
                    replica.group(),
                    replica.log().leadership().term(),
                    bucket.standing().mayDelete());
            current.add(tenure);
            Writers own = writers.computeIfAbsent(
                    tenure,
                    it -> new Writers(
                            new StreamDocuments(bucket, it.prune()), new ShardDocuments(bucket, replica, it.prune())));
            if (replica.group().equals(image.groups().firstKey())
                    && own.streams().isDue(image)) {
                jobs.add(new JobPool.Work(
                        "Writing the streams to the tier's catalog",
                        () -> own.streams().step(view.image())));
            }
            if (own.shards().isDue(image)) {
                jobs.add(new JobPool.Work(
                        "Writing the shards of " + replica.group() + " to the tier's catalog",
                        () -> own.shards().step(view.image())));
            }
        }
        writers.keySet().retainAll(current);
        return jobs;
    }
}
