package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RecordContents;
import io.millrace.delivery.format.RecordStep;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Applies a delivery's first steps and its format to records, within the limits of memory. Thread-safe. */
record RecordConverter(DeliveryParts parts, List<RecordStep> steps, PayloadFormat format) {

    RecordContents contents(ConsumerRecord record) {
        Supplier<RecordContents> apply = () -> RecordContents.of(
                record,
                steps,
                format,
                parts.target().deadLetters(),
                parts.target().decoder());
        int compressed = compressedBytes(record);
        return fitting(record, compressed > 0 ? parts.memory().decompressing(compressed, apply) : apply.get());
    }

    /** Returns what a record adds to a table. */
    List<TableSink.Entry> entries(ConsumerRecord record) {
        List<TableSink.Entry> entries = TableSink.Entry.of(record, contents(record));
        byte[] line = null;
        for (int i = 0; i < entries.size(); i++) {
            TableSink.Entry entry = entries.get(i);
            Optional<String> reason = entry.isRejected() ? Optional.empty() : format.lateRejection(entry.bytes());
            if (reason.isPresent()) {
                line = line != null
                        ? line
                        : RecordContents.deadLetter(record, parts.target().deadLetters(), reason.get())
                                .pieces()
                                .get(0);
                entries.set(i, entry.with(false, entry.bytes(), line));
            }
        }
        return entries;
    }

    private int compressedBytes(ConsumerRecord record) {
        if (RecordStep.decodes(steps)) {
            return parts.target().decoder().prepareCompressed(record, steps.get(0));
        }
        return steps.stream().anyMatch(step -> step.kind() == RecordStep.Kind.DECOMPRESS_GZIP)
                ? record.data().length
                : 0;
    }

    /** A record that needs most of the memory might never find room, so it goes to the error output unchanged. */
    private RecordContents fitting(ConsumerRecord record, RecordContents contents) {
        return contents.isDeadLetter() || contents.bytes() <= parts.memory().limit() / 2
                ? contents
                : RecordContents.deadLetter(
                        record,
                        parts.target().deadLetters(),
                        "the record grows to " + contents.bytes()
                                + " bytes, more than half of delivery.memory; raise that setting, or put less into one record");
    }
}
