package io.millrace.node.partition;

import io.millrace.proto.api.v1.PartitionError;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The result of looking up one partition of a request: the partition, or the reason why it cannot be served. */
public final class Lookup {
    /** Replaces a result that needs confirmed metadata while no controller responds. */
    static final Lookup UNCONFIRMED =
            failed(PartitionException.retry("no controller confirms this node's metadata at the moment"));

    private final @Nullable LedPartition partition;
    private final @Nullable PartitionException failure;

    private Lookup(@Nullable LedPartition partition, @Nullable PartitionException failure) {
        this.partition = partition;
        this.failure = failure;
    }

    static Lookup of(Supplier<LedPartition> find) {
        try {
            return new Lookup(find.get(), null);
        } catch (RuntimeException e) {
            return failed(PartitionException.of(e));
        }
    }

    static Lookup failed(PartitionException failure) {
        return new Lookup(null, failure);
    }

    /** Returns the partition, or throws the failure. */
    public LedPartition get() {
        if (failure != null) {
            throw failure;
        }
        return Objects.requireNonNull(partition);
    }

    public Optional<LedPartition> found() {
        return Optional.ofNullable(partition);
    }

    boolean isMissing() {
        return failure != null && failure.error() == PartitionError.PARTITION_ERROR_UNKNOWN_TOPIC_OR_PARTITION;
    }

    public boolean dependsOnMetadata() {
        return failure != null && failure.dependsOnMetadata();
    }
}
