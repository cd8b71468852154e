package io.millrace.flink;

import io.millrace.client.KeyFormat;
import io.millrace.client.RecordEnvelope;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ConfigOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.MemorySize;

/** The options of tables, catalogs, sources and sinks. The manual's page on SQL describes them. */
public final class MillraceOptions {
    /** The name of the connector and of the catalog type. */
    public static final String IDENTIFIER = "millrace";

    public static final ConfigOption<String> ENDPOINT = text("endpoint");
    public static final ConfigOption<Boolean> TLS =
            ConfigOptions.key("tls").booleanType().defaultValue(false);
    public static final ConfigOption<String> TLS_CA = text("tls.ca");
    public static final ConfigOption<String> TLS_CERT = text("tls.cert");
    public static final ConfigOption<String> TLS_KEY = text("tls.key");
    public static final ConfigOption<String> ACCESS_KEY_ID = text("access-key-id");
    public static final ConfigOption<String> SECRET_ACCESS_KEY = text("secret-access-key");
    public static final ConfigOption<String> TOKEN_FILE = text("token-file");
    /** Ignores the credentials in environment variables. */
    public static final ConfigOption<Boolean> ANONYMOUS =
            ConfigOptions.key("anonymous").booleanType().defaultValue(false);

    public static final ConfigOption<String> STREAM = text("stream");
    public static final ConfigOption<Reaction> ON_BAD_RECORD = choice("on-bad-record", Reaction.FAIL);

    public static final ConfigOption<String> START =
            ConfigOptions.key("scan.start").stringType().defaultValue("earliest");
    public static final ConfigOption<Boolean> BOUNDED =
            ConfigOptions.key("scan.bounded").booleanType().defaultValue(false);
    public static final ConfigOption<Reaction> ON_EXPIRED = choice("scan.on-expired", Reaction.FAIL);
    public static final ConfigOption<MemorySize> BUFFER_SIZE = size("scan.buffer-size", 32);
    public static final ConfigOption<Duration> IDLE_TIMEOUT =
            ConfigOptions.key("scan.idle-timeout").durationType().defaultValue(Duration.ofSeconds(5));
    /** The consumer group in which a source publishes its positions. */
    public static final ConfigOption<String> GROUP = text("scan.group");
    /** The units of numeric times, by column. Only tables have this option. */
    public static final ConfigOption<Map<String, String>> TIME_UNITS =
            ConfigOptions.key("time-units").mapType().defaultValue(Map.of());
    /** How the keys of tombstones are encoded. Only tables have this option. */
    public static final ConfigOption<KeyFormat> KEY_FORMAT = choice("scan.key-format", KeyFormat.AUTO);

    /** What surrounds the row in a record that is read. Only tables have this option. */
    public static final ConfigOption<RecordEnvelope> ENVELOPE = choice("scan.envelope", RecordEnvelope.AUTO);

    /** Whether the format {@code text} replaces bytes that are not UTF-8, and reads a tombstone as empty. Otherwise, both are bad records. */
    public static final ConfigOption<Boolean> LOSSY_TEXT =
            ConfigOptions.key("scan.lossy-text").booleanType().defaultValue(false);

    /** The subject of a table whose records are Avro, Protobuf or JSON Schema. */
    public static final ConfigOption<String> SUBJECT = text("subject");

    /** The version of the subject that the table reads and writes, by its schema's ID. The default is the latest one. */
    public static final ConfigOption<Integer> SCHEMA_ID =
            ConfigOptions.key("subject.schema-id").intType().noDefaultValue();

    /** The Protobuf message that the table writes. */
    public static final ConfigOption<String> MESSAGE = text("subject.message");

    public static final ConfigOption<String> REGISTRY_URL = text("registry.url");
    public static final ConfigOption<String> REGISTRY_USER = text("registry.user");
    public static final ConfigOption<String> REGISTRY_PASSWORD = text("registry.password");

    /** The options with which a table or a catalog uses another registry than the cluster's own. */
    public static final Set<ConfigOption<?>> REGISTRY = Set.of(REGISTRY_URL, REGISTRY_USER, REGISTRY_PASSWORD);

