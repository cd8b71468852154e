package io.millrace.backup.stream;

import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Table;
import io.millrace.common.id.ShardId;
import io.millrace.proto.api.v1.LayoutShard;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * What a restore brings back and what it does not, for the operator. Pure.
 *
 * @param name the name of the restored stream
 * @param withOffsets whether the positions of consumer groups are restored
 */
record RestorePlan(BackedUpStream stream, List<SourceShard> shards, String name, boolean withOffsets) {

    private static final int LISTED_SHARDS = 50;
    private static final int LISTED_GROUPS = 10;

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("The backup " + stream.backup().location() + " was made at "
                + stream.backup().manifest().created() + ".");
        OptionalLong oldest = oldestMillis();
        lines.add("It has "
                + Human.bytes(shards.stream().mapToLong(it -> it.bytesFrom(0)).sum()) + " of stream '"
                + stream.name() + "' in " + Human.count(shards.size(), "shard")
                + (oldest.isPresent() ? ", from " + Instant.ofEpochMilli(oldest.getAsLong()) + " on." : "."));
        Table table = Table.of("SHARD", ">PARTITION", ">FIRST OFFSET", ">END OFFSET", ">SIZE");
        for (SourceShard shard : shards.subList(0, Math.min(shards.size(), LISTED_SHARDS))) {
            LayoutShard layout = shard.layout();
            table.row(
                    new ShardId(shard.number()).toString(),
                    layout.hasPartition() ? String.valueOf(layout.getPartition()) : "-",
                    String.valueOf(layout.getBaseOffset() + shard.first()),
                    String.valueOf(layout.getBaseOffset() + shard.end()),
                    Human.bytes(shard.bytesFrom(0)));
        }
        lines.addAll(table.lines());
        if (shards.size() > LISTED_SHARDS) {
            lines.add("The table leaves out " + Human.count(shards.size() - LISTED_SHARDS, "shard") + ".");
        }
        if (!stream.namesakes().isEmpty()) {
            lines.add("Other streams in the backup had the same name: " + BackedUpStream.options(stream.namesakes())
                    + ".");
        }
        List<String> groups = stream.positions().groups();
        if (!groups.isEmpty()) {
            lines.add("It has the offsets of " + Human.count(groups.size(), "consumer group")
                    + (groups.size() > LISTED_GROUPS ? ", including " : ": ")
                    + String.join(", ", groups.subList(0, Math.min(groups.size(), LISTED_GROUPS)))
                    + (withOffsets ? ". They are restored too." : ". To restore them too, add --with-offsets."));
        }
        lines.add((withOffsets ? "Share groups" : "Consumer offsets")
                + ", registered consumers, deliveries and functions are not restored.");
        return lines;
    }

    /** @param keepsDenies whether the cluster applies the original's Denies to a copy */
    List<String> warnings(boolean keepsDenies) {
        List<String> warnings = new ArrayList<>();
        warnings.add(
                "Records that were deleted after " + stream.backup().manifest().created() + " come back.");
        if (!name.equals(stream.name())) {
            warnings.add("The policies and ACLs for the name '" + name + "' apply. "
                    + (keepsDenies
                            ? "Denies of reading '" + stream.name() + "' apply too."
                            : "A Deny that names only '" + stream.name() + "' does not protect the restored records."));
        }
        if (!stream.info().options().policy().isEmpty()) {
            warnings.add("The stream's resource policy is not restored"
                    + (keepsDenies ? ", but its Denies of reading apply: " : ": ")
                    + stream.info().options().policy());
        }
        return warnings;
    }

    RestoredSettings settings(long nowMillis) {
        long partitionBytes = shards.stream()
                .collect(Collectors.groupingBy(
                        shard -> shard.layout().hasPartition() ? shard.layout().getPartition() : shard.number(),
                        Collectors.summingLong(shard -> shard.bytesFrom(0))))
                .values()
                .stream()
                .reduce(0L, Math::max);
        Duration age = Duration.ofMillis(Math.max(0, nowMillis - oldestMillis().orElse(nowMillis)));
        return RestoredSettings.finished(stream.layout().getSettings(), name, age, partitionBytes);
    }

    private OptionalLong oldestMillis() {
        return shards.stream()
                .flatMap(shard -> shard.from(0).stream())
                .mapToLong(part -> part.extent().arrivalMillis())
                .min();
    }
}
