package io.millrace.objectstore;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpMethod;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.rest.PagedResponse;
import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import com.azure.storage.blob.BlobClient;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.models.BlobHttpHeaders;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobListDetails;
import com.azure.storage.blob.models.BlobProperties;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.blob.models.CopyStatusType;
import com.azure.storage.blob.models.DeleteSnapshotsOptionType;
import com.azure.storage.blob.models.ListBlobsOptions;
import com.azure.storage.blob.options.BlockBlobSimpleUploadOptions;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An {@link ObjectStore} in a container of Azure Blob Storage. */
final class AzureObjectStore implements ObjectStore {

    private static final int FIRST_ERROR = 300;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;
    private static final int RANGE_NOT_SATISFIABLE = 416;
    private static final int MAX_PAGE_BLOBS = 5000;
    private static final String MISSING = "BlobNotFound";

    /** The SDK's timeout for a response includes the upload, so it grows as if this were the speed. */
    private static final long MIN_UPLOAD_BYTES_PER_SECOND = 256 << 10;

    /** The SDK would hold a larger upload in memory in order to repeat it. */
    private static final long MAX_UPLOAD_BYTES = 2000L << 20;

    private static final Duration COPY_PAUSE = Duration.ofMillis(250);
    private static final Duration COPY_LIMIT = Duration.ofMinutes(30);

    private final Supplier<BlobContainerClient> container;
    private final Duration timeout;
    private final AzureFailures failures;

    AzureObjectStore(Supplier<BlobContainerClient> container, Duration timeout, AzureFailures failures) {
        this.container = container;
        this.timeout = timeout;
        this.failures = failures;
    }

    private BlobClient blob(String key) {
        return container.get().getBlobClient(key);
    }

    /** An object is one request, because two uploads in blocks to the same name would break each other. */
    @Override
    public void write(String key, Content contents, Traits traits) {
        if (contents.length() > MAX_UPLOAD_BYTES) {
            throw new ObjectStoreException("the object " + key + " has " + contents.length()
                    + " bytes, but Millrace writes at most " + MAX_UPLOAD_BYTES + " to one blob");
        }
        byte[] md5 = new UploadDigests(key, contents).next(contents.length());
        Context context = new Context(
                "azure-response-timeout", timeout.plusSeconds(contents.length() / MIN_UPLOAD_BYTES_PER_SECOND));
        try (InputStream body = new RewindingStream(contents)) {
            BlockBlobSimpleUploadOptions upload = new BlockBlobSimpleUploadOptions(
                            BinaryData.fromStream(body, contents.length()))
                    .setContentMd5(md5)
                    .setHeaders(new BlobHttpHeaders()
                            .setContentEncoding(traits.contentEncoding().isEmpty() ? null : traits.contentEncoding()));
            RepeatedWrites.run(
                    this,
                    key,
                    contents,
                    () -> failures.translate(
                            () -> blob(key).getBlockBlobClient().uploadWithResponse(upload, null, context)));
        } catch (IOException e) {
            throw UploadDigests.unreadable(key, e);
        }
    }

    @Override
    public boolean copy(String source, String key) {
        return RepeatedWrites.copy(this, source, key, () -> copyOnce(source, key));
    }

    /** Azure copies in the background, and leaves an empty blob if that fails. */
    private boolean copyOnce(String source, String key) {
        return failures.translate(() -> {
            BlobClient target = blob(key);
            try {
                var unused = target.beginCopy(blob(source).getBlobUrl(), COPY_PAUSE);
            } catch (BlobStorageException e) {
                String code = AzureFailures.code(e.getResponse());
                boolean ofSource = code.equals("CannotVerifyCopySource")
                        && (e.getStatusCode() == NOT_FOUND || e.getStatusCode() == CONFLICT);
                if (ofSource || code.equals(MISSING) || AzureFailures.isArchived(e.getResponse())) {
                    return false;
                }
                throw e;
            }
            BlobProperties copy = target.getProperties();
            for (long polls = COPY_LIMIT.dividedBy(COPY_PAUSE);
                    polls > 0 && CopyStatusType.PENDING.equals(copy.getCopyStatus());
                    polls--) {
                LockSupport.parkNanos(COPY_PAUSE.toNanos());
                copy = target.getProperties();
            }
            if (!CopyStatusType.SUCCESS.equals(copy.getCopyStatus())) {
                delete(key);
                throw new ObjectStoreException("the copy of " + source + " to " + key + " has not succeeded: "
                        + copy.getCopyStatus() + ", " + copy.getCopyStatusDescription());
            }
            return true;
        });
    }

