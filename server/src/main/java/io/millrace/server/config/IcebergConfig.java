package io.millrace.server.config;

import io.millrace.common.delivery.EndpointUrls;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.postgres.DatabaseUrl;

/** The catalog of deliveries to Iceberg tables that name none. */
public record IcebergConfig(
        @Setting(
                doc =
                        "The catalog for [Iceberg tables](../build/iceberg.md) whose delivery names none, which includes all that are"
                                + " created through the Firehose and Kinesis APIs. It is the URL of a REST catalog, or"
                                + " `postgresql://HOST[:PORT]/DATABASE`. `delivery.allowed-hosts` must allow its host. Anyone who"
                                + " may create a delivery can write to its tables.")
        String catalog,

        @Setting(doc = "The PostgreSQL user, or the OAuth client ID for a REST catalog.")
        String user,

        @Setting(doc = "The password or client secret of `user`. Without a user, it is a bearer token.")
        Secret accessKey,

        @Setting(
                doc =
                        "The warehouse of a REST catalog, or the name of a catalog in PostgreSQL, which is `millrace` if empty.")
        String warehouse,

        @Setting(doc = "The token endpoint for the OAuth client, if it is not the catalog's own.")
        String oauthUrl,

        @Setting(doc = "The scope that the OAuth client requests, which is `catalog` if empty.")
        String oauthScope) {

    public IcebergConfig {
        boolean isDatabase = DatabaseUrl.parse(catalog).isPresent();
        Check.that(
                catalog.isEmpty() || isDatabase || (Urls.isHttp(catalog) && !catalog.matches(".*[@?#].*")),
                "catalog",
                "'" + EndpointUrls.hidden(catalog) + "' is not a URL like https://catalog.example.com or"
                        + " postgresql://db.example.com:5432/lake, without a user or a password");
        Check.that(
                !isDatabase || !user.isEmpty(), "user", "is not set; specify the user for the catalog in PostgreSQL");
        Check.that(
                oauthUrl.isEmpty() || Urls.isHttp(oauthUrl),
                "oauth-url",
                "'" + EndpointUrls.hidden(oauthUrl) + "' is not a URL like https://login.example.com/token");
    }

    /** Returns the settings for the delivery engine. */
    public CatalogSettings settings() {
        return new CatalogSettings(catalog, user, accessKey.value(), warehouse, oauthUrl, oauthScope);
    }
}
