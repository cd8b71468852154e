package io.millrace.controller.encryption.command;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.EncryptionState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.UpdateDataKeysCommand;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Stores the data keys of streams. A key is never removed, because records may need it for as long as the stream exists. */
public final class EncryptionHandlers {

    private EncryptionHandlers() {}

    public static Outcome updateKeys(MetadataImage image, Stamp stamp, UpdateDataKeysCommand command) {
        Optional<StreamInfo> found = image.stream(command.getStreamUid());
        if (found.isEmpty()) {
            return new Outcome.Refused(
                    ErrorCode.RESOURCE_NOT_FOUND, "The stream was deleted while its keys were updated.");
        }
        StreamOptions options = found.get().options();
        // A late update would bring back a master key that an operator has seen out of use, and may destroy.
        if (!command.getBasedOn().isEmpty() && !command.getBasedOn().equals(digest(options))) {
            return new Outcome.Refused(
                    ErrorCode.RESOURCE_IN_USE, "The stream's data keys were changed by another request; try again.");
        }
        EncryptionState.Builder keys = options.encryption().toBuilder();
        command.getRewrappedList().stream()
                .filter(key -> key.getGeneration() >= 1 && key.getGeneration() <= keys.getKeysCount())
                .forEach(key -> keys.setKeys(key.getGeneration() - 1, key));
        options = options.withEncryption(keys.build());
        if (command.hasAdded()) {
            options = withKey(options, command.getAdded(), stamp);
        }
        return new Outcome.Accepted(List.of(MetadataRecords.options(command.getStreamUid(), options)), Response.DONE);
    }

    /** Returns a value that changes whenever a data key is added or wrapped again. Log entries contain it. */
    public static ByteString digest(StreamOptions options) {
        MessageDigest digest = MessageDigests.sha256();
        options.encryption()
                .getKeysList()
                .forEach(key -> digest.update(key.getWrapped().toByteArray()));
        return ByteString.copyFrom(digest.digest());
    }

    /** Adds a key, unless the stream has stopped encrypting or has changed its master key since the key was created. */
    public static StreamOptions withKey(StreamOptions options, DataKeyState key, Stamp stamp) {
        if (!options.isEncrypted() || !options.encryptionKeyId().equals(key.getKeyId())) {
            return options;
        }
        return options.withEncryption(options.encryption().toBuilder()
                .addKeys(key.toBuilder()
                        .setGeneration(options.encryption().getKeysCount() + 1)
                        .setCreatedMillis(stamp.nowMillis()))
                .build());
    }

    /** Encrypts the streams that an outcome creates without a key ID, whichever command has created them. */
    public static Outcome encryptNewStreams(MetadataImage image, Outcome outcome, String keyId) {
        if (keyId.isEmpty() || !(outcome instanceof Outcome.Accepted accepted)) {
            return outcome;
        }
        MetadataImage after = MetadataDelta.next(image, image.version(), accepted.records());
        List<MetadataRecord> records = new ArrayList<>(accepted.records());
        accepted.records().stream()
                .filter(record -> record.hasStream()
                        && image.stream(record.getStream().getUid()).isEmpty())
                .flatMap(record -> after.stream(record.getStream().getUid()).stream())
                .filter(stream -> !stream.options().isEncrypted())
                .forEach(stream -> records.add(
                        MetadataRecords.options(stream.uid(), stream.options().encryptedWith(keyId))));
        return new Outcome.Accepted(records, accepted.response());
    }
}
