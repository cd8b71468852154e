package io.millrace.backup.place;

import io.millrace.objectstore.S3Connection;
import java.nio.file.Path;
import picocli.CommandLine.Mixin;

/** The options of commands that use a place of backups. */
public final class PlaceOptions {

    @Mixin
    private final S3Options s3 = new S3Options();

    /**
     * Opens a place to read.
     *
     * @param location a directory, or s3://BUCKET/PREFIX
     */
    public BackupPlace open(String location) {
        return open(location, Scratch.chosen(Path.of(System.getProperty("java.io.tmpdir"))));
    }

    /**
     * Opens a place to read and to write.
     *
     * @param location a directory, or s3://BUCKET/PREFIX
     * @param scratch for files on their way to a store
     */
    public BackupPlace open(String location, Scratch scratch) {
        if (!location.startsWith(S3Address.SCHEME)) {
            return new DirectoryPlace(Path.of(location));
        }
        S3Address address = S3Address.parse(location);
        return new S3Place(new S3Connection(s3.settings()), address, scratch);
    }
}
