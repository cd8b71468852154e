package io.millrace.server.config;

import io.millrace.common.delivery.EndpointUrls;
import io.millrace.delivery.destination.CatalogKind;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.postgres.DatabaseUrl;
import io.millrace.objectstore.RequestSigner;
import java.net.URI;
import java.util.Optional;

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
        String oauthScope,

        @Setting(
                doc =
                        "The service for which requests to the catalog are signed with Signature Version 4, such as `glue` or `s3tables`. If it is empty, they are not signed.")
        String signingName,

        @Setting(doc = "The region in the signatures.") String region,

        @Setting(
                doc =
                        "The AWS profile whose credentials sign. If it is empty, they come from the server's environment.")
        String profile,

        @Setting(
                doc =
                        "Whether the catalog expires snapshots and deletes unused files itself. Servers then never list or delete its files. A warehouse in S3 Tables is always managed.",
                fallback = "false")
        boolean managed) {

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
        if (signingName.isEmpty()) {
            Check.that(
                    (region + profile).isEmpty(),
                    "signing-name",
                    "is not set, so the region and the profile have no effect; specify glue or s3tables");
        } else {
            Check.that(
                    signingName.matches("[a-z0-9-]+"),
                    "signing-name",
                    "'" + signingName + "' is not a name like glue or s3tables");
            Check.that(region.matches("[a-z0-9-]+"), "region", "'" + region + "' is not a region like eu-west-1");
            Check.that(
                    Urls.isHttp(catalog), "catalog", "must be the URL of a REST catalog, because signing-name is set");
            Check.that(
                    (user + accessKey.value() + oauthUrl + oauthScope).isEmpty(),
                    "signing-name",
                    "cannot be combined with a user, an access key or OAuth; remove those settings");
        }
        Check.that(
                !managed || Urls.isHttp(catalog),
                "managed",
                "is true, but only a REST catalog can maintain tables; remove the setting");
    }

    /** Returns the settings for the delivery engine. */
    public CatalogSettings settings() {
        Optional<RequestSigner> signer = signingName.isEmpty()
                ? Optional.empty()
                : Optional.of(new RequestSigner(
                        URI.create(catalog),
                        signingName,
                        region,
                        Optional.of(profile).filter(it -> !it.isEmpty())));
        return new CatalogSettings(
                catalog,
                user,
                accessKey.value(),
                warehouse,
                oauthUrl,
                oauthScope,
                signer,
                CatalogKind.of(signingName, warehouse),
                managed);
    }
}
