package io.millrace.delivery.shard;

import io.millrace.common.env.RandomSource;
import io.millrace.common.hash.HmacSha256;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErasedLines;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.objectstore.Content;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.CipherInputStream;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The object in which a {@link RangeOutcome} is staged. It lies in the error output and has records that are no errors, so the outcome
 * is encrypted with AES-CTR, which lets a store read any part of it without a second copy in memory. A label in clear precedes it.
 */
public record StagedCopy(Label label, RangeOutcome outcome) {

    /** A plain outcome has version 1. */
    private static final int VERSION = 2;

    private static final int BLOCK_BYTES = 16;

    /** What the records of an outcome are. */
    public enum Kind {
        /** The lines of a request. */
        REQUEST,
        /** The error lines that a recipient has left. */
        ERRORS,
        /** The finished files of a bucket. */
        FILES
    }

    /**
     * Says whose copy it is.
     *
     * @param first the range's first record
     * @param lastOffset that of its last record
     * @param compression of its error lines
     */
    public record Label(
            String stream,
            String deliveryId,
            SequenceNumber first,
            long lastOffset,
            Kind kind,
            Compression compression) {

        /** Reads the beginning of an object, or returns empty if it is a plain outcome. */
        public static Optional<Label> read(DataInputStream in) throws IOException {
            if (in.readInt() != VERSION) {
                return Optional.empty();
            }
            return Optional.of(new Label(
                    in.readUTF(),
                    in.readUTF(),
                    new SequenceNumber(in.readLong(), in.readInt(), in.readLong()),
                    in.readLong(),
                    Kind.valueOf(in.readUTF()),
                    Compression.valueOf(in.readUTF())));
        }

        private void write(DataOutputStream out) throws IOException {
            out.writeInt(VERSION);
            out.writeUTF(stream);
            out.writeUTF(deliveryId);
            out.writeLong(first.epochSeconds());
            out.writeInt(first.shardNumber());
            out.writeLong(first.offset());
            out.writeLong(lastOffset);
            out.writeUTF(kind.name());
            out.writeUTF(compression.name());
        }
    }

    /**
     * What is left of a copy after an erasure.
     *
     * @param rest present if it differs from the copy
     * @param isClean false if it may still have erased records
     */
    public record Erased(Optional<StagedCopy> rest, boolean isClean) {}

    /** Reads what follows a label. */
    public static StagedCopy open(Label label, DataInputStream in, byte[] secret) throws IOException {
        byte[] nonce = new byte[BLOCK_BYTES];
        in.readFully(nonce);
        return new StagedCopy(label, RangeOutcome.read(decrypted(in, secret, nonce, 0)));
    }

    /** Returns the outcome in an object of either version, without the erased records that can be separated. */
    static RangeOutcome read(InputStream object, Safeguards safeguards) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(object));
        in.mark(Integer.BYTES);
        Optional<Label> label = Label.read(in);
        if (label.isEmpty()) {
            in.reset();
            return RangeOutcome.read(in);
        }
        StagedCopy copy = open(label.get(), in, safeguards.secret());
        Optional<ErasedLines> erased = safeguards.erased();
        return (erased.isEmpty() ? copy : copy.without(erased.get()).rest().orElse(copy)).outcome();
    }

    /** Removes the erased lines. Files cannot be edited. */
    public Erased without(ErasedLines erased) throws IOException {
        ErasedLines.Result records = switch (label.kind()) {
            case REQUEST -> erased.requests(outcome.records());
            case ERRORS -> erased.errors(outcome.records(), label.compression(), "errors");
            case FILES -> new ErasedLines.Result(Optional.empty(), Optional.empty());
        };
        ErasedLines.Result deadLetters = erased.errors(outcome.deadLetters(), label.compression(), "errors");
        RangeOutcome rest = new RangeOutcome(
                records.rest().orElse(outcome.records()),
                deadLetters.rest().orElse(outcome.deadLetters()),
                outcome.partitions(),
                outcome.deadLetterCount(),
                outcome.droppedCount());
        return new Erased(
                records.rest().or(deadLetters::rest).map(changed -> new StagedCopy(label, rest)),
                label.kind() != Kind.FILES
                        && records.problem().or(deadLetters::problem).isEmpty());
    }

    /** Returns the object. */
    public Content sealed(byte[] secret, RandomSource random) {
        byte[] nonce = new byte[BLOCK_BYTES];
        random.nextBytes(nonce);
        ObjectBytes head = new ObjectBytes();
        try (DataOutputStream out = new DataOutputStream(head)) {
            label.write(out);
            out.write(nonce);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        Content plain = outcome.toContent();
        return new Content() {
            @Override
            public long length() {
                return head.length() + plain.length();
            }

            @Override
            public InputStream open(long from, long count) throws IOException {
                long inHead = Math.clamp(head.length() - from, 0, count);
                long start = Math.max(0, from - head.length());
                return new SequenceInputStream(
                        inHead == 0 ? InputStream.nullInputStream() : head.open(from, inHead),
                        decrypted(plain.open(start, count - inHead), secret, nonce, start));
            }
        };
    }

    /** Encrypting and decrypting are the same. Each copy has its own key, so the counter is the number of the block. */
    private static InputStream decrypted(InputStream in, byte[] secret, byte[] nonce, long position) {
        byte[] key =
                HmacSha256.of(secret, "millrace staged copy " + HexFormat.of().formatHex(nonce));
        byte[] counter = ByteBuffer.allocate(BLOCK_BYTES)
                .putLong(Long.BYTES, position / BLOCK_BYTES)
                .array();
        try {
            Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
            cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(key, "AES"), new IvParameterSpec(counter));
            var unused = cipher.update(new byte[(int) (position % BLOCK_BYTES)]);
            return new CipherInputStream(in, cipher);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }
}
