package io.millrace.kinesislibs;

import com.amazonaws.services.kinesis.clientlibrary.exceptions.InvalidStateException;
import com.amazonaws.services.kinesis.clientlibrary.exceptions.ShutdownException;
import com.amazonaws.services.kinesis.clientlibrary.exceptions.ThrottlingException;
import com.amazonaws.services.kinesis.clientlibrary.interfaces.IRecordProcessorCheckpointer;
import com.amazonaws.services.kinesis.clientlibrary.interfaces.v2.IRecordProcessor;
import com.amazonaws.services.kinesis.clientlibrary.lib.worker.ShutdownReason;
import com.amazonaws.services.kinesis.clientlibrary.types.ExtendedSequenceNumber;
import com.amazonaws.services.kinesis.clientlibrary.types.InitializationInput;
import com.amazonaws.services.kinesis.clientlibrary.types.ProcessRecordsInput;
import com.amazonaws.services.kinesis.clientlibrary.types.ShutdownInput;
import com.amazonaws.services.kinesis.clientlibrary.types.UserRecord;
import com.amazonaws.services.kinesis.model.Record;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hands each record to the test, then checkpoints, as {@code ReportingProcessor} does for newer versions. */
final class Kcl1Processor implements IRecordProcessor {

    private static final Logger log = LoggerFactory.getLogger(Kcl1Processor.class);

    private final int port;
    private final String worker;
    private Optional<ReportConnection> report = Optional.empty();

    Kcl1Processor(int port, String worker) {
        this.port = port;
        this.worker = worker;
    }

    @Override
    public void initialize(InitializationInput input) {
        log.info("{} starts at {}", input.getShardId(), input.getExtendedSequenceNumber());
        // The lease of a finished shard has holders, too: each is told of the end once more, and gets no records.
        if (!input.getExtendedSequenceNumber().equals(ExtendedSequenceNumber.SHARD_END)) {
            report = Optional.of(new ReportConnection(port, worker, input.getShardId()));
        }
    }

    @Override
    public void processRecords(ProcessRecordsInput input) {
        ReportConnection open = report.orElseThrow();
        for (Record record : input.getRecords()) {
            open.record(
                    record.getSequenceNumber(),
                    record instanceof UserRecord user ? user.getSubSequenceNumber() : 0,
                    record.getPartitionKey(),
                    StandardCharsets.UTF_8.decode(record.getData()).toString());
        }
        open.taken();
        checkpoint(input.getCheckpointer());
    }

    @Override
    public void shutdown(ShutdownInput input) {
        if (input.getShutdownReason() == ShutdownReason.TERMINATE) {
            checkpoint(input.getCheckpointer());
            report.ifPresent(ReportConnection::ended);
        }
        report.ifPresent(ReportConnection::close);
    }

    private void checkpoint(IRecordProcessorCheckpointer checkpointer) {
        try {
            checkpointer.checkpoint();
            report.ifPresent(ReportConnection::checkpointed);
        } catch (ShutdownException lost) {
            log.info("the lease went to another worker: {}", lost.getMessage());
        } catch (InvalidStateException | ThrottlingException e) {
            log.warn("not checkpointed; the next one covers it", e);
        }
    }
}
