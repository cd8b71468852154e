package io.millrace.common.erasure;

import com.google.protobuf.ByteString;
import io.millrace.proto.api.v1.Erasure;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.stream.IntStream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Makes the hashes that stand for erased keys in the ledger. Not thread-safe. */
public final class KeyHashes {
    /** The size of one hash. */
    public static final int BYTES = 16;

    private static final String ALGORITHM = "HmacSHA256";

    private final Mac mac;

    /** @param salt not empty */
    public KeyHashes(ByteString salt) {
        try {
            mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(salt.toByteArray(), ALGORITHM));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public ByteString of(ByteBuffer key) {
        mac.update(key.duplicate());
        return ByteString.copyFrom(mac.doFinal(), 0, BYTES);
    }

    /** Returns the {@code key_hashes} of an erasure. */
    public ByteString ofAll(List<ByteString> keys) {
        return ByteString.copyFrom(keys.stream()
                .map(key -> of(key.asReadOnlyByteBuffer()))
                .distinct()
                .sorted(ByteString.unsignedLexicographicalComparator())
                .toList());
    }

    public static int count(Erasure erasure) {
        return erasure.getKeyHashes().size() / BYTES;
    }

    static List<ByteString> in(Erasure erasure) {
        return IntStream.range(0, count(erasure))
                .mapToObj(index -> erasure.getKeyHashes().substring(index * BYTES, (index + 1) * BYTES))
                .toList();
    }
}
