package io.millrace.cli;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** A released version, and its files in {@code src/test/resources/released}. */
enum Release {
    FIRST("0f9e8b8", 4, "2026-12-21T03:00:00Z"),
    SECOND("69c4eae", 5, "2026-12-25T22:00:00Z"),
    THIRD("4654069", 6, "2026-12-26T14:53:30Z"),
    FOURTH("aa66d540", 7, "2026-12-28T12:59:33Z"),
    FIFTH("28823f99", 8, "2026-12-31T14:19:42Z"),
    SIXTH("692da4e31", 9, "2027-01-02T17:02:10Z"),
    SEVENTH("cb149ec01", 10, "2027-01-05T16:48:22Z");

    /** The only release with lists of names. */
    static final Release LATEST = SEVENTH;

    private final String commit;
    private final int level;
    private final Instant soonAfter;

    Release(String commit, int level, String soonAfter) {
        this.commit = commit;
        this.level = level;
        this.soonAfter = Instant.parse(soonAfter);
    }

    /** Returns the highest feature level of the release, which its data has. */
    int level() {
        return level;
    }

    /** Returns a time shortly after the data was written, at which no record has expired. */
    Instant soonAfter() {
        return soonAfter;
    }

    /** Returns whether some records of {@code data.zip} are in {@code tier.zip}. */
    boolean hasTier() {
        return compareTo(FOURTH) >= 0;
    }

    /** Returns whether the data has packs, a share group, a deleted stream and a password. */
    boolean hasPacks() {
        return compareTo(FIFTH) >= 0;
    }

    /** Returns whether the data has over 1,000 producers, a transaction of the older protocol, and a name that was used again. */
    boolean hasFormerProducers() {
        return compareTo(SIXTH) >= 0;
    }

    URL file(String name) {
        String path = "/released/" + commit + "/" + name;
        return Objects.requireNonNull(Release.class.getResource(path), path);
    }

    List<String> lines(String name) {
        try (InputStream in = file(name).openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + name + " of " + commit, e);
        }
    }

    void unpack(String archive, Path directory) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(file(archive).openStream())) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path target = directory.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else {
                    Files.createDirectories(target.getParent());
                    Files.copy(zip, target);
                }
            }
        }
    }

    @Override
    public String toString() {
        return commit;
    }
}