    /** The SDK's own method would also return false for a missing container, which must not look like lost objects. */
    @Override
    public boolean exists(String key) {
        return unlessMissing(() -> blob(key).getProperties())
                .filter(found -> !isDirectory(found.getMetadata()))
                .isPresent();
    }

    /** A blob cannot be deleted without its snapshots. Not every kind of account knows the option for that. */
    @Override
    public void delete(String key) {
        var unused = unlessMissing(() -> {
            try {
                return blob(key).deleteWithResponse(null, null, null, Context.NONE);
            } catch (BlobStorageException e) {
                if (!AzureFailures.code(e.getResponse()).equals("SnapshotsPresent")) {
                    throw e;
                }
                return blob(key).deleteWithResponse(DeleteSnapshotsOptionType.INCLUDE, null, null, Context.NONE);
            }
        });
    }

    private <T> Optional<T> unlessMissing(Supplier<T> call) {
        return failures.translate(() -> {
            try {
                return Optional.of(call.get());
            } catch (BlobStorageException e) {
                if (AzureFailures.code(e.getResponse()).equals(MISSING)) {
                    return Optional.empty();
                }
                throw e;
            }
        });
    }

    /** An account with a hierarchical namespace lists its directories as empty blobs. */
    static boolean isDirectory(@Nullable Map<String, String> metadata) {
        return metadata != null
                && metadata.entrySet().stream()
                        .anyMatch(entry -> entry.getKey().equalsIgnoreCase("hdi_isfolder")
                                && entry.getValue().equalsIgnoreCase("true"));
    }

    @Override
    public List<Entry> entries(String prefix, String after, int max) {
        ListBlobsOptions options = withMetadata(prefix)
                .setStartFrom(after.isEmpty() ? null : after)
                .setMaxResultsPerPage((int) Math.min(max + 1L, MAX_PAGE_BLOBS));
        return failures.translate(() -> {
            List<Entry> entries = new ArrayList<>();
            for (PagedResponse<BlobItem> page :
                    container.get().listBlobs(options, null).iterableByPage()) {
                page.getValue().stream()
                        .filter(item -> !item.getName().equals(after) && !isDirectory(item.getMetadata()))
                        .forEach(item -> entries.add(
                                new Entry(item.getName(), item.getProperties().getContentLength())));
                if (entries.size() >= max) {
                    return List.copyOf(entries.subList(0, max));
                }
            }
            return entries;
        });
    }

    private static ListBlobsOptions withMetadata(String prefix) {
        return new ListBlobsOptions().setPrefix(prefix).setDetails(new BlobListDetails().setRetrieveMetadata(true));
    }

    @Override
    public List<String> folders(String prefix) {
        return failures.translate(() -> container.get().listBlobsByHierarchy(prefix).stream()
                .filter(item -> Boolean.TRUE.equals(item.isPrefix()))
                .map(item ->
                        item.getName().substring(prefix.length(), item.getName().length() - 1))
                .sorted()
                .toList());
    }

    @Override
    public void deleteEmptyFolders(String prefix) {
        String folder = prefix.substring(0, prefix.length() - 1);
        List<String> directories =
                failures.translate(() -> container.get().listBlobs(withMetadata(folder), null).stream()
                        .filter(item -> isDirectory(item.getMetadata()))
                        .map(BlobItem::getName)
                        .filter(name -> name.equals(folder) || name.startsWith(prefix))
                        .sorted(Comparator.reverseOrder())
                        .toList());
        for (String directory : directories) {
            if (entries(directory + "/", "", 1).isEmpty()) {
                delete(directory);
            }
        }
    }

    /** The stream resumes after a broken connection, and fails if the blob was replaced in the meantime. */
    @Override
    public Optional<InputStream> read(String key, long offset, long length) {
        return read(key, "", offset, length);
    }

