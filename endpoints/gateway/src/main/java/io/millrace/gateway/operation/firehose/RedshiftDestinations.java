package io.millrace.gateway.operation.firehose;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.RedshiftTable;

/** Converts the Redshift destinations of the Firehose API to and from delivery specifications. */
final class RedshiftDestinations {
    private static final String URL = "ClusterJDBCURL";
    private static final String JDBC = "jdbc:";
    private static final String COPY = "CopyCommand";

    private RedshiftDestinations() {}

    /**
     * Puts the members that are given into a specification.
     *
     * @param end how the names of the members with buckets end: Configuration or Update
     */
    static void apply(Input given, String end, DeliverySpec.Builder spec) {
        if (given.structure("SecretsManagerConfiguration").flag("Enabled")) {
            throw Failures.invalid(
                    "SecretsManagerConfiguration is not supported: specify Username and Password, which is stored encrypted.");
        }
        HttpDestination.Builder http = spec.getHttpBuilder();
        RedshiftTable.Builder table = http.getRedshiftBuilder();
        if (given.has(URL)) {
            if (!given.text(URL).startsWith(JDBC)) {
                throw Failures.invalid(URL + " must be like jdbc:redshift://cluster.example.com:5439/shop.");
            }
            http.setUrl(given.text(URL).substring(JDBC.length()));
        }
        if (given.has("Username")) {
            table.setUser(given.text("Username"));
        }
        if (given.has("Password")) {
            http.setAccessKey(given.text("Password"));
        }
        if (given.has(COPY)) {
            Input copy = given.structure(COPY);
            table.setName(copy.text("DataTableName"))
                    .setColumns(copy.text("DataTableColumns"))
                    .setCopyOptions(copy.text("CopyOptions"));
        }
        HttpEndpoints.applyShared(given, "S3" + end, spec);
        if (DeliveryStreamInputs.hints(given.structure("S3" + end)).isPresent()) {
            http.setSizeMib(http.getFailed().getSizeMib())
                    .setFreshnessSeconds(http.getFailed().getFreshnessSeconds());
        }
        DeliveryStreamInputs.applyBackup(given, "S3Backup" + end, spec);
    }

    /** Returns the RedshiftDestinationDescription, which has no password. */
    static ObjectNode tree(DeliverySpec spec) {
        RedshiftTable table = spec.getHttp().getRedshift();
        ObjectNode tree =
                NamedOperation.output().put(URL, JDBC + spec.getHttp().getUrl()).put("Username", table.getUser());
        tree.putObject(COPY)
                .put("DataTableName", table.getName())
                .put("DataTableColumns", table.getColumns())
                .put("CopyOptions", table.getCopyOptions());
        HttpEndpoints.showShared(tree, spec);
        tree.withObjectProperty("S3DestinationDescription").set("BufferingHints", tree.remove("BufferingHints"));
        DeliveryStreamTrees.showBackup(tree, spec);
        return tree;
    }
}
