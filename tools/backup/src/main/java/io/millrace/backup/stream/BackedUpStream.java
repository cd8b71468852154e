package io.millrace.backup.stream;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.access.KeptDenies;
import io.millrace.backup.Backup;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.NearestName;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.controller.group.StreamPositions;
import io.millrace.controller.mirror.MirrorStreamApi;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.node.replica.offline.DecidedTransactions;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.StreamOrigins;
import io.millrace.proto.storage.v1.DataKeyState;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A stream as the metadata of a backup describes it. That is the metadata with which a restored cluster would begin.
 *
 * @param layout its shards, partitions and settings, as a mirror would get them
 * @param registry the schemas of the backup's cluster
 * @param namesakes the deleted streams of the backup that had the same name
 * @param origins what a restored stream remembers of it and of its own origins
 */
record BackedUpStream(
        Backup backup,
        StreamInfo info,
        StreamLayout layout,
        DecidedTransactions transactions,
        StreamPositions positions,
        RegistryState registry,
        List<StreamInfo> namesakes,
        StreamOrigins origins) {

    private static final int LISTED_NAMES = 10;

    /**
     * Finds a stream, or else a deleted one that the cluster still kept.
     *
     * @param uid chooses among streams that had the same name, or is 0
     * @throws CommandFailure if the backup has no such stream that can be restored
     */
    static BackedUpStream find(Backup backup, String name, long uid) throws IOException {
        if (backup.manifest().featureLevel() > FeatureLevels.KNOWN) {
            throw CommandFailure.refused("The backup has feature level "
                    + backup.manifest().featureLevel() + ", but this version supports at most level "
                    + FeatureLevels.KNOWN + ". Restore it with a newer version.");
        }
        RestoredMetadata metadata = backup.metadata();
        long createdMillis = Instant.parse(backup.manifest().created()).toEpochMilli();
        MetadataImage image = metadata.as(backup.manifest().clusterId(), Map.of(), createdMillis, Map.of())
                .image();
        List<StreamInfo> named = Stream.concat(image.stream(name).stream(), DeletedStreams.named(image, name).stream())
                .filter(stream -> stream.status() != StreamStatus.DELETING
                        && !stream.shards().isEmpty())
                .toList();
        if (named.isEmpty()) {
            throw unknown(backup, image, name);
        }
        StreamInfo stream = choose(named, name, uid);
        if (Queues.isOwnStream(image, stream.name())) {
            throw CommandFailure.refused("Stream '" + name
                    + "' holds the messages of a queue. Only 'millrace cluster restore' brings a queue back.");
        }
        if (stream.mirror().getOwner().equals(MirrorStreams.RESTORE_OWNER)) {
            throw CommandFailure.refused("Stream '" + name + "' is incomplete in " + backup.location()
                    + ", because it was being restored at the time. Name another backup with --from.");
        }
        return new BackedUpStream(
                backup,
                stream,
                MirrorStreamApi.layout(image, stream),
                Backup.decidedTransactions(metadata),
                StreamPositions.of(metadata.latest().coordination(), metadata.cut(), stream),
                metadata.latest().registry(),
                named.stream().filter(other -> other.uid() != stream.uid()).toList(),
                StreamOrigins.newBuilder()
                        .addAllOrigins(
                                KeptDenies.ofBackup(image, backup.manifest().clusterId(), stream))
                        .build());
    }

    private static StreamInfo choose(List<StreamInfo> named, String name, long uid) {
        List<StreamInfo> matching =
                named.stream().filter(stream -> uid == 0 || stream.uid() == uid).toList();
        if (matching.isEmpty() || (matching.size() > 1 && matching.get(0).isDeleted())) {
            throw CommandFailure.refused(
                    "Choose one of the backup's streams with the name '" + name + "': " + options(named) + ".");
        }
        return matching.get(0);
    }

    /** Lists streams by the option that selects them. */
    static String options(List<StreamInfo> streams) {
        return streams.stream()
                .map(stream -> "--uid " + stream.uid()
                        + (stream.isDeleted()
                                ? " (deleted at " + Instant.ofEpochMilli(DeletedStreams.deletedMillis(stream)) + ")"
                                : ""))
                .collect(Collectors.joining(", "));
    }

    private static CommandFailure unknown(Backup backup, MetadataImage image, String name) {
        List<String> names = image.streams().values().stream()
                .filter(stream -> stream.status() != StreamStatus.DELETING && !Queues.isOwnStream(image, stream.name()))
                .map(DeletedStreams::publicName)
                .filter(other -> !other.equals(name))
                .distinct()
                .toList();
        String hint = NearestName.of(name, names)
                .map(nearest -> "Did you mean '" + nearest + "'?")
                .orElseGet(() -> "It has " + Human.count(names.size(), "stream")
                        + (names.isEmpty() ? "" : names.size() > LISTED_NAMES ? ", including " : ": ")
                        + String.join(", ", names.subList(0, Math.min(names.size(), LISTED_NAMES))) + ".");
        return CommandFailure.refused("The backup " + backup.location() + " has no stream '" + name + "'. " + hint
                + " To use another backup, add its folder to --from.");
    }

    String name() {
        return DeletedStreams.publicName(info);
    }

    List<DataKeyState> dataKeys() {
        return info.options().encryption().getKeysList();
    }

    /** Returns the master key for the restored records, or nothing. A stream that has stopped encrypting may still have encrypted ones. */
    String keyId() {
        String current = layout.getSettings().getEncryptionKeyId();
        return current.isEmpty() && !dataKeys().isEmpty()
                ? dataKeys().get(dataKeys().size() - 1).getKeyId()
                : current;
    }

    /** Returns whether the stream's resource policy denies anything. */
    boolean hasDeny() throws IOException {
        String policy = info.options().policy();
        return !policy.isEmpty()
                && !new ObjectMapper()
                        .readTree(policy).findValuesAsText("Effect").stream().allMatch("Allow"::equals);
    }
}
