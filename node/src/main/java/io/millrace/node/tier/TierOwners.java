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
 * What a tier says about its owners (ADR 0115). The folder {@code owners} beside the marker has an empty object for each adoption and
 * each dispute. They are never changed or deleted, so the store needs no conditional writes. The latest adoption wins; without any,
 * the cluster that wrote the marker is the owner.
 *
 * @param claims the adoptions, oldest first
 * @param disputes the tenures during which two clusters have run with the same ID
 * @param ancestors clusters whose backups were restored, although the tier has no claim of theirs
 */
public record TierOwners(String marker, List<Tenure> claims, List<Tenure> disputes, List<String> ancestors) {

    private static final Pattern KEY = Pattern.compile("(claim|dispute)-(\\d{15})-([^/]+)");
    private static final String ANCESTOR = "ancestor-";
    private static final int MAX_SIGN_BYTES = 512;

    /** A cluster, from its last adoption or else from its start. The first cluster of a tier starts at 0. */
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

    /** Reads the owners of the tier that a cluster has last used in a store. Blocks. */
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

    public TierOwners withAncestors(Collection<String> clusterIds) {
        return new TierOwners(
                marker,
                claims,
                disputes,
                Stream.concat(ancestors.stream(), clusterIds.stream()).toList());
    }

    /** Returns the IDs of all clusters whose objects the owner has inherited, and its own. */
    public List<String> lineage() {
        return Stream.of(
                        Stream.of(founder(marker)),
                        ancestors.stream(),
                        claims.stream().map(Tenure::clusterId))
                .flatMap(ids -> ids)
                .distinct()
                .toList();
    }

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
     * Returns whether a cluster reads a substitute of a missing object. No row vouches for a substitute, so a cluster accepts none for its
     * own objects unless another one may have replaced them.
     */
    public boolean acceptsSubstitute(String clusterId, ObjectRow object) {
        List<String> owners = Stream.concat(
                        Stream.of(founder(marker)), claims.stream().map(Tenure::clusterId))
                .toList();
        return !object.getClusterId().equals(clusterId)
                || owners.indexOf(clusterId) < owners.size() - 1
                || disputes.stream().anyMatch(dispute -> dispute.clusterId().equals(clusterId));
    }

    /** Returns the key of the object in which a running cluster keeps writing the marker, a space, and the time. */
    public static String lastSeenKey(String clusterId) {
        return clusterId + "/last-seen";
    }

    /** Returns when each cluster last used the tier with this marker, including those that were only rehearsals. Blocks. */
    public static Map<String, Long> lastSeen(ObjectStore store, String marker) {
        Map<String, Long> seen = new TreeMap<>();
        for (String cluster : store.folders("")) {
            signedMillis(text(store, lastSeenKey(cluster)), marker).ifPresent(millis -> seen.put(cluster, millis));
        }
        return seen;
    }

    /** Returns the time in the text of a {@link #lastSeenKey}, unless that belongs to another tier or is empty. */
    public static OptionalLong signedMillis(String sign, String marker) {
        Matcher time = Pattern.compile(Pattern.quote(marker) + " ([0-9]{1,18})").matcher(sign);
        return time.matches() ? OptionalLong.of(Long.parseLong(time.group(1))) : OptionalLong.empty();
    }

    /** Returns the text of a small object, which is empty if it does not exist. Blocks. */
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
