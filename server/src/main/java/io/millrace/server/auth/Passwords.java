package io.millrace.server.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.millrace.access.StoredPasswords;
import io.millrace.access.acl.KafkaUsers;
import io.millrace.common.auth.ScramMechanism;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HmacSha256;
import io.millrace.common.limits.Lane;
import io.millrace.common.limits.Pressure;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.api.v1.ScramCredential;
import io.millrace.proto.storage.v1.PasswordState;
import java.security.MessageDigest;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Verifies the passwords of users. Thread-safe. */
public final class Passwords implements AutoCloseable {
    private static final int MAX_WAITING = 512;
    private static final int MAX_REMEMBERED = 20_000;

    private final Supplier<MetadataImage> image;
    private final Supplier<SealingKeys> sealing;
    private final ExecutorService executor;
    private final FairQueue queue;

    /** A fast hash of the password that has matched each credential, because Basic authentication sends it with every request. */
    private final Cache<ScramCredential, byte[]> verified =
            Caffeine.newBuilder().maximumSize(MAX_REMEMBERED).build();

    /** The instances of an application connect at the same time, and share one place in the queue. */
    private final Map<Attempt, CompletableFuture<Optional<Password>>> waiting = new ConcurrentHashMap<>();

    private record Attempt(String user, String given) {}

    /** A stored password of a user. */
    record Password(String principal, long uid, ScramCredential credential) {}

    /** @param threads creates the one thread that stretches passwords, so that guesses cannot occupy more than one core */
    public Passwords(
            Supplier<MetadataImage> image,
            Supplier<SealingKeys> sealing,
            ThreadFactory threads,
            TimeSource time,
            Pressures pressures) {
        this.image = image;
        this.sealing = sealing;
        executor = Executors.newSingleThreadExecutor(threads);
        queue = new FairQueue(
                new FairQueue.Size(1, MAX_WAITING, "too many passwords are waiting to be verified; try again"),
                executor,
                time,
                () -> pressures.note(Pressure.PASSWORDS));
    }

    /** @throws MillraceException NO_LEADER while the server is starting, or UNAVAILABLE if it cannot open the password */
    Optional<Password> find(String user, ScramMechanism mechanism) {
        AccessRules rules = ClusterView.known(image).access();
        return KafkaUsers.user(user)
                .flatMap(principal -> StoredPasswords.find(rules, principal, mechanism.saslName())
                        .map(stored -> new Password(principal, stored.getUid(), open(principal, stored))));
    }

    private ScramCredential open(String principal, PasswordState stored) {
        return StoredPasswords.open(principal, stored, sealing.get())
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "the password of " + principal + " was sealed with a key that this server does not have; add"
                                + " the old key to security.sealing-keys, or set the password again"));
    }

    /** Returns the salt of a name without a password. It is the same on all servers, as a real one is. */
    byte[] decoySalt(String name, ScramMechanism mechanism) {
        byte[] key = HmacSha256.of(
                ClusterView.known(image).cluster().tokenKey(), "millrace salts for " + mechanism.saslName());
        return ScramMechanism.salt(HmacSha256.of(key, name));
    }

    /**
     * Returns the stored password that matches the given one, without blocking. Addresses take turns, and so do the users of an
     * address. The future fails with OVERLOADED if too many of theirs are waiting.
     *
     * @throws MillraceException as {@link #find}
     */
    CompletableFuture<Optional<Password>> verify(String address, String user, String given) {
        Optional<Password> known = Stream.of(ScramMechanism.values())
                .flatMap(mechanism -> find(user, mechanism).stream())
                .filter(it -> MessageDigest.isEqual(verified.getIfPresent(it.credential()), fastHash(it, given)))
                .findFirst();
        if (known.isPresent() || given.isEmpty()) {
            return CompletableFuture.completedFuture(known);
        }
        Attempt attempt = new Attempt(user, given);
        CompletableFuture<Optional<Password>> result =
                waiting.computeIfAbsent(attempt, _ -> queue.supply(new Lane(address, user), 1, () -> match(attempt)));
        // The copy keeps a caller that cancels from skipping the removal.
        return result.whenComplete((match, failure) -> waiting.remove(attempt, result))
                .copy();
    }

    private Optional<Password> match(Attempt attempt) {
        return Stream.of(ScramMechanism.values())
                .flatMap(mechanism -> stretch(attempt.user(), attempt.given(), mechanism).stream())
                .findFirst();
    }

    private Optional<Password> stretch(String user, String given, ScramMechanism mechanism) {
        Optional<Password> stored = find(user, mechanism);
        if (stored.isEmpty()) {
            // An unknown name takes as long as a wrong password.
            var unused = mechanism.derive(given, decoySalt(user, mechanism), ScramMechanism.MIN_ITERATIONS);
            return stored;
        }
        ScramCredential wanted = stored.get().credential();
        ScramCredential derived = mechanism.derive(given, wanted.getSalt().toByteArray(), wanted.getIterations());
        if (!MessageDigest.isEqual(
                derived.getStoredKey().toByteArray(), wanted.getStoredKey().toByteArray())) {
            return Optional.empty();
        }
        verified.put(wanted, fastHash(stored.get(), given));
        return stored;
    }

    private static byte[] fastHash(Password password, String given) {
        return HmacSha256.of(password.credential().getServerKey().toByteArray(), given);
    }

    /** @throws MillraceException UNAUTHENTICATED if the password was removed, but not if it was only changed */
    void requireKept(Password password) {
        if (StoredPasswords.find(
                        image.get().access(),
                        password.principal(),
                        password.credential().getMechanism())
                .filter(now -> now.getUid() == password.uid())
                .isEmpty()) {
            throw new MillraceException(
                    ErrorCode.UNAUTHENTICATED, "the password of " + password.principal() + " was deleted");
        }
    }

    @Override
    public void close() {
        executor.shutdown();
    }
}
