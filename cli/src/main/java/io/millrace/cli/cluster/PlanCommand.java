package io.millrace.cli.cluster;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.input.ByteCountConverter;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace plan}: a calculator, which asks no cluster. */
@Command(
        name = "plan",
        description = "Estimate the number and size of the servers that a workload needs, based on the "
                + "measurements in docs/operate/sizing.md.",
        footer = {
            "",
            "The command does not contact a cluster. The estimate leaves headroom for the loss of a "
                    + "zone: half of the CPU and 30%% of the disk.",
            "",
            "Examples:",
            "  millrace plan --write 50MB/s --shards 200 --retention 7d --consumers 5",
            "  millrace plan --write 200MB/s --retention 24h --cores 16 --disk 4TB"
        })
public final class PlanCommand implements Callable<Integer> {

    @Mixin
    private final OutputOption output;

    @Option(
            names = "--write",
            required = true,
            paramLabel = "RATE",
            converter = ByteCountConverter.class,
            description = "Write throughput, such as 50MB/s.")
    private double write;

    @Option(names = "--shards", description = "Number of open shards (default: as many as the throughput requires).")
    private int shards;

    @Option(
            names = "--retention",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            defaultValue = "24h",
            description = "Retention period (default: ${DEFAULT-VALUE}).")
    private Duration retention = Duration.ZERO;

    @Option(
            names = "--consumers",
            defaultValue = "1",
            description = "Number of consumers that each read all data (default: ${DEFAULT-VALUE}).")
    private int consumers;

    @Option(
            names = "--consumer-groups",
            description = "Number of consumer groups with a position in each shard, including idle ones (default: as"
                    + " --consumers).")
    private @Nullable Integer consumerGroups;

    @Option(
            names = "--producers",
            defaultValue = "10",
            description = "Number of producers that write to each shard within a day; each restart counts (default:"
                    + " ${DEFAULT-VALUE}).")
    private int producers;

    @Option(
            names = "--copy-rate",
            paramLabel = "RATE",
            converter = ByteCountConverter.class,
            defaultValue = "100MiB/s",
            description = "The setting raft.copy-rate (default: ${DEFAULT-VALUE}).")
    private double copyRate;

    @Option(names = "--cores", defaultValue = "8", description = "CPU cores per server (default: ${DEFAULT-VALUE}).")
    private int cores;

    @Option(
            names = "--disk",
            paramLabel = "SIZE",
            converter = ByteCountConverter.class,
            defaultValue = "0B",
            description = "Disk size per server, such as 2TB (default: as much as is needed).")
    private double disk;

    @Option(
            names = "--local-retention",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description =
                    "With tiered storage, how long records stay on the servers' disks, such as 24h (default: no tier).")
    private @Nullable Duration localRetention;

    PlanCommand(CommandContext context) {
        output = new OutputOption(context);
    }

    @Override
    public Integer call() {
        check();
        CapacityPlan plan = CapacityPlan.of(
                new CapacityPlan.Load(write, shards, onDisk(), consumers, cores, disk, producers, groups(), copyRate));
        return output.print(json(plan), () -> page(plan));
    }

    private int groups() {
        return Objects.requireNonNullElse(consumerGroups, consumers);
    }

    private Duration onDisk() {
        Duration local = localRetention;
        return local == null || local.compareTo(retention) > 0 ? retention : local;
    }

    /** The tier has one copy of the records, until their deletion a week after they expire. */
    private double tierBytes() {
        return onDisk().equals(retention) ? 0 : write * retention.plusDays(7).toSeconds();
    }

    private void check() {
        if (write <= 0 || copyRate <= 0 || cores < 1 || onDisk().isZero()) {
            throw CommandFailure.usage("--write, --retention, --copy-rate and --cores must be greater than zero");
        }
        if (shards < 0 || consumers < 0 || groups() < 0 || producers < 0) {
            throw CommandFailure.usage("--shards, --consumers, --consumer-groups and --producers must not be negative");
        }
    }

    private List<String> page(CapacityPlan plan) {
        Table page = Table.of("", "")
                .row("servers", plan.servers() + ", " + plan.servers() / 3 + " in each of three zones")
                .row(
                        "cores per server",
                        cores + "; on average " + percent(plan.cores() / plan.servers() / cores * CapacityPlan.BUSY)
                                + " busy")
                .row(
                        "memory per server",
                        size(plan.memoryPerServer()) + " (heap " + size(plan.memoryPerServer() / 2) + ")")
                .row("state on the heap", stateAdvice(plan.state()))
                .row(
                        "disk per server",
                        size(plan.diskPerServer()) + ", written at " + size(plan.diskWritesPerServer()) + "/s")
                .row("disk replacement", replacementAdvice(plan))
                .row("network per server", size(plan.networkPerServer()) + "/s each way")
                .row("replica groups", "cluster.groups-per-three-nodes: " + plan.groupsPerThreeServers())
                .row("shards", shardAdvice(plan));
        if (tierBytes() > 0) {
            page.row("tier", size(tierBytes()) + " with the default tier.delete-after");
        }
        return List.copyOf(page.body());
    }

    private static String stateAdvice(StateHeap state) {
        return "up to " + size(state.total()) + ": log files " + size(state.logFiles()) + ", producers "
                + size(state.producers()) + ", shards and groups " + size(state.shards() + state.metadata());
    }

    private String replacementAdvice(CapacityPlan plan) {
        String rate = " at a raft.copy-rate of " + size(copyRate) + "/s";
        return plan.replacement()
                .map(time -> "about " + Human.duration(time) + rate)
                .orElse("never ends" + rate + ", because writers are faster; raise it");
    }

    private String shardAdvice(CapacityPlan plan) {
        if (shards >= plan.shardsNeeded()) {
            return shards + " can accept " + size(shards * 1e6) + "/s";
        }
        return "at least " + plan.shardsNeeded() + " in the default profile (1 MB/s each)"
                + (shards > 0 ? "; " + shards + " are too few" : "");
    }

    private Map<String, Object> json(CapacityPlan plan) {
        Map<String, Object> json = Json.object();
        json.put("servers", plan.servers());
        json.put("cores", plan.cores());
        json.put("memoryBytesPerServer", Math.round(plan.memoryPerServer()));
        json.put("stateHeapBytesPerServer", Math.round(plan.state().total()));
        plan.replacement().ifPresent(time -> json.put("diskReplacementSeconds", time.toSeconds()));
        json.put("diskBytesPerServer", Math.round(plan.diskPerServer()));
        json.put("diskWriteBytesPerSecondPerServer", Math.round(plan.diskWritesPerServer()));
        json.put("networkBytesPerSecondPerServer", Math.round(plan.networkPerServer()));
        json.put("groupsPerThreeServers", plan.groupsPerThreeServers());
        json.put("shardsNeeded", plan.shardsNeeded());
        if (tierBytes() > 0) {
            json.put("tierBytes", Math.round(tierBytes()));
        }
        return json;
    }

    private static String percent(double part) {
        return String.format(Locale.ROOT, "%.0f %%", part * 100);
    }

    /** Decimal units, two significant digits: the figures are no better. */
    private static String size(double bytes) {
        String[] units = {"B", "kB", "MB", "GB", "TB", "PB"};
        double value = bytes;
        int unit = 0;
        while (value >= 1000 && unit < units.length - 1) {
            value /= 1000;
            unit++;
        }
        return String.format(Locale.ROOT, value < 10 ? "%.1f %s" : "%.0f %s", value, units[unit]);
    }
}
