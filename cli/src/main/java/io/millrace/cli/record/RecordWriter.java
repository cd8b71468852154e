package io.millrace.cli.record;

import io.millrace.cli.input.BadRecordException;
import io.millrace.cli.record.InputRecord.Encoding;
import io.millrace.client.Header;
import io.millrace.client.NewRecord;
import io.millrace.client.Producer;
import io.millrace.client.PutResult;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.TextFile;
import io.millrace.common.hash.HashKey;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.record.RecordEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Encodes the keys and values of {@code put}, and hands each record to the producer for its partition. Not thread-safe. */
final class RecordWriter {

    private static final int MAX_PARTITION_KEY_LENGTH = 256;

    /**
     * How typed keys become bytes.
     *
     * @param notation the one that the user has chosen
     * @param version of the keys' subject
     */
    record KeySettings(TopicKeys keys, Optional<KeyNotation> notation, OptionalInt version) {}

    /** @param bytes of the key and the value */
    record Sent(int bytes, CompletableFuture<PutResult> result) {}

    private final Producer producer;
    private final String stream;
    private final TopicPlacer placer;
    private final KeySettings settings;
    private final Optional<RecordEncoder> encoder;
    private final RandomSource random;

    RecordWriter(
            Producer producer,
            String stream,
            TopicPlacer placer,
            KeySettings settings,
            Optional<RecordEncoder> encoder,
            RandomSource random) {
        this.producer = producer;
        this.stream = stream;
        this.placer = placer;
        this.settings = settings;
        this.encoder = encoder;
        this.random = random;
    }

    boolean encodesValues() {
        return encoder.isPresent();
    }

    /** @throws BadRecordException if the record cannot be encoded or placed */
    Sent write(InputRecord record) {
        List<Header> headers = new ArrayList<>(record.headers());
        byte[] value = value(record, headers);
        byte[] key = key(record.key(), value == null, headers);
        boolean isRandom = record.key() instanceof InputRecord.Random;
        if (key == null || key.length == 0) {
            if (placer.isTopic()) {
                return withoutKey(key, value, headers, record);
            }
            placer.remarkOnce("Records without a key get a random one, because '" + stream + "' is not a Kafka topic.");
            key = PartitionKeys.randomKey(random).getBytes(StandardCharsets.UTF_8);
            isRandom = true;
        }
        int bytes = key.length + (value == null ? 0 : value.length);
        String text = new String(key, StandardCharsets.UTF_8);
        // Only such a record can have an explicit hash key.
        boolean isPlain =
                value != null && headers.isEmpty() && TextFile.isUtf8(key) && text.length() <= MAX_PARTITION_KEY_LENGTH;
        Optional<HashKey> explicit = placer.explicitHashKey(record);
        if (explicit.isPresent() && isPlain && value != null) {
            return new Sent(bytes, producer.send(text, explicit.get(), value));
        }
        if (explicit.isPresent() && !placer.isTopic()) {
            throw new BadRecordException(
                    "has an explicit hash key, which a record with headers, a binary key or a null value cannot have",
                    "add --partitioner md5 to place it by its key");
        }
        Optional<HashKey> given = explicit.or(() -> placer.chosenPartition(record));
        TopicPlacer.Places places = given.isPresent()
                ? new TopicPlacer.Places(false, List.of(given.get()))
                : placer.place(key, value == null, isRandom);
        List<CompletableFuture<PutResult>> results = new ArrayList<>();
        if (places.isRouted()) {
            results.add(
                    isPlain && value != null
                            ? producer.send(text, value)
                            : producer.send(new NewRecord(key, value, headers)));
        }
        for (HashKey partition : places.chosen()) {
            results.add(producer.sendTo(partition, key, value, headers));
        }
        CompletableFuture<PutResult> all = results.getFirst();
        for (int i = 1; i < results.size(); i++) {
            all = all.thenCombine(results.get(i), (first, _) -> first);
        }
        return new Sent(bytes, all);
    }

    /** Records from one partition stay together, and so in order. */
    private Sent withoutKey(byte @Nullable [] key, byte @Nullable [] value, List<Header> headers, InputRecord record) {
        if (key == null && placer.isCompacted()) {
            throw new BadRecordException("has no key, which the compacted topic '" + stream + "' requires");
        }
        int sourcePartition = record.origin().partition();
        long number = key != null ? 0 : sourcePartition >= 0 ? sourcePartition : random.nextLong();
        return new Sent(
                value == null ? 0 : value.length,
                producer.sendTo(
                        placer.chosenPartition(record).orElseGet(() -> placer.placeWithoutKey(number)),
                        key,
                        value,
                        headers));
    }

    private byte @Nullable [] value(InputRecord record, List<Header> headers) {
        byte[] value = record.value();
        if (value != null && encoder.isEmpty() && record.encoding() == Encoding.REQUIRED) {
            throw new BadRecordException(
                    "was printed with --decode", "omit that option, or add --schema SUBJECT to encode it again");
        }
        if (value == null || encoder.isEmpty() || record.encoding() == Encoding.NONE) {
            return value;
        }
        // The new value begins with its schema's ID, which such a header would overrule.
        headers.removeIf(header -> header.name().equals(RecordDecoder.VALUE_HEADER));
        try {
            return encoder.get().encode(value);
        } catch (io.millrace.formats.record.BadRecordException e) {
            throw new BadRecordException("does not match the schema: " + e.getMessage());
        }
    }

    private byte @Nullable [] key(InputRecord.Key key, boolean isTombstone, List<Header> headers) {
        if (key instanceof InputRecord.Bytes exact) {
            return exact.bytes();
        }
        if (key instanceof InputRecord.Random made) {
            return made.text().getBytes(StandardCharsets.UTF_8);
        }
        InputRecord.Typed typed = (InputRecord.Typed) key;
        Optional<KeyNotation> notation = typed.notation().or(settings::notation);
        try {
            if (typed.notation().isEmpty()) {
                checkNotation(typed.text(), notation, isTombstone);
            }
            if (!notation.equals(Optional.of(KeyNotation.SCHEMA))) {
                return TopicKeys.bytes(typed.text(), notation.orElse(KeyNotation.TEXT));
            }
            headers.removeIf(header -> header.name().equals(RecordDecoder.KEY_HEADER));
            return settings.keys()
                    .encode(typed.text(), new TopicKeys.Version(settings.version(), typed.schemaId()), placer.sample());
        } catch (MillraceException e) {
            throw new BadRecordException(
                    "cannot be written",
                    String.valueOf(e.getMessage()).replaceFirst("^The", "the").replaceFirst("\\.$", ""));
        }
    }

    private void checkNotation(String key, Optional<KeyNotation> notation, boolean isTombstone) {
        Optional<String> advice = settings.keys()
                .doubt(key, notation, placer::sample)
                .map(doubt -> doubt.reason() + "; use --key-format "
                        + doubt.notation().label()
                        + (notation.isEmpty() ? ", or --key-format text if you mean text" : ""));
        if (advice.isPresent() && isTombstone) {
            throw new BadRecordException("is a tombstone that would delete nothing, because " + advice.get());
        }
        advice.ifPresent(text -> placer.warnOnce("The keys may be wrong, because " + text + "."));
    }
}
