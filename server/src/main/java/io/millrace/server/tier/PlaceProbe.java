package io.millrace.server.tier;

import io.millrace.common.env.RandomSource;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.node.tier.TierOwners;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Looks at a node's place (ADR 0098). It finds the marker, or offers one, and leaves a sign that this cluster is running.
 * Calls block, and come from one thread at a time.
 */
public final class PlaceProbe {
    private static final String MARKERS = "/marker/";

    private static final Duration WRITE_INTERVAL = Duration.ofMinutes(1);
    private static final Duration OVERDUE = Duration.ofSeconds(90);
    private static final Duration MAX_STAGGER = Duration.ofSeconds(30);
    private static final Duration RECENT = Duration.ofMinutes(5);

    /**
     * What a probe has found.
     *
     * @param marker the key of the marker; empty if the place has none or is unavailable
     * @param problem why the place cannot be used; empty if it can
     * @param otherClusters the other clusters that have recently used this tier; only if this one awaits their objects' adoption
     */
    public record Finding(String marker, String problem, Optional<List<String>> otherClusters) {
        public static final Finding NONE = new Finding("", "", Optional.empty());

        public static Finding of(ObjectStoreException failure) {
            return new Finding("", "The tier cannot be used: " + failure.getMessage() + ".", Optional.empty());
        }
    }

    private final ObjectStore store;
    private final RandomSource random;
    private long nextSignMillis = Long.MIN_VALUE;

    /** The sign that this node wrote last. */
    private String written = "";

    public PlaceProbe(ObjectStore store, RandomSource random) {
        this.store = store;
        this.random = random;
    }

    /** Returns whether a key is one of those that describe the tier, which hold no records. */
    public static boolean isOwnObject(String key) {
        return key.matches("[^/]+/(last-seen|(marker|owners|servers|names|catalog)/.*)");
    }

    /** Probes the place for a cluster that has its final ID. */
    public Finding probe(ClusterInfo cluster, long nowMillis) {
        try {
            String marker = cluster.tier().exists() ? cluster.tier().marker() : offeredMarker(cluster);
            GuardedStore.requireMarker(store, marker);
            if (nowMillis >= nextSignMillis) {
                keepSign(TierOwners.lastSeenKey(cluster.clusterId()), marker, nowMillis);
            }
            return new Finding(
                    marker,
                    "",
                    cluster.awaitsTierAdoption() ? Optional.of(otherClusters(cluster, nowMillis)) : Optional.empty());
        } catch (ObjectStoreException e) {
            return Finding.of(e);
        }
    }

    /**
     * All versions read one key for a whole cluster, but stores limit how often a key is overwritten, and some keep each version. So the node that
     * wrote last goes on, and the others only read, until the sign is overdue. Each of them waits for another random time, so that
     * one takes over. A node's first probe always writes, which shows whether it may.
     */
    private void keepSign(String key, String marker, long nowMillis) {
        String found = written.isEmpty() ? "" : TierOwners.text(store, key);
        long signedMillis = TierOwners.signedMillis(found, marker).orElse(0);
        boolean keptByAnother =
                !found.isEmpty() && !found.equals(written) && Math.abs(nowMillis - signedMillis) < OVERDUE.toMillis();
        if (keptByAnother) {
            nextSignMillis = Math.min(signedMillis, nowMillis)
                    + OVERDUE.toMillis()
                    + Math.floorMod(random.nextLong(), MAX_STAGGER.toMillis());
            return;
        }
        String sign = marker + " " + nowMillis;
        write(key, sign);
        written = sign;
        nextSignMillis = nowMillis + WRITE_INTERVAL.toMillis();
    }

    /** Several nodes may offer a marker at once. All that share the place then choose the first one. */
    private String offeredMarker(ClusterInfo cluster) {
        String prefix = cluster.clusterId() + MARKERS;
        return store.list(prefix, "", 1).stream().findFirst().orElseGet(() -> {
            String key = prefix + HexFormat.of().toHexDigits(random.nextLong());
            write(key, "This object identifies the tier of a Millrace cluster. Do not delete it.\n");
            return key;
        });
    }

    private List<String> otherClusters(ClusterInfo cluster, long nowMillis) {
        return recentUsers(store, cluster.tier().marker(), nowMillis).stream()
                .filter(id -> !id.equals(cluster.clusterId()))
                .toList();
    }

    /** Returns the clusters that have used a tier in the last five minutes. */
    public static List<String> recentUsers(ObjectStore store, String marker, long nowMillis) {
        return TierOwners.lastSeen(store, marker).entrySet().stream()
                .filter(seen -> nowMillis - seen.getValue() < RECENT.toMillis())
                .map(Map.Entry::getKey)
                .toList();
    }

    private void write(String key, String text) {
        store.write(key, Content.of(text.getBytes(StandardCharsets.UTF_8)), ObjectStore.Traits.NONE);
    }
}
