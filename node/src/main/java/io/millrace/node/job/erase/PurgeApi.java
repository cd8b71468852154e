package io.millrace.node.job.erase;

import io.grpc.stub.StreamObserver;
import io.millrace.common.env.TimeSource;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.erasure.ErasureBounds;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.LogStatus;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.peer.Replies;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.store.reclaim.PurgedStore;
import io.millrace.proto.internal.v1.ListStoresRequest;
import io.millrace.proto.internal.v1.ListStoresResponse;
import io.millrace.proto.internal.v1.PurgeReplicaRequest;
import io.millrace.proto.internal.v1.PurgeReplicaResponse;
import io.millrace.proto.internal.v1.PurgeServiceGrpc;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * PurgeService: cuts this node's log, and then rewrites its store. The progress is kept in memory only, so a purge begins again
 * after a restart. Thread-safe; handlers do not block.
 */
public final class PurgeApi extends PurgeServiceGrpc.PurgeServiceImplBase {

    private static final Logger LOG = LoggerFactory.getLogger(PurgeApi.class);

    /** Limits the purges that run, and those that are remembered. */
    private static final int MAX_PURGES = 16;

    /** The shortest time between two attempts, because each reads the whole replica. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

    private final ClusterView view;
    private final DataKeys dataKeys;
    private final Envelopes envelopes;
    private final TimeSource time;

    /** Guarded by this; the least recently used comes first. */
    private final Map<Key, Purge> purges = new LinkedHashMap<>(MAX_PURGES, 0.75f, true);

    private record Key(GroupId group, long throughIndex) {}

    private record Purge(CompletableFuture<PurgedStore> result, AtomicReference<String> activity, long startedNanos) {}

    public PurgeApi(ClusterView view, DataKeys dataKeys, Envelopes envelopes, TimeSource time) {
        this.envelopes = envelopes;
        this.view = view;
        this.dataKeys = dataKeys;
        this.time = time;
    }

    @Override
    public void purgeReplica(PurgeReplicaRequest request, StreamObserver<PurgeReplicaResponse> observer) {
        Replies.send(observer, () -> CompletableFuture.completedFuture(purge(request)));
    }

    @Override
    public void listStores(ListStoresRequest request, StreamObserver<ListStoresResponse> observer) {
        Replies.send(observer, () -> CompletableFuture.completedFuture(stores()));
    }

    ListStoresResponse stores() {
        return ListStoresResponse.newBuilder()
                .addAllGroups(view.stores().stream().map(GroupId::value).toList())
                .build();
    }

    PurgeReplicaResponse purge(PurgeReplicaRequest request) {
        GroupReplica replica = view.replica(new GroupId(request.getGroup()))
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "Node " + view.self() + " has no replica of group " + request.getGroup() + " yet."));
        LogStatus log = replica.log().status();
        return PurgeReplicaResponse.newBuilder()
                .setAppliedIndex(log.appliedIndex())
                .setActivity(
                        request.getStart()
                                        && log.appliedIndex() > request.getThroughIndex()
                                        && view.image().version() >= request.getMetadataVersion()
                                ? advance(replica, log, request)
                                : "is catching up")
                .build();
    }

    private synchronized String advance(GroupReplica replica, LogStatus log, PurgeReplicaRequest request) {
        if (log.firstLogIndex() >= 0 && log.firstLogIndex() <= request.getThroughIndex()) {
            replica.log().discardThrough(request.getThroughIndex());
            return "is cutting its log";
        }
        Key key = new Key(replica.group(), request.getThroughIndex());
        Purge purge = purges.get(key);
        if (purge == null) {
            return start(key, replica, request);
        }
        if (!purge.result().isDone()) {
            return String.valueOf(purge.activity().get());
        }
        try {
            PurgedStore store = purge.result().join();
            return store.isCurrent()
                    ? store.remaining()
                            .map(path -> "is waiting for " + path + " to be deleted")
                            .orElse("")
                    : start(key, replica, request);
        } catch (CompletionException e) {
            String reason = String.valueOf(GrpcErrors.unwrap(e).getMessage());
            if (time.monotonicNanos() - purge.startedNanos() >= RETRY_DELAY.toNanos()) {
                LOG.warn(
                        "{}: rewriting the files for an erasure has failed and is retried: {}",
                        replica.group(),
                        reason);
                var unused = start(key, replica, request);
            }
            return "could not rewrite its files (" + reason + "), and will try again";
        }
    }

    private ErasedRecords records(PurgeReplicaRequest request) {
        return request.getKeysCount() > 0
                ? ErasedRecords.of(List.of(ErasureBounds.ALL), request.getKeysList(), envelopes)
                : ErasedRecords.of(
                        view.image().erasures().from(request.getStreamUid(), request.getFromNumber()), envelopes);
    }

    private String start(Key key, GroupReplica replica, PurgeReplicaRequest request) {
        purges.remove(key);
        if (purges.size() == MAX_PURGES) {
            Optional<Key> oldest = purges.entrySet().stream()
                    .filter(it -> it.getValue().result().isDone())
                    .map(Map.Entry::getKey)
                    .findFirst();
            if (oldest.isEmpty()) {
                return "is busy with other erasures";
            }
            purges.remove(oldest.get());
        }
        UnwantedEntries unwanted = new UnwantedEntries(replica, request.getStreamUid(), records(request), dataKeys);
        AtomicReference<String> activity = new AtomicReference<>("is rewriting its files");
        purges.put(
                key,
                new Purge(
                        replica.maintenance().space().purge(request.getStreamUid(), unwanted, activity::set),
                        activity,
                        time.monotonicNanos()));
        return String.valueOf(activity.get());
    }
}