    @Override
    public Optional<InputStream> readVersion(Version version, long offset, long length) {
        return read(version.key(), version.id(), offset, length);
    }

    /** @param version empty for the current one */
    private Optional<InputStream> read(String key, String version, long offset, long length) {
        String last = length >= Long.MAX_VALUE - offset ? "" : Long.toString(offset + length - 1);
        HttpResponse first = get(key, version, offset, last, null);
        if (AzureFailures.code(first).equals(MISSING)) {
            first.close();
            return Optional.empty();
        }
        if (first.getStatusCode() == RANGE_NOT_SATISFIABLE) {
            first.close();
            return Optional.of(InputStream.nullInputStream());
        }
        InputStream body = body(first);
        String tag = first.getHeaderValue(HttpHeaderName.ETAG);
        String size = first.getHeaderValue(HttpHeaderName.CONTENT_LENGTH);
        return Optional.of(
                size == null
                        ? body
                        : new ResumingStream(
                                body,
                                Long.parseLong(size),
                                position -> body(get(key, version, offset + position, last, tag))));
    }

    /** The SDK's own stream holds each chunk in memory, so this sends one request through its pipeline, which signs and retries it. */
    private HttpResponse get(String key, String version, long first, String last, @Nullable String tag) {
        return failures.translate(() -> {
            BlobClient blob = version.isEmpty() ? blob(key) : blob(key).getVersionClient(version);
            HttpRequest request = new HttpRequest(HttpMethod.GET, blob.getBlobUrl())
                    .setHeader(HttpHeaderName.CONTENT_LENGTH, "0")
                    .setHeader(
                            HttpHeaderName.fromString("x-ms-version"),
                            blob.getServiceVersion().getVersion());
            if (first > 0 || !last.isEmpty()) {
                request.setHeader(HttpHeaderName.fromString("x-ms-range"), "bytes=" + first + "-" + last);
            }
            if (tag != null) {
                request.setHeader(HttpHeaderName.IF_MATCH, tag);
            }
            return blob.getHttpPipeline().sendSync(request, Context.NONE);
        });
    }

    private InputStream body(HttpResponse response) {
        if (response.getStatusCode() >= FIRST_ERROR) {
            response.close();
            throw failures.rejection(response, null);
        }
        return response.getBodyAsBinaryData().toStream();
    }

    @Override
    public VersionPage versions(String prefix, String position) {
        return new AzureVersions(container, failures).list(prefix, position);
    }

    @Override
    public void deleteVersion(Version version) {
        if (version.kind() == Version.Kind.CURRENT) {
            throw new IllegalArgumentException(version + " is current");
        }
        var unused = failures.translate(
                () -> blob(version.key()).getVersionClient(version.id()).deleteIfExists());
    }

    @Override
    public Optional<String> deleteOldVersions(String prefix, String position) {
        return new AzureVersions(container, failures).delete(prefix, position);
    }

    @Override
    public VersionSearch findOldVersions(String prefix, String position) {
        return new AzureVersions(container, failures).find(prefix, position);
    }

    /** The blob service does not say whether an account has versioning, or once had it. */
    @Override
    public boolean mayKeepVersions() {
        return true;
    }

    @Override
    public Optional<Lock> lock(String key) {
        boolean isImmutable =
                failures.translate(() -> container.get().getProperties().hasImmutabilityPolicy()
                        || Stream.ofNullable(blob(key).getProperties().getImmutabilityPolicy())
                                .anyMatch(policy -> policy.getExpiryTime() != null));
        if (isImmutable) {
            throw new ObjectStoreException(
                    Problem.DENIED,
                    "the container has an immutability policy, which Millrace cannot extend for single blobs",
                    problem -> "",
                    null);
        }
        return Optional.empty();
    }

    @Override
    public void discardInterrupted(String key) {
        // A single request leaves nothing behind.
    }

    /** Azure reads a backslash as a slash, and drops the dots at the end of a segment. */
    @Override
    public String identity(String key) {
        return key.replaceAll("\\.*[/\\\\]+", "/").replaceFirst("\\.+$", "");
    }
}
