package io.millrace.delivery.name;

import io.millrace.common.hash.MessageDigests;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;

/** How a delivery names its objects. The same origin gives the same names. */
public interface ObjectNames {

    /**
     * What a name is made of.
     *
     * @param stream name of the stream
     * @param millis arrival of the object's first record, milliseconds since the epoch
     * @param unique tells the object's range from all others of the delivery
     */
    record Origin(String stream, long millis, String unique) {

        /**
         * What tells a part of the range from all others, always the same.
         *
         * @param delivery id of the delivery
         * @param part of the range
         */
        String seed(String delivery, String part) {
            return String.join("/", delivery, stream, unique, part);
        }

        /** The seed as a UUID. */
        public UUID uuid(String delivery, String part) {
            ByteBuffer hash = ByteBuffer.wrap(
                    MessageDigests.sha256().digest(seed(delivery, part).getBytes(StandardCharsets.UTF_8)));
            return new UUID(hash.getLong(), hash.getLong());
        }
    }

    /** The part of a range that has its good records. */
    String RECORDS = "records";

    /** What tells an object with undelivered records from all others, if the name can be that of one of this delivery. */
    Optional<String> idOfErrors(String key);

    /** Name of the object with the records. */
    String records(Origin origin);

    /** Name of the object with the records that cannot be delivered; never that of another object. */
    String deadLetters(Origin origin);
}
