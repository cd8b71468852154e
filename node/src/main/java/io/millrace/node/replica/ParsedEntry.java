package io.millrace.node.replica;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine.Entry;
import io.millrace.node.store.log.LogCommands;
import io.millrace.proto.storage.v1.GroupCommand;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A log entry of a replica group.
 *
 * @param command null if the bytes are not a valid command
 */
record ParsedEntry(
        LogPosition position, ByteBuffer bytes, @Nullable GroupCommand command) {

    /**
     * Divides consecutive entries among write batches. Only plain appends share one. Any other command may read rows that the entry
     * before it has changed, or change rows that the next one reads.
     */
    static List<List<ParsedEntry>> batches(List<Entry> entries) {
        List<List<ParsedEntry>> batches = new ArrayList<>();
        for (Entry entry : entries) {
            ParsedEntry next = new ParsedEntry(entry.position(), entry.command(), parse(entry.command()));
            if (batches.isEmpty()
                    || !next.isPlainAppend()
                    || !batches.getLast().getLast().isPlainAppend()) {
                batches.add(new ArrayList<>());
            }
            batches.getLast().add(next);
        }
        return batches;
    }

    private boolean isPlainAppend() {
        return command != null
                && command.hasAppend()
                && !command.getAppend().hasImported()
                && command.getAppend().getQueueStepsCount() == 0;
    }

    private static @Nullable GroupCommand parse(ByteBuffer command) {
        try {
            return LogCommands.parse(command);
        } catch (InvalidProtocolBufferException e) {
            return null;
        } catch (IOException e) {
            throw new IllegalStateException("an in-memory read failed unexpectedly", e);
        }
    }
}
