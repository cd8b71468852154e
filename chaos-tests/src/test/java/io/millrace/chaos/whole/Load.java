package io.millrace.chaos.whole;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;

/** Runs two writers of each kind. */
final class Load implements AutoCloseable {

    private final Loops loops;
    private final Map<String, BatchWriter> writers = new LinkedHashMap<>();

    Load(Cluster cluster, Journal journal, Deletions deletions, Volume volume, SplittableRandom random) {
        loops = new Loops(journal);
        for (int i = 1; i <= 2; i++) {
            writers.put("kafka-" + i, new KafkaWriter("kafka-" + i, volume, cluster, journal, random.split()));
            writers.put("kinesis-" + i, new KinesisWriter("kinesis-" + i, volume.kinesisKeys, cluster, journal));
            writers.put("fifo-" + i, new FifoWriter("fifo-" + i, cluster, journal));
        }
        writers.forEach((name, writer) -> loops.repeat(name, volume.writePause, loops.own(writer)::write));
        deletions.write(loops);
    }

    /** Ends each writer with an acknowledged batch, so that no transaction stays open. */
    void finish(Waits waits) {
        loops.stop();
        writers.forEach((name, writer) -> waits.until(name + " has written its last batch", writer::write));
    }

    @Override
    public void close() {
        loops.close();
    }
}
