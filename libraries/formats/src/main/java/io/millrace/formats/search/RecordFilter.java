package io.millrace.formats.search;

import io.millrace.client.ReadRecord;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.formats.key.KeyMatcher;
import io.millrace.formats.registry.RegistryUnavailableException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** The conditions of a search, all of which a record must meet. An empty one matches every record. */
public final class RecordFilter {

    public static final RecordFilter ALL =
            new RecordFilter(Optional.empty(), "", List.of(), Optional.empty(), record -> Decoded.NONE);

    /**
     * The result for one record.
     *
     * @param problem why the record could not be checked; empty if it could
     */
    public record Verdict(boolean matches, String problem) {
        public static Verdict of(boolean matches) {
            return new Verdict(matches, "");
        }

        public static Verdict skipped(String problem) {
            return new Verdict(false, problem);
        }
    }

    private final Optional<KeyMatcher> keys;
    private final Optional<TextSearch> text;
    private final List<String> headers;
    private final Optional<JsonFilter> json;
    private final Function<ReadRecord, Decoded> decoder;

    /**
     * @param keys one of which the record has
     * @param text what the decompressed data contains, in any letter case
     * @param headers each the name of a header, or NAME=VALUE
     * @param decoder gives the JSON that is searched in place of data with a schema
     */
    public RecordFilter(
            Optional<KeyMatcher> keys,
            String text,
            List<String> headers,
            Optional<JsonFilter> json,
            Function<ReadRecord, Decoded> decoder) {
        this.keys = keys;
        this.text = text.isEmpty() ? Optional.empty() : Optional.of(new TextSearch(text));
        this.headers = headers;
        this.json = json;
        this.decoder = decoder;
    }

    public boolean isEmpty() {
        return keys.isEmpty() && text.isEmpty() && headers.isEmpty() && json.isEmpty();
    }

    public Verdict test(ReadRecord record) {
        try {
            if (!hasHeaders(record) || (keys.isPresent() && !keys.get().matches(record))) {
                return Verdict.of(false);
            }
        } catch (RegistryUnavailableException e) {
            return Verdict.skipped("its key cannot be decoded: " + e.getMessage());
        }
        if (text.isEmpty() && json.isEmpty()) {
            return Verdict.of(true);
        }
        Decoded decoded = decoder.apply(record);
        if (json.isPresent() && !decoded.problem().isEmpty()) {
            return Verdict.skipped(decoded.problem());
        }
        Payload payload = Payload.of(decoded.json().orElse(record.data()), Payload.MAX_BYTES);
        boolean hasText = text.isEmpty() || text.get().isIn(payload.bytes());
        if (!hasText && !decoded.problem().isEmpty()) {
            return Verdict.skipped(decoded.problem());
        }
        if (payload.state() == Payload.State.TRUNCATED && (!hasText || json.isPresent())) {
            return Verdict.skipped("the decompressed data is larger than " + (Payload.MAX_BYTES >> 20) + " MiB");
        }
        if (!hasText || json.isEmpty()) {
            return Verdict.of(hasText);
        }
        return json.get().test(record.value() == null ? "null" : new String(payload.bytes(), StandardCharsets.UTF_8));
    }

    private boolean hasHeaders(ReadRecord record) {
        return headers.isEmpty() || headers.stream().allMatch(header -> hasHeader(record, header));
    }

    private static boolean hasHeader(ReadRecord record, String header) {
        return record.headers().stream()
                .anyMatch(it ->
                        header.equals(it.name()) || (it.value() != null && header.equals(it.name() + "=" + it.text())));
    }

    /** Whether the shard can have records of the keys. Those with an explicit hash key may be elsewhere. */
    public boolean mayBeIn(HashKeyRange shard) {
        return keys.isEmpty() || keys.get().mayBeIn(shard);
    }
}
