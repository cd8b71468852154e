package io.millrace.flink.table;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.Header;
import io.millrace.client.MillraceClient;
import io.millrace.flink.MillraceOptions;
import io.millrace.flink.source.RecordDecoder;
import io.millrace.flink.source.StreamRecord;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.KeyDecoder;
import io.millrace.formats.record.PlainJson;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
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
    private final Payload payload;

    private transient @Nullable Opened opened;

    private record Opened(
            MillraceClient client,
            io.millrace.formats.record.RecordDecoder values,
            KeyDecoder keys,
            List<String> replaced) {}

    SubjectDecoder(Subject subject, RecordDecoder<RowData> format, Payload payload) {
        this.subject = subject;
        this.format = format;
        this.payload = payload;
    }

    @Override
    public void open(DeserializationSchema.InitializationContext context) throws Exception {
        format.open(context);
        MillraceClient client = subject.connect();
        try {
            Registry registry = Subject.registry(subject.options(), () -> client);
            var time = client.environment().time();
            ParsedSchema schema = subject.load(registry).schema();
            opened = new Opened(
                    client,
                    new io.millrace.formats.record.RecordDecoder(
                            registry,
                            time,
                            schema,
                            subject.options()
                                    .getOptional(MillraceOptions.MESSAGE)
                                    .orElse(""),
                            writer -> {}),
                    new KeyDecoder(
                            registry,
                            time,
                            payload.format().isKeyed()
                                    ? new KeyDecoder.Settings(
                                            payload.keyFormat(),
                                            subject.options().get(MillraceOptions.STREAM),
                                            payload.hasIntegerKey())
                                    : KeyDecoder.Settings.NONE),
                    replacedFields(schema));
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
    }

    /** A table that names no Protobuf message reads them all. Returns the fields that another message must not erase from a row. */
    private List<String> replacedFields(ParsedSchema schema) {
        if (payload.format() != Format.UPSERT
                || subject.options().contains(MillraceOptions.MESSAGE)
                || !(schema instanceof ProtobufSchema protobuf)) {
            return List.of();
        }
        return protobuf.mainMessage().stream()
                .flatMap(message -> message.getFields().stream())
                .map(field -> field.getName())
                .filter(payload.columns().getFieldNames()::contains)
                .toList();
    }

    private static void requireFields(JsonNode value, List<String> fields) throws IOException {
        for (String field : fields) {
            if (!value.has(field)) {
                throw new IOException("it is a message without the field '" + field
                        + "', so it cannot replace a row; choose the message with 'subject.message'");
            }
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
            if (value != null) {
                requireFields(value, decoders.replaced());
            }
            Optional<JsonNode> decodedKey = payload.format().isKeyed()
                    ? decoders.keys().decode(record.key(), headers, record.isTombstone())
                    : Optional.empty();
            format.decode(
                    new DecodedRecord(
                            record,
                            data,
                            value,
                            decodedKey.isPresent()
                                    ? decoders.keys()
                                            .unambiguous(PlainJson.bytes(decodedKey.get()), record.isTombstone())
                                    : null),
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
