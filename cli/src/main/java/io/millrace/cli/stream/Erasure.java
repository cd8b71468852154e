package io.millrace.cli.stream;

import io.millrace.cli.backup.ErasurePlaces;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.record.StreamScan;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.client.ErasureClient;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.formats.key.KeyCensus;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/** The steps of one erasure that call the cluster. Not thread-safe. */
final class Erasure {

    /** The limits of one call. */
    private static final int MAX_KEYS = 10_000;

    private static final int MAX_BYTES = 1 << 20;

    /** Like the servers, a search waits for as long as it takes. */
    private static final Duration TIMEOUT = ChronoUnit.FOREVER.getDuration();

    private final ConnectionOptions connection;
    private final Cluster cluster;
    private final String stream;
    private final Set<String> remains = new LinkedHashSet<>();

    Erasure(ConnectionOptions connection, Cluster cluster, String stream) {
        this.connection = connection;
        this.cluster = cluster;
        this.stream = stream;
    }

    /** Gives all records to a census. Returns false if the caller may only erase, or if the stream is deleted. */
    boolean search(KeyCensus census) {
        try {
            StreamScan.run(connection, cluster, stream, TIMEOUT, census::add);
            return true;
        } catch (MillraceException e) {
            boolean isDenied = e.code() == ErrorCode.ACCESS_DENIED;
            if (!isDenied && e.code() != ErrorCode.RESOURCE_NOT_FOUND) {
                throw e;
            }
            if (census.needsReading()) {
                throw CommandFailure.refused(
                        "Keys with a schema are found by reading the stream, which failed: " + e.getMessage()
                                + " To erase without reading, give the keys' bytes with --key-format hex or text.");
            }
            return false;
        }
    }

    /** Asks the servers whether the stream has records of some keys. */
    boolean finds(Collection<ByteBuffer> keys) {
        ErasureClient.Progress count = erase(keys, Set.of(ErasureClient.Option.DRY_RUN));
        return count.erasedRecords() + count.keptAggregates() > 0;
    }

    /** One key may have several forms, so this may take several calls. */
    ErasureClient.Progress erase(Collection<ByteBuffer> keys, Set<ErasureClient.Option> options) {
        List<List<byte[]>> calls = new ArrayList<>();
        List<byte[]> last = new ArrayList<>();
        long bytes = 0;
        for (ByteBuffer key : keys) {
            bytes += key.remaining();
            if (calls.isEmpty() || bytes > MAX_BYTES || last.size() == MAX_KEYS) {
                last = new ArrayList<>();
                calls.add(last);
                bytes = key.remaining();
            }
            last.add(key.array());
        }
        ErasureClient.Progress total = new ErasureClient.Progress(0, 0, 0, "");
        try (ProgressDisplay display = connection.progress("erasing", ProgressDisplay.Unit.BYTES)) {
            for (List<byte[]> some : calls) {
                total = sum(total, call(some, options, display));
            }
        }
        return total;
    }

    /** Returns the servers' messages about places in which the keys may remain. */
    Set<String> remains() {
        return remains;
    }

    /** What remains of some keys must not keep the others from being erased. */
    private ErasureClient.Progress call(List<byte[]> keys, Set<ErasureClient.Option> options, ProgressDisplay display) {
        AtomicReference<ErasureClient.Progress> last = new AtomicReference<>(new ErasureClient.Progress(0, 0, 0, ""));
        try {
            return cluster.erasure().erase(stream, keys, options, progress -> {
                last.set(progress);
                progress.unsavedPlaces().forEach(this::save);
                display.update(progress.searchedBytes(), 0, progress.activity());
            });
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.RESOURCE_IN_USE || options.contains(ErasureClient.Option.DRY_RUN)) {
                throw e;
            }
            remains.add(String.valueOf(e.getMessage()));
            return Objects.requireNonNull(last.get());
        }
    }

    /** If this fails, so does the erasure, and the servers name the place. */
    private void save(String place) {
        try {
            ErasurePlaces.save(cluster, place);
        } catch (CommandFailure e) {
            connection.warn(String.valueOf(e.getMessage()));
        }
    }

    private static ErasureClient.Progress sum(ErasureClient.Progress first, ErasureClient.Progress second) {
        return new ErasureClient.Progress(
                first.erasedRecords() + second.erasedRecords(),
                first.keptAggregates() + second.keptAggregates(),
                0,
                "",
                first.erasedCopies() + second.erasedCopies(),
                Stream.concat(first.destinations().stream(), second.destinations().stream())
                        .distinct()
                        .toList(),
                List.of());
    }
}
