package io.millrace.node.api;

import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.api.v1.Encryption;

/** Whether streams and blocks are encrypted at rest, as messages. */
final class Encryptions {

    private Encryptions() {}

    static Encryption of(StreamInfo stream) {
        return stream.options().isEncrypted() ? Encryption.ENCRYPTION_KMS : Encryption.ENCRYPTION_NONE;
    }

    static Encryption of(StoredBlock block) {
        return block.decrypted() ? Encryption.ENCRYPTION_KMS : Encryption.ENCRYPTION_NONE;
    }
}
