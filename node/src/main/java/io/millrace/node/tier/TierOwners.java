package io.millrace.node.tier;

import io.millrace.common.metadata.ClusterInfo;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.storage.v1.ObjectRow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Says which cluster owns a tier, and whose objects that owner has inherited (ADR 0115).
 *
 * <p>A tier is a bucket or directory that has the only copy of old records. Each cluster writes its objects below its
 * own ID. A restore creates a cluster with a new ID that reads the objects of the original. The original may be lost,
 * or it may still be running while the restore is only a rehearsal. If both deleted objects, each would destroy records
 * that the other needs. They cannot reach each other, so the tier itself records who may delete.
 *
 * <p>The <em>marker</em> is an object that identifies the tier, and the <em>founder</em> is the cluster that wrote it.
 * A {@link Tenure} is a cluster ID with the time at which that cluster was restored or last adopted the tier. The
 * folder {@code FOUNDER/owners/} has three kinds of empty objects:
 *
 * <ul>
 *   <li>A <em>claim</em>, {@code claim-TIME-CLUSTER}, says that an operator had that cluster adopt the tier.
 *   <li>A <em>dispute</em>, {@code dispute-TIME-CLUSTER}, says that two clusters have run with that tenure, because a
 *       server was started from a copy of a data directory.
 *   <li>An <em>ancestor</em>, {@code ancestor-CLUSTER}, says that a restore has inherited the objects of a cluster that
 *       is not the founder and has no claim.
 * </ul>
 *
 * <p>The latest claim names the owner. Without any claim, the founder is the owner. A cluster whose tenure is older
 * than the latest claim is superseded, and stops uploading, evicting and deleting. A cluster whose tenure is disputed
 * stops deleting and overwriting. Another adoption begins a new tenure, and so ends either state.
 *
 * <p>For example, cluster A founds a tier, and cluster B is restored from a backup of A. Neither is superseded: A
 * continues as before, and B only reads the objects of A, because the server's {@code GuardedStore} protects the
 * objects of other clusters until an adoption. After {@code millrace tier adopt} in B, the folder has a claim of B. B
 * may now delete the objects of both clusters, and A is superseded if it ever runs again.
 *
 * <p>This record is an immutable result of one listing, and writes nothing. Each claim, dispute and ancestor is a
 * single object that is never changed or deleted, so a crash cannot leave half of one, and the store needs no
 * conditional writes.
 *
 * @param marker the key of the marker, which begins with the ID of the founder
 * @param claims the adoptions, oldest first
 * @param disputes the tenures during which two clusters have run with the same ID
 * @param ancestors the IDs of clusters whose objects a restore has inherited, although the tier has no claim of theirs
 */
public record TierOwners(String marker, List<Tenure> claims, List<Tenure> disputes, List<String> ancestors) {

    private static final Pattern KEY = Pattern.compile("(claim|dispute)-(\\d{15})-([^/]+)");
    private static final String ANCESTOR = "ancestor-";
    private static final int MAX_SIGN_BYTES = 512;

    /**
     * A cluster's use of the tier since its last adoption or its restore. Tenures are ordered by that time.
     *
     * @param sinceMillis when the cluster last adopted the tier, or else when it started after its restore, in
     *     milliseconds since the epoch; 0 if it has done neither
     */
    public record Tenure(long sinceMillis, String clusterId) {

        public static Tenure of(ClusterInfo cluster) {
            return new Tenure(
                    Math.max(
                            cluster.restore().adoptedMillis(), cluster.restore().startedMillis()),
                    cluster.clusterId());
        }

        /** Returns a name that sorts by time. */
        public String name() {
            return String.format(Locale.ROOT, "%015d-%s", sinceMillis, clusterId);
        }
    }

    /** Reads the owners with one listing. Blocks. */
    public static TierOwners read(ObjectStore store, String marker) {
        List<Tenure> claims = new ArrayList<>();
        List<Tenure> disputes = new ArrayList<>();
        List<String> ancestors = new ArrayList<>();
        for (String key : store.list(folder(marker), "", ObjectStore.UNLIMITED)) {
            Matcher name = KEY.matcher(key.substring(folder(marker).length()));
            if (name.matches()) {
                (name.group(1).equals("claim") ? claims : disputes)
                        .add(new Tenure(Long.parseLong(name.group(2)), name.group(3)));
            } else if (key.startsWith(folder(marker) + ANCESTOR)) {
                ancestors.add(key.substring(folder(marker).length() + ANCESTOR.length()));
            }
        }
        return new TierOwners(marker, List.copyOf(claims), List.copyOf(disputes), List.copyOf(ancestors));
    }

