package io.millrace.bench;

import io.millrace.bench.storage.StorageBench;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code millrace bench}: measures a cluster of its own or a given one. */
@Command(
        name = "bench",
        description = "Measure the throughput, latency, CPU time and memory use of a cluster.",
        subcommands = {
            PutBench.class,
            GetBench.class,
            SubscribeBench.class,
            EndToEndBench.class,
            KinesisBench.class,
            ReshardBench.class,
            ShardsBench.class,
            GroupsBench.class,
            HandoverBench.class,
            LeasesBench.class,
            DeliveryBench.class,
            QueueBench.class,
            FunctionBench.class,
            PolicyBench.class,
            StorageBench.class,
            ConsoleBench.class
        },
        footer = {
            "",
            "Without --endpoint, the benchmark starts a local cluster: three servers on free ports of"
                    + " this machine, each in its own JVM, with their data in a temporary directory and no "
                    + "limits (--profile unlimited).",
            "",
            "'still compiling' is true if the JIT compilers of the servers and of this process used a tenth of their"
                    + " CPU time during the measurement. Such figures are cold: repeat the run with a longer warm-up.",
            "",
            "Examples:",
            "  millrace bench put --shards 4 --seconds 20 --warmup 60",
            "  millrace bench e2e --rate 5MB --consumers 5 --output json",
            "  millrace bench kinesis --operation PutRecord --via follower --warmup 120",
            "  millrace bench reshard --from 1000 --to 2000 --runs 5 --output json",
            "  millrace bench shards --streams 20 --shards 1000 --server-jvm=-Xmx3g",
            "  millrace bench handover --shards 16 --workers 4 --rounds 10"
        })
public final class BenchCommand implements Runnable {

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public void run() {
        CommandSpec own = spec;
        if (own != null) {
            throw new ParameterException(
                    own.commandLine(),
                    "specify what to measure: put, get, subscribe, e2e, kinesis, reshard, shards, groups,"
                            + " handover, leases,"
                            + " delivery, queue, function, policy, storage or console");
        }
    }
}
