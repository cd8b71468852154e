package io.millrace.chaos.whole;

import io.millrace.testkit.FakeVault;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.S3Proxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The systems on which the cluster depends. */
record Services(Path directory, FakeVault vault, S3Proxy bucket, LocalPostgres postgres, Optional<Disks> disks) {
    static Services start(Path directory, Volume volume, Loops owner) throws IOException {
        Path store = directory.resolve("data").resolve("store");
        Files.createDirectories(store.resolve("records"));
        Files.createDirectories(directory.resolve("delivered"));
        return new Services(
                directory,
                owner.own(new FakeVault("millrace")),
                owner.own(S3Proxy.start(store)),
                owner.own(new LocalPostgres()),
                volume == Volume.FULL ? Optional.of(owner.own(new Disks(directory))) : Optional.empty());
    }

    /** Returns the settings that the mirror has too. */
    Map<String, String> commonSettings() throws IOException {
        Map<String, String> settings = new HashMap<>(vault.settings(directory.resolve("token")));
        settings.put("encryption.encrypt-new-streams", "true");
        settings.put("delivery.allowed-hosts", "['http://127.0.0.1:*']");
        settings.put("delivery.places", "['" + directory.resolve("delivered") + "']");
        // With short logs and a small cache, a light load also reaches checkpoints and reads from the disk.
        settings.put("raft.flush-interval", "15s");
        settings.put("raft.segment-size", "1MiB");
        settings.put("raft.keep-log", "2MiB");
        settings.put("memory.tail-cache", "1MiB");
        return settings;
    }

    /** Returns the settings that release aa66d540 knows too. */
    Map<String, String> releasedSettings() throws IOException {
        Map<String, String> settings = commonSettings();
        settings.put("tier.place", "records=" + bucket.url());
        settings.put("tier.local-retention", "15s");
        settings.put("cleaner.interval", "5s");
        // Rolls and purges are counted in the log.
        settings.put("log.level", "debug");
        settings.put("delivery.iceberg.catalog", postgres.url());
        settings.put("delivery.iceberg.user", LocalPostgres.USER);
        settings.put("delivery.iceberg.access-key", LocalPostgres.PASSWORD);
        return settings;
    }

    Map<String, String> settings() throws IOException {
        Map<String, String> settings = releasedSettings();
        settings.put("raft.catch-up-log", "4MiB");
        settings.put("data.shared-disk", String.valueOf(disks.isEmpty()));
        if (disks.isPresent()) {
            settings.put("storage.pack-size", "32MiB");
            settings.put("storage.pack-delay", "30s");
            settings.put("retention.deleted-streams", "1h");
            settings.put("audit.read-rate", "64MiB");
        } else {
            settings.put("storage.pack-size", "2MiB");
            settings.put("storage.pack-delay", "2s");
            settings.put("retention.reclaim-interval", "2s");
        }
        return settings;
    }
}
