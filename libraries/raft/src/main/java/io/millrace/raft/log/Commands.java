package io.millrace.raft.log;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteOutput;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** Commands as they lie in Ratis' entries, without a copy. */
public final class Commands {

    private Commands() {}

    /** The command of an entry, empty when it has none. Nobody may change what is in it. */
    public static ByteBuffer of(LogEntryProto entry) {
        ByteString data = entry.getStateMachineLogEntry().getLogData();
        Whole whole = new Whole();
        try {
            UnsafeByteOperations.unsafeWriteTo(data, whole);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory does not fail", e);
        }
        // In several pieces only when somebody joined them.
        return whole.pieces == 1 ? whole.bytes : ByteBuffer.wrap(data.toByteArray());
    }

    private static final class Whole extends ByteOutput {

        private ByteBuffer bytes = ByteBuffer.allocate(0);
        private int pieces;

        @Override
        public void write(byte value) {
            pieces += 2;
        }

        @Override
        public void write(byte[] value, int offset, int length) {
            pieces += 2; // It may be used again by who writes.
        }

        @Override
        public void writeLazy(byte[] value, int offset, int length) {
            pieces++;
            bytes = ByteBuffer.wrap(value, offset, length).slice();
        }

        @Override
        public void write(ByteBuffer value) {
            pieces += 2;
        }

        @Override
        public void writeLazy(ByteBuffer value) {
            pieces++;
            bytes = value.slice();
        }
    }
}
