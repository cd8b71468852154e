package io.millrace.server.config;

import io.millrace.common.delivery.Buckets;
import io.millrace.objectstore.Place;
import java.time.Duration;
import java.util.Optional;

/** Tiered storage. */
public record TierConfig(
        @Setting(
                doc =
                        "Where old records are stored; if it is empty, they stay on the servers' disks. `BUCKET=https://store:9000` selects"
                                + " an S3-compatible store, `BUCKET=amazon:REGION` selects Amazon S3, `CONTAINER=azure:ACCOUNT` selects Azure Blob Storage,"
                                + " and `/directory` selects a directory that all nodes share. The options and credentials are those of `delivery.places`.")
        Optional<Place> place,

        @Setting(
                doc = "How long records stay on the servers' disks. A topic's `local.retention.ms` overrides it.",
                fallback = "24h",
                live = true)
        Duration localRetention,

        @Setting(
                doc =
                        "How long an object is kept after its records have expired or were deleted, so that backups can still use it.",
                fallback = "7d",
                live = true)
        Duration deleteAfter,

        @Setting(
                doc =
                        "The size at which an object is uploaded. A quiet shard uploads after half of its local retention.",
                fallback = "64MiB",
                live = true)
        DataSize objectSize,

        @Setting(
                doc = "The heap memory for records that are read from the tier, but at most a quarter of the heap.",
                fallback = "256MiB")
        DataSize memory,

        @Setting(
                doc = "The most bytes per second that this server uploads. If it is empty, there is no limit.",
                live = true)
        Optional<DataSize> uploadRate) {

    private static final Duration MAX_AGE = Duration.ofDays(3650);

    public TierConfig {
        place.ifPresent(
                it -> Check.that(
                        Buckets.canBe(it.bucket())
                                || (it.bucket().equals("*") && it.target() instanceof Place.Directory),
                        "place",
                        "'" + it
                                + "' does not name one bucket; write BUCKET=https://store:port, BUCKET=amazon:REGION or BUCKET=azure:ACCOUNT, where BUCKET has 3 to 63 characters"));
        Check.between(Duration.ofSeconds(1), MAX_AGE, "local-retention", localRetention);
        Check.between(Duration.ZERO, MAX_AGE, "delete-after", deleteAfter);
        Check.between(DataSize.parse("64KiB"), DataSize.mib(1024), "object-size", objectSize);
        Check.between(DataSize.mib(32), DataSize.mib(1024 * 1024), "memory", memory);
        uploadRate.ifPresent(
                rate -> Check.between(DataSize.parse("64KiB"), DataSize.mib(1024 * 1024), "upload-rate", rate));
    }
}
