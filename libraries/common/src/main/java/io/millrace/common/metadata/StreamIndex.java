package io.millrace.common.metadata;

import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * What would otherwise take a visit to every stream after each change of the metadata. It follows from the streams alone. Immutable.
 *
 * @param openShards the number of open shards in the streams that are not deleted
 * @param secured the streams that have or await data keys, or have a policy, consumers or origins, by name
 * @param deleted the {@link DeletedStreams} by their former name, a slash, and their reserved name
 */
public record StreamIndex(int openShards, TreePMap<String, StreamInfo> secured, TreePMap<String, StreamInfo> deleted) {

    static final StreamIndex EMPTY = new StreamIndex(0, TreePMap.empty(), TreePMap.empty());

    /** Returns the index of some streams. */
    public static StreamIndex of(Collection<StreamInfo> streams) {
        StreamIndex index = EMPTY;
        for (StreamInfo stream : streams) {
            index = index.plus(stream);
        }
        return index;
    }

    /** Returns the deleted streams that had a name, in the order of their deletion. */
    List<StreamInfo> deletedAs(String name) {
        // The digit follows the slash in ASCII, and no name has a slash.
        return List.copyOf(deleted.subMap(name + "/", name + "0").values());
    }

    StreamIndex plus(StreamInfo stream) {
        return new StreamIndex(
                openShards + countedShards(stream),
                isSecured(stream) ? secured.plus(stream.name(), stream) : secured,
                stream.isDeleted() ? deleted.plus(deletedKey(stream), stream) : deleted);
    }

    StreamIndex minus(@Nullable StreamInfo stream) {
        return stream == null
                ? this
                : new StreamIndex(
                        openShards - countedShards(stream),
                        secured.minus(stream.name()),
                        stream.isDeleted() ? deleted.minus(deletedKey(stream)) : deleted);
    }

    private static int countedShards(StreamInfo stream) {
        return stream.isDeleted() ? 0 : stream.openShards().size();
    }

    private static String deletedKey(StreamInfo stream) {
        return DeletedStreams.publicName(stream) + "/" + stream.name();
    }

    private static boolean isSecured(StreamInfo stream) {
        StreamOptions options = stream.options();
        return !options.encryptionKeyId().isEmpty()
                || options.encryption().getKeysCount() > 0
                || !options.policy().isEmpty()
                || options.origins().getOriginsCount() > 0
                || !stream.consumers().isEmpty();
    }
}
