package io.millrace.common.metadata;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.metadata.TopicConfig.ValueType;
import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.pcollections.TreePMap;

/**
 * The configs of one share group or consumer group. The accessors return the effective values.
 *
 * @param values the configs that are set, by Kafka's names, with valid values
 * @param authors who set those that make servers copy records; unknown for those from before feature level 9
 */
public record GroupConfigs(Map<String, String> values, Map<String, Caller> authors) {
    public static final String DEAD_LETTER_TOPIC = "errors.deadletterqueue.topic.name";
    public static final String DEAD_LETTER_COPIES = "errors.deadletterqueue.copy.record.enable";
    public static final String CONSUMER_SESSION_TIMEOUT = "consumer.session.timeout.ms";
    public static final String DELIVERY_COUNT_LIMIT = "share.delivery.count.limit";
    /** The delivery limit of a group that retries without end. */
    public static final int UNLIMITED = Integer.MAX_VALUE;
    /** A node that can reach the controllers uses the configs that it has got for at most this long. */
    public static final Duration MAX_AGE = Duration.ofSeconds(3);

    public static final GroupConfigs DEFAULT = new GroupConfigs(Map.of());

    private static final String BY_DURATION = "by_duration:";
    private static final int MAX_QUOTED = 100;
    private static final int LIMIT_WITH_DEAD_LETTERS = 5;

    private static final TopicConfig START = new TopicConfig(
            "share.auto.offset.reset",
            ValueType.STRING,
            "latest",
            value -> value.equals("latest")
                    || value.equals("earliest")
                    || age(value).isPresent(),
            "latest, earliest, or a duration of up to 100 years such as by_duration:PT1H",
            "Where the group starts in a topic that it has not read before.");
    private static final TopicConfig ISOLATION = new TopicConfig(
            "share.isolation.level",
            ValueType.STRING,
            "read_committed",
            Set.of("read_uncommitted", "read_committed")::contains,
            "read_uncommitted or read_committed",
            "Whether the group gets the records of open and aborted transactions.");
    private static final TopicConfig LOCK_DURATION =
            number("share.record.lock.duration.ms", 30_000, 1_000, 3_600_000, "How long a consumer may hold a record.");
    private static final TopicConfig RENEWALS =
            flag("share.renew.acknowledge.enable", true, "Whether consumers may renew their locks.");
    private static final TopicConfig DELIVERY_LIMIT = new TopicConfig(
            DELIVERY_COUNT_LIMIT,
            ValueType.INT,
            Integer.toString(UNLIMITED),
            value -> Integer.parseInt(value) == UNLIMITED
                    || (Integer.parseInt(value) >= 2 && Integer.parseInt(value) <= 25),
            "a whole number from 2 to 25, or " + UNLIMITED + " for no limit",
            "A record is discarded after this many failed deliveries. By default, only a group with a dead-letter topic has a limit.");
    private static final TopicConfig MAX_LOCKS = number(
            "share.partition.max.record.locks",
            2_000,
            100,
            10_000,
            "The most records of a partition that are delivered but not finished.");
    private static final TopicConfig HEARTBEAT =
            number("share.heartbeat.interval.ms", 5_000, 100, 60_000, "The time between a member's heartbeats.");
    private static final TopicConfig SESSION = number(
            "share.session.timeout.ms",
            45_000,
            1_000,
            1_800_000,
            "A member is removed after this time without a heartbeat.");
    private static final TopicConfig DEAD_LETTERS = new TopicConfig(
            DEAD_LETTER_TOPIC,
            ValueType.STRING,
            "",
            value -> value.matches("[a-zA-Z0-9._-]{0,249}") && !value.startsWith("__"),
            "empty, or the name of a topic that does not begin with __",
            "The topic that gets a dead letter for each rejected or exhausted record.");
    private static final TopicConfig COPIES =
            flag(DEAD_LETTER_COPIES, true, "Whether a dead letter has the key, value and headers of its record.");

    private static final TopicConfig CONSUMER_HEARTBEAT = number(
            "consumer.heartbeat.interval.ms",
            2_000,
            100,
            60_000,
            "The time between the heartbeats of a member of the consumer protocol.");
    private static final TopicConfig CONSUMER_SESSION = number(
            CONSUMER_SESSION_TIMEOUT,
            45_000,
            1_000,
            1_800_000,
            "A member of the consumer protocol is removed after this time without a heartbeat.");

    private static final List<TopicConfig> ALL = List.of(
            START,
            ISOLATION,
            LOCK_DURATION,
            RENEWALS,
            DELIVERY_LIMIT,
            MAX_LOCKS,
            HEARTBEAT,
            SESSION,
            DEAD_LETTERS,
            COPIES,
            CONSUMER_HEARTBEAT,
            CONSUMER_SESSION);

    public GroupConfigs {
        values = TreePMap.from(values);
        authors = TreePMap.from(authors);
    }

    public GroupConfigs(Map<String, String> values) {
        this(values, Map.of());
    }

    /** Returns the definitions of all group configs. */
    public static List<TopicConfig> all() {
        return ALL;
    }

