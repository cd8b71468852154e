package io.millrace.server.tier;

import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.SafeText;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.node.tier.TierOwners;
import io.millrace.node.tier.TierStanding;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out on one node whether its cluster may delete objects (ADR 0115).
 *
 * <p>A restored cluster has its own ID, and {@link TierOwners} orders it against others. A copy of a data directory has the same ID
 * as its original, so each node also keeps changing a random token, first on its disk and then in the tier. A node that finds a token
 * there which it has not written knows of a copy, and records a dispute that stops both. A node that has just started cannot tell
 * whether it is that copy, so it leaves the original time to object.
 *
 * <p>Thread-safe. Except for {@link #standing}, methods block and throw {@link ObjectStoreException}.
 */
public final class TierOwnership {

    /** How often {@link #refresh} is due. */
    public static final Duration INTERVAL = Duration.ofSeconds(10);

    static final Duration TIME_TO_OBJECT = Duration.ofSeconds(25);

    private static final Logger LOG = LoggerFactory.getLogger(TierOwnership.class);
    private static final Duration TOKEN_LIFETIME = Duration.ofMinutes(1);

    /** A write that has timed out may still arrive after later ones. */
    private static final int REMEMBERED_TOKENS = 16;

    private final ObjectStore store;
    private final Supplier<ClusterInfo> cluster;
    private final NodeId node;
    private final Path file;
    private final TimeSource time;
    private final RandomSource random;
    private volatile TierStanding standing = TierStanding.UNCONFIRMED;

    // Guarded by this.
    private TierOwners.@Nullable Tenure signed;
    private long nextTokenNanos;
    private long confirmedNanos;

    /** @param store the tier without its guard */
    public TierOwnership(
            ObjectStore store,
            Supplier<ClusterInfo> cluster,
            NodeId node,
            Path dataDirectory,
            TimeSource time,
            RandomSource random) {
        this.store = store;
        this.cluster = cluster;
        this.node = node;
        this.time = time;
        this.random = random;
        file = dataDirectory.resolve("tier-tokens");
    }

    /** Returns the result of the last refresh. */
    public TierStanding standing() {
        return standing;
    }

    /** Reads the owners, records this cluster's adoption or a dispute if one is due, and returns the result. */
    public synchronized TierStanding refresh() {
        ClusterInfo info = cluster.get();
        GuardedStore.requireMarker(store, info.tier().marker());
        long began = time.monotonicNanos();
        TierOwners owners = TierOwners.read(store, info.tier().marker());
        TierOwners.Tenure tenure = TierOwners.Tenure.of(info);
        TierStanding found = owners.standing(tenure);
        if (found.mayDelete()) {
            if (info.restore().tierAdopted() && !owners.claims().contains(tenure)) {
                write(owners.claimKey(tenure), "");
            }
            if (!sign(tenure, began)) {
                write(owners.disputeKey(tenure), "");
                found = new TierStanding(TierStanding.State.DISPUTED, tenure.clusterId());
            } else if (began - confirmedNanos < 0) {
                found = TierStanding.UNCONFIRMED;
            }
        }
        if (!found.equals(standing)) {
            found.problem().ifPresent(problem -> LOG.warn("{}", SafeText.of(problem)));
        }
        standing = found;
        return found;
    }

    /** Returns false if another process has signed in this node's name. A node with a new disk takes the name over. */
    private boolean sign(TierOwners.Tenure tenure, long beganNanos) {
        String key = tenure.clusterId() + "/servers/" + tenure.sinceMillis() + "-" + node;
        String found = TierOwners.text(store, key);
        try {
            List<String> own = Files.exists(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.of();
            if (!found.isEmpty() && !own.isEmpty() && !own.contains(found)) {
                return false;
            }
            boolean first = !tenure.equals(signed);
            if (first || beganNanos - nextTokenNanos >= 0) {
                String token = HexFormat.of().toHexDigits(random.nextLong());
                String kept = Stream.concat(Stream.of(token, found), own.stream())
                        .distinct()
                        .limit(REMEMBERED_TOKENS)
                        .collect(Collectors.joining("\n"));
                DurableFiles.replace(file, kept.getBytes(StandardCharsets.ISO_8859_1));
                write(key, token);
                nextTokenNanos = beganNanos + TOKEN_LIFETIME.toNanos();
            }
            if (first) {
                signed = tenure;
                confirmedNanos = found.isEmpty() ? beganNanos : time.monotonicNanos() + TIME_TO_OBJECT.toNanos();
            }
            return true;
        } catch (IOException e) {
            throw new ObjectStoreException("cannot update " + file + ": " + e.getMessage(), e);
        }
    }

    private void write(String key, String text) {
        store.write(key, Content.of(text.getBytes(StandardCharsets.UTF_8)), ObjectStore.Traits.NONE);
    }
}
