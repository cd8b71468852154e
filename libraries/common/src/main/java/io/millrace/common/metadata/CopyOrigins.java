package io.millrace.common.metadata;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.KeptRules;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The streams whose records were copied into a stream. A stream remembers them from feature level 11 on, until it is gone or an
 * administrator removes one. When an origin is purged, its copies keep its rules and take over its own origins. Pure.
 */
public final class CopyOrigins {

    /** All queues of a cluster can share one dead-letter queue. */
    public static final int MAX_ORIGINS = 10_000;

    /** How the records got into a stream. */
    public enum Kind {
        /** The failure stream of a function, or the own stream of its failure queue. */
        FUNCTION_FAILURES,
        /** The dead-letter stream of a consumer group of the SDK. */
        GROUP_DEAD_LETTERS,
        /** The dead-letter topic of a share group that copies records. */
        SHARE_DEAD_LETTERS,
        /** The own stream of a dead-letter queue. */
        QUEUE_DEAD_LETTERS,
        /** The own stream of a queue to which a move task has moved messages that had not come from it. */
        QUEUE_REDRIVE,
        /** A stream that was restored from a backup. */
        RESTORE,
        /** The stream in which a rejoin saved diverged records. */
        DIVERGED,
        /** A mirror stream, also after its promotion. */
        MIRROR;

        private static final String PREFIX = "COPY_KIND_";

        /** @throws IllegalArgumentException for a kind that this version does not know */
        public static Kind of(CopyKind stored) {
            return valueOf(stored.name().replace(PREFIX, ""));
        }

        public CopyKind stored() {
            return CopyKind.valueOf(PREFIX + name());
        }

        /** Returns whether the copy has the origin's records as they are, and not inside others. */
        public boolean keepsRecords() {
            return this == RESTORE || this == DIVERGED || this == MIRROR;
        }
    }

    private CopyOrigins() {}

    /** Returns the direct origins of a stream with what it keeps of their rules. */
    public static List<StreamOrigin> stored(StreamInfo copy) {
        return copy.options().origins().getOriginsList();
    }

    /** Returns whether an origin must be recorded before its records are written to a stream. */
    public static boolean lacks(MetadataImage image, StreamInfo copy, Kind kind, long originUid) {
        return image.cluster().allows(FeatureLevels.COPY_ORIGINS)
                && originUid != copy.uid()
                && stored(copy).stream()
                        .noneMatch(origin -> localUid(origin) == originUid && origin.getKind() == kind.stored());
    }

    /** Returns the UID that an origin has or had in the cluster of its copy, or 0. */
    public static long localUid(StreamOrigin origin) {
        return origin.getClusterId().isEmpty() ? origin.getStreamUid() : 0;
    }

    /** Returns the entry for a stream of the copy's own cluster. */
    public static StreamOrigin entry(MetadataImage image, Kind kind, StreamInfo origin) {
        return StreamOrigin.newBuilder()
                .setKind(kind.stored())
                .setStreamName(DeletedStreams.publicName(origin))
                .setStreamUid(origin.uid())
                .setQueue(Queues.isOwnStream(image, origin.name()))
                .build();
    }

    /** Returns the tags and the policy that a stream has now. It also has the tags of the queue or delivery that owns it. */
    public static KeptRules rules(MetadataImage image, StreamInfo stream) {
        KeptRules.Builder rules = KeptRules.newBuilder()
                .putAllTags(stream.tags())
                .setResourcePolicy(stream.options().policy());
        owner(image, stream.name()).ifPresent(owner -> rules.putAllTags(owner.getTagsMap()));
        return rules.build();
    }

    private static Optional<DefinitionState> owner(MetadataImage image, String stream) {
        return Queues.owner(image, stream)
                .or(() -> image.definitions()
                        .find(Deliveries.KIND, stream.substring(stream.indexOf('.') + 1))
                        .filter(it -> it.getOwnsStream() && it.getStreamName().equals(stream)));
    }

    /** Returns the origin of an origin as one of the copy. Its kind tells in what form the copy has the records. */
    public static StreamOrigin through(StreamOrigin link, StreamOrigin earlier) {
        return earlier.toBuilder()
                .setKind(Kind.of(link.getKind()).keepsRecords() ? earlier.getKind() : link.getKind())
                .clearMirrored()
                .build();
    }

    /** Returns some origins, followed by all origins of those. Each stream is visited once, so cycles end. */
    public static List<StreamOrigin> withAncestors(MetadataImage image, List<StreamOrigin> direct) {
        List<StreamOrigin> all = new ArrayList<>(direct);
        Set<Long> visited = new HashSet<>();
        for (int i = 0; i < all.size(); i++) {
            StreamOrigin link = all.get(i);
            image.stream(localUid(link))
                    .filter(stream -> visited.add(stream.uid()))
                    .ifPresent(stream -> stored(stream).forEach(earlier -> all.add(through(link, earlier))));
        }
        return all;
    }

    /**
     * Returns the origins of a copy of a stream that cannot rely on this image. Each has its rules, and is followed by the stream that
     * has taken its name, if any.
     */
    public static List<StreamOrigin> detached(MetadataImage image, Kind kind, StreamInfo stream) {
        Set<StreamOrigin> all = new LinkedHashSet<>();
        for (StreamOrigin origin : withAncestors(image, List.of(entry(image, kind, stream)))) {
            image.stream(localUid(origin))
                    .map(present -> withRules(image, origin, present))
                    .orElseGet(() -> Stream.of(origin))
                    .forEach(all::add);
            image.stream(origin.getStreamName())
                    .filter(named -> named.uid() != localUid(origin) && named.uid() != stream.uid())
                    .ifPresent(named -> all.add(origin.toBuilder()
                            .clearClusterId()
                            .clearStreamUid()
                            .setKept(rules(image, named))
                            .build()));
        }
        return List.copyOf(all);
    }

    /** Returns an origin with the rules that it has now, under each of its names. Rules that were kept before stay. */
    public static Stream<StreamOrigin> withRules(MetadataImage image, StreamOrigin origin, StreamInfo present) {
        StreamOrigin now = origin.toBuilder().setKept(rules(image, present)).build();
        return Stream.of(
                        origin.hasKept() ? origin : now,
                        now,
                        now.toBuilder()
                                .setStreamName(DeletedStreams.publicName(present))
                                .build())
                .distinct();
    }
}
