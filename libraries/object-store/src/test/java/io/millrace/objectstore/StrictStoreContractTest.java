package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.objectstore.ObjectStore.Traits;
import io.millrace.objectstore.ObjectStore.Version;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.StrictStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract, and the rules for versions and locks, against one vendor's profile of the strict store. */
abstract class StrictStoreContractTest extends ObjectStoreContractTest {
    private static final String BUCKET = "archive";

    /** S3 receives it in two parts. */
    private static final byte[] LARGE = new byte[(8 << 20) + 1];

    private final StrictStore.Vendor vendor;
    private StrictStore store;
    private StoreConnection connection;

    StrictStoreContractTest(StrictStore.Vendor vendor) {
        this.vendor = vendor;
    }

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        store = new StrictStore(vendor, directory, BUCKET);
        connection = Place.parse(store.place(BUCKET)).target().connect(new SimulatedEnvironment(1).random("store"));
    }

    @AfterEach
    void stop() {
        connection.close();
        store.close();
    }

    @Override
    ObjectStore objects() {
        return connection.bucket(BUCKET, REMEDIES);
    }

    @Override
    byte[] read(String key) {
        return read(objects(), key);
    }

    private static byte[] read(ObjectStore from, String key) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        from.readTo(key, bytes);
        return bytes.toByteArray();
    }

    @Test
    void oldVersionsAreDeletedAcrossPagesAndCurrentOnesStay() {
        store.keepVersions(BUCKET);
        for (int i = 0; i < 9; i++) {
            objects().write("a/" + i, text("current"), Traits.NONE);
            objects().write("b/<Generation>", text("old"), Traits.NONE);
        }
        objects().write("b/<Generation>", text("current"), Traits.NONE);
        objects().write("c", text("old"), Traits.NONE);
        objects().delete("c");
        ObjectStore.VersionSearch first = objects().findOldVersions("", "");
        assertThat(first.found()).isFalse();
        assertThat(objects().findOldVersions("", first.next().orElseThrow()).found())
                .isTrue();
        assertThat(store.versionsWith(BUCKET, "old")).hasSize(10);

        Optional<String> position = Optional.of("");
        for (int call = 0; call < 20 && position.isPresent(); call++) {
            position = objects().deleteOldVersions("", position.get());
        }

        assertThat(position).isEmpty();
        assertThat(store.versionsWith(BUCKET, "old")).isEmpty();
        assertThat(objects().list("", "", 100)).hasSize(10).isEqualTo(store.versionsWith(BUCKET, "current"));
    }

    @Test
    void aLockedVersionSaysSoAndIsReadAsOfItsTime() {
        store.keepVersions(BUCKET);
        store.retain(BUCKET, Duration.ofDays(1));
        objects().write("f/deleted", text("one"), Traits.NONE);
        objects().write("f/replaced", text("zero"), Traits.NONE);
        store.advance(Duration.ofSeconds(1));
        objects().write("f/replaced", text("two"), Traits.NONE);
        ObjectStore past = new PastStore(objects(), store.now());
        store.advance(Duration.ofSeconds(1));
        objects().delete("f/deleted");
        objects().write("f/replaced", text("forged"), Traits.NONE);
        objects().write("g/new", text("forged"), Traits.NONE);

        assertThat(read(past, "f/deleted")).asString().isEqualTo("one");
        assertThat(read(past, "f/replaced")).asString().isEqualTo("two");
        assertThat(past.folders("")).containsExactly("f");
        assertThat(past.list("", "f/deleted", 10)).containsExactly("f/replaced");
        assertThat(past.exists("f/delete")).isFalse();
        assertThatThrownBy(() -> past.delete("f/replaced")).hasMessageContaining("can only be read");
        Version hidden = objects().versions("f/deleted", "").versions().get(0);
        assertThatThrownBy(() -> objects().deleteVersion(hidden))
                .isInstanceOfSatisfying(
                        ObjectStoreException.class, e -> assertThat(e.problem()).isEqualTo(Problem.LOCKED));
    }

    @Test
    void aRetentionPolicyAcceptsARepeatedWriteButNoOtherContents() {
        store.retain(BUCKET, Duration.ofDays(1));
        boolean keepsVersions = vendor == StrictStore.Vendor.AMAZON;
        objects().write("a", text("same"), Traits.NONE);
        objects().write("a", text("same"), Traits.NONE);

        for (String other : keepsVersions ? List.<String>of() : List.of("sam", "same!", "tame")) {
            assertThatThrownBy(() -> objects().write("a", text(other), Traits.NONE))
                    .hasMessageContaining("forbids");
        }
        assertThat(objects().deleteUnlessLocked("a")).isEqualTo(keepsVersions);
        store.advance(Duration.ofDays(1));
        assertThat(objects().deleteUnlessLocked("a")).isTrue();
        store.deny(line -> true);
        assertThatThrownBy(() -> objects().deleteUnlessLocked("a")).isInstanceOf(ObjectStoreException.class);
    }

    /** The tier and deliveries write without a {@link RetryingStore}. */
    @Test
    void aLargeObjectIsStoredOnceAlthoughItsLastResponseIsLost() {
        store.retain(BUCKET, Duration.ofDays(1));
        store.loseResponse(this::completesUpload, false);

        objects().write("large", Content.of(LARGE), Traits.NONE);

        assertThat(store.hasLostResponse()).isTrue();
        assertThat(store.allVersions(BUCKET)).containsExactly("large");
        assertThat(read("large")).isEqualTo(LARGE);
    }

    @Test
    void anUploadWhoseResultCannotBeReadIsRepeated() {
        assumeTrue(vendor != StrictStore.Vendor.AZURE);
        for (boolean inBody : List.of(false, true)) {
            ObjectStore patient = patient(new ArrayList<>());
            patient.write("large", text("earlier"), Traits.NONE);
            store.deny(line -> line.startsWith("GET"));
            store.loseResponse(this::completesUpload, inBody);

            patient.write("large", Content.of(LARGE), Traits.NONE);

            assertThat(store.hasLostResponse()).isTrue();
            store.deny(line -> false);
            assertThat(read("large")).isEqualTo(LARGE);
        }
    }

    @Test
    void anUploadThatTheStoreHasForgottenIsNoSuccess() {
        assumeTrue(vendor != StrictStore.Vendor.AZURE);
        objects().write("large", text("earlier"), Traits.NONE);
        store.deny(line -> {
            if (completesUpload(line)) {
                store.forgetUploads();
            }
            return false;
        });

        assertThatThrownBy(() -> objects().write("large", Content.of(LARGE), Traits.NONE))
                .isInstanceOfSatisfying(
                        ObjectStoreException.class, e -> assertThat(e.problem()).isEqualTo(Problem.BUSY));
    }

    private boolean completesUpload(String line) {
        return vendor == StrictStore.Vendor.AZURE
                ? line.startsWith("PUT")
                : line.startsWith("POST") && line.contains("uploadId");
    }

    @Test
    void aRetentionPolicyAcceptsACopyWhoseResponseIsLostButNoOtherContents() {
        store.retain(BUCKET, Duration.ofDays(1));
        objects().write("a", text("same"), Traits.NONE);
        objects().write("other", text("tame"), Traits.NONE);
        store.loseResponse(line -> line.startsWith("PUT"), false);

        assertThat(objects().copy("a", "b")).isTrue();

        assertThat(store.hasLostResponse()).isTrue();
        assertThat(read("b")).asString().isEqualTo("same");
        if (vendor != StrictStore.Vendor.AMAZON) {
            assertThatThrownBy(() -> objects().copy("other", "b")).hasMessageContaining("forbids");
        }
    }

    private ObjectStore patient(List<String> failures) {
        return new RetryingStore(objects(), new RetryingStore.Waiter() {
            @Override
            public long nanos() {
                return 0;
            }

            @Override
            public void pause(Duration time, String failure) {
                failures.add(failure);
                store.beBusy(line -> false);
            }
        });
    }

    @Test
    void aBusyStoreIsWaitedFor() {
        store.beBusy(line -> true);
        List<String> failures = new ArrayList<>();

        patient(failures).write("a", text("a"), Traits.NONE);

        assertThat(failures).singleElement().asString().containsAnyOf("ServiceUnavailable", "ServerBusy");
        assertThat(read("a")).asString().isEqualTo("a");
    }
}
