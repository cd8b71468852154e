package io.millrace.chaos.container;

import io.millrace.chaos.history.Op;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** Adds transactions over several replica groups to the Kafka workload, and a queue and a delivery to its readers. */
final class TransactionWorkload extends KafkaWorkload {

    /** For the layout {@link Layout#COMBINED}. */
    static final Map<String, String> SERVER_SETTINGS = Map.of(
            "MILLRACE_ROLES", "controller,node,gateway,delivery",
            "MILLRACE_CLUSTER_GROUPS_PER_THREE_NODES", "3",
            "MILLRACE_DELIVERY_PLACES", "/" + ContainerCluster.DELIVERED);

    private static final long PLAIN_PAUSE_MILLIS = 100;

    private final ClientThreads transactors = new ClientThreads();
    private final Path delivered;
    private final long seed;

    TransactionWorkload(ContainerCluster cluster, Recorder recorder, long seed) {
        super("transactions", cluster, recorder, PLAIN_PAUSE_MILLIS);
        this.seed = seed;
        delivered = cluster.delivered();
    }

    @Override
    List<StreamFollower> followers() {
        List<StreamFollower> followers = new ArrayList<>(super.followers());
        followers.add(PayloadFollower.ofQueue(client(), stream(), recorder()));
        followers.add(PayloadFollower.ofDelivery(client(), stream(), delivered, recorder()));
        return followers;
    }

    @Override
    public void start() {
        super.start();
        for (TopicPartition input : topic().partitions()) {
            Transactor transactor = new Transactor(topic(), input, writers(), recorder(), seed);
            transactors.start("transactor-" + input.partition(), () -> transactor.run(transactors));
        }
    }

    /** A reader gets the last record of a partition only when all transactions before it have ended. */
    @Override
    public void stopWriting() {
        transactors.stop();
        for (TopicPartition partition : topic().partitions()) {
            put(writers().attempt("closer", Op.LAST_KEY, "end of " + partition), partition.partition());
        }
        super.stopWriting();
    }

    @Override
    public void close() {
        transactors.stop();
        super.close();
    }
}
