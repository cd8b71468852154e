package io.millrace.client;

/** A system that receives the records of a delivery. Except for Redshift, the delivery's bucket receives only the records that it rejects. */
public sealed interface RemoteDestination
        permits EndpointDestination,
                IcebergDestination,
                PostgresDestination,
                RedshiftDestination,
                SearchDestination,
                SplunkDestination {

    /** {@return the URL of the system, whose host the server setting {@code delivery.allowed-hosts} must allow} */
    String url();

    /** {@return the password or token, or an empty string if there is none} */
    String accessKey();
}
