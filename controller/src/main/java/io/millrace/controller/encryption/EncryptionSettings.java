package io.millrace.controller.encryption;

import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.liveness.Liveness;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * What a controller needs to encrypt streams. The leader's settings count.
 *
 * @param encryptsNewStreams the current value of that setting
 */
public record EncryptionSettings(MasterKeys masterKeys, BooleanSupplier encryptsNewStreams) {

    /** Returns settings that wrap data keys only with a passphrase that {@link SharedPassphrase} accepts. */
    public EncryptionSettings checkedAgainst(Supplier<MetadataImage> image, Supplier<Liveness> liveness) {
        return new EncryptionSettings(
                masterKeys.checkedBy(passphrase ->
                        SharedPassphrase.require(passphrase, image.get().nodes().keySet(), liveness.get())),
                encryptsNewStreams);
    }
}
