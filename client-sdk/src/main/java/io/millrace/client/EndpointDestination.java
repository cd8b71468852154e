package io.millrace.client;

/**
 * An HTTP endpoint that receives records in the requests of Amazon Data Firehose.
 *
 * @param url the URL of the endpoint. In the current settings, its path and query are hidden; returning that value keeps them.
 * @param accessKey the value of the header {@code X-Amz-Firehose-Access-Key}, or an empty string for none
 */
public record EndpointDestination(String url, String accessKey) implements RemoteDestination {

    /** Returns a string that omits the URL and the access key, so that no secret is logged. */
    @Override
    public String toString() {
        return "an HTTP endpoint";
    }
}