    /**
     * Reads the owners of the tier that a cluster has last used, for callers that do not know the marker. The marker is
     * taken from the cluster's {@linkplain #lastSeenKey last-seen object}. If there is none, the cluster is assumed to
     * be the founder. Blocks.
     */
    public static TierOwners usedBy(ObjectStore store, String clusterId) {
        String sign = text(store, lastSeenKey(clusterId));
        return read(store, sign.contains(" ") ? sign.substring(0, sign.indexOf(' ')) : clusterId + "/");
    }

    public String claimKey(Tenure tenure) {
        return folder(marker) + "claim-" + tenure.name();
    }

    public String disputeKey(Tenure tenure) {
        return folder(marker) + "dispute-" + tenure.name();
    }

    public String ancestorKey(String clusterId) {
        return folder(marker) + ANCESTOR + clusterId;
    }

    /** Returns a copy that also counts these clusters as ancestors. The tier is not changed. */
    public TierOwners withAncestors(Collection<String> clusterIds) {
        return new TierOwners(
                marker,
                claims,
                disputes,
                Stream.concat(ancestors.stream(), clusterIds.stream()).toList());
    }

    /**
     * Returns the IDs of the founder, the ancestors and all clusters with a claim. The owner has inherited the objects
     * of all of them. A restored cluster that was only a rehearsal is not among them.
     */
    public List<String> lineage() {
        return Stream.of(
                        Stream.of(founder(marker)),
                        ancestors.stream(),
                        claims.stream().map(Tenure::clusterId))
                .flatMap(ids -> ids)
                .distinct()
                .toList();
    }

    /**
     * Returns whether a tenure is superseded by a later claim, disputed, or neither. A restored cluster that has not
     * adopted the tier can be {@link TierStanding#SOLE} too, which then lets it delete only its own objects.
     */
    public TierStanding standing(Tenure tenure) {
        Tenure last = claims.isEmpty() ? tenure : claims.get(claims.size() - 1);
        if (last.name().compareTo(tenure.name()) > 0) {
            return new TierStanding(TierStanding.State.SUPERSEDED, last.clusterId());
        }
        return disputes.contains(tenure)
                ? new TierStanding(TierStanding.State.DISPUTED, tenure.clusterId())
                : TierStanding.SOLE;
    }

    /**
     * Returns whether a cluster may read a substitute in place of a missing object. A substitute has the same offsets,
     * and was written by an erasure (see {@link Substitutes}).
     *
     * <p>The cluster has no stored hash with which to verify a substitute, so it accepts one only if another cluster
     * may have replaced the object. That is so if another cluster wrote the object, if this cluster is not the latest
     * owner, or if one of its tenures was disputed. Otherwise, this cluster would know of any replacement, so the
     * object is lost.
     */
    public boolean acceptsSubstitute(String clusterId, ObjectRow object) {
        List<String> owners = Stream.concat(
                        Stream.of(founder(marker)), claims.stream().map(Tenure::clusterId))
                .toList();
        return !object.getClusterId().equals(clusterId)
                || owners.indexOf(clusterId) < owners.size() - 1
                || disputes.stream().anyMatch(dispute -> dispute.clusterId().equals(clusterId));
    }

    /**
     * Returns the key of a cluster's last-seen object, which shows that the cluster is running. The cluster rewrites it
     * about once a minute with the key of the marker, a space, and the time in milliseconds since the epoch.
     */
    public static String lastSeenKey(String clusterId) {
        return clusterId + "/last-seen";
    }

    /**
     * Returns, by cluster ID, when each cluster last used the tier with this marker, in milliseconds since the epoch.
     * Restored clusters that never adopted the tier are included. Blocks.
     */
    public static Map<String, Long> lastSeen(ObjectStore store, String marker) {
        Map<String, Long> seen = new TreeMap<>();
        for (String cluster : store.folders("")) {
            signedMillis(text(store, lastSeenKey(cluster)), marker).ifPresent(millis -> seen.put(cluster, millis));
        }
        return seen;
    }

    /**
     * Parses the time in a {@linkplain #lastSeenKey last-seen object}.
     *
     * @param sign the text of that object
     * @return empty if the text is malformed, or names another marker and thus belongs to another tier
     */
    public static OptionalLong signedMillis(String sign, String marker) {
        Matcher time = Pattern.compile(Pattern.quote(marker) + " ([0-9]{1,18})").matcher(sign);
        return time.matches() ? OptionalLong.of(Long.parseLong(time.group(1))) : OptionalLong.empty();
    }

    /** Returns the first 512 bytes of an object as text, or an empty string if the object does not exist. Blocks. */
    public static String text(ObjectStore store, String key) {
        try (InputStream in = store.read(key, 0, MAX_SIGN_BYTES).orElse(InputStream.nullInputStream())) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new ObjectStoreException("cannot read the object " + key + ": " + e.getMessage(), e);
        }
    }

    private static String folder(String marker) {
        return founder(marker) + "/owners/";
    }

    private static String founder(String marker) {
        return marker.substring(0, Math.max(0, marker.indexOf('/')));
    }
}
