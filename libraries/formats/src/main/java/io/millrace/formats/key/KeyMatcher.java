package io.millrace.formats.key;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.millrace.client.KeyPlacement;
import io.millrace.client.ReadRecord;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.formats.key.KeySubject.Encoding;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.RegistryUnavailableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the records of some keys, for searches and erasures alike. Keys with a schema are compared by their values. Not thread-safe. */
public final class KeyMatcher {

    private final boolean isGuess;
    private final KeySubject subject;
    private final RecordDecoder decoder;
    /** The typed keys by their bytes, and those that can be JSON by their values. */
    private final SetMultimap<ByteBuffer, String> plain = LinkedHashMultimap.create();

    private final Map<String, JsonNode> values = new LinkedHashMap<>();
    private final SetMultimap<JsonNode, String> byValue = LinkedHashMultimap.create();
    /** Most searches meet no key with a schema, and never need these. */
    private @Nullable ListMultimap<String, Encoding> encodings;

    private @Nullable RegistryUnavailableException failure;

    /** @param notation empty to accept a key in any notation in which a tool may have printed it */
    KeyMatcher(Collection<String> typed, Optional<KeyNotation> notation, KeySubject subject, RecordDecoder decoder) {
        this.subject = subject;
        this.decoder = decoder;
        isGuess = notation.isEmpty();
        for (String key : typed) {
            if (notation.isEmpty()) {
                KeyNotation.meanings(key, notation).forEach(bytes -> plain.put(ByteBuffer.wrap(bytes), key));
                TopicKeys.lenientJson(key).ifPresent(value -> values.put(key, value));
            } else if (notation.get() == KeyNotation.SCHEMA) {
                values.put(key, TopicKeys.json(key));
            } else {
                plain.put(ByteBuffer.wrap(TopicKeys.bytes(key, notation.get())), key);
            }
        }
        values.forEach((key, value) -> byValue.put(KeySubject.comparable(value), key));
    }

    /** @throws RegistryUnavailableException if the answer depends on a schema that cannot be fetched */
    public boolean matches(ReadRecord record) {
        return !keysOf(record).isEmpty();
    }

    /** Returns the typed keys that select a record. As in the servers' erasures, bytes select it by its key or its partition key. */
    Set<String> keysOf(ReadRecord record) {
        byte[] key = record.key();
        if (key == null) {
            return Set.of();
        }
        Set<String> found = Sets.union(
                plain.get(ByteBuffer.wrap(key)), plain.get(StandardCharsets.UTF_8.encode(record.partitionKey())));
        if (!found.isEmpty() || values.isEmpty()) {
            return found;
        }
        return (isGuess ? subject.guess(key, record.headers()) : decoder.key(key, record.headers()))
                .map(KeySubject::comparable)
                .map(value -> {
                    if (!byValue.containsKey(value)) {
                        var unused = encodings();
                    }
                    return byValue.get(value);
                })
                .orElse(Set.of());
    }

    /** Returns whether keys with a schema are compared by their values. */
    boolean comparesValues() {
        return !values.isEmpty();
    }

    Set<ByteBuffer> plainBytes() {
        return plain.keySet();
    }

    /** Returns the keys in all versions of the subject, including soft-deleted ones. From then on, those values select records too. */
    ListMultimap<String, Encoding> encodings() {
        if (failure != null) {
            throw failure;
        }
        if (encodings == null) {
            try {
                encodings = values.entrySet().stream()
                        .collect(ImmutableListMultimap.flatteningToImmutableListMultimap(
                                Map.Entry::getKey, key -> subject.encodings(key.getValue()).stream()));
            } catch (RegistryUnavailableException e) {
                failure = e;
                throw e;
            }
            encodings.forEach((key, encoding) -> byValue.put(encoding.value(), key));
        }
        return encodings;
    }

    /** As {@link #encodings}, but returns none without the registry. Most streams have no use for it, and {@link #keysOf} fails for a record that does. */
    ListMultimap<String, Encoding> knownEncodings() {
        try {
            return encodings();
        } catch (RegistryUnavailableException e) {
            return ImmutableListMultimap.of();
        }
    }

    /** Returns whether the keys may have a schema, so that their bytes do not follow from their text. */
    boolean mayHaveSchema() {
        return (!isGuess && !values.isEmpty()) || !knownEncodings().isEmpty();
    }

    /** Returns whether a shard can have the keys if records are placed by MD5. Those with an explicit hash key may be elsewhere. */
    public boolean mayBeIn(HashKeyRange shard) {
        return values.values().stream().anyMatch(JsonNode::isContainerNode)
                || mayHaveSchema()
                || plainBytes().stream().anyMatch(key -> shard.contains(KeyPlacement.md5(key.array())));
    }
}
