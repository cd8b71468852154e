package io.millrace.chaos.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.BalanceDescription;
import io.millrace.client.OperationsClient;
import io.millrace.client.ShardDescription;
import io.millrace.client.TopicDescription;
import io.millrace.testkit.Program;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/** Does the work of operators. Faults reject some calls, so each is repeated until its effect shows. Thread-safe. */
final class Operations {
    private static final int MAX_SHARDS = 4;
    private static final int MAX_MOVABLE_CHAIN = 64;
    /** The numbers of divergent, corrupt and repaired blocks, which follow a group's size in the report. */
    private static final Pattern AUDIT_COUNTS = Pattern.compile("\\d (?:.i)?B((?: +[\\d,]+){3})");

    private final Cluster cluster;
    private final Backups backups;
    private final Archive archive;
    private final DeniedWriter denied;
    private final Journal journal;
    private final Waits waits;

    Operations(Cluster cluster, Backups backups, Archive archive, Journal journal, Waits waits) {
        this.cluster = cluster;
        this.backups = backups;
        this.archive = archive;
        denied = new DeniedWriter(cluster, journal, waits);
        this.journal = journal;
        this.waits = waits;
    }

    /**
     * Performs an operation, unless the streams have reached its limit.
     *
     * @param choice a random number that is not negative, which selects the subject
     */
    void perform(Round.Operation operation, int choice) {
        AtomicReference<Optional<BooleanSupplier>> attempt = new AtomicReference<>();
        waits.accepted(operation + " has a subject", () -> attempt.set(choose(operation, choice)));
        attempt.get().ifPresent(step -> {
            waits.until(operation + " is done", step);
            journal.count(operation == Round.Operation.KEEP_MOVING ? "MOVE" : operation.name(), "");
        });
    }

    /** Returns one attempt at the operation, which tells whether it is done. */
    private Optional<BooleanSupplier> choose(Round.Operation operation, int choice) {
        String stream = Streams.MOVED.get(choice % Streams.MOVED.size());
        int rest = choice / Streams.MOVED.size();
        return switch (operation) {
            case SPLIT -> split(rest);
            case MERGE -> merge(rest);
            case ADD_PARTITION -> addPartition(Streams.TOPICS.get(rest % Streams.TOPICS.size()));
            case MOVE, KEEP_MOVING -> move(stream, rest);
            case ERASE -> Optional.of(() -> archive.erase(choice, backups::saveLedger));
            case UNDELETE -> Optional.of(archive::deleteAndUndelete);
            case DENY -> Optional.of(denied::denyAndAllow);
            case AUDIT -> Optional.of(this::audit);
            case BACKUP -> Optional.of(backups::take);
            case REWRAP ->
                Optional.of(() -> {
                    cluster.client().encryption().rewrap(stream);
                    return true;
                });
        };
    }

    private boolean audit() {
        Path config = cluster.controllers().get(0).config();
        try (Program audit = Jvm.millrace(
                config.resolveSibling("audit.log"), "cluster", "audit", "--wait", "--config", config.toString())) {
            int status = audit.exitCode(Waits.LIMIT);
            journal.note("The audit has ended with status " + status + ": " + audit.logTail());
            // The status is also 0 after a repair, and a restart resets the servers' counters.
            List<String> counts = AUDIT_COUNTS
                    .matcher(audit.output())
                    .results()
                    .map(row -> row.group(1))
                    .toList();
            assertThat(counts).as(audit::logTail).allMatch(row -> row.matches("[ 0]+"));
            return status == 0 && !counts.isEmpty();
        }
    }

    private Optional<BooleanSupplier> split(int choice) {
        List<ShardDescription> open = openShards();
        ShardDescription shard = open.get(choice % open.size());
        return open.size() >= MAX_SHARDS
                ? Optional.empty()
                : Optional.of(closing(
                        List.of(shard),
                        () -> cluster.client()
                                .admin()
                                .splitShard(
                                        Streams.CLICKS,
                                        shard.shardId(),
                                        shard.range().middle())));
    }

    private Optional<BooleanSupplier> merge(int choice) {
        List<ShardDescription> open = openShards();
        if (open.size() <= 2) {
            return Optional.empty();
        }
        int first = choice % (open.size() - 1);
        List<ShardDescription> pair = open.subList(first, first + 2);
        return Optional.of(closing(
                pair,
                () -> cluster.client()
                        .admin()
                        .mergeShards(
                                Streams.CLICKS,
                                pair.get(0).shardId(),
                                pair.get(1).shardId())));
    }

    private BooleanSupplier closing(List<ShardDescription> parents, Runnable call) {
        return () -> {
            List<Long> open = openShards().stream().map(ShardDescription::uid).toList();
            boolean done = parents.stream().anyMatch(parent -> !open.contains(parent.uid()));
            if (!done) {
                call.run();
            }
            return done;
        };
    }

    private List<ShardDescription> openShards() {
        return cluster.client().admin().listShards(Streams.CLICKS).stream()
                .filter(ShardDescription::isOpen)
                .sorted(Comparator.comparing(shard -> shard.range().start()))
                .toList();
    }

    private Optional<BooleanSupplier> addPartition(String topic) {
        int before = partitions(topic).size();
        return before >= MAX_SHARDS
                ? Optional.empty()
                : Optional.of(() -> {
                    boolean done = partitions(topic).size() > before;
                    if (!done) {
                        cluster.client().topics().forceGrow(topic, before + 1);
                    }
                    return done;
                });
    }

    /** The move counts once another group takes the writes. Its copy may last into the next round. */
    private Optional<BooleanSupplier> move(String stream, int choice) {
        List<Integer> active = partitions(stream).stream()
                .filter(partition -> !partition.idle() && partition.shards().size() < MAX_MOVABLE_CHAIN)
                .map(TopicDescription.Partition::number)
                .toList();
        if (active.isEmpty()) {
            return Optional.empty();
        }
        int partition = active.get(choice % active.size());
        int source = groupOf(stream, partition);
        return Optional.of(() -> {
            if (groupOf(stream, partition) != source) {
                return true;
            }
            OperationsClient operations = cluster.client().operations();
            List<Integer> targets = operations.balance().groups().stream()
                    .filter(group -> group.number() != source && !group.retiring())
                    .map(BalanceDescription.Group::number)
                    .toList();
            operations.movePartition(stream, partition, targets.get(choice / active.size() % targets.size()));
            return false;
        });
    }

    private int groupOf(String stream, int partition) {
        List<TopicDescription.Shard> chain = partitions(stream).get(partition).shards();
        String first = chain.get(0).shardId();
        return cluster.client().admin().listShards(stream).stream()
                .filter(shard -> shard.shardId().equals(first))
                .findFirst()
                .orElseThrow()
                .group();
    }

    private List<TopicDescription.Partition> partitions(String stream) {
        return cluster.client().topics().describe(stream).partitions();
    }
}
