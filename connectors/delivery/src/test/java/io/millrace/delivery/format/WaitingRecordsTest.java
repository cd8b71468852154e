package io.millrace.delivery.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.format.WaitingRecords.Waiting;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WaitingRecordsTest {

    private static ConsumerRecord record(int number, Random random) {
        byte[] data = new byte[random.nextInt(9000)];
        random.nextBytes(data);
        return new ConsumerRecord(
                "s",
                "shardId-000000000003",
                new SequenceNumber(7, 3, number),
                number % 5,
                "Köln " + number,
                Optional.empty(),
                data,
                1000L + number);
    }

    /** Batches are read twice, as when a function has to be asked again. */
    @Test
    void allAreReadInBatchesAndTheirMemoryIsGivenBack() {
        Random random = new Random(3);
        ObjectBytes written = new ObjectBytes();
        List<ConsumerRecord> records = new ArrayList<>();
        for (int i = 0; i < 2000; i++) {
            records.add(record(i, random));
            written.write(
                    WaitingRecords.piece(records.get(i), i % 3, records.get(i).data()));
        }
        long allocated = written.allocated();
        WaitingRecords waiting = new WaitingRecords(written, records.get(0));
        List<Waiting> read = new ArrayList<>();
        for (WaitingRecords.Batch batch = waiting.next(100_000);
                !batch.records().isEmpty();
                batch = waiting.next(100_000)) {
            assertThat(waiting.next(100_000).end()).isEqualTo(batch.end());
            read.addAll(batch.records());
            waiting.done(batch);
        }
        assertThat(read).hasSameSizeAs(records);
        for (int i = 0; i < read.size(); i++) {
            assertThat(read.get(i).record().data()).isEqualTo(records.get(i).data());
            assertThat(read.get(i).number()).isEqualTo(i % 3);
        }
        // Slow: it looks at each byte of the data by itself.
        assertThat(read.get(1).record()).usingRecursiveComparison().isEqualTo(records.get(1));
        assertThat(written.allocated()).isLessThan(allocated / 4);
    }

    @Test
    void oneThatIsLargerThanABatchIsABatch() {
        ObjectBytes written = new ObjectBytes();
        ConsumerRecord record = record(1, new Random(1)).withData(new byte[50]);
        written.write(WaitingRecords.piece(record, 0, record.data()));
        written.write(WaitingRecords.piece(record, 1, record.data()));
        assertThat(new WaitingRecords(written, record).next(10).records()).hasSize(1);
    }
}
