package io.millrace.mirror.kafka;

import io.millrace.mirror.migration.Finding;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConfigEntry;

/** Finds the settings of a Kafka broker on which its clients may rely, and which do not carry over. Pure. */
final class BrokerFindings {

    private static final Pattern OF_LISTENER =
            Pattern.compile("^listener\\.name\\.[^.]+\\.([^.]+\\.(?=sasl\\.(server|login|jaas)\\.))?");
    private static final Set<String> MECHANISMS = Set.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER");
    private static final Pattern KAFKAS_CLASS = Pattern.compile("(org\\.apache\\.)?kafka\\..*");

    /** What each kind of plugin does. */
    private static final Map<String, String> PLUGINS = Map.of(
            "authorizer.class.name", "Its rules are copied only if it shows them as ACLs.",
            "principal.builder.class", "Callers may get other names here, which their ACLs and quotas do not match.",
            "sasl.server.callback.handler.class", "Give its users passwords, or configure their issuer of tokens.",
            "client.quota.callback.class", "Set its limits with `millrace quota set`.",
            "create.topic.policy.class.name", "Nothing enforces its rules here.",
            "alter.config.policy.class.name", "Nothing enforces its rules here.");

    /**
     * A setting that changes what clients see.
     *
     * @param standard Kafka's default, which needs no finding
     * @param counterpart Millrace's setting, or empty if it has none
     */
    private record Setting(String standard, String counterpart) {}

    private static final String TOPIC_DEFAULTS = "kafka.topic-defaults";

    private static final Map<String, Setting> SETTINGS = Map.ofEntries(
            setting("auto.create.topics.enable", "true", "kafka.auto-create-topics"),
            setting("num.partitions", "1", "kafka.auto-create-partitions"),
            setting("socket.request.max.bytes", "104857600", "kafka.max-request-size"),
            setting("transaction.max.timeout.ms", "900000", "kafka.max-transaction-timeout"),
            setting("group.min.session.timeout.ms", "6000", "kafka.min-session-timeout"),
            setting("group.max.session.timeout.ms", "1800000", "kafka.max-session-timeout"),
            setting("group.consumer.session.timeout.ms", "45000", "kafka.consumer-session-timeout"),
            setting("max.connections", "2147483647", "kafka.max-connections"),
            setting("ssl.client.auth", "none", "tls.client-authorities"),
            setting("ssl.principal.mapping.rules", "DEFAULT", "tls.principal-mapping-rules"),
            setting("log.cleanup.policy", "delete", TOPIC_DEFAULTS),
            setting("log.retention.hours", "168", TOPIC_DEFAULTS),
            setting("log.retention.minutes", "10080", TOPIC_DEFAULTS),
            setting("log.retention.ms", "604800000", TOPIC_DEFAULTS),
            setting("log.retention.bytes", "-1", TOPIC_DEFAULTS),
            setting("log.message.timestamp.type", "CreateTime", TOPIC_DEFAULTS),
            setting("message.max.bytes", "1048588", TOPIC_DEFAULTS),
            setting("compression.type", "producer", TOPIC_DEFAULTS),
            setting("offsets.retention.minutes", "10080", ""),
            setting("offset.metadata.max.bytes", "4096", ""),
            setting("transactional.id.expiration.ms", "604800000", ""),
            setting("delete.topic.enable", "true", ""),
            setting("max.connections.per.ip", "2147483647", ""),
            setting("group.consumer.assignors", "uniform,range", ""),
            setting("group.consumer.heartbeat.interval.ms", "5000", ""),
            setting("group.share.record.lock.duration.ms", "30000", ""),
            setting("group.share.delivery.count.limit", "5", ""),
            setting("group.share.partition.max.record.locks", "2000", ""),
            setting("group.share.session.timeout.ms", "45000", ""),
            setting("group.share.heartbeat.interval.ms", "5000", ""));

    private final Map<String, ConfigEntry> entries = new TreeMap<>();

    private BrokerFindings(Collection<ConfigEntry> settings) {
        settings.forEach(entry -> entries.put(entry.name(), entry));
    }

    private static Map.Entry<String, Setting> setting(String name, String standard, String counterpart) {
        return Map.entry(name, new Setting(standard, counterpart));
    }

    /** Returns warnings. They do not name the broker, so those of equal brokers are equal. */
    static List<Finding> of(Collection<ConfigEntry> settings) {
        BrokerFindings broker = new BrokerFindings(settings);
        return Stream.of(broker.logins(), broker.permissions(), broker.plugins(), broker.changedSettings())
                .flatMap(List::stream)
                .distinct()
                .map(Finding::warning)
                .toList();
    }

