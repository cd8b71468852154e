package io.millrace.delivery.destination;

import io.millrace.common.delivery.EndpointUrls;
import io.millrace.objectstore.RequestSigner;
import java.util.Optional;

/**
 * How to reach a catalog of Iceberg tables. The strings are the fields of {@code IcebergTable} in the API, and any may be empty.
 *
 * @param url a REST catalog or a PostgreSQL database
 * @param signer signs requests with the server's identity, so only the catalog in the server's settings may have one
 * @param isManaged whether the catalog expires snapshots and deletes unused files, so that servers leave that to it; always true for S3 Tables
 */
public record CatalogSettings(
        String url,
        String user,
        String accessKey,
        String warehouse,
        String oauthUrl,
        String oauthScope,
        Optional<RequestSigner> signer,
        CatalogKind kind,
        boolean isManaged) {

    /** The value for servers without a catalog of their own. */
    public static final CatalogSettings NONE = new CatalogSettings("", "", "", "", "", "");

    public CatalogSettings {
        isManaged |= kind == CatalogKind.S3_TABLES; // A table bucket neither lists nor deletes files.
    }

    /** A catalog that a delivery names. */
    public CatalogSettings(
            String url, String user, String accessKey, String warehouse, String oauthUrl, String oauthScope) {
        this(
                url,
                user,
                accessKey,
                warehouse,
                oauthUrl,
                oauthScope,
                Optional.empty(),
                CatalogKind.of("", warehouse),
                false);
    }

    /** Omits the access key. */
    @Override
    public String toString() {
        return EndpointUrls.hidden(url);
    }
}
