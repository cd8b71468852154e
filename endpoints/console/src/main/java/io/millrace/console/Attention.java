package io.millrace.console;

import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.DescribeStreamLoadResponse;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionStatus;
import io.millrace.proto.api.v1.GroupState;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.HotKey;
import io.millrace.proto.api.v1.ShardLoad;
import io.millrace.proto.api.v1.StreamMode;
import io.millrace.proto.api.v1.StreamSummary;
import io.millrace.proto.api.v1.TableReport;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the problems that the overview shows, each with a command that fixes or explains it. Pure. */
final class Attention {

    /** A key with more of a shard's load than that cannot be helped by splitting the shard. */
    private static final double ONE_KEY = 0.5;

    private static final Duration LONG = Duration.ofMinutes(5);

    /** The sentences of the cluster's status about held records, pending limits and erasures begin in this way. */
    private static final Pattern SUBJECT = Pattern.compile(
            "(?:The new limits of |An erasure in )?([Ss]tream|queue) ([\\w.-]+) (?:keeps|rejects|delete|cannot be read|is not finished)");

    private Attention() {}

    /**
     * Something to look at.
     *
     * @param page of the console that shows more; empty for none
     * @param command arguments of {@code millrace}; empty when no command fixes it
     */
    record Finding(String text, String page, String command) {}

    static List<Finding> ofCluster(ClusterStatusResponse cluster) {
        List<Finding> findings = new ArrayList<>();
        // The cluster's status knows only replica groups, but this list also has consumer groups.
        cluster.getProblemsList()
                .forEach(problem -> findings.add(new Finding(
                        problem.replaceFirst("^Group ", "Replica group ")
                                .replaceFirst("^The replica of group ", "The replica of replica group "),
                        pageOf(problem),
                        "cluster status")));
        cluster.getImbalancesList()
                .forEach(imbalance -> findings.add(new Finding(
                        imbalance.replaceFirst("^Group ", "Replica group "), pageOf(imbalance), "cluster status")));
        if (cluster.getKnownFeatureLevel() > cluster.getFeatureLevel()) {
            findings.add(new Finding(
                    "The upgrade is not finalized, so the new features of this version are not available yet.",
                    "",
                    "cluster finalize-upgrade"));
        }
        return findings;
    }

    private static String pageOf(String sentence) {
        Matcher subject = SUBJECT.matcher(sentence);
        if (!subject.lookingAt()) {
            return "";
        }
        return (subject.group(1).equals("queue") ? "/queues/" : "/streams/") + subject.group(2);
    }

    /** Shards that refuse records. */
    static Optional<Finding> ofStream(StreamSummary stream, DescribeStreamLoadResponse load) {
        if (load.getRefusedPerSecond() <= 0 || load.getShardsCount() == 0) {
            return Optional.empty();
        }
        String name = stream.getStreamName();
        ShardLoad shard = load.getShards(0);
        long refused = Math.max(1, Math.round(load.getRefusedPerSecond()));
        String text = "Stream " + name + " rejects " + refused + " records per second: " + shard.getShardId()
                + " is over its write capacity";
        Optional<HotKey> key = shard.getHotKeysList().stream()
                .filter(hot -> hot.getShare() > ONE_KEY)
                .findFirst();
        if (key.isPresent()) {
            return Optional.of(new Finding(
                    text + ", mostly because of the key " + key.get().getPartitionKey()
                            + ". Spread these records over more keys.",
                    "/streams/" + name,
                    ""));
        }
        return Optional.of(
                stream.getMode() == StreamMode.ON_DEMAND
                        ? new Finding(text + ". It will scale automatically.", "/streams/" + name, "")
                        : new Finding(
                                text + ".",
                                "/streams/" + name,
                                (stream.getFixed()
                                                ? "topic add-partitions " + name + " --total "
                                                : "stream scale " + name + " ")
                                        + 2 * stream.getOpenShardCount()));
    }

