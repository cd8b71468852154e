package io.millrace.node.tier;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ObjectState;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store of this node, with a count of its requests and the knowledge of which kinds are failing. Thread-safe; calls
 * block, and throw UNAVAILABLE if the store does not respond.
 */
public final class Bucket {
    private static final Logger LOG = LoggerFactory.getLogger(Bucket.class);
    /** Work that still fails is retried sooner than this. */
    private static final Duration FAILURE_LIFETIME = Duration.ofMinutes(2);

    private final Optional<ObjectStore> store;
    private final Supplier<TierStanding> standing;
    private final Supplier<ClusterInfo> cluster;
    private final TimeSource time;
    private final TierMetrics metrics;
    private final Map<Operation, Failure> failures = new ConcurrentHashMap<>();

    /** Each kind can fail alone, for example because of a permission. */
    public enum Operation {
        READ,
        WRITE,
        DELETE;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private record Failure(String message, long nanos) {}

    public Bucket(TierPlace place, Supplier<ClusterInfo> cluster, TimeSource time, TierMetrics metrics) {
        store = place.store();
        standing = place.standing();
        this.cluster = cluster;
        this.time = time;
        this.metrics = metrics;
    }

    public boolean isConfigured() {
        return store.isPresent();
    }

    public TierStanding standing() {
        return standing.get();
    }

    /** Returns the chunks of a stored object or, if another cluster has replaced it, those of its substitute. */
    public List<Chunk> index(ObjectRow object) {
        return call(Operation.READ, it -> {
            try {
                return ObjectReader.index(it, object);
            } catch (MillraceException missing) {
                return ObjectReader.index(it, substitute(it, object).orElseThrow(() -> missing));
            }
        });
    }

    private Optional<ObjectRow> substitute(ObjectStore target, ObjectRow object) {
        ClusterInfo info = cluster.get();
        if (object.getState() != ObjectState.OBJECT_STATE_STORED) {
            return Optional.empty();
        }
        TierOwners owners = TierOwners.read(target, info.tier().marker());
        return owners.acceptsSubstitute(info.clusterId(), object)
                ? new Substitutes(target, owners).of(object)
                : Optional.empty();
    }

    /** See {@link ObjectReader#read}. */
    public void read(ObjectRow object, List<Chunk> chunks, ObjectReader.Receiver receiver) {
        run(Operation.READ, it -> {
            try {
                ObjectReader.read(it, object, chunks, receiver);
            } catch (MillraceException e) {
                if (e.code() == ErrorCode.CORRUPT
                        && !it.exists(chunks.get(0).key())
                        && substitute(it, object).isPresent()) {
                    throw new MillraceException(
                            ErrorCode.UNAVAILABLE, "Another cluster has just replaced the object. Retry the read.", e);
                }
                throw e;
            }
        });
        metrics.downloaded(chunks.stream().mapToLong(Chunk::bytes).sum());
    }

    /** Throws RESOURCE_IN_USE if the draft turns out to be outdated. */
    public void write(ObjectRow object, ObjectDraft draft) {
        run(Operation.WRITE, it -> {
            try {
                it.write(ObjectNames.key(object), draft, ObjectStore.Traits.NONE);
            } catch (RuntimeException e) {
                throw draft.isOutdated()
                        ? new MillraceException(ErrorCode.RESOURCE_IN_USE, "The blocks changed during the upload.", e)
                        : e;
            }
        });
        metrics.uploaded(object.getBytes());
    }

    /** Deletes an object, or the revisions that erasures have left in its place. */
    public void delete(ObjectRow object) {
        run(Operation.DELETE, it -> {
            Stream.of(cluster.get().clusterId(), object.getClusterId())
                    .distinct()
                    .forEach(id -> new Catalog(it, id).remove(object));
            if (!it.exists(ObjectNames.key(object))) {
                it.list(ObjectNames.key(object) + ".", "", ObjectStore.UNLIMITED)
                        .forEach(it::delete);
            }
            it.delete(ObjectNames.key(object));
            if (object.getAbandoned()) {
                it.discardInterrupted(ObjectNames.key(object));
            }
        });
    }

    /** Changes this cluster's catalog. */
    public void inCatalog(Consumer<Catalog> change) {
        run(Operation.WRITE, it -> change.accept(new Catalog(it, cluster.get().clusterId())));
    }

    /** Finds out whether the store responds, when nothing else would. */
    public void probe(String clusterId) {
        run(Operation.READ, it -> it.exists(clusterId + "/probe"));
    }

    /** Notes a failure, and returns the exception for the caller. */
    MillraceException failed(Operation operation, ObjectStoreException cause) {
        String message = String.valueOf(cause.getMessage());
        if (!isFailing(operation)) {
            LOG.warn("Cannot {} objects in tier.place: {}", SafeText.of(operation.label()), SafeText.of(message));
        }
        failures.put(operation, new Failure(message, time.monotonicNanos()));
        return new MillraceException(ErrorCode.UNAVAILABLE, sentence(operation, message), cause);
    }

    public boolean isFailing(Operation operation) {
        return problem(operation).isPresent();
    }

    /** Returns a sentence for each kind of request whose last one failed, or why the tier's owner is in doubt. */
    public List<String> problems() {
        Optional<String> doubt = standing().problem();
        return doubt.isPresent()
                ? List.of(doubt.get())
                : Arrays.stream(Operation.values())
                        .flatMap(operation -> problem(operation).stream())
                        .toList();
    }

    private Optional<String> problem(Operation operation) {
        return Optional.ofNullable(failures.get(operation))
                .filter(failure -> time.monotonicNanos() - failure.nanos() < FAILURE_LIFETIME.toNanos())
                .map(failure -> sentence(operation, failure.message()));
    }

    private static String sentence(Operation operation, String message) {
        return "Cannot " + operation.label() + " objects in tier.place: " + message
                + (message.endsWith(".") ? "" : ".");
    }

    /** Makes any other request. */
    public void run(Operation operation, Consumer<ObjectStore> request) {
        var unused = call(operation, it -> {
            request.accept(it);
            return true;
        });
    }

    /** Makes any other request, and returns its result. */
    public <T> T call(Operation operation, Function<ObjectStore, T> request) {
        ObjectStore target = store.orElseThrow(() -> new MillraceException(
                ErrorCode.UNAVAILABLE, "This server cannot reach tiered records, because it has no tier.place."));
        try {
            T result = request.apply(target);
            metrics.requested(operation, "ok");
            if (failures.remove(operation) != null) {
                LOG.info("Requests to {} objects in tier.place succeed again", operation.label());
            }
            return result;
        } catch (ObjectStoreException e) {
            metrics.requested(operation, "failed");
            throw failed(operation, e);
        } catch (MillraceException e) {
            metrics.requested(operation, "failed");
            throw e;
        }
    }
}
