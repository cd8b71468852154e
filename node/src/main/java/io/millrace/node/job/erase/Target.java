package io.millrace.node.job.erase;

import io.millrace.common.erasure.ErasureBounds;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.CopyOrigins.Kind;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.StreamOrigin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A stream that an erasure searches. Pure.
 *
 * @param isRoot whether the erasure was asked for this stream, and not for one whose records it has
 * @param hasRecords whether it has the records of a root as they are
 * @param lineages the origins of the lineages of those roots, unless they are gone
 * @param copiedFrom the names under which it has dead letters or failure records of such streams
 * @param isQueue whether it holds the messages of a standalone queue
 */
record Target(
        StreamInfo stream,
        boolean isRoot,
        boolean hasRecords,
        Set<String> lineages,
        List<String> copiedFrom,
        boolean isQueue) {
    /** Returns some streams of one name, followed by all their copies. A copy comes after those through which it got its records. */
    static List<Target> withCopies(MetadataImage image, List<StreamInfo> roots) {
        return withCopies(image, image.cluster(), DeletedStreams.publicName(roots.getFirst()), roots);
    }

    /** Does the same for a name that no stream may have anymore, and for streams that a restore takes from another cluster. */
    static List<Target> withCopies(MetadataImage image, ClusterInfo home, String name, List<StreamInfo> roots) {
        Set<Long> rootUids = roots.stream().map(StreamInfo::uid).collect(Collectors.toSet());
        // The name stands for an origin that is gone, and for the source of a mirror whose dead letters were mirrored
        // too.
        Predicate<StreamOrigin> isRoot = origin -> image.stream(CopyOrigins.localUid(origin))
                .map(present -> rootUids.contains(present.uid()))
                .orElseGet(() -> origin.getStreamName().equals(name)
                        && !origin.getQueue()
                        && (origin.getClusterId().isEmpty() || !keepsRecords(origin)));
        Map<Long, List<StreamOrigin>> ancestors = new HashMap<>();
        Map<Long, StreamInfo> candidates = new LinkedHashMap<>();
        roots.forEach(root -> candidates.put(root.uid(), root));
        image.streams().values().stream()
                .filter(stream -> !CopyOrigins.stored(stream).isEmpty()
                        && stream.status() != StreamStatus.DELETING
                        && !stream.allShards().isEmpty())
                .map(stream -> Map.entry(stream, CopyOrigins.withAncestors(image, CopyOrigins.stored(stream))))
                .filter(copy -> copy.getValue().stream().anyMatch(isRoot))
                .sorted(Comparator.comparingInt(copy -> copy.getValue().size()))
                .forEach(copy -> {
                    candidates.putIfAbsent(copy.getKey().uid(), copy.getKey());
                    ancestors.put(copy.getKey().uid(), copy.getValue());
                });
        Predicate<Long> hasRecords = uid -> rootUids.contains(uid)
                || ancestors.getOrDefault(uid, List.of()).stream().anyMatch(isRoot.and(Target::keepsRecords));
        return candidates.values().stream()
                .map(stream -> new Target(
                        stream,
                        rootUids.contains(stream.uid()),
                        hasRecords.test(stream.uid()),
                        Stream.concat(
                                        Stream.of(stream.uid()),
                                        ancestors.getOrDefault(stream.uid(), List.of()).stream()
                                                .filter(Target::keepsRecords)
                                                .map(CopyOrigins::localUid))
                                .filter(rootUids::contains)
                                .map(uid -> MirrorStreams.lineage(
                                                home, image.stream(uid).orElseThrow())
                                        .getOrigin())
                                .collect(Collectors.toSet()),
                        ancestors.getOrDefault(stream.uid(), List.of()).stream()
                                .filter(origin -> !keepsRecords(origin)
                                        && (isRoot.test(origin) || hasRecords.test(CopyOrigins.localUid(origin))))
                                .flatMap(origin -> names(image, origin))
                                .distinct()
                                .sorted()
                                .toList(),
                        Queues.isOwnStream(image, stream.name())))
                .toList();
    }

    private static boolean keepsRecords(StreamOrigin origin) {
        return Kind.of(origin.getKind()).keepsRecords();
    }

    /** An undeletion can give a stream another name. */
    private static Stream<String> names(MetadataImage image, StreamOrigin origin) {
        return Stream.concat(
                Stream.of(origin.getStreamName()),
                image.stream(CopyOrigins.localUid(origin)).map(DeletedStreams::publicName).stream());
    }

    /** Returns what an erasure of the root means for this stream. The results have different IDs. */
    List<Erasure> erasures(Erasure ofRoot) {
        Erasure ofCopy = ErasureBounds.forCopy(ofRoot, stream.uid(), lineages).toBuilder()
                .setQueue(isQueue)
                .build();
        List<Erasure> erasures = new ArrayList<>();
        if (hasRecords) {
            erasures.add(ofRoot.getStreamUid() == stream.uid() ? ofRoot : copiedPart(ofCopy));
        }
        // Dead letters may be of later records, and an erasure from before a promotion has been here or has failed.
        if (!copiedFrom.isEmpty() && !ofRoot.getBeforePromotion()) {
            erasures.add(ErasureBounds.unbounded(ofCopy).toBuilder()
                    .setId(~ofRoot.getId())
                    .addAllCopiedFrom(ofRoot.getCopiedFromCount() == 0 ? copiedFrom : List.of())
                    .build());
        }
        return erasures;
    }

    /** The records that were written to a restored stream itself are no copies. */
    private Erasure copiedPart(Erasure erasure) {
        Map<Integer, Long> ends = stream.mirror().getLineage().getPromotedAtMap();
        return isRoot || stream.isMirror() || ends.isEmpty()
                ? erasure
                : ErasureBounds.within(erasure, Collections.max(ends.keySet()) + 1, ends);
    }

    /** Returns the name for messages. */
    String name() {
        return DeletedStreams.publicName(stream);
    }
}
