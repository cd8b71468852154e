package io.millrace.agent.flow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.client.BatchProducer;
import io.millrace.client.BatchResult;
import io.millrace.client.PreparedBatch;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockEncoder;
import io.millrace.common.record.StoredRecord;
import io.millrace.common.record.UserRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * A stream that knows the last batch again, and no older one: who sends an older one stores it twice, as with servers that remember five
 * blocks. Answers get lost, and shards are closed, as a seed wants it.
 */
final class FakeStream {

    private final Crash.Countdown calls;
    private final Random random;
    private final List<String> stored = new ArrayList<>();
    private boolean refuses;
    private boolean rejectsBatches;
    private long nextId;
    private long lastId = -1;
    private BatchResult lastResult = new BatchResult(0, List.of(), List.of());

    FakeStream(Crash.Countdown calls, Random random) {
        this.calls = calls;
        this.random = random;
    }

    List<String> stored() {
        return stored;
    }

    /** Whether no server answers. */
    void refuse(boolean all) {
        refuses = all;
    }

    /** Whether batches can be prepared, but not stored. */
    void rejectBatches(boolean all) {
        rejectsBatches = all;
    }

    /** A producer of one process. */
    BatchProducer producer() {
        return new Producer();
    }

    private BatchResult store(byte[] batch) {
        long id = ByteBuffer.wrap(batch).getLong();
        if (id == lastId) {
            return lastResult;
        }
        List<UserRecord> records = new ArrayList<>();
        for (StoredRecord record :
                Block.read(ByteBuffer.wrap(batch, 8, batch.length - 8).slice())) {
            records.add(new UserRecord(record.partitionKey(), null, record.dataBytes()));
        }
        int taken = random.nextInt(6) == 0 ? random.nextInt(records.size() + 1) : records.size();
        records.subList(0, taken).forEach(record -> stored.add(new String(record.data(), UTF_8)));
        lastId = id;
        lastResult = new BatchResult(taken, records.subList(taken, records.size()), List.of());
        return lastResult;
    }

    private final class Producer implements BatchProducer {

        @Override
        public PreparedBatch prepare(List<UserRecord> records) {
            calls.call();
            if (refuses || random.nextInt(10) == 0) {
                return new PreparedBatch(0, new byte[0]);
            }
            int count = Math.min(records.size(), 1 + random.nextInt(20));
            BlockEncoder block = new BlockEncoder(1024);
            records.subList(0, count).forEach(block::add);
            byte[] bytes = block.encode(0);
            return new PreparedBatch(
                    count,
                    ByteBuffer.allocate(8 + bytes.length)
                            .putLong(nextId++)
                            .put(bytes)
                            .array());
        }

        @Override
        public CompletableFuture<BatchResult> send(byte[] batch) {
            calls.call();
            if (rejectsBatches || random.nextInt(8) == 0) {
                return failure();
            }
            BatchResult result = store(batch);
            calls.call();
            return random.nextInt(8) == 0 ? failure() : CompletableFuture.completedFuture(result);
        }

        private CompletableFuture<BatchResult> failure() {
            return CompletableFuture.failedFuture(new MillraceException(ErrorCode.ACCESS_DENIED, "not now"));
        }

        @Override
        public void close() {}
    }
}
