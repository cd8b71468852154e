package io.millrace.common.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * The version IDs that Glue's serializers get. Readers learn a schema's name from the ID, so equal definitions under different names need
 * different IDs. An ID is the schema's GUID with the UUID version 4, like Amazon's, and a hash of the subject as its last eight digits. It
 * thus needs no storage, and leads to the definition even where that subject is gone. Records keep these IDs, so the layout cannot change.
 */
public final class GlueIds {

    private static final int LENGTH = 36;
    private static final int UUID_VERSION_AT = 14;
    private static final int SUBJECT_AT = 28;
    private static final char OF_ID = '4';
    private static final char OF_GUID = '5';

    private GlueIds() {}

    /** Returns the ID of a schema in a subject, given the schema's own GUID. */
    public static String of(String guid, String subject) {
        CRC32 hash = new CRC32();
        hash.update(subject.getBytes(UTF_8));
        return start(guid, OF_ID) + HexFormat.of().toHexDigits((int) hash.getValue());
    }

    /** Returns how the GUID of an ID's schema begins, or empty if the text cannot be such an ID. */
    public static Optional<String> guidPrefix(String id) {
        return id.length() == LENGTH && id.charAt(UUID_VERSION_AT) == OF_ID
                ? Optional.of(start(id, OF_GUID))
                : Optional.empty();
    }

    private static String start(String uuid, char version) {
        return uuid.substring(0, UUID_VERSION_AT) + version + uuid.substring(UUID_VERSION_AT + 1, SUBJECT_AT);
    }
}
