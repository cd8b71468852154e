package io.millrace.backup.place;

import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Remedies;
import io.millrace.objectstore.StoreConnection;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * A {@link BackupPlace} in an S3 bucket or an Azure container. Objects cannot be renamed, so a backup has its final name from the start, and is complete once its
 * last object, the manifest, exists.
 */
final class BucketPlace extends BackupPlace {

    private final StoreConnection connection;
    private final BucketAddress address;
    private final Scratch scratch;

    /** @param scratch where files are gathered before they are uploaded */
    BucketPlace(
            StoreConnection connection,
            Remedies remedies,
            BucketAddress address,
            Scratch scratch,
            UnaryOperator<ObjectStore> retries) {
        super(
                address.view(retries.apply(translate(() -> connection.bucket(address.bucket(), remedies)))),
                address.prefix());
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
        return BucketDraft.create(this, folder, before, scratch);
    }

    @Override
    public BackupDraft beginInSeries(String folder, KeptFiles before, Consumer<String> warnings) throws IOException {
        return BucketDraft.createInSeries(this, folder, before, scratch, warnings);
    }

    @Override
    public void close() {
        connection.close();
    }
}