    /** Returns a definition, or throws VALIDATION. */
    public static TopicConfig named(String name) {
        return ALL.stream()
                .filter(config -> config.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.VALIDATION,
                        "The group config " + QuotedText.shortened(name, MAX_QUOTED) + " is not supported. Use one of "
                                + ALL.stream().map(TopicConfig::name).collect(Collectors.joining(", ")) + "."));
    }

    /** Returns a value in the form in which it is stored, or throws VALIDATION. */
    public static String checked(String name, String value) {
        return named(name).checked("group", value);
    }

    /** Returns the configs after a change with checked values, or throws VALIDATION if they contradict each other. */
    public GroupConfigs changed(Map<String, String> set, Map<String, Caller> setBy, Collection<String> reset) {
        GroupConfigs next = new GroupConfigs(
                TreePMap.from(values).minusAll(reset).plusAll(set),
                TreePMap.from(authors).minusAll(reset).minusAll(set.keySet()).plusAll(setBy));
        requireLonger(SESSION, next.sessionMillis(), HEARTBEAT, next.heartbeatMillis());
        return next;
    }

    /** Returns whether a config is one of consumer groups. */
    public static boolean isOfConsumers(String name) {
        return name.equals(CONSUMER_HEARTBEAT.name()) || name.equals(CONSUMER_SESSION.name());
    }

    /** Throws VALIDATION unless the session of a consumer group is longer than its heartbeat interval. */
    public void checkConsumerTimes(Duration defaultSession) {
        requireLonger(
                CONSUMER_SESSION,
                consumerSessionMillis(defaultSession),
                CONSUMER_HEARTBEAT,
                Integer.parseInt(value(CONSUMER_HEARTBEAT)));
    }

    private static void requireLonger(
            TopicConfig session, int sessionMillis, TopicConfig heartbeat, int heartbeatMillis) {
        if (heartbeatMillis >= sessionMillis) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    session.name() + " is " + sessionMillis + ", but must exceed " + heartbeat.name() + ", which is "
                            + heartbeatMillis + ".");
        }
    }

    /** @param defaultSession the value of the setting {@code kafka.consumer-session-timeout} */
    public int consumerSessionMillis(Duration defaultSession) {
        return values.containsKey(CONSUMER_SESSION_TIMEOUT)
                ? Integer.parseInt(value(CONSUMER_SESSION))
                : (int) defaultSession.toMillis();
    }

    /** Returns the heartbeat interval, which is shortened if the setting has been lowered below it. */
    public int consumerHeartbeatMillis(int sessionMillis) {
        int configured = Integer.parseInt(value(CONSUMER_HEARTBEAT));
        return configured < sessionMillis ? configured : sessionMillis / 3;
    }

    public String value(TopicConfig config) {
        return values.getOrDefault(config.name(), defaults().getOrDefault(config.name(), config.defaultValue()));
    }

    /** Returns the defaults that a dead-letter topic changes. Without its author, no Deny could stop the copying of records. */
    public Map<String, String> defaults() {
        return deadLetterTopic().isEmpty()
                ? Map.of()
                : Map.of(
                        DELIVERY_COUNT_LIMIT,
                        Integer.toString(LIMIT_WITH_DEAD_LETTERS),
                        DEAD_LETTER_COPIES,
                        Boolean.toString(authors.containsKey(DEAD_LETTER_TOPIC)));
    }

    /** Returns the configs for one topic. A group that reads its own dead letters would write them forever, so it writes none there. */
    public GroupConfigs inTopic(String topic) {
        return topic.equals(values.get(DEAD_LETTER_TOPIC))
                ? new GroupConfigs(TreePMap.from(values).minus(DEAD_LETTER_TOPIC), authors)
                : this;
    }

    public boolean startsAtEarliest() {
        return value(START).equals("earliest");
    }

    /** Returns the age of the oldest record that a new group gets, if it starts by duration. */
    public Optional<Duration> startAge() {
        return age(value(START));
    }

    public boolean readsUncommitted() {
        return value(ISOLATION).equals("read_uncommitted");
    }

    public int lockMillis() {
        return Integer.parseInt(value(LOCK_DURATION));
    }

    public boolean allowsRenewals() {
        return Boolean.parseBoolean(value(RENEWALS));
    }

    public int deliveryLimit() {
        return Integer.parseInt(value(DELIVERY_LIMIT));
    }

    public int maxLocks() {
        return Integer.parseInt(value(MAX_LOCKS));
    }

    public int heartbeatMillis() {
        return Integer.parseInt(value(HEARTBEAT));
    }

    public int sessionMillis() {
        return Integer.parseInt(value(SESSION));
    }

    public Optional<String> deadLetterTopic() {
        return Optional.ofNullable(values.get(DEAD_LETTER_TOPIC)).filter(name -> !name.isEmpty());
    }

    public boolean copiesRecords() {
        return Boolean.parseBoolean(value(COPIES));
    }

    private static Optional<Duration> age(String start) {
        try {
            return Optional.of(start)
                    .filter(value -> value.startsWith(BY_DURATION) && value.length() <= MAX_QUOTED)
                    .map(value -> Duration.parse(value.substring(BY_DURATION.length())))
                    .filter(age -> !age.isNegative() && age.compareTo(TopicInfo.FOREVER) <= 0);
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    private static TopicConfig number(String name, int standard, int min, int max, String description) {
        return new TopicConfig(
                name,
                ValueType.INT,
                Integer.toString(standard),
                value -> Integer.parseInt(value) >= min && Integer.parseInt(value) <= max,
                "a whole number from " + min + " to " + max,
                description);
    }

    private static TopicConfig flag(String name, boolean standard, String description) {
        return new TopicConfig(
                name, ValueType.BOOLEAN, Boolean.toString(standard), value -> true, "true or false", description);
    }
}
