package io.millrace.flink.source;

import java.io.DataOutput;
import java.io.IOException;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;

/** Stores a value in checkpoints, in version 1 of its format. Earlier readers ignore fields that are added at its end. */
final class StateSerializer<T> implements SimpleVersionedSerializer<T> {
    private static final int VERSION = 1;

    private final Writer<T> writer;
    private final Reader<T> reader;

    interface Writer<T> {
        void write(T value, DataOutput out) throws IOException;
    }

    interface Reader<T> {
        T read(DataInputDeserializer in) throws IOException;
    }

    StateSerializer(Writer<T> writer, Reader<T> reader) {
        this.writer = writer;
        this.reader = reader;
    }

    @Override
    public int getVersion() {
        return VERSION;
    }

    @Override
    public byte[] serialize(T value) throws IOException {
        DataOutputSerializer out = new DataOutputSerializer(128);
        writer.write(value, out);
        return out.getCopyOfBuffer();
    }

    @Override
    public T deserialize(int version, byte[] bytes) throws IOException {
        if (version != VERSION) {
            throw new IOException(
                    "the checkpoint has version " + version + " of the source's state; use a newer connector");
        }
        return reader.read(new DataInputDeserializer(bytes));
    }
}