    /** Tables derive this from their watermark. */
    public static final ConfigOption<Boolean> ARRIVAL_WATERMARKS =
            ConfigOptions.key("scan.arrival-watermarks").booleanType().defaultValue(false);
    /** Tables derive this from the job's configuration. */
    public static final ConfigOption<ChildStart> CHILD_START = choice("scan.child-start", ChildStart.CHECKPOINT);

    public static final ConfigOption<Guarantee> GUARANTEE = choice("sink.delivery-guarantee", Guarantee.EXACTLY_ONCE);
    public static final ConfigOption<MemorySize> MAX_PENDING_SIZE = size("sink.max-pending-size", 256);
    public static final ConfigOption<Boolean> RESEND_UNKNOWN =
            ConfigOptions.key("sink.resend-unknown").booleanType().defaultValue(false);

    public static final ConfigOption<Partitioner> PARTITIONER = choice("sink.partitioner", Partitioner.AUTO);

    /** The options that say how to connect. */
    public static final Set<ConfigOption<?>> CONNECTION =
            Set.of(ENDPOINT, TLS, TLS_CA, TLS_CERT, TLS_KEY, ACCESS_KEY_ID, SECRET_ACCESS_KEY, TOKEN_FILE, ANONYMOUS);

    /** The options that a table or a source has in addition. */
    public static final Set<ConfigOption<?>> SCAN =
            Set.of(STREAM, ON_BAD_RECORD, START, BOUNDED, ON_EXPIRED, BUFFER_SIZE, IDLE_TIMEOUT, GROUP, LOSSY_TEXT);

    /** The options that a table or a sink has in addition. */
    public static final Set<ConfigOption<?>> SINK =
            Set.of(STREAM, ON_BAD_RECORD, GUARANTEE, MAX_PENDING_SIZE, RESEND_UNKNOWN, PARTITIONER);

    /** What to do about records that cannot be processed. */
    public enum Reaction {
        SKIP,
        FAIL
    }

    /** When a child shard is read. */
    public enum ChildStart {
        /**
         * After a checkpoint has completed that contains the end of its parents. This keeps the order of keys. A job without
         * checkpoints gets {@link #PARENTS}.
         */
        CHECKPOINT,
        /** As soon as its parents have been read. */
        PARENTS,
        /** Regardless of its parents, for batch jobs. */
        IMMEDIATELY
    }

    /** How a sink chooses the shard of a key. */
    public enum Partitioner {
        /** By the stream's stored placement. */
        AUTO,
        /** By the MD5 hash of the key, which must not contradict the stored placement. */
        MD5
    }

    /** How often a sink stores each record. */
    public enum Guarantee {
        EXACTLY_ONCE,
        AT_LEAST_ONCE;

        /** Flink compares the option's value with this. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private MillraceOptions() {}

    /**
     * Returns the options as a configuration.
     *
     * @throws IllegalArgumentException if an option is unknown or invalid, or the endpoint or the stream is missing
     */
    public static Configuration checked(Map<String, String> options, Collection<ConfigOption<?>> allowed) {
        Configuration configuration = Configuration.fromMap(options);
        Map<String, ConfigOption<?>> known = new TreeMap<>();
        Stream.concat(CONNECTION.stream(), allowed.stream()).forEach(option -> known.put(option.key(), option));
        for (String key : options.keySet()) {
            ConfigOption<?> option = known.get(key);
            if (option == null) {
                throw new IllegalArgumentException("'" + key + "' is not an option here; use one of " + known.keySet());
            }
            var unused = configuration.get(option);
        }
        for (ConfigOption<String> required : List.of(ENDPOINT, STREAM)) {
            if (!configuration.contains(required)) {
                throw new IllegalArgumentException("the option '" + required.key() + "' is missing");
            }
        }
        Connections.check(configuration);
        return configuration;
    }

    private static ConfigOption<String> text(String key) {
        return ConfigOptions.key(key).stringType().noDefaultValue();
    }

    private static ConfigOption<MemorySize> size(String key, int mebibytes) {
        return ConfigOptions.key(key).memoryType().defaultValue(MemorySize.ofMebiBytes(mebibytes));
    }

    private static <T extends Enum<T>> ConfigOption<T> choice(String key, T fallback) {
        return ConfigOptions.key(key).enumType(fallback.getDeclaringClass()).defaultValue(fallback);
    }
}
