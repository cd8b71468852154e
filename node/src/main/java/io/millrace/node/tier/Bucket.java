package io.millrace.node.tier;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.storage.v1.ObjectRow;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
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

    public Bucket(Optional<ObjectStore> store, TimeSource time, TierMetrics metrics) {
        this.store = store;
        this.time = time;
        this.metrics = metrics;
    }

    public boolean isConfigured() {
        return store.isPresent();
    }

    /** See {@link ObjectReader#index}. */
    public List<Chunk> index(ObjectRow object) {
        return call(Operation.READ, it -> ObjectReader.index(it, object));
    }

    /** See {@link ObjectReader#read}. */
    public void read(ObjectRow object, List<Chunk> chunks, ObjectReader.Receiver receiver) {
        run(Operation.READ, it -> ObjectReader.read(it, object, chunks, receiver));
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

    public void delete(ObjectRow object) {
        run(Operation.DELETE, it -> {
            it.delete(ObjectNames.key(object));
            if (object.getAbandoned()) {
                it.discardInterrupted(ObjectNames.key(object));
            }
        });
    }

    /** Finds out whether the store responds, when nothing else would. */
    public void probe(String clusterId) {
        run(Operation.READ, it -> it.exists(clusterId + "/probe"));
    }

    /** Notes a failure, and returns the exception for the caller. */
    MillraceException failed(Operation operation, ObjectStoreException cause) {
        String message = String.valueOf(cause.getMessage());
        if (!isFailing(operation)) {
            LOG.warn("Cannot {} objects in tier.place: {}", operation.label(), message);
        }
        failures.put(operation, new Failure(message, time.monotonicNanos()));
        return new MillraceException(ErrorCode.UNAVAILABLE, sentence(operation, message), cause);
    }

    public boolean isFailing(Operation operation) {
        return problem(operation).isPresent();
    }

    /** Returns a sentence for each kind of request whose last one failed. */
    public List<String> problems() {
        return Arrays.stream(Operation.values())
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

    private void run(Operation operation, Consumer<ObjectStore> request) {
        var unused = call(operation, it -> {
            request.accept(it);
            return true;
        });
    }

    private <T> T call(Operation operation, Function<ObjectStore, T> request) {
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
