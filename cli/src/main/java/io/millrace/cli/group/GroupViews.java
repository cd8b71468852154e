package io.millrace.cli.group;

import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.cli.terminal.Times;
import io.millrace.client.GroupDescription;
import io.millrace.client.GroupLag;
import io.millrace.client.GroupPartition;
import io.millrace.client.ShardExplanation;
import io.millrace.client.StartPosition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Consumer groups as tables and as JSON. */
final class GroupViews {

    private static final Set<String> UNHELD = Set.of("HOLDER_SILENT", "ASSIGNING", "NO_WORKER", "STREAM_MISSING");

    /** A group that subscribes to a pattern may read thousands. The JSON output has all of them. */
    private static final int MAX_NAMED_STREAMS = 5;

    private GroupViews() {}

    private static String someOf(Set<String> streams) {
        String first = streams.stream().sorted().limit(MAX_NAMED_STREAMS).collect(Collectors.joining(","));
        return streams.size() > MAX_NAMED_STREAMS
                ? first + " and " + Human.count(streams.size() - MAX_NAMED_STREAMS) + " more"
                : first;
    }

    private static String state(GroupDescription group) {
        return group.failingLeases() > 0 ? "FAILING" : group.state().name();
    }

    static List<String> table(List<GroupDescription> groups) {
        boolean withKind =
                groups.stream().anyMatch(group -> group.kafkaProtocol().isPresent());
        List<String> heads = new ArrayList<>(List.of("GROUP", "STATE", ">WORKERS", ">HELD", ">UNHELD", "STREAMS"));
        if (withKind) {
            heads.add("KIND");
        }
        Table table = Table.of(heads.toArray(String[]::new));
        for (GroupDescription group : groups) {
            List<String> cells = new ArrayList<>(List.of(
                    group.name(),
                    state(group),
                    Human.count(group.workerCount()),
                    Human.count(group.heldLeases()),
                    Human.count(group.unheldLeases()),
                    someOf(group.streams().keySet())));
            if (withKind) {
                cells.add(group.kafkaProtocol()
                        .map(protocol -> protocol.equals("share") ? protocol : "kafka")
                        .orElse("millrace"));
            }
            table.row(cells.toArray(String[]::new));
        }
        return table.lines();
    }

    /** Shows the partitions of a Kafka group in place of its shards. */
    static List<String> page(GroupDescription group, List<GroupPartition> partitions) {
        List<String> page = new ArrayList<>();
        String since = group.name() + ", " + state(group) + ", since " + Times.of(group.created());
        page.add(group.kafkaProtocol()
                .map(protocol -> "Kafka group " + since + ", " + protocol + " protocol")
                .orElse("group " + since + ", failover " + Human.duration(group.failover()) + ", drain "
                        + Human.duration(group.drain())));
        if (group.kafkaProtocol().isPresent() && group.streams().size() > MAX_NAMED_STREAMS) {
            page.add("reads " + someOf(group.streams().keySet()));
        } else {
            new TreeMap<>(group.streams())
                    .forEach((stream, start) -> page.add("reads " + stream
                            + start.map(it -> " from " + words(it)).orElse("")));
        }
        if (group.failingLeases() > 0) {
            page.add("cannot process " + Human.count(group.failingLeases(), "shard")
                    + "; to see why, run: millrace group explain " + group.name() + " --failing");
        }
        page.add("");
        Table workers = Table.of("WORKER", "HOST", ">LEASES", ">HEARD", "SESSION");
        group.workers()
                .forEach(worker -> workers.row(
                        worker.id(),
                        worker.host(),
                        Human.count(worker.leases()),
                        Human.duration(worker.sinceHeartbeat()) + " ago",
                        worker.connected() ? "yes" : "no"));
        page.addAll(group.workers().isEmpty() ? List.of("no workers") : workers.lines());
        page.add("");
        if (!partitions.isEmpty()) {
            page.addAll(PartitionViews.table(partitions));
            return page;
        }
        Table leases = Table.of("STREAM", "SHARD", "WORKER", ">EPOCH", "CHECKPOINT", "STORED");
        group.leases()
                .forEach(lease -> leases.row(
                        lease.stream(),
                        lease.shardId(),
                        lease.worker().orElse("-"),
                        Long.toString(lease.epoch()),
                        lease.sequenceNumber().orElse(lease.position().name()),
                        lease.checkpointed().map(Times::of).orElse("-")));
        page.addAll(group.leases().isEmpty() ? List.of("no shards") : leases.lines());
        return page;
    }

