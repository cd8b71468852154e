package io.millrace.server.config;

import java.time.Duration;

/** Packs. */
public record StorageConfig(
        @Setting(
                doc =
                        "The size of a full pack. A replica packs its closed log files as soon as they fill one. A pack has at most 1/32 of the size that the disk has at the start, so that it can be rewritten when the disk is full.",
                fallback = "256MiB")
        DataSize packSize,

        @Setting(
                doc =
                        "How long records wait if they are too few to fill a pack. Log files whose records mostly expire or move to the tier within six times this delay are not packed.",
                fallback = "1h")
        Duration packDelay) {

    public StorageConfig {
        Check.that(
                packSize.bytes() >= 1 << 20 && packSize.bytes() <= 1 << 30,
                "pack-size",
                packSize + " is not between 1MiB and 1GiB");
        Check.between(Duration.ofMillis(100), Duration.ofDays(365), "pack-delay", packDelay);
    }
}
