package io.millrace.backup.place;

import io.millrace.objectstore.S3Connection;
import java.io.IOException;

/**
 * A {@link BackupPlace} in an S3 bucket. Objects cannot be renamed, so a backup has its final name from the start, and is complete once its
 * last object, the manifest, exists.
 */
final class S3Place extends BackupPlace {

    private final S3Connection connection;
    private final S3Address address;
    private final Scratch scratch;

    /** @param scratch where files are gathered before they are uploaded */
    S3Place(S3Connection connection, S3Address address, Scratch scratch) {
        super(translate(() -> connection.bucket(address.bucket(), S3Options::remedy)), address.prefix());
        this.connection = connection;
        this.address = address;
        this.scratch = scratch;
    }

    @Override
    public String locate(String name) {
        return address.locate(name);
    }

    @Override
    public BackupDraft begin(String folder, KeptFiles before) throws IOException {
        return S3Draft.create(this, folder, before, scratch);
    }

    @Override
    public BackupDraft beginInSeries(String folder, KeptFiles before) throws IOException {
        return S3Draft.createInSeries(this, folder, before, scratch);
    }

    @Override
    public void close() {
        connection.close();
    }
}
