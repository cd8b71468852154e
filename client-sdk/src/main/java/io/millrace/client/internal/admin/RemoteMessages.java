package io.millrace.client.internal.admin;

import io.millrace.client.EndpointDestination;
import io.millrace.client.IcebergDestination;
import io.millrace.client.KeyFormat;
import io.millrace.client.PostgresDestination;
import io.millrace.client.RedshiftDestination;
import io.millrace.client.RemoteDestination;
import io.millrace.client.SearchDestination;
import io.millrace.client.SplunkDestination;
import io.millrace.client.SplunkDestination.Acknowledgments;
import io.millrace.client.SplunkDestination.EndpointType;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.IcebergTable;
import io.millrace.proto.api.v1.PostgresTable;
import io.millrace.proto.api.v1.RecordKeyFormat;
import io.millrace.proto.api.v1.RedshiftTable;
import java.util.Optional;

/** Converts remote destinations to and from the protocol's messages. Pure. */
final class RemoteMessages {

    private static final String KEY_FORMAT = "KEY_FORMAT_";

    private RemoteMessages() {}

    /** Fields that the destination does not have stay as they are. */
    static void put(RemoteDestination remote, HttpDestination.Builder http) {
        http.setUrl(remote.url()).setAccessKey(remote.accessKey());
        if (remote instanceof SearchDestination search) {
            SearchMessages.put(search, http);
        } else if (remote instanceof SplunkDestination splunk) {
            http.getSplunkBuilder()
                    .setEvents(splunk.endpoint() == EndpointType.EVENT)
                    .setAcksOptional(splunk.acknowledgments() == Acknowledgments.OPTIONAL);
        } else if (remote instanceof IcebergDestination iceberg) {
            http.getIcebergBuilder()
                    .setName(iceberg.table())
                    .setUser(iceberg.catalog().user())
                    .setWarehouse(iceberg.catalog().warehouse())
                    .setOauthUrl(iceberg.catalog().oauthUrl())
                    .setOauthScope(iceberg.catalog().oauthScope())
                    .setLocation(iceberg.location())
                    .setKeyFormat(keyFormat(iceberg.keyFormat()))
                    .clearKeyColumns()
                    .addAllKeyColumns(iceberg.keyColumns())
                    .clearPartitionBy()
                    .addAllPartitionBy(iceberg.partitionBy());
        } else if (remote instanceof RedshiftDestination redshift) {
            http.setRoleArn(redshift.roleArn())
                    .getRedshiftBuilder()
                    .setName(redshift.table())
                    .setUser(redshift.user())
                    .setColumns(redshift.columns())
                    .setCopyOptions(redshift.copyOptions());
        } else if (remote instanceof PostgresDestination postgres) {
            http.getPostgresBuilder()
                    .setName(postgres.table())
                    .setUser(postgres.user())
                    .setKeyFormat(keyFormat(postgres.keyFormat()))
                    .clearKeyColumns()
                    .addAllKeyColumns(postgres.keyColumns());
        }
    }

    /** Returns empty for a bucket. */
    static Optional<RemoteDestination> of(HttpDestination http) {
        if (http.hasIceberg()) {
            IcebergTable table = http.getIceberg();
            IcebergDestination.Catalog catalog = new IcebergDestination.Catalog(
                    http.getUrl(),
                    table.getUser(),
                    http.getAccessKey(),
                    table.getWarehouse(),
                    table.getOauthUrl(),
                    table.getOauthScope());
            return Optional.of(new IcebergDestination(
                    catalog,
                    table.getName(),
                    table.getPartitionByList(),
                    table.getLocation(),
                    table.getKeyColumnsList(),
                    keyFormat(table.getKeyFormatValue())));
        }
        if (http.hasPostgres()) {
            PostgresTable table = http.getPostgres();
            return Optional.of(new PostgresDestination(
                    http.getUrl(),
                    table.getName(),
                    table.getUser(),
                    http.getAccessKey(),
                    table.getKeyColumnsList(),
                    keyFormat(table.getKeyFormatValue())));
        }
        if (http.hasRedshift()) {
            RedshiftTable table = http.getRedshift();
            return Optional.of(new RedshiftDestination(
                    http.getUrl(),
                    table.getName(),
                    table.getUser(),
                    http.getAccessKey(),
                    http.getRoleArn(),
                    table.getColumns(),
                    table.getCopyOptions()));
        }
        if (http.hasSplunk()) {
            EndpointType endpoint = http.getSplunk().getEvents() ? EndpointType.EVENT : EndpointType.RAW;
            Acknowledgments acks =
                    http.getSplunk().getAcksOptional() ? Acknowledgments.OPTIONAL : Acknowledgments.REQUIRED;
            return Optional.of(new SplunkDestination(http.getUrl(), endpoint, http.getAccessKey(), acks));
        }
        if (http.hasIndex()) {
            return Optional.of(SearchMessages.of(http));
        }
        return http.getUrl().isEmpty()
                ? Optional.empty()
                : Optional.of(new EndpointDestination(http.getUrl(), http.getAccessKey()));
    }

    private static RecordKeyFormat keyFormat(KeyFormat format) {
        return RecordKeyFormat.valueOf(KEY_FORMAT + format.name());
    }

    private static KeyFormat keyFormat(int number) {
        RecordKeyFormat format = RecordKeyFormat.forNumber(number);
        if (format == null) {
            throw NewerCluster.delivery("key format " + number);
        }
        return KeyFormat.valueOf(format.name().substring(KEY_FORMAT.length()));
    }
}
