package io.millrace.node.job.erase;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.api.v1.ErasureFollower;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The mirrors and places of backups that could still bring back the records of an erasure. Pure.
 *
 * @param applying the mirrors that have received the erasure
 * @param silent those that have not, and those of purged streams of the same name
 */
record Followers(List<String> places, List<ErasureFollower> applying, List<ErasureFollower> silent) {
    /** @param needed the number that the followers of each stream must have applied, by its UID */
    static Followers behind(MetadataImage image, String name, Map<Long, Long> needed) {
        List<ErasureFollower> behind = needed.entrySet().stream()
                .flatMap(stream -> image.erasures().followersOf(stream.getKey()).stream()
                        .filter(follower -> follower.getApplied() < stream.getValue())
                        .filter(follower -> follower.getStreamUid() == 0 || !isCopy(image, stream.getKey())))
                .distinct()
                .toList();
        List<ErasureFollower> silent = behind.stream()
                .filter(it -> it.getStreamUid() != 0 && it.getReceived() < needed.getOrDefault(it.getStreamUid(), 0L))
                .toList();
        return new Followers(
                behind.stream()
                        .filter(it -> it.getStreamUid() == 0)
                        .map(ErasureFollower::getName)
                        .toList(),
                behind.stream()
                        .filter(it -> it.getStreamUid() != 0 && !silent.contains(it))
                        .toList(),
                Stream.concat(
                                silent.stream(),
                                image.erasures().followers().values().stream()
                                        .filter(it -> it.getStreamName().equals(name)
                                                && image.stream(it.getStreamUid())
                                                        .isEmpty()))
                        .toList());
    }

    /** The cluster that follows a mirror stream is its source, which has no records from it, or else its successor. */
    private static boolean isCopy(MetadataImage image, long streamUid) {
        return image.stream(streamUid)
                .filter(stream ->
                        stream.isMirror() && stream.mirror().getSuccessor().isEmpty())
                .isPresent();
    }

    static String waitingFor(ErasureFollower mirror) {
        return "Waiting for the copy of stream " + mirror.getStreamName() + " in cluster " + mirror.getName()
                + ". 'millrace mirror status' and 'millrace cluster status' there show what delays it.";
    }

    static String remains(ErasureFollower mirror) {
        return "Cluster " + mirror.getName() + " has the records of stream " + mirror.getStreamName()
                + ", and no mirror has taken this erasure there. Let 'millrace mirror run' copy the stream to that cluster."
                + " If that cluster's backups lack the erasure, run 'millrace erasure save' there."
                + " If a mirror of one of its copies lacks it, 'millrace mirror run' names that mirror."
                + " If it was promoted, erase the keys there."
                + " If its copy no longer exists, run 'millrace erasure forget " + mirror.getName() + "'.";
    }

    static String remains(String place) {
        return "A restore from the backups in " + place
                + " would bring the records back. Run a backup, or 'millrace erasure"
                + " save', with that place. If those backups no longer exist, give the place to 'millrace erasure forget'.";
    }
}