    static List<String> page(GroupLag lag) {
        List<String> page = new ArrayList<>();
        page.add(Human.count(lag.records(), "record") + " behind, about " + Human.bytes(lag.bytes()) + ", the oldest "
                + Human.duration(lag.longest()) + " old");
        page.add(String.format(
                Locale.ROOT,
                "%,.0f records/s processed, %,.0f records/s written; %s",
                lag.recordsPerSecond(),
                lag.incomingPerSecond(),
                lag.drain()
                        .map(drain -> drain.isZero() ? "caught up" : "caught up in " + Human.duration(drain))
                        .orElse("not catching up, or not known yet")));
        lag.shards()
                .forEach(shard -> shard.blockingTransaction()
                        .ifPresent(id -> page.add(shard.shardId() + " of " + shard.stream()
                                + " is blocked by the open transaction '" + id + "'")));
        page.add("");
        if (!lag.partitions().isEmpty()) {
            page.addAll(PartitionViews.table(lag.partitions()));
            return page;
        }
        Table table = Table.of("STREAM", "SHARD", "WORKER", ">RECORDS", ">BYTES", ">BEHIND", ">CHECKPOINT AGE");
        for (GroupLag.Shard shard : lag.shards()) {
            table.row(
                    shard.stream(),
                    shard.shardId(),
                    shard.worker().orElse("-"),
                    shard.known() ? Human.count(shard.records()) : "?",
                    shard.known() ? Human.bytes(shard.bytes()) : "?",
                    shard.known() ? Human.duration(shard.behind()) : "?",
                    shard.checkpointAge().map(Human::duration).orElse("-"));
        }
        page.addAll(lag.shards().isEmpty() ? List.of("no shards") : table.lines());
        return page;
    }

    /** True for a shard that should be read now and is not. */
    static boolean isUnheld(ShardExplanation shard) {
        return UNHELD.contains(shard.state());
    }

    static List<String> explanations(List<ShardExplanation> shards) {
        Table table = Table.of("STREAM", "SHARD", "STATE", "WHY");
        for (ShardExplanation shard : shards) {
            table.row(shard.stream(), shard.shardId().orElse("-"), shard.state(), shard.reason());
        }
        return table.lines();
    }

    static String words(StartPosition start) {
        return start.kind() == StartPosition.Kind.AT_TIMESTAMP
                ? Times.of(Instant.ofEpochMilli(start.timestampMillis()))
                : start.kind().name();
    }

    static Map<String, Object> json(GroupDescription group) {
        Map<String, Object> json = Json.object();
        json.put("name", group.name());
        json.put("state", group.state().name());
        group.kafkaProtocol().ifPresent(protocol -> json.put("kafkaProtocol", protocol));
        json.put("workerCount", group.workerCount());
        json.put("heldLeases", group.heldLeases());
        json.put("unheldLeases", group.unheldLeases());
        json.put("failingLeases", group.failingLeases());
        json.put("created", group.created().toString());
        Map<String, Object> streams = Json.object();
        new TreeMap<>(group.streams())
                .forEach((stream, start) ->
                        streams.put(stream, start.map(GroupViews::startJson).orElse("")));
        json.put("streams", streams);
        json.put("failoverMillis", group.failover().toMillis());
        json.put("drainMillis", group.drain().toMillis());
        json.put("workers", group.workers().stream().map(Json::of).toList());
        json.put("leases", group.leases().stream().map(GroupViews::json).toList());
        return json;
    }

    private static String startJson(StartPosition start) {
        return start.kind() == StartPosition.Kind.AT_TIMESTAMP
                ? Instant.ofEpochMilli(start.timestampMillis()).toString()
                : start.kind().name();
    }

    private static Map<String, Object> json(GroupDescription.Lease lease) {
        return Json.of(lease, Map.of("worker", "", "sequenceNumber", "", "checkpointed", ""));
    }

    static Map<String, Object> json(GroupLag lag) {
        Map<String, Object> json = Json.object();
        json.put("records", lag.records());
        json.put("bytes", lag.bytes());
        json.put("longestMillis", lag.longest().toMillis());
        json.put("recordsPerSecond", lag.recordsPerSecond());
        json.put("incomingPerSecond", lag.incomingPerSecond());
        json.put("drainMillis", lag.drain().map(Duration::toMillis).orElse(-1L));
        json.put("shards", lag.shards().stream().map(GroupViews::json).toList());
        json.put("problems", lag.problems());
        return PartitionViews.addTo(json, lag.partitions());
    }

    private static Map<String, Object> json(GroupLag.Shard shard) {
        return Json.of(shard, Map.of("worker", "", "checkpointAge", Duration.ofMillis(-1)));
    }

    static Map<String, Object> json(ShardExplanation shard) {
        Map<String, Object> json = Json.of(shard, Map.of("shardId", "", "worker", ""));
        shard.failure().ifPresent(failure -> json.put("failure", json(failure)));
        return json;
    }

    private static Map<String, Object> json(ShardExplanation.Failure failure) {
        Map<String, Object> json = Json.object();
        json.put("sequenceNumber", failure.sequenceNumber().orElse(""));
        json.put("exceptionClass", failure.exceptionClass());
        json.put("since", failure.since().toString());
        json.put("retried", failure.isRetried());
        return json;
    }
}
