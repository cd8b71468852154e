package io.millrace.bench;

import io.millrace.client.Aggregation;
import io.millrace.client.Compression;
import io.millrace.client.ProducerOptions;
import io.millrace.client.ProducerOptions.WhenFull;
import picocli.CommandLine.Option;

/** Options of benchmarks that put. Filled by picocli. */
final class PutOptions {

    @Option(
            names = "--rate",
            defaultValue = "max",
            converter = Rate.Converter.class,
            description = "Total rate of all producers: max, records per second, or megabytes per second such as "
                    + "5MB (default: ${DEFAULT-VALUE}).")
    Rate rate = new Rate(0, 0);

    @Option(
            names = "--producers",
            defaultValue = "1",
            description = "Number of producers, each with its own thread (default: ${DEFAULT-VALUE}).")
    int producers;

    @Option(
            names = "--buffer-mb",
            defaultValue = "32",
            description = "Buffer size of each producer in MB (default: ${DEFAULT-VALUE}).")
    int bufferMegabytes;

    @Option(
            names = "--block-kb",
            defaultValue = "256",
            description = "Maximum block size in KiB (default: ${DEFAULT-VALUE}).")
    int blockKib;

    @Option(
            names = "--block-records",
            defaultValue = "500",
            description = "Maximum number of records in a block (default: ${DEFAULT-VALUE}).")
    int blockRecords;

    @Option(
            names = "--blocks-in-flight",
            defaultValue = "4",
            description = "Maximum number of blocks in flight per shard, from 1 to 5 (default: ${DEFAULT-VALUE}).")
    int blocksInFlight;

    @Option(
            names = "--requests-in-flight",
            defaultValue = "4",
            description =
                    "Maximum number of requests in flight per server and replica group (default: ${DEFAULT-VALUE}).")
    int requestsInFlight;

    @Option(names = "--aggregate", description = "Aggregate records in the format of the Kinesis Producer Library.")
    boolean aggregate;

    @Option(
            names = "--compression",
            defaultValue = "NONE",
            description = "Block compression: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
    Compression compression = Compression.NONE;

    ProducerOptions producerOptions() {
        return ProducerOptions.builder()
                .blocks(blockKib * 1024, blockRecords)
                .inFlight(blocksInFlight, requestsInFlight)
                .buffer(bufferMegabytes * 1024L * 1024, WhenFull.BLOCK)
                .aggregation(aggregate ? Aggregation.kpl() : Aggregation.none())
                .compression(compression)
                .build();
    }
}
