package io.millrace.formats.key;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.KeyPlacement;
import io.millrace.client.ReadRecord;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.formats.key.KeySubject.Encoding;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.RegistryUnavailableException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds the records of some keys. Keys with a schema are compared by their values. Not thread-safe. */
public final class KeyMatcher {

    private final Set<String> partitionKeys;
    private final Set<ByteBuffer> plain;
    private final List<JsonNode> typedValues;
    private final Set<JsonNode> exactValues;
    private final RecordDecoder decoder;
    private final KeySubject subject;
    /** The keys as each version of the subject has them. Most searches meet no key with a schema, and never need these. */
    private @Nullable Set<JsonNode> versionValues;

    private @Nullable RegistryUnavailableException failure;

    KeyMatcher(
            Set<String> partitionKeys,
            List<byte[]> plain,
            List<JsonNode> values,
            KeySubject subject,
            RecordDecoder decoder) {
        this.partitionKeys = partitionKeys;
        this.plain = plain.stream().map(ByteBuffer::wrap).collect(Collectors.toSet());
        this.typedValues = values;
        this.exactValues = values.stream().map(KeySubject::comparable).collect(Collectors.toSet());
        this.subject = subject;
        this.decoder = decoder;
    }

    /** @throws RegistryUnavailableException if the answer depends on a schema that cannot be fetched */
    public boolean matches(ReadRecord record) {
        byte[] key = record.key();
        if (key == null) {
            return false;
        }
        if (plain.contains(ByteBuffer.wrap(key)) || partitionKeys.contains(record.partitionKey())) {
            return true;
        }
        return !typedValues.isEmpty()
                && (isGuess() ? subject.guess(key, record.headers()) : decoder.key(key, record.headers()))
                        .map(KeySubject::comparable)
                        .filter(value ->
                                exactValues.contains(value) || versionValues().contains(value))
                        .isPresent();
    }

    /** Only keys without a notation are also compared as partition keys. */
    private boolean isGuess() {
        return !partitionKeys.isEmpty();
    }

    private Set<JsonNode> versionValues() {
        if (failure != null) {
            throw failure;
        }
        if (versionValues == null) {
            try {
                versionValues = typedValues.stream()
                        .flatMap(value -> subject.encodings(value).stream())
                        .map(Encoding::value)
                        .collect(Collectors.toSet());
            } catch (RegistryUnavailableException e) {
                failure = e;
                throw e;
            }
        }
        return versionValues;
    }

    /** Returns whether a shard can have the keys if records are placed by MD5. Those with an explicit hash key may be elsewhere. */
    public boolean mayBeIn(HashKeyRange shard) {
        return mayHaveSchema() || plain.stream().anyMatch(key -> shard.contains(KeyPlacement.md5(key.array())));
    }

    private boolean mayHaveSchema() {
        try {
            return !typedValues.isEmpty()
                    && (plain.isEmpty()
                            || typedValues.stream().anyMatch(JsonNode::isContainerNode)
                            || !versionValues().isEmpty());
        } catch (RegistryUnavailableException e) {
            // Without the registry, no key can be decoded either.
            return false;
        }
    }
}
