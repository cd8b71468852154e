package io.millrace.common.encryption;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * The data keys that a node needs and does not have.
 *
 * @param streams the UIDs of the streams that it cannot read or write in full. A key that was created while the node runs
 *     counts only once an attempt has failed.
 * @param unwrapping whether keys are being unwrapped, and no attempt has failed
 * @param reason why an attempt has failed; empty if none has
 * @param passphrases its {@link MasterKeys#passphrases}, which tell what it would lack; empty if its version does not say
 */
public record MissingKeys(Set<Long> streams, boolean unwrapping, String reason, Set<String> passphrases) {

    /** The value for a node that has all its keys. */
    public static final MissingKeys NONE = new MissingKeys(Set.of(), false, "");

    private static final int MAX_NAMES = 3;

    public MissingKeys {
        streams = Set.copyOf(streams);
        passphrases = Set.copyOf(passphrases);
    }

    public MissingKeys(Set<Long> streams, boolean unwrapping, String reason) {
        this(streams, unwrapping, reason, Set.of());
    }

    /** Returns a phrase such as "stream a" or "streams a, b, c and 2 more", or an empty one if none of them exists. */
    public static String describe(MetadataImage image, Collection<Long> streams) {
        List<String> names = streams.stream()
                .flatMap(uid -> image.stream(uid).stream())
                .map(StreamInfo::name)
                .sorted()
                .toList();
        if (names.isEmpty()) {
            return "";
        }
        int shown = Math.min(names.size(), MAX_NAMES);
        return (names.size() == 1 ? "stream " : "streams ")
                + String.join(", ", names.subList(0, shown))
                + (names.size() > shown ? " and " + (names.size() - shown) + " more" : "");
    }
}
