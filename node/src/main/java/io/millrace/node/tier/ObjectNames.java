package io.millrace.node.tier;

import io.millrace.common.hash.MessageDigests;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.storage.v1.ObjectRow;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The keys of objects in the bucket. They are part of the stored format. */
public final class ObjectNames {
    private static final Pattern KEY = Pattern.compile(
            "([^/]+)/(\\d{1,18})/(\\d{1,18})/([0-8]\\d{18})-([0-8]\\d{18})-(\\d{1,18})(\\.\\d{6}-[0-9a-f]{16})?");

    private ObjectNames() {}

    /** Returns {@code CLUSTER-ID/STREAM-UID/SHARD-UID/FROM-TO-ID}. The offsets are padded, so that keys sort by them. */
    public static String key(ObjectRow object) {
        return rangePrefix(object.getClusterId(), object) + object.getId() + object.getRevision();
    }

    /** Returns the key without the suffix of a revision. All revisions of an object sort directly after it. */
    public static String baseKey(ObjectRow object) {
        return rangePrefix(object.getClusterId(), object) + object.getId();
    }

    /** Returns what the keys of all objects begin with that a cluster has written for the same offsets. */
    static String rangePrefix(String clusterId, ObjectRow object) {
        return folder(clusterId, object.getStreamUid()) + object.getShardUid() + "/" + padded(object.getFromOffset())
                + "-" + padded(object.getToOffset()) + "-";
    }

    /** Returns the prefix of the objects that a cluster has written for a stream. */
    public static String folder(String clusterId, long streamUid) {
        return clusterId + "/" + streamUid + "/";
    }

    /** Returns the prefix of the empty objects whose keys end in the UIDs of a cluster's streams with this name. */
    public static String labelPrefix(String clusterId, String streamName) {
        return clusterId + "/names/"
                + HexFormat.of().formatHex(MessageDigests.sha256().digest(streamName.getBytes(StandardCharsets.UTF_8)))
                + "-";
    }

    /** Returns a suffix that sorts after that of an object. The random number gives each writer another one. */
    public static String nextRevision(ObjectRow object, long random) {
        int last = object.getRevision().isEmpty()
                ? 0
                : Integer.parseInt(object.getRevision().substring(1, 7));
        return String.format(Locale.ROOT, ".%06d-%016x", last + 1, random);
    }

    /** Returns what a listing tells of an object, or empty if it holds no records. */
    public static Optional<ObjectRow> parse(ObjectStore.Entry entry) {
        Matcher key = KEY.matcher(entry.key());
        if (!key.matches()) {
            return Optional.empty();
        }
        return Optional.of(ObjectRow.newBuilder()
                .setClusterId(key.group(1))
                .setStreamUid(Long.parseLong(key.group(2)))
                .setShardUid(Long.parseLong(key.group(3)))
                .setFromOffset(Long.parseLong(key.group(4)))
                .setToOffset(Long.parseLong(key.group(5)))
                .setId(Long.parseLong(key.group(6)))
                .setRevision(Objects.requireNonNullElse(key.group(7), ""))
                .setBytes(entry.size())
                .build());
    }

    private static String padded(long offset) {
        String digits = Long.toString(offset);
        return "0".repeat(19 - digits.length()) + digits;
    }
}
