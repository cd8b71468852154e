package io.millrace.client;

import java.time.Duration;

/**
 * The bucket to which a delivery writes, and the settings for its objects.
 *
 * @param bucket the name of the bucket, whose location is defined by the server setting {@code delivery.places}
 * @param keyTemplate the template for object keys, with variables such as <code>!{yyyy}</code>, or empty for the
 *     default
 * @param errorPrefix the key prefix of objects that contain undeliverable records, or empty for the default
 * @param compression the compression format of the objects
 * @param freshness the maximum time from the arrival of an object's first record until the object is written, from 1 to
 *     900 seconds, or zero for the default of 300 seconds
 */
public record ObjectDestination(
        String bucket, String keyTemplate, String errorPrefix, ObjectCompression compression, Duration freshness) {

    /**
     * Returns a destination with the default key template, error prefix and freshness.
     *
     * @param bucket the name of the bucket
     * @return a destination without compression
     */
    public static ObjectDestination bucket(String bucket) {
        return new ObjectDestination(bucket, "", "", ObjectCompression.NONE, Duration.ZERO);
    }
}
