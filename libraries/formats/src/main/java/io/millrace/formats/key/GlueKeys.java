package io.millrace.formats.key;

import io.millrace.client.Header;
import io.millrace.formats.key.KeySubject.Encoding;
import io.millrace.formats.record.Framing;
import io.millrace.formats.record.RecordDecoder.GlueFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a {@link KeyCensus} sees of keys in Glue's framing. Their bytes do not follow from a subject, because an imported schema has other
 * GUIDs, and Glue has no convention for the name of the keys' subject. Its memory is bounded by the registry's size. Not thread-safe.
 */
public final class GlueKeys {

    private final TopicKeys keys;
    private final boolean areBytesTyped;
    private final Set<GlueFormat> formats = new LinkedHashSet<>();
    private Optional<UUID> undecoded = Optional.empty();
    private boolean hasOtherBinaryKeys;

    /** @param areBytesTyped whether all typed keys look like printed bytes */
    GlueKeys(TopicKeys keys, boolean areBytesTyped) {
        this.keys = keys;
        this.areBytesTyped = areBytesTyped;
    }

    /** @throws io.millrace.formats.registry.RegistryUnavailableException if the key's schema cannot be fetched */
    void add(byte[] key, List<Header> headers) {
        Optional<Framing> framing = KeySubject.framing(key, headers);
        if (framing.filter(Framing::isGlue).isEmpty()) {
            hasOtherBinaryKeys = hasOtherBinaryKeys
                    || (areBytesTyped
                            && framing.isEmpty()
                            && key.length >= Framing.GLUE_BYTES
                            && KeyNotation.TEXT.print(key).isEmpty());
        } else if (keys.subject().guess(key, headers).isPresent()) {
            keys.glueFormat(key, headers).ifPresent(formats::add);
        } else {
            undecoded = undecoded.or(() -> framing.flatMap(Framing::guid));
        }
    }

    boolean hasFormats() {
        return !formats.isEmpty();
    }

    /** Returns a key in each framing that the stream has for its schema. */
    Stream<byte[]> framed(Encoding encoding) {
        KeySubject.Writer writer = encoding.writer();
        return formats.stream()
                .filter(format -> format.schemaId() == writer.schemaId()
                        && format.message().equals(writer.message()))
                .map(format -> writer.encoder().inGlueFraming(encoding.bytes(), format.framing()));
    }

    /**
     * Returns the version ID of a key that cannot be decoded. One hash in a million begins like Glue's framing, so such keys do not count if
     * bytes are sought among other binary keys.
     */
    public Optional<UUID> undecoded() {
        return undecoded.filter(id -> !hasOtherBinaryKeys);
    }

    /** Returns the IDs of the keys' schemas that are no versions of {@link #subject}, and whose defaults are therefore not applied. */
    public SortedSet<Integer> foreignSchemas() {
        return formats.stream()
                .map(GlueFormat::schemaId)
                .filter(id -> !keys.subject().ids().contains(id))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    public String subject() {
        return keys.subject().name();
    }
}
