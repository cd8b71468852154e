package io.millrace.client;

/**
 * An OpenSearch or Elasticsearch index that receives each record as a document. Records must be JSON objects.
 *
 * @param url the URL of the search cluster, such as {@code https://search.example.com:9200}; the server setting
 *     {@code delivery.allowed-hosts} must allow its host
 * @param index the name of the index, without the time suffix that rotation appends
 * @param rotation how often a new index is started
 * @param user the user name, or empty if the access key is an Elasticsearch API key
 * @param accessKey the user's password or an API key, or empty if no credentials are required
 */
public record SearchDestination(String url, String index, Rotation rotation, String user, String accessKey)
        implements RemoteDestination {

    /** How often a new index is started. Times are in UTC. */
    public enum Rotation {
        /** The index is never rotated. */
        NONE,
        /** A new index is started every hour, with a suffix such as {@code -2026-12-21-09}. */
        HOUR,
        /** A new index is started every day, with a suffix such as {@code -2026-12-21}. */
        DAY,
        /** A new index is started every week, with a suffix such as {@code -2026-w52}. */
        WEEK,
        /** A new index is started every month, with a suffix such as {@code -2026-12}. */
        MONTH
    }

    /** Returns a string that omits the access key, so that the key is never logged. */
    @Override
    public String toString() {
        return url + "/" + index;
    }
}
