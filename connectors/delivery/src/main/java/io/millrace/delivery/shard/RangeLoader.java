package io.millrace.delivery.shard;

import io.millrace.common.env.RandomSource;
import io.millrace.common.error.SafeText;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.RequestWriter.TryAgainException;
import io.millrace.objectstore.ObjectStore;
import io.millrace.workers.http.EndpointException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has a warehouse load the objects of ranges. A manifest is written after all objects of its range, and from then on they may have been
 * loaded. They are therefore not made again, because a function could put other records into them. One thread at a time; calls block.
 */
final class RangeLoader {
    private static final Logger LOG = LoggerFactory.getLogger(RangeLoader.class);

    private final DeliveryParts parts;
    private final Output.Staged output;
    private final RandomSource random;

    private RangeLoader(DeliveryParts parts, Output.Staged output) {
        this.parts = parts;
        this.output = output;
        random = parts.environment().random("delivery-loads");
    }

    /** Returns empty if the delivery has no warehouse. */
    static Optional<RangeLoader> of(DeliveryParts parts) {
        return parts.target().output() instanceof Output.Staged staged
                ? Optional.of(new RangeLoader(parts, staged))
                : Optional.empty();
    }

    /** Gives a range that has ended its ID, unless it has one. */
    void identify(Range range) {
        if (range.plan().load() == null) {
            range.identified(LoadPlan.of(
                    range.plan().key() + "/" + range.last().sequenceNumber() + "/"
                            + range.last().subSequenceNumber(),
                    output));
        }
    }

    /** Gives records from the error output their ID, which differs if another attempt delivers other ones of them. */
    void identify(Range range, String origin) {
        range.identified(LoadPlan.of(origin + "/" + range.records().hash(), output));
    }

    /** Returns whether an earlier holder has written the range's manifest, so that only the load remains. */
    boolean resume(Range range) {
        range.awaitLoad(store(range).exists(plan(range).manifest()));
        return range.awaitsLoad();
    }

    /** Writes the manifest of a stored range, unless all its records were rejected or dropped. */
    void stage(Range range) {
        if (range.records().length() > 0
                || (range.plan().records() > 0 && store(range).exists(range.key()))) {
            store(range)
                    .write(
                            plan(range).manifest(),
                            ObjectBytes.of(
                                    output.warehouse().manifest(range.plan().bucket(), range.key())),
                            new ObjectStore.Traits(
                                    range.plan().bucketOwner(), range.plan().storageClass()));
            range.awaitLoad(true);
        }
    }

    /** @throws EndpointException if the range is not known to be loaded */
    private void load(Range range) {
        if (range.attempts().made() == 0) {
            loadTogether(range, parts.loads().companions(range));
        }
        if (range.awaitsLoad()) {
            output.warehouse()
                    .load(
                            parts.endpoints(),
                            plan(range).id(),
                            range.plan().bucket(),
                            plan(range).manifest(),
                            range.plan().compression());
            range.awaitLoad(false);
        }
    }

    /**
     * Loads a range with others, unless it is left to be loaded alone. The ledger has an ID for each range, so it does not matter with which
     * ones an earlier attempt has combined it.
     */
    private void loadTogether(Range range, List<Range> companions) {
        List<Range> others = companions;
        while (range.awaitsLoad() && !others.isEmpty()) {
            try {
                loadAll(Stream.concat(Stream.of(range), others.stream()).toList());
                others = others.stream().filter(Range::awaitsLoad).toList();
            } catch (EndpointException e) {
                if (e.kind().canChange()) {
                    throw e;
                } // One of the objects has a bad row, which must not take the others to the error output.
                others = others.subList(0, others.size() / 2);
            }
        }
    }

    /** Marks at least one of the ranges as loaded, or throws. */
    private void loadAll(List<Range> ranges) {
        RangePlan first = ranges.get(0).plan();
        List<UUID> ids = ranges.stream().map(range -> plan(range).id()).toList();
        String manifest = LoadPlan.of(ids.toString(), output).manifest();
        store(ranges.get(0))
                .write(
                        manifest,
                        ObjectBytes.of(output.warehouse()
                                .manifest(
                                        first.bucket(),
                                        ranges.stream().map(Range::key).toList())),
                        new ObjectStore.Traits(first.bucketOwner(), first.storageClass()));
        Set<UUID> loaded =
                output.warehouse().load(parts.endpoints(), ids, first.bucket(), manifest, first.compression());
        ranges.forEach(range -> range.awaitLoad(!loaded.contains(plan(range).id())));
    }

    /** @throws TryAgainException unless the range is now loaded, or among the failed loads */
    void loadOrGiveUp(Range range) {
        try {
            load(range);
        } catch (EndpointException e) {
            Optional<Duration> pause = range.attempts().failed(e, output.retryDuration(), random);
            if (pause.isPresent()) {
                throw new TryAgainException(e, pause.get());
            }
            String manifest = new FailedLoads(parts, output).add(range, plan(range), String.valueOf(e.getMessage()));
            LOG.warn(
                    "Delivery {} has left the manifest {} for `millrace delivery retry-errors`: {}",
                    SafeText.of(parts.target().name()),
                    manifest,
                    e.getMessage());
            range.loadFailed();
        }
    }

    private static LoadPlan plan(Range range) {
        return Objects.requireNonNull(range.plan().load());
    }

    private ObjectStore store(Range range) {
        return parts.sinks().apply(range.plan().bucket());
    }
}
