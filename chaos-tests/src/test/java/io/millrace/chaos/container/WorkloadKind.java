package io.millrace.chaos.container;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Workloads by name. */
enum WorkloadKind {
    /**
     * Single puts, with one polling reader and one push reader. No record may be lost, duplicated, modified, skipped or
     * reordered.
     */
    LOG {
        @Override
        Workload make(ContainerCluster cluster, Recorder recorder, long seed) {
            return new LogWorkload(cluster, recorder);
        }
    },
    /** An idempotent producer and two readers. As for {@link #LOG}, and each record is stored exactly once. */
    IDEMPOTENT {
        @Override
        Workload make(ContainerCluster cluster, Recorder recorder, long seed) {
            return ProducerWorkload.idempotent(cluster, recorder);
        }
    },
    /** As {@link #IDEMPOTENT}, while shards split and merge. The properties hold across parent and child shards. */
    RESHARD {
        @Override
        Workload make(ContainerCluster cluster, Recorder recorder, long seed) {
            return ProducerWorkload.reshard(cluster, recorder, seed);
        }
    },
    /**
     * Three workers of a consumer group, one of which repeatedly joins and leaves. Every record is processed, and no
     * worker continues with a shard after another has started on it.
     */
    GROUP {
        @Override
        Workload make(ContainerCluster cluster, Recorder recorder, long seed) {
            return ProducerWorkload.group(cluster, recorder, seed);
        }
    },
    /** Registered consumers that renew and take over subscriptions. There are no gaps and no duplicates. */
    PUSH {
        @Override
        Workload make(ContainerCluster cluster, Recorder recorder, long seed) {
            return new PushWorkload(cluster, recorder, seed);
        }
    },
    /** The AWS SDK, calling each server in turn. There are no gaps and no duplicates. */
    KINESIS {
        @Override
        Workload make(ContainerCluster cluster, Recorder recorder, long seed) {
            return new KinesisWorkload(cluster, recorder);
        }
    },
    /**
     * An idempotent Kafka producer, a Kafka consumer, a group of each protocol, and a Kinesis reader. As for {@link
     * #IDEMPOTENT}, and both protocols agree on every offset. Committed offsets are linearizable, and the producer
     * continues after the last fault.
     */
    KAFKA {
        @Override
        Workload make(ContainerCluster cluster, Recorder recorder, long seed) {
            return new KafkaWorkload(cluster, recorder);
        }
    },
    /**
     * As {@link #KAFKA}, with four transactional processors that commit, abort and crash, and with a queue and a
     * delivery as further readers. No aborted record is read, no commit is lost or torn, offsets agree with outputs,
     * and no reader is stuck.
     */
    TRANSACTIONS {
        @Override
        Workload make(ContainerCluster cluster, Recorder recorder, long seed) {
            return new TransactionWorkload(cluster, recorder, seed);
        }
    },
    /** Four clients that change streams, tags, shard counts and checkpoints. The history is linearizable. */
    CONTROL {
        @Override
        Workload make(ContainerCluster cluster, Recorder recorder, long seed) {
            return new ControlWorkload(cluster, recorder, seed);
        }
    };

    abstract Workload make(ContainerCluster cluster, Recorder recorder, long seed);

    /** Those with these labels, separated by commas. */
    static List<WorkloadKind> named(String labels) {
        return Arrays.stream(labels.split(","))
                .map(label -> valueOf(label.toUpperCase(Locale.ROOT)))
                .toList();
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
