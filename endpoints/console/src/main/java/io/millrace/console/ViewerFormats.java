package io.millrace.console;

import io.millrace.client.ReadRecord;
import io.millrace.common.env.TimeSource;
import io.millrace.formats.key.KeyMatcher;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.search.Decoded;
import java.util.List;
import java.util.Optional;

/**
 * Decodes the records of one stream for one request. Each request has its own, so that no viewer gets a schema that was fetched with
 * another's permissions. Not thread-safe.
 *
 * @param notation the one that the viewer has chosen for keys
 */
record ViewerFormats(RecordDecoder decoder, TopicKeys keys, Optional<KeyNotation> notation) {

    /** @param keyFormat the label of a notation, or empty */
    static ViewerFormats of(Viewer viewer, TimeSource time, String stream, String keyFormat) {
        RecordDecoder decoder = new RecordDecoder(new ViewerRegistry(viewer), time);
        // Binary keys must not use up the requests that the values need.
        RecordDecoder keyDecoder = new RecordDecoder(new ViewerRegistry(viewer), time);
        // A viewer who may not read the subject can still decode records.
        Registry subjects = new ViewerRegistry(viewer);
        return new ViewerFormats(
                decoder,
                new TopicKeys(keyDecoder, subjects, TopicKeys.subjectOf(stream)),
                keyFormat.isEmpty() ? Optional.empty() : Optional.of(KeyNotation.named(keyFormat)));
    }

    Decoded value(ReadRecord record) {
        return Decoded.of(record, decoder);
    }

    /** Returns empty if the record has no key. */
    Optional<TopicKeys.Printed> key(ReadRecord record) {
        return keys.printAnyway(record, notation.orElse(KeyNotation.SCHEMA));
    }

    /** @param key empty for any */
    Optional<KeyMatcher> matcher(String key) {
        return key.isEmpty() ? Optional.empty() : Optional.of(keys.matcher(List.of(key), notation));
    }
}