    private List<String> logins() {
        List<String> lines = new ArrayList<>();
        for (String listener : saslListeners()) {
            String own = "listener.name." + listener.toLowerCase(Locale.ROOT) + ".sasl.enabled.mechanisms";
            for (String mechanism : list(entries.containsKey(own) ? own : "sasl.enabled.mechanisms")) {
                if (!MECHANISMS.contains(mechanism)) {
                    lines.add(
                            "Kafka's listener " + listener + " accepts "
                                    + (mechanism.equals("GSSAPI") ? "Kerberos (GSSAPI)" : mechanism)
                                    + ", which Millrace does not support. Give its clients passwords, certificates or OAuth tokens.");
                }
            }
        }
        if (isSet("delegation.token.secret.key") || isSet("delegation.token.master.key")) {
            lines.add(
                    "Kafka issues delegation tokens, which Millrace does not support. Give their clients passwords or OAuth tokens.");
        }
        return lines;
    }

    /** Kafka's default mechanism is Kerberos, which means nothing on a listener without SASL. */
    private List<String> saslListeners() {
        List<String> protocols = list("listener.security.protocol.map");
        return list("listeners").stream()
                .map(listener -> listener.replaceFirst(":.*", ""))
                .filter(name -> !list("controller.listener.names").contains(name))
                .filter(name -> protocols.stream().anyMatch(protocol -> protocol.startsWith(name + ":SASL_")))
                .toList();
    }

    private List<String> permissions() {
        List<String> lines = new ArrayList<>();
        String open = "allow.everyone.if.no.acl.found";
        // Kafka hides the values of its authorizer's settings.
        if (isSet(open) && !value(open).equalsIgnoreCase("false")) {
            lines.add("Kafka has the setting " + open
                    + ", and Millrace has no such setting. If it is true, clients lose their"
                    + " access to the topics and groups that have no ACLs, so give them ACLs or policies.");
        }
        if (isSet("super.users")) {
            lines.add("Kafka has super.users, who need no ACLs. Give them the policy Administrator.");
        }
        if (entries.containsKey("authorizer.class.name")
                && value("authorizer.class.name").isEmpty()
                && !saslListeners().isEmpty()) {
            lines.add("Kafka has no authorizer, so its users may do everything. Here they need ACLs or policies.");
        }
        return lines;
    }

    private List<String> plugins() {
        List<String> lines = new ArrayList<>();
        for (ConfigEntry entry : entries.values()) {
            String name = entry.name();
            String effect = PLUGINS.get(withoutListener(name));
            String plugin = value(name);
            if (effect != null
                    && isSet(name)
                    && (entry.isSensitive()
                            || !(plugin.isEmpty()
                                    || KAFKAS_CLASS.matcher(plugin).matches()))) {
                lines.add("Millrace does not run Kafka's plugin " + name + (plugin.isEmpty() ? "" : "=" + plugin) + ". "
                        + effect);
            }
        }
        return lines;
    }

    private List<String> changedSettings() {
        List<String> lines = new ArrayList<>();
        for (String name : entries.keySet()) {
            Setting setting = SETTINGS.get(withoutListener(name));
            if (setting != null && isSet(name) && !value(name).equalsIgnoreCase(setting.standard())) {
                lines.add("Kafka's setting " + name + (value(name).isEmpty() ? "" : "=" + value(name))
                        + " is not copied. " + advice(name, setting));
            }
        }
        return lines;
    }

    private static String advice(String name, Setting setting) {
        if (setting.counterpart().equals(TOPIC_DEFAULTS)) {
            return "The copied topics keep it, and new ones get it from " + TOPIC_DEFAULTS + ".";
        }
        if (name.startsWith("group.share.")) {
            return "The copied share groups keep it, and new ones need it as a group config.";
        }
        return setting.counterpart().isEmpty()
                ? "Millrace has no such setting."
                : "Millrace's setting is " + setting.counterpart() + ".";
    }

    private static String withoutListener(String name) {
        return OF_LISTENER.matcher(name).replaceFirst("");
    }

    private boolean isSet(String name) {
        ConfigEntry entry = entries.get(name);
        return entry != null && !entry.isDefault();
    }

    /** Returns nothing for a setting that is missing or hidden. */
    private String value(String name) {
        return Optional.ofNullable(entries.get(name))
                .map(ConfigEntry::value)
                .orElse("")
                .strip();
    }

    private List<String> list(String name) {
        return Arrays.stream(value(name).split(",", -1))
                .map(item -> item.strip().toUpperCase(Locale.ROOT))
                .filter(item -> !item.isEmpty())
                .toList();
    }
}
