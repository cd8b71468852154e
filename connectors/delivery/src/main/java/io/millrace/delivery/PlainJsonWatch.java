package io.millrace.delivery;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.TimeSource;
import io.millrace.formats.value.JsonEncoding;
import java.io.IOException;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Decides when a record without a schema ID makes a worker ask for its subject's latest version. An answer covers every record that
 * arrived before the question. A later record needs a new one if it has a member that was not seen yet, or after a second. Thread-safe.
 */
final class PlainJsonWatch implements Consumer<ConsumerRecord> {
    private static final long MAX_AGE_MILLIS = 1000;
    private static final int MAX_PATHS = 10_000;
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    private final TimeSource time;
    private final Runnable check;
    /** The hashes of the members' paths. */
    private final Set<Long> seen = ConcurrentHashMap.newKeySet();

    private volatile long checkedMillis = Long.MIN_VALUE;

    /** @param check throws if the subject has changed */
    PlainJsonWatch(TimeSource time, Runnable check) {
        this.time = time;
        this.check = check;
    }

    @Override
    public void accept(ConsumerRecord record) {
        if (record.arrivalMillis() < checkedMillis) {
            return;
        }
        long now = time.wallMillis();
        Set<Long> unseen = unseenPaths(record.data());
        if (!unseen.isEmpty() || now >= checkedMillis + MAX_AGE_MILLIS) {
            check.run();
            checkedMillis = now;
            if (seen.size() > MAX_PATHS) {
                seen.clear();
            }
            seen.addAll(unseen);
        }
    }

    private Set<Long> unseenPaths(byte[] data) {
        Set<Long> unseen = new HashSet<>();
        try (JsonParser json = JSON.createParser(JsonEncoding.lenient(data))) {
            while (json.nextToken() != null && unseen.size() < MAX_PATHS) {
                if (json.currentToken() == JsonToken.FIELD_NAME) {
                    long path = hash(json.getParsingContext());
                    if (!seen.contains(path)) {
                        unseen.add(path);
                    }
                }
            }
            return unseen;
        } catch (IOException notJson) {
            return Set.of(); // The format reports it.
        }
    }

    private static long hash(JsonStreamContext member) {
        long hash = 0;
        for (JsonStreamContext level = member; level != null; level = level.getParent()) {
            hash = hash * Integer.MAX_VALUE + Objects.hashCode(level.getCurrentName());
        }
        return hash;
    }
}
