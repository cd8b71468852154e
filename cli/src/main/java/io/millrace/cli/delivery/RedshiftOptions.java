package io.millrace.cli.delivery;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.RedshiftDestination;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options of a delivery to Amazon Redshift. */
final class RedshiftOptions {
    private static final String JSON_OPTIONS = "JSON 'auto ignorecase' TIMEFORMAT 'auto'";

    @Option(
            names = "--redshift",
            paramLabel = "URL",
            description = "Write objects to the bucket, and load them into this Redshift database, such as"
                    + " redshift://cluster.example.com:5439/shop. Needs --user and --iam-role.")
    private Optional<String> url = Optional.empty();

    @Option(
            names = "--iam-role",
            paramLabel = "ARN",
            description = "Role of the Redshift cluster that may read the bucket.")
    private Optional<String> role = Optional.empty();

    @Option(
            names = "--columns",
            paramLabel = "COLUMNS",
            description = "Columns that Redshift loads, separated by commas (default: all).")
    private Optional<String> columns = Optional.empty();

    @Option(
            names = "--copy-options",
            paramLabel = "SQL",
            description = "Options of Redshift's COPY (default for the format json: " + JSON_OPTIONS + ").")
    private Optional<String> copyOptions = Optional.empty();

    boolean namesDatabase() {
        return url.isPresent();
    }

    /** Returns what a new delivery has before the options are applied. */
    RedshiftDestination defaults(String table, Optional<String> user, DeliveryFormat format) {
        if (user.isEmpty() || role.isEmpty()) {
            throw CommandFailure.usage(
                    "--redshift needs --user NAME and --iam-role ARN, and usually --access-key-file with the password");
        }
        return new RedshiftDestination("", table, "", "", "", "", format == DeliveryFormat.JSON ? JSON_OPTIONS : "");
    }

    RedshiftDestination change(
            RedshiftDestination present, Optional<String> table, Optional<String> user, String password) {
        return new RedshiftDestination(
                url.map(it -> it.replaceFirst("^jdbc:", "")).orElse(present.url()),
                table.orElse(present.table()),
                user.orElse(present.user()),
                password,
                role.orElse(present.roleArn()),
                columns.orElse(present.columns()),
                copyOptions.orElse(present.copyOptions()));
    }

    Map<String, Optional<?>> byName() {
        return Map.of("--redshift", url, "--iam-role", role, "--columns", columns, "--copy-options", copyOptions);
    }
}
