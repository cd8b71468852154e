package io.millrace.node.encryption;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.encryption.KeyService;
import io.millrace.common.encryption.Keyring;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.encryption.MissingKeys;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.node.fake.FakeCluster;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.Samples;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.EncryptionState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The keys of a stream that keeps its records for a day. */
class DataKeysTest {
    private final ManualEnvironment env = new ManualEnvironment();
    private final FakeCluster cluster = new FakeCluster(new NodeId("a"));
    private final Queue<Runnable> calls = new ArrayDeque<>();
    private final List<String> unwrapped = new ArrayList<>();
    private final EncryptionState.Builder state = EncryptionState.newBuilder().setRequired(true);
    private List<String> passphrases = List.of();
    private final DataKeys keys = new DataKeys(
            cluster::image,
            new MasterKeys(
                    new Keyring(() -> passphrases, env.random("keyring")),
                    List.of(new Service()),
                    "vault",
                    "millrace",
                    calls::add,
                    env.random("keys")),
            env.time(),
            env.random("nonces"));
    private boolean sealed;

    @BeforeEach
    void createTheStream() {
        cluster.learn(Samples.cluster(), Samples.stream(StreamStatus.ACTIVE));
    }

    @Test
    void aStartUnwrapsOnlyTheKeysOfRetainedRecordsAndTheNewestFirst() {
        for (int week = 0; week < 52; week++) {
            env.advance(Duration.ofDays(7));
            addKey();
        }

        refresh();

        assertThat(unwrapped).containsExactly("v52", "v51");
        assertThat(keys.missing()).isEqualTo(MissingKeys.NONE);
    }

    @Test
    void keysAreMissingFromTheStartUntilTheyAreUnwrapped() {
        addKey();
        assertThat(keys.missing()).isEqualTo(new MissingKeys(Set.of(Samples.STREAM_UID), true, ""));

        sealed = true;
        refresh();
        assertThat(keys.missing()).isEqualTo(new MissingKeys(Set.of(Samples.STREAM_UID), false, "Vault is sealed."));
        assertThat(keys.unavailableStreams()).containsExactly(Samples.STREAM);

        sealed = false;
        env.advance(DataKeys.RETRY_INTERVAL);
        refresh();
        assertThat(keys.missing()).isEqualTo(MissingKeys.NONE);
    }

    /** Otherwise every weekly key would make all servers unready for a moment. */
    @Test
    void aNewKeyIsNotMissingUnlessItFails() {
        refresh();
        addKey();
        assertThat(keys.missing()).isEqualTo(new MissingKeys(Set.of(), true, ""));

        sealed = true;
        refresh();
        assertThat(keys.missing().streams()).containsExactly(Samples.STREAM_UID);
    }

    @Test
    void aKeyInMemoryDoesNotHideThatItHasMovedToAnUnknownPassphrase() {
        passphrases = List.of("new", "old");
        wrapWith("old");
        assertThat(keys.unavailableStreams()).isEmpty();

        wrapWith("mistyped");
        assertThat(keys.unavailableStreams()).containsExactly(Samples.STREAM);
        assertThat(keys.missing().streams())
                .as("the node still serves the stream")
                .isEmpty();

        passphrases = List.of("new", "old", "mistyped");
        refresh();
        assertThat(keys.unavailableStreams()).isEmpty();
    }

    private void wrapWith(String passphrase) {
        DataKeyState key = MasterKeys.ofKeyring(() -> List.of(passphrase), env.random("controller"))
                .create(cluster.image().cluster(), "k", Samples.STREAM_UID)
                .join();
        state.clearKeys().addKeys(key.toBuilder().setGeneration(1));
        cluster.learn(MetadataRecords.options(
                Samples.STREAM_UID, StreamOptions.NONE.encryptedWith("k").withEncryption(state.build())));
        refresh();
        refresh();
    }

    private void refresh() {
        keys.refresh();
        while (!calls.isEmpty()) {
            calls.remove().run();
        }
    }

    private void addKey() {
        int generation = state.getKeysCount() + 1;
        state.addKeys(DataKeyState.newBuilder()
                .setGeneration(generation)
                .setCreatedMillis(env.time().wallMillis())
                .setKeyId("k")
                .setKeyService("vault")
                .setMasterKeyVersion("v" + generation));
        cluster.learn(MetadataRecords.options(
                Samples.STREAM_UID, StreamOptions.NONE.encryptedWith("k").withEncryption(state.build())));
    }

    private final class Service implements KeyService {
        @Override
        public String name() {
            return "vault";
        }

        @Override
        public String masterKey(String keyId) {
            return keyId;
        }

        @Override
        public Wrapped wrap(String masterKey, long streamUid, byte[] dataKey) {
            return new Wrapped(masterKey, "v1", ByteString.copyFrom(dataKey));
        }

        @Override
        public byte[] unwrap(Wrapped wrapped, long streamUid) {
            if (sealed) {
                throw new MillraceException(ErrorCode.KEY_SERVICE_UNAVAILABLE, "Vault is sealed.");
            }
            unwrapped.add(wrapped.version());
            return new byte[32];
        }

        @Override
        public void rotate(String masterKey) {}
    }
}
