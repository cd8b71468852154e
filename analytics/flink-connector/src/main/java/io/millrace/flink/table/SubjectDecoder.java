package io.millrace.flink.table;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.Header;
import io.millrace.client.MillraceClient;
import io.millrace.flink.MillraceOptions;
import io.millrace.flink.source.RecordDecoder;
import io.millrace.flink.source.StreamRecord;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.PlainJson;
import io.millrace.formats.registry.Registry;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.table.data.RowData;
import org.jspecify.annotations.Nullable;

/** Decodes the records of a table with a subject, and passes them to the decoder of the table's format. */
final class SubjectDecoder implements RecordDecoder<RowData> {

    private static final long serialVersionUID = 1L;

    private final Subject subject;
    private final RecordDecoder<RowData> format;
    private final boolean decodesKeys;

    private transient @Nullable Opened opened;

    private record Opened(
            MillraceClient client,
            io.millrace.formats.record.RecordDecoder values,
            io.millrace.formats.record.RecordDecoder keys) {}

    SubjectDecoder(Subject subject, RecordDecoder<RowData> format, boolean decodesKeys) {
        this.subject = subject;
        this.format = format;
        this.decodesKeys = decodesKeys;
    }

    @Override
    public void open(DeserializationSchema.InitializationContext context) throws Exception {
        format.open(context);
        MillraceClient client = subject.connect();
        try {
            Registry registry = Subject.registry(subject.options(), () -> client);
            var time = client.environment().time();
            opened = new Opened(
                    client,
                    new io.millrace.formats.record.RecordDecoder(
                            registry,
                            time,
                            subject.load(registry).schema(),
                            subject.options()
                                    .getOptional(MillraceOptions.MESSAGE)
                                    .orElse(""),
                            writer -> {}),
                    new io.millrace.formats.record.RecordDecoder(registry, time));
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
    }

    @Override
    public void decode(StreamRecord record, List<RowData> rows) throws IOException {
        Opened decoders = Objects.requireNonNull(opened);
        List<Header> headers = record.headers().entrySet().stream()
                .map(header -> new Header(header.getKey(), header.getValue()))
                .toList();
        try {
            boolean needsJson = format instanceof RowDecoder decoder && decoder.needsJson();
            JsonNode value = record.isTombstone() || needsJson
                    ? null
                    : decoders.values().value(record.data(), headers).orElse(null);
            byte[] data = record.isTombstone() || value != null
                    ? record.data()
                    : decoders.values().json(record.data(), headers);
            byte[] key = decodesKeys ? record.key() : null;
            Optional<JsonNode> decodedKey =
                    key == null ? Optional.empty() : decoders.keys().key(key, headers);
            format.decode(
                    new DecodedRecord(
                            record, data, value, decodedKey.isPresent() ? PlainJson.bytes(decodedKey.get()) : null),
                    rows);
        } catch (BadRecordException e) {
            throw new IOException(e.getMessage());
        }
    }

    @Override
    public void close() {
        if (opened != null) {
            opened.client().close();
        }
    }

    @Override
    public TypeInformation<RowData> getProducedType() {
        return format.getProducedType();
    }
}
