package io.millrace.objectstore;

import com.azure.core.http.rest.PagedResponse;
import com.azure.storage.blob.BlobClient;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobListDetails;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.blob.models.ListBlobsOptions;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Finds what a container keeps of deleted and replaced blobs: previous versions, snapshots and soft-deleted blobs. The first two can be
 * deleted, but become soft-deleted if the account has that setting. A position is the marker of a page, and advances only after a
 * page that has none of them.
 */
record AzureVersions(Supplier<BlobContainerClient> container, AzureFailures failures) {

    private static final int PAGE_BLOBS = 1000;
    private static final int BAD_REQUEST = 400;

    /** See {@link ObjectStore#findOldVersions}. */
    ObjectStore.VersionSearch find(String prefix, String position) {
        Page page = page(prefix, position);
        return new ObjectStore.VersionSearch(!page.old().isEmpty(), page.next());
    }

    /** See {@link ObjectStore#deleteOldVersions}. */
    Optional<String> delete(String prefix, String position) {
        Page page = page(prefix, position);
        for (BlobItem item : page.old()) {
            if (item.isDeleted()) {
                throw new ObjectStoreException("the account keeps the soft-deleted blob " + item.getName()
                        + "; turn off soft deletion for blobs, and wait until its retention period has ended");
            }
            call(() -> {
                BlobClient blob = container.get().getBlobClient(item.getName());
                return item.getSnapshot() != null
                        ? blob.getSnapshotClient(item.getSnapshot()).deleteIfExists()
                        : blob.getVersionClient(item.getVersionId()).deleteIfExists();
            });
        }
        if (page.old().isEmpty()) {
            return page.next();
        }
        return Optional.of(position);
    }

    /** See {@link ObjectStore#versions}. Soft-deleted blobs can be neither read nor deleted. */
    ObjectStore.VersionPage list(String prefix, String position) {
        Page page = failures.translate(() -> anyPage(prefix, position));
        return new ObjectStore.VersionPage(
                page.all().stream()
                        .filter(item -> !item.isDeleted() && item.getSnapshot() == null)
                        .map(AzureVersions::version)
                        .toList(),
                page.next());
    }

    private static ObjectStore.Version version(BlobItem item) {
        return new ObjectStore.Version(
                item.getName(),
                Objects.requireNonNullElse(item.getVersionId(), ""),
                item.getProperties().getContentLength(),
                item.getProperties().getLastModified().toInstant(),
                isOld(item) ? ObjectStore.Version.Kind.NONCURRENT : ObjectStore.Version.Kind.CURRENT);
    }

    private record Page(List<BlobItem> all, Optional<String> next) {
        List<BlobItem> old() {
            return all.stream().filter(AzureVersions::isOld).toList();
        }
    }

    private Page page(String prefix, String position) {
        return call(() -> anyPage(prefix, position));
    }

    private Page anyPage(String prefix, String position) {
        try {
            return page(prefix, position, true);
        } catch (BlobStorageException e) {
            // An account with a hierarchical namespace has no versions, and rejects the full listing.
            // Asking for the kind of the account would need another role.
            if (e.getStatusCode() != BAD_REQUEST) {
                throw e;
            }
            return page(prefix, position, false);
        }
    }

    private Page page(String prefix, String position, boolean withVersions) {
        ListBlobsOptions options = new ListBlobsOptions()
                .setPrefix(prefix)
                .setMaxResultsPerPage(PAGE_BLOBS)
                .setDetails(new BlobListDetails()
                        .setRetrieveDeletedBlobs(true)
                        .setRetrieveVersions(withVersions)
                        .setRetrieveSnapshots(withVersions));
        PagedResponse<BlobItem> page = container
                .get()
                .listBlobs(options, position.isEmpty() ? null : position, null)
                .iterableByPage()
                .iterator()
                .next();
        return new Page(
                page.getValue(),
                Optional.ofNullable(page.getContinuationToken()).filter(marker -> !marker.isEmpty()));
    }

    private static boolean isOld(BlobItem item) {
        return item.isDeleted()
                || item.getSnapshot() != null
                || (item.getVersionId() != null && !Boolean.TRUE.equals(item.isCurrentVersion()));
    }

    /** Callers answer {@link Problem#DENIED} with the permissions of S3, so a failure has its remedy in its message. */
    private <T> T call(Supplier<T> call) {
        try {
            return failures.translate(call);
        } catch (ObjectStoreException e) {
            throw new ObjectStoreException(
                    e.getMessage()
                            + (e.problem() == Problem.DENIED
                                    ? ". Deleting versions needs the role Storage Blob Data Owner"
                                    : ""),
                    e);
        }
    }
}
