package io.millrace.cli.stream;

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
import java.util.List;
import java.util.Set;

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
        long erased = 0;
        long kept = 0;
        try (ProgressDisplay display = connection.progress("erasing", ProgressDisplay.Unit.BYTES)) {
            for (List<byte[]> some : calls) {
                ErasureClient.Progress result = cluster.erasure()
                        .erase(
                                stream,
                                some,
                                options,
                                progress -> display.update(progress.searchedBytes(), 0, progress.activity()));
                erased += result.erasedRecords();
                kept += result.keptAggregates();
            }
        }
        return new ErasureClient.Progress(erased, kept, 0, "");
    }
}
