package io.millrace.controller.codec;

import com.google.common.io.ByteStreams;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MetadataSnapshotHeader;
import io.millrace.proto.storage.v1.RegistryRecord;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * An image, the consumer groups, and the log position they stand for, as the bytes of a snapshot file (layout in metadata.proto).
 *
 * @param image metadata
 * @param coordination consumer groups
 * @param registry the schema registry
 * @param position last applied entry
 */
public record MetadataSnapshot(
        MetadataImage image, CoordinationState coordination, RegistryState registry, LogPosition position) {

    /** Before the first entry. */
    public static final MetadataSnapshot EMPTY =
            new MetadataSnapshot(MetadataImage.EMPTY, CoordinationState.EMPTY, LogPosition.NONE);

    private static final int FORMAT = 1;
    private static final int CRC_BYTES = 4;
    private static final int BUFFER_BYTES = 64 << 10;

    /** Creates a snapshot with an unused schema registry. */
    public MetadataSnapshot(MetadataImage image, CoordinationState coordination, LogPosition position) {
        this(image, coordination, RegistryState.EMPTY, position);
    }

    /** Opens the bytes of a snapshot from their beginning, any number of times. */
    @FunctionalInterface
    public interface Source {
        InputStream open() throws IOException;
    }

    /** Returns all bytes at once. Servers use {@link #writeTo}, which needs little memory. */
    public byte[] encode() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try {
            writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException("an in-memory write failed unexpectedly", e);
        }
        return out.toByteArray();
    }

    /** Writes the snapshot. The header counts the records, so each is built twice instead of being kept. */
    public void writeTo(OutputStream target) throws IOException {
        CheckedOutputStream checked = new CheckedOutputStream(target, new CRC32C());
        CodedOutputStream out = CodedOutputStream.newInstance(checked, BUFFER_BYTES);
        out.writeMessageNoTag(MetadataSnapshotHeader.newBuilder()
                .setFormat(FORMAT)
                .setVersion(image.version())
                .setTerm(position.term())
                .setIndex(position.index())
                .setRecordCount(count(image.records()::forEachRemaining))
                .setCoordinationRecordCount(count(action -> coordination.forEachRecord(action::accept)))
                .setRegistryRecordCount(count(action -> registry.forEachRecord(action::accept)))
                .build());
        try {
            image.records().forEachRemaining(change -> write(change, out));
            coordination.forEachRecord(change -> write(change, out));
            registry.forEachRecord(change -> write(change, out));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        out.flush();
        target.write(ByteBuffer.allocate(CRC_BYTES)
                .putInt((int) checked.getChecksum().getValue())
                .array());
    }

    private static long count(Consumer<Consumer<MessageLite>> records) {
        long[] count = {0};
        records.accept(change -> count[0]++);
        return count[0];
    }

    private static void write(MessageLite change, CodedOutputStream out) {
        try {
            out.writeMessageNoTag(change);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Reads what {@link #encode} wrote.
     *
     * @throws IllegalArgumentException when the bytes are corrupt, or of a newer format or feature level
     */
    public static MetadataSnapshot decode(byte[] bytes) {
        try {
            return readFrom(() -> new ByteArrayInputStream(bytes), bytes.length);
        } catch (IOException e) {
            throw new UncheckedIOException("an in-memory read failed unexpectedly", e);
        }
    }

    /**
     * Reads what {@link #writeTo} wrote. A first pass verifies the checksum, so that corruption is never taken for a newer format.
     *
     * @throws IllegalArgumentException when the bytes are corrupt, or of a newer format or feature level
     */
    public static MetadataSnapshot readFrom(Source source, long size) throws IOException {
        try (InputStream in = source.open()) {
            if (!isIntact(in, size)) {
                throw new Damaged("the metadata snapshot is corrupt (checksum of " + size + " bytes does not match)");
            }
        }
        try (InputStream in = source.open()) {
            return read(CodedInputStream.newInstance(ByteStreams.limit(in, size - CRC_BYTES), BUFFER_BYTES));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the metadata snapshot is corrupt", e);
        }
    }

    private static boolean isIntact(InputStream in, long size) throws IOException {
        CheckedInputStream body =
                new CheckedInputStream(ByteStreams.limit(in, Math.max(0, size - CRC_BYTES)), new CRC32C());
        body.transferTo(OutputStream.nullOutputStream());
        byte[] stored = in.readNBytes(CRC_BYTES);
        return stored.length == CRC_BYTES
                && ByteBuffer.wrap(stored).getInt() == (int) body.getChecksum().getValue();
    }

    /** The bytes are not those that were written. */
    public static final class Damaged extends IllegalArgumentException {

        private static final long serialVersionUID = 1L;

        private Damaged(String message) {
            super(message);
        }
    }

    private static MetadataSnapshot read(CodedInputStream in) throws IOException {
        MetadataSnapshotHeader header = next(in, MetadataSnapshotHeader.parser());
        if (header.getFormat() != FORMAT) {
            throw new IllegalArgumentException("the metadata snapshot has a format that this version does not support");
        }
        MetadataDelta delta = new MetadataDelta(MetadataImage.EMPTY);
        for (long i = 0; i < header.getRecordCount(); i++) {
            delta.replay(next(in, MetadataRecord.parser()));
        }
        MetadataImage image = delta.apply(header.getVersion());
        if (image.cluster().featureLevel() > FeatureLevels.KNOWN) {
            throw new IllegalArgumentException("the metadata is at feature level "
                    + image.cluster().featureLevel() + ", but this version supports only level " + FeatureLevels.KNOWN
                    + "; upgrade this server");
        }
        CoordinationState groups = CoordinationState.EMPTY;
        for (long i = 0; i < header.getCoordinationRecordCount(); i++) {
            groups = groups.apply(next(in, CoordinationRecord.parser()));
        }
        RegistryState schemas = RegistryState.EMPTY;
        for (long i = 0; i < header.getRegistryRecordCount(); i++) {
            schemas = schemas.apply(List.of(next(in, RegistryRecord.parser())));
        }
        return new MetadataSnapshot(image, groups, schemas, new LogPosition(header.getTerm(), header.getIndex()));
    }

    private static <M> M next(CodedInputStream in, Parser<M> parser) throws IOException {
        // Otherwise, the stream would end after 2 GiB.
        in.resetSizeCounter();
        return parser.parseFrom(in.readByteArray());
    }
}
