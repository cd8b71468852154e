package io.millrace.cli.record;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.format.KeyFormatOptions;
import io.millrace.cli.format.ReadOptions;
import io.millrace.client.ReadRecord;
import io.millrace.common.env.TimeSource;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.Registry;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that {@code get} and {@code tail} share: which records they show, and how. */
final class ShowOptions {

    /** What the options make of the records of one stream. */
    record View(Search search, RecordPrinter printer, Function<ReadRecord, Optional<DeadLetterView>> unwrapper) {

        boolean matches(ReadRecord stored) {
            return search.matches(
                    unwrapper.apply(stored).map(DeadLetterView::record).orElse(stored));
        }

        void print(ReadRecord stored) {
            print(stored, unwrapper.apply(stored));
        }

        /** Does both, and unwraps the record only once. */
        boolean printIfMatching(ReadRecord stored, Runnable beforePrinting) {
            Optional<DeadLetterView> unwrapped = unwrapper.apply(stored);
            boolean matches =
                    search.matches(unwrapped.map(DeadLetterView::record).orElse(stored));
            if (matches) {
                beforePrinting.run();
                print(stored, unwrapped);
            }
            return matches;
        }

        private void print(ReadRecord stored, Optional<DeadLetterView> unwrapped) {
            printer.print(unwrapped.map(DeadLetterView::record).orElse(stored), unwrapped);
        }
    }

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "Output format: table, json (one object per line) or raw (the data of one record per "
                    + "line). The default is ${DEFAULT-VALUE}.")
    private RecordFormat format = RecordFormat.TABLE;

    @Option(
            names = "--unwrap",
            description = "Show and filter the original records in place of the dead letters that the Millrace SDK has "
                    + "parked. Other records are shown as they are.")
    private boolean unwrap;

    @Mixin
    private final FilterOptions filters = new FilterOptions();

    @Mixin
    private final KeyFormatOptions keyFormat = new KeyFormatOptions();

    @Mixin
    private final ReadOptions decoding = new ReadOptions();

    /** @param showsOffsets as for {@link RecordPrinter} */
    View open(
            ConnectionOptions connection,
            Cluster cluster,
            String stream,
            KafkaPositions positions,
            boolean showsOffsets)
            throws IOException {
        TimeSource time = connection.context().environment().time();
        Registry registry =
                decoding.registry(cluster::registry, connection.terminal().in());
        RecordDecoder decoder = new RecordDecoder(registry, time);
        TopicKeys keys = keyFormat.keys(stream, decoder, registry);
        Optional<KeyNotation> notation = keyFormat.notation();
        ShownData shown = new ShownData(
                decoding.decodes() ? Optional.of(decoder) : Optional.empty(), keys, notation, connection::remark);
        return new View(
                new Search(filters.filter(keys, notation, decoder, time.wallMillis())),
                new RecordPrinter(format, connection.terminal(), positions, showsOffsets, shown),
                record -> unwrap ? DeadLetterView.of(record) : Optional.empty());
    }
}
