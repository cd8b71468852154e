package io.millrace.cli;

import io.millrace.client.GroupAdmin;
import io.millrace.client.GroupDescription;
import io.millrace.client.GroupLag;
import io.millrace.client.GroupPartition;
import io.millrace.client.GroupReset;
import io.millrace.client.IdleGroupDescription;
import io.millrace.client.ShardExplanation;
import io.millrace.client.StartPosition;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/** One group, {@code billing}, with a worker and two shards, that remembers what it was asked for. */
public final class FakeGroups implements GroupAdmin {

    public Map<String, StartPosition> resetTo = Map.of();
    public final Map<String, List<Map<String, Object>>> imported = new TreeMap<>();
    public boolean exists = true;
    public boolean running;
    public Optional<String> kafkaProtocol = Optional.empty();

    @Override
    public List<GroupDescription> listGroups() {
        return exists ? List.of(describeGroup("billing")) : List.of();
    }

    @Override
    public GroupDescription describeGroup(String group) {
        known(group);
        return new GroupDescription(
                "billing",
                GroupDescription.State.BALANCING,
                1,
                1,
                1,
                Instant.ofEpochMilli(1_700_000_000_000L),
                new TreeMap<>(Map.of("orders", Optional.of(StartPosition.trimHorizon()))),
                Duration.ofSeconds(10),
                Duration.ofSeconds(30),
                List.of(new GroupDescription.Worker("w1", "host-1", 1, Duration.ofMillis(1500), true)),
                List.of(
                        new GroupDescription.Lease(
                                "orders",
                                "shardId-000000000000",
                                Optional.of("w1"),
                                7,
                                GroupDescription.Position.RECORD,
                                Optional.of("4711"),
                                Optional.of(Instant.ofEpochMilli(1_700_000_100_000L))),
                        new GroupDescription.Lease(
                                "orders",
                                "shardId-000000000001",
                                Optional.empty(),
                                0,
                                GroupDescription.Position.START,
                                Optional.empty(),
                                Optional.empty())),
                kafkaProtocol,
                0);
    }

    @Override
    public GroupLag groupLag(String group) {
        known(group);
        return new GroupLag(
                List.of(
                        new GroupLag.Shard(
                                "orders",
                                "shardId-000000000000",
                                Optional.of("w1"),
                                1200,
                                2_500_000,
                                Duration.ofSeconds(3),
                                Optional.of(Duration.ofSeconds(1)),
                                true,
                                Optional.empty()),
                        new GroupLag.Shard(
                                "orders",
                                "shardId-000000000001",
                                Optional.empty(),
                                0,
                                0,
                                Duration.ZERO,
                                Optional.empty(),
                                false,
                                Optional.empty())),
                1200,
                2_500_000,
                Duration.ofSeconds(3),
                300,
                100,
                Optional.of(Duration.ofSeconds(6)),
                List.of("no server that knows the end of shardId-000000000001 of orders has answered"),
                List.of());
    }

    @Override
    public List<GroupPartition> groupPartitions(String group) {
        return List.of(
                new GroupPartition(
                        "orders",
                        0,
                        Optional.of("w1"),
                        OptionalLong.of(4712),
                        Optional.of(Instant.EPOCH),
                        Optional.of(new GroupPartition.Lag(5912, 1200, Duration.ofSeconds(3))),
                        Optional.empty()),
                new GroupPartition(
                        "orders",
                        1,
                        Optional.empty(),
                        OptionalLong.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));
    }

    @Override
    public List<ShardExplanation> explainGroup(String group) {
        known(group);
        return List.of(
                new ShardExplanation(
                        "orders",
                        Optional.of("shardId-000000000000"),
                        "HELD",
                        Optional.of("w1"),
                        "w1 holds it",
                        Optional.empty()),
                new ShardExplanation(
                        "orders",
                        Optional.of("shardId-000000000001"),
                        "NO_WORKER",
                        Optional.empty(),
                        "the group has no workers",
                        Optional.empty()));
    }

    @Override
    public GroupReset resetOffsets(
            String group, Map<String, StartPosition> streams, GroupReset.Clock clock, boolean dryRun) {
        stopped(group);
        resetTo = new TreeMap<>(streams);
        return new GroupReset(Optional.empty(), List.of(), 2, List.of());
    }

    @Override
    public void deleteGroup(String group) {
        stopped(group);
        exists = false;
    }

    @Override
    public int importLeases(String application, List<Map<String, Object>> items) {
        imported.computeIfAbsent(application, name -> new ArrayList<>()).addAll(items);
        return items.size() - 1;
    }

    private void stopped(String group) {
        known(group);
        if (running) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE, "Consumer group billing has workers: w1; stop them first.");
        }
    }

    private void known(String group) {
        if (!exists || !group.equals("billing")) {
            throw new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "Consumer group " + group + " not found.");
        }
    }

    @Override
    public GroupReset resetOrCreate(
            String group, Map<String, StartPosition> streams, GroupReset.Clock clock, boolean dryRun) {
        throw new UnsupportedOperationException();
    }

    @Override
    public GroupReset restoreOffsets(String group, List<GroupReset.Offset> offsets, boolean dryRun) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<IdleGroupDescription> listIdleGroups(Duration idle) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void deleteIdleGroup(String group, Duration idle, boolean dryRun) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void commitOffsets(String group, String stream, Map<String, Long> nextOffsets) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void commitOffset(String group, String stream, int partition, long offset) {
        throw new UnsupportedOperationException();
    }
}
