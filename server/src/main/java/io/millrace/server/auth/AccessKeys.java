package io.millrace.server.auth;

import io.millrace.common.auth.Callers;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.common.metadata.MetadataImage;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The secrets of access keys: those of this server's settings, and those that the cluster has made. Thread-safe. */
public final class AccessKeys {

    private final Map<String, String> configured;
    private final Supplier<MetadataImage> image;
    private final Supplier<SealingKeys> sealing;
    private final Map<String, Opened> opened = new ConcurrentHashMap<>();

    private record Opened(StoredSecret stored, String secret) {}

    /**
     * Keys of both kinds.
     *
     * @param configured secrets by the id of their key
     * @param image latest metadata that this server knows
     * @param sealing opens what the cluster has stored, as set now
     */
    public AccessKeys(Map<String, String> configured, Supplier<MetadataImage> image, Supplier<SealingKeys> sealing) {
        this.configured = Map.copyOf(configured);
        this.image = image;
        this.sealing = sealing;
    }

    /**
     * The secret of a key, empty when there is no such key.
     *
     * @throws MillraceException NO_LEADER while this server does not know the cluster's keys, UNAVAILABLE when it cannot open this one
     */
    public Optional<String> secret(String id) {
        String own = configured.get(id);
        if (own != null) {
            return Optional.of(own);
        }
        MetadataImage known = ClusterView.known(image);
        return known.accessKey(id).map(key -> secret(key, known));
    }

    private String secret(AccessKeyInfo key, MetadataImage known) {
        @Nullable Opened before = opened.get(key.id());
        if (before != null && before.stored().equals(key.secret())) {
            return before.secret();
        }
        String secret = open(key);
        opened.keySet().retainAll(known.accessKeys().keySet());
        opened.put(key.id(), new Opened(key.secret(), secret));
        return secret;
    }

    private String open(AccessKeyInfo key) {
        return sealing.get()
                .open(key.id(), key.secret())
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "access key " + key.id()
                                + " was sealed with a key that this server does not have; add the old"
                                + " key to security.sealing-keys, or create a new access key"));
    }

    /**
     * Name of the user whose key it is; empty for the administrator's keys.
     *
     * @throws MillraceException UNAUTHENTICATED when there is no such key: it may be deleted after its signature was checked
     */
    public String user(String id) {
        return configured.containsKey(id)
                ? ""
                : image.get().accessKey(id).map(AccessKeyInfo::user).orElseThrow(() -> unknown(id));
    }

    boolean exists(String id) {
        return configured.containsKey(id) || image.get().accessKey(id).isPresent();
    }

    /**
     * Rejects a user whom a certificate or token has named after an access key, because the key's ACLs would apply to it.
     *
     * @throws MillraceException UNAUTHENTICATED
     */
    void rejectKeyName(String principal) {
        if (principal.startsWith(Callers.USER) && exists(principal.substring(Callers.USER.length()))) {
            throw new MillraceException(
                    ErrorCode.UNAUTHENTICATED, principal + " has the name of an access key; use another name");
        }
    }

    static MillraceException unknown(String id) {
        return new MillraceException(
                ErrorCode.UNAUTHENTICATED,
                "there is no access key " + id
                        + " in this cluster; `millrace access-key list` lists the existing keys");
    }
}
