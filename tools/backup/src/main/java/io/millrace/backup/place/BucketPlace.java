package io.millrace.backup.place;

import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Remedies;
import io.millrace.objectstore.StoreConnection;
import java.io.IOException;
import java.util.Optional;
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
    private final ObjectStore current;
    private final String store;
    private final Optional<BackupPlace> earlier;

    /**
     * @param scratch where files are gathered before they are uploaded
     * @param store see {@link #store}
     */
    BucketPlace(
            StoreConnection connection,
            Remedies remedies,
            BucketAddress address,
            Scratch scratch,
            UnaryOperator<ObjectStore> retries,
            String store) {
        this(
                connection,
                retries.apply(translate(() -> connection.bucket(address.bucket(), remedies))),
                address,
                scratch,
                store,
                Optional.empty());
    }

    private BucketPlace(
            StoreConnection connection,
            ObjectStore current,
            BucketAddress address,
            Scratch scratch,
            String store,
            Optional<BackupPlace> earlier) {
        super(address.view(current), address.prefix());
        this.connection = connection;
        this.current = current;
        this.address = address;
        this.scratch = scratch;
        this.store = store;
        this.earlier = earlier;
    }

    @Override
    public String name() {
        return address.name();
    }

    @Override
    public String store() {
        return store;
    }

    @Override
    public BackupPlace parent() {
        return new BucketPlace(connection, current, address.parent(), scratch, store, Optional.empty());
    }

    @Override
    public BackupPlace latest() {
        return address.asOf().isEmpty()
                ? this
                : new BucketPlace(connection, current, address.withAllVersions(), scratch, store, Optional.of(this));
    }

    @Override
    public Optional<BackupPlace> earlier() {
        return earlier;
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
