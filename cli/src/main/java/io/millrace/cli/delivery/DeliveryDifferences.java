package io.millrace.cli.delivery;

import io.millrace.cli.format.DecodeOptions;
import io.millrace.cli.option.Differences;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.IcebergDestination;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.RecordDecoding;
import io.millrace.client.RedshiftDestination;
import io.millrace.client.RemoteDestination;
import io.millrace.client.SearchDestination;
import io.millrace.client.SplunkDestination;
import java.util.List;
import java.util.Optional;

/** Compares the options of {@code delivery create} with a delivery that exists. Servers do not reveal secrets. */
final class DeliveryDifferences {

    private static final List<String> KINDS =
            List.of("--opensearch", "--splunk", "--postgres", "--redshift", "--iceberg");

    private DeliveryDifferences() {}

    static Differences of(
            Differences all, NewDelivery wanted, DeliveryDescription present, Optional<RemoteDestination> remote) {
        ObjectDestination objects = wanted.destination();
        all.ignoring("--from")
                .of("--stream", wanted.stream(), present.stream())
                .of("--format", wanted.format(), present.format())
                .of("--schema", wanted.schema(), present.schema())
                .of("--envelope", wanted.envelope(), present.envelope())
                .of("--bucket", objects, present.destination(), ObjectDestination::bucket)
                .of("--key", objects, present.destination(), ObjectDestination::keyTemplate)
                .of("--error-prefix", objects, present.destination(), ObjectDestination::errorPrefix)
                .of("--compression", objects, present.destination(), ObjectDestination::compression)
                .of("--freshness", objects, present.destination(), ObjectDestination::freshness)
                .of("--message", wanted.decoding(), present.decoding(), it -> it.map(RecordDecoding::message));
        DecodeOptions.compare(all, wanted.decoding(), present.decoding());
        if (wanted.remote().isEmpty() && remote.isPresent()) {
            all.of("--bucket", "the destination", "only for failed or staged records");
        }
        wanted.remote().ifPresent(destination -> {
            if (remote.isPresent() && remote.get().getClass() == destination.getClass()) {
                compare(all, destination, remote.get());
            } else {
                KINDS.forEach(option -> all.ofHidden(option, destination, remote));
            }
        });
        return all;
    }

    private static void compare(Differences all, RemoteDestination wanted, RemoteDestination present) {
        if (wanted instanceof SearchDestination a && present instanceof SearchDestination b) {
            all.ofHidden("--opensearch", a.url(), b.url())
                    .of("--index", a.index(), b.index())
                    .of("--rotation", a.rotation(), b.rotation())
                    .of("--user", a.user(), b.user());
        } else if (wanted instanceof SplunkDestination a && present instanceof SplunkDestination b) {
            all.ofHidden("--splunk", a.url(), b.url())
                    .of("--splunk-endpoint", a.endpoint(), b.endpoint())
                    .of("--splunk-acks", a.acknowledgments(), b.acknowledgments());
        } else if (wanted instanceof PostgresDestination a && present instanceof PostgresDestination b) {
            all.ofHidden("--postgres", a.url(), b.url())
                    .of("--table", a.table(), b.table())
                    .of("--user", a.user(), b.user())
                    .of("--primary-key", a.keyColumns(), b.keyColumns())
                    .of("--key-format", a.keyFormat(), b.keyFormat());
        } else if (wanted instanceof RedshiftDestination a && present instanceof RedshiftDestination b) {
            all.ofHidden("--redshift", a.url(), b.url())
                    .of("--table", a.table(), b.table())
                    .of("--user", a.user(), b.user())
                    .of("--iam-role", a.roleArn(), b.roleArn())
                    .of("--columns", a.columns(), b.columns())
                    .ofHidden("--copy-options", a.copyOptions(), b.copyOptions());
        } else if (wanted instanceof IcebergDestination a && present instanceof IcebergDestination b) {
            all.of("--iceberg", a.table(), b.table())
                    .of("--partition-by", a.partitionBy(), b.partitionBy())
                    .of("--location", a.location(), b.location())
                    .of("--primary-key", a.keyColumns(), b.keyColumns())
                    .of("--key-format", a.keyFormat(), b.keyFormat())
                    .ofHidden("--catalog", a.url(), b.url())
                    .of("--user", a.catalog().user(), b.catalog().user())
                    .of("--warehouse", a.catalog().warehouse(), b.catalog().warehouse())
                    .ofHidden("--oauth-url", a.catalog().oauthUrl(), b.catalog().oauthUrl())
                    .of("--oauth-scope", a.catalog().oauthScope(), b.catalog().oauthScope());
        }
    }
}
