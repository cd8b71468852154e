package io.millrace.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Polls shards as a worker of the Kinesis Client Library does, each by itself. */
final class ShardReads implements AutoCloseable {

    /** The library's own time between two reads of a shard. */
    private static final int PAUSE_MILLIS = 1500;

    private static final int THREADS = 4;

    private final SignedCalls calls;
    private final String url;
    private final String stream;
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(THREADS);
    private final ObjectMapper json = new ObjectMapper();
    private volatile String failure = "";

    /** @param url of the server that it calls */
    ShardReads(SignedCalls calls, String url, String stream) {
        this.calls = calls;
        this.url = url;
        this.stream = stream;
    }

    private final class Shard {

        private String iterator;

        Shard(String iterator) {
            this.iterator = iterator;
        }

        void read() {
            try {
                iterator = ask("GetRecords", "{\"ShardIterator\": \"" + iterator + "\"}", "NextShardIterator");
            } catch (IOException | RuntimeException e) {
                failure = String.valueOf(e.getMessage());
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Reads from the end of the shards on until it is closed. */
    void begin(List<String> shards) throws IOException, InterruptedException {
        for (int i = 0; i < shards.size(); i++) {
            Shard shard = new Shard(ask(
                    "GetShardIterator",
                    "{\"StreamName\": \"%s\", \"ShardId\": \"%s\", \"ShardIteratorType\": \"LATEST\"}"
                            .formatted(stream, shards.get(i)),
                    "ShardIterator"));
            long first = (long) i * PAUSE_MILLIS / shards.size();
            var unused = threads.scheduleWithFixedDelay(shard::read, first, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Why a call has failed; empty when none has. */
    String failure() {
        return failure;
    }

    private String ask(String operation, String body, String member) throws IOException, InterruptedException {
        JsonNode answer = json.readTree(calls.call(url, SignedCalls.Api.STREAMS, operation, body));
        return answer.path(member).asText();
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