    /** Shards that fail or that nobody reads, and groups that are long behind. */
    static Optional<Finding> ofGroup(GroupSummary group, Snapshot.Lag lag) {
        String name = group.getGroupName();
        // The name of a Kafka group may contain any character.
        String page =
                "/groups/" + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
        String word = name.matches("[\\w.-]+") ? name : "'" + name.replace("'", "'\\''") + "'";
        if (group.getState() == GroupState.GROUP_STOPPED) {
            return lag.records() == 0
                    ? Optional.empty()
                    : Optional.of(new Finding(
                            "Consumer group " + name + " has no workers and " + lag.records() + " records to read.",
                            page,
                            "group describe " + word));
        }
        if (group.getFailingLeaseCount() > 0) {
            return Optional.of(new Finding(
                    "Consumer group " + name + " cannot process " + group.getFailingLeaseCount() + " of its shards.",
                    page,
                    "group explain " + word + " --failing"));
        }
        if (group.getUnheldLeaseCount() > 0) {
            return Optional.of(new Finding(
                    "Consumer group " + name + " is not reading " + group.getUnheldLeaseCount() + " of its shards.",
                    page,
                    "group explain " + word + " --unheld"));
        }
        boolean isLate = lag.millis() > LONG.toMillis() && lag.drainMillis() < 0;
        return isLate
                ? Optional.of(new Finding(
                        "Consumer group " + name + " is "
                                + Duration.ofMillis(lag.millis()).toMinutes()
                                + " minutes behind and is not catching up.",
                        page,
                        "group lag " + word))
                : Optional.empty();
    }

    static Optional<Finding> ofDelivery(Delivery delivery) {
        String page = "/deliveries/" + delivery.getName();
        if (DeliveryPages.isStalled(delivery)) {
            return Optional.of(new Finding(
                    "Delivery " + delivery.getName() + ": " + delivery.getStatusReason(),
                    page,
                    "delivery describe " + delivery.getName()));
        }
        return delivery.getStatus() == DeliveryStatus.DELIVERY_FAILED
                ? Optional.of(new Finding(
                        "Delivery " + delivery.getName() + " has failed: " + delivery.getStatusReason(),
                        page,
                        "delivery resume " + delivery.getName()))
                : Optional.empty();
    }

    static Optional<Finding> ofErrors(Delivery delivery, ErrorCounts.Count failed) {
        return failed.records() == 0
                ? Optional.empty()
                : Optional.of(new Finding(
                        "Delivery " + delivery.getName() + " has " + (failed.isLowerBound() ? "at least " : "")
                                + failed.records() + (failed.records() == 1 ? " record" : " records")
                                + " in its error output.",
                        "/deliveries/" + delivery.getName(),
                        "delivery retry-errors " + delivery.getName()));
    }

    static List<Finding> ofTable(Delivery delivery) {
        TableReport table = delivery.getTableReport();
        String failure = table.getCompactionFailure();
        return Stream.of(table.getWarning(), failure.isEmpty() ? "" : "its files cannot be merged: " + failure)
                .filter(text -> !text.isEmpty())
                .map(text -> new Finding(
                        "The table of delivery " + delivery.getName() + ": " + text,
                        "/deliveries/" + delivery.getName(),
                        "delivery describe " + delivery.getName()))
                .toList();
    }

    static Optional<Finding> ofFunction(FunctionInfo function) {
        String name = function.getName();
        if (function.getBlockedCount() > 0) {
            return Optional.of(new Finding(
                    "Function " + name + " is stalled: "
                            + function.getBlocked(0).getReason(),
                    "/functions",
                    "function describe " + name));
        }
        return function.getStatus() == FunctionStatus.FUNCTION_FAILED
                ? Optional.of(new Finding(
                        "Function " + name + " has failed: " + function.getStatusReason(),
                        "/functions",
                        "function resume " + name))
                : Optional.empty();
    }
}
