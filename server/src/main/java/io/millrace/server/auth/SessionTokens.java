package io.millrace.server.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.hash.HmacSha256;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.storage.v1.RoleSession;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Signs and verifies session tokens, and derives their secret access keys, so that nothing has to be stored. Forging either
 * takes both a sealing key and the cluster's metadata. Thread-safe.
 *
 * <p>A token contains the role, its owner and the expiry, with an HMAC, and the secret access key is a second HMAC of the same
 * contents. Pods renew their credentials all the time, and that should neither fill the metadata log nor need the controllers.
 * The contents are not secret, so they need no encryption, whose random nonces would limit the number of sessions for each key.
 *
 * <p>A single session cannot be listed or revoked. {@code RoleSessions} instead checks at each call that the owner may still
 * assume the role. A random UID keeps old sessions away from a new role of the same name.
 */
public final class SessionTokens {
    private static final int SECRET_BYTES = 30;

    private final Supplier<SealingKeys> sealing;
    private final Supplier<MetadataImage> image;

    /** A session, its token, and the secret with which its holder signs requests. */
    record Signed(RoleSession session, String token, String secret) {
        @Override
        public String toString() {
            return session.getAccessKeyId();
        }
    }

    public SessionTokens(Supplier<SealingKeys> sealing, Supplier<MetadataImage> image) {
        this.sealing = sealing;
        this.image = image;
    }

    Signed sign(RoleSession session) {
        HmacSha256 key = sealing.get().sessionKeys().get(0);
        byte[] contents = session.toByteArray();
        byte[] token = ByteBuffer.allocate(HmacSha256.BYTES + contents.length)
                .put(mac(key, "token", contents))
                .put(contents)
                .array();
        return new Signed(session, Base64.getEncoder().encodeToString(token), secret(key, contents));
    }

    /** Returns empty unless this cluster signed the token with a key that it still has. The expiry is not checked. */
    Optional<Signed> verify(String token) {
        try {
            byte[] bytes = Base64.getDecoder().decode(token);
            byte[] signature = Arrays.copyOf(bytes, HmacSha256.BYTES);
            byte[] contents = Arrays.copyOfRange(bytes, Math.min(HmacSha256.BYTES, bytes.length), bytes.length);
            for (HmacSha256 key : sealing.get().sessionKeys()) {
                if (MessageDigest.isEqual(signature, mac(key, "token", contents))) {
                    return Optional.of(new Signed(RoleSession.parseFrom(contents), token, secret(key, contents)));
                }
            }
            return Optional.empty();
        } catch (IllegalArgumentException | InvalidProtocolBufferException malformed) {
            return Optional.empty();
        }
    }

    private String secret(HmacSha256 key, byte[] contents) {
        return Base64.getEncoder().encodeToString(Arrays.copyOf(mac(key, "secret", contents), SECRET_BYTES));
    }

    /** A restored cluster has another ID, so it does not revive sessions that were revoked after the backup. */
    private byte[] mac(HmacSha256 key, String purpose, byte[] contents) {
        ClusterInfo cluster = ClusterView.known(image).cluster();
        byte[] scope = (purpose + " " + cluster.clusterId() + " ").getBytes(UTF_8);
        byte[] clusterKey = cluster.tokenKey();
        byte[] message = ByteBuffer.allocate(scope.length + clusterKey.length + contents.length)
                .put(scope)
                .put(clusterKey)
                .put(contents)
                .array();
        return key.of(message, message.length);
    }
}
