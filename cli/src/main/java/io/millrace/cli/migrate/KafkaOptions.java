package io.millrace.cli.migrate;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.MillraceClient;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.file.TextFile;
import io.millrace.common.file.UnreadableTextException;
import io.millrace.formats.registry.RestRegistry;
import io.millrace.mirror.kafka.KafkaMigration;
import io.millrace.mirror.migration.Migration;
import io.millrace.mirror.schemas.RestSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of a Kafka source. */
final class KafkaOptions implements SourceOptions {
    private static final int IMPORT_THREADS = 32;

    /** The topics with which providers and their tools monitor and balance a cluster. */
    private static final Pattern PROVIDER_TOPICS = Pattern.compile(
            "__amazon_msk_canary.*|__strimzi_.*|__(Kafka)?CruiseControl.*|__?redpanda[._].*"
                    + "|__confluent\\..*|_confluent_balancer_.*|_confluent-(command|controlcenter.*|license|metrics|monitoring|telemetry-metrics)");

    @Option(
            names = "--kafka-config",
            paramLabel = "FILE",
            description = "A properties file for Kafka's clients, with the settings for TLS and SASL.")
    private @Nullable Path config;

    @Option(
            names = "--topics",
            paramLabel = "REGEX",
            description =
                    "Copy only the topics whose whole name matches (default: all but those of Kafka and its provider).")
    private @Nullable Pattern topics;

    @Option(
            names = "--exclude",
            paramLabel = "REGEX",
            description = "Leave out the topics whose whole name matches; repeatable.")
    private List<Pattern> excluded = new ArrayList<>();

    @Option(
            names = "--keep-deleted",
            paramLabel = "REGEX",
            description = "Promote these copies as they are if Kafka no longer has their topics; repeatable.")
    private List<Pattern> keepDeleted = new ArrayList<>();

    @Option(
            names = "--visible-groups-only",
            description = "Leave behind the groups that Kafka does not show to this user.")
    private boolean visibleGroupsOnly;

    @Option(names = "--skip-large-records", description = "Leave out records of more than 11 MiB, and name each.")
    private boolean skipLargeRecords;

    @Option(
            names = "--compression",
            paramLabel = "CODEC",
            defaultValue = "gzip",
            description =
                    "The codec for topics that name none: none, gzip, snappy, lz4 or zstd (default: gzip). Your consumers must support it.")
    private BatchCompression compression = BatchCompression.GZIP;

    @Option(
            names = "--login-jar",
            paramLabel = "FILE",
            description = "A jar with the login classes that --kafka-config names; repeatable.")
    private List<Path> loginJars = new ArrayList<>();

    private boolean isSelected(String topic) {
        return (topics == null
                        ? !PROVIDER_TOPICS.matcher(topic).matches()
                        : topics.matcher(topic).matches())
                && !matches(excluded, topic);
    }

    private static boolean matches(List<Pattern> patterns, String topic) {
        return patterns.stream().anyMatch(pattern -> pattern.matcher(topic).matches());
    }

    @Option(
            names = "--registry",
            paramLabel = "URL",
            description =
                    "Copy the schemas of this registry with their IDs. Its login is basic.auth.user.info in --kafka-config.")
    private @Nullable String registry;

    @Option(names = "--skip-schemas", description = "Migrate without --registry although Kafka has the topic _schemas.")
    private boolean skipSchemas;

    @Option(names = "--skip-schema-metadata", description = "Copy schemas that have metadata without it.")
    private boolean skipSchemaMetadata;

    @Option(names = "--skip-acls", description = "Do not copy Kafka's ACLs.")
    private boolean skipAcls;

    @Option(names = "--skip-quotas", description = "Do not copy Kafka's quotas.")
    private boolean skipQuotas;

    private RestSource registry(String url, String login) {
        int colon = login.indexOf(':');
        try {
            return new RestSource(
                    RestRegistry.direct(url, login.substring(0, Math.max(0, colon)), login.substring(colon + 1)),
                    skipSchemaMetadata);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--registry " + e.getMessage());
        }
    }

    private static Properties read(Path file) throws IOException {
        if (!Files.exists(file) || Files.isDirectory(file)) {
            throw CommandFailure.usage(
                    "--kafka-config " + file + " is not a file. Give the path of a properties file.");
        }
        try {
            return TextFile.properties(file);
        } catch (UnreadableTextException e) {
            throw CommandFailure.usage(file + ": " + e.getMessage());
        } catch (IllegalArgumentException malformedEscape) {
            throw CommandFailure.usage(file
                    + " has a backslash and a u without four hexadecimal digits. Double each backslash in a path.");
        }
    }

    @Override
    public Migration open(String address, MillraceClient destination, Consumer<String> notices) throws IOException {
        if (skipSchemas && registry != null) {
            throw CommandFailure.usage("Give only one of --registry and --skip-schemas.");
        }
        Properties properties = config == null ? new Properties() : read(config);
        Map<String, String> settings = new HashMap<>();
        properties.stringPropertyNames().forEach(name -> settings.put(name, properties.getProperty(name)));
        String login = settings.getOrDefault("basic.auth.user.info", "");
        KafkaMigration.Scope scope = new KafkaMigration.Scope(
                this::isSelected,
                !skipAcls,
                !skipQuotas,
                Optional.ofNullable(registry).map(url -> registry(url, login)),
                skipSchemas,
                topic -> matches(keepDeleted, topic),
                visibleGroupsOnly,
                skipLargeRecords,
                compression);
        return KafkaLogins.with(
                loginJars,
                settings,
                () -> new KafkaMigration(
                        address,
                        settings,
                        scope,
                        destination,
                        Executors.newFixedThreadPool(IMPORT_THREADS, DaemonThreads.numbered("millrace-migrate-")),
                        notices));
    }
}
