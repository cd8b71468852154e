package io.millrace.backup.stream;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.record.BlockCipher;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.storage.v1.DataKeyState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/** Decrypts the blocks of a stream in memory, with the data keys of its backup. Thread-safe; a key is unwrapped at its first use. */
final class StreamKeys {

    private final BackedUpStream stream;
    private final Supplier<MasterKeys> masterKeys;
    private final Map<Integer, byte[]> unwrapped = new HashMap<>();

    StreamKeys(BackedUpStream stream, Supplier<MasterKeys> masterKeys) {
        this.stream = stream;
        this.masterKeys = masterKeys;
    }

    /** Unwraps the newest key, so that wrong settings and outages show before anything is created. */
    void check() {
        if (!stream.dataKeys().isEmpty()) {
            var unused = key(stream.dataKeys().size());
        }
    }

    StoredBlock decrypt(long shardUid, StoredBlock block) {
        if (!block.header().isEncrypted()) {
            return block;
        }
        BlockCipher.KeyId id = BlockCipher.keyOf(block.bytes());
        BlockCipher cipher = new BlockCipher(id, key(id.generation()), shardUid, nonce -> {
            throw new IllegalStateException("A restore only decrypts.");
        });
        return StoredBlock.verified(block.baseOffset(), cipher.decrypt(block.bytes()));
    }

    private synchronized byte[] key(int generation) {
        return unwrapped.computeIfAbsent(generation, this::unwrap);
    }

    private byte[] unwrap(int generation) {
        List<DataKeyState> keys = stream.dataKeys();
        String what = "data key " + generation + " of stream '" + stream.name() + "'";
        if (generation < 1 || generation > keys.size()) {
            throw CommandFailure.refused("The backup lacks " + what
                    + ", with which an erasure has rewritten a tiered object. Restore a later backup.");
        }
        DataKeyState key = keys.get(generation - 1);
        try {
            return masterKeys.get().unwrap(key, stream.info().uid()).join();
        } catch (CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw CommandFailure.refused(
                    "Cannot unwrap " + what + " with the master key " + key.getMasterKey() + " (" + key.getKeyService()
                            + "). " + cause.getMessage()
                            + "\nThe key service must be available, and --config must name the settings of a server that has the master keys from the time of the backup.",
                    cause);
        }
    }
}
