package io.millrace.client;

/**
 * A Splunk HTTP Event Collector. The format of the delivery must be {@link DeliveryFormat#BYTES}.
 *
 * @param url the URL of the collector, such as {@code https://splunk.example.com:8088}
 * @param endpoint the endpoint of the collector that receives the records
 * @param accessKey the token, for which indexer acknowledgement must be enabled
 */
public record SplunkDestination(String url, EndpointType endpoint, String accessKey) implements RemoteDestination {

    /** An endpoint of the collector. */
    public enum EndpointType {
        /** Records are text, which Splunk breaks into events. */
        RAW,
        /** Records are JSON objects with the member {@code event}. */
        EVENT
    }

    /** Returns a string that omits the token, so that the token is never logged. */
    @Override
    public String toString() {
        return url;
    }
}
