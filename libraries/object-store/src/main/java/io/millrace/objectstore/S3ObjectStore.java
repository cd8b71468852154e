package io.millrace.objectstore;

import io.millrace.objectstore.ObjectStore.Traits;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** An {@link ObjectStore} in an S3 bucket. */
final class S3ObjectStore implements ObjectStore {

    private static final Logger LOG = LoggerFactory.getLogger(S3ObjectStore.class);
    private static final int FORBIDDEN = 403;
    private static final int NOT_IMPLEMENTED = 501;
    private static final int NOT_FOUND = 404;
    private static final int RANGE_NOT_SATISFIABLE = 416;
    private static final int MAX_PAGE_KEYS = 1000;

    private final S3Client client;
    private final String bucket;
    private final boolean isAmazon;
    private final S3Failures failures;

    /** @param isAmazon whether the store is Amazon S3, the only one that receives all {@link Traits} */
    S3ObjectStore(S3Client client, String bucket, boolean isAmazon, S3Failures failures) {
        this.client = client;
        this.bucket = bucket;
        this.isAmazon = isAmazon;
        this.failures = failures;
    }

    @Override
    public void write(String key, Content contents, Traits traits) {
        RepeatedWrites.run(
                this,
                key,
                contents,
                () -> failures.translate(() -> {
                    new S3Upload(
                                    client,
                                    bucket,
                                    key,
                                    contents,
                                    isAmazon ? traits : Traits.NONE.withEncoding(traits.contentEncoding()))
                            .send();
                    return true;
                }));
    }

    @Override
    public boolean copy(String source, String key) {
        return RepeatedWrites.copy(this, source, key, () -> copyOnce(source, key));
    }

    private boolean copyOnce(String source, String key) {
        return failures.translate(() -> {
            try {
                client.copyObject(copy -> copy.sourceBucket(bucket)
                        .sourceKey(source)
                        .destinationBucket(bucket)
                        .destinationKey(key));
                return true;
            } catch (S3Exception e) {
                if (e instanceof NoSuchKeyException || S3Failures.isArchived(e)) {
                    return false;
                }
                throw e;
            }
        });
    }

    @Override
    public boolean exists(String key) {
        return failures.translate(() -> {
            try {
                client.headObject(head -> head.bucket(bucket).key(key));
                return true;
            } catch (S3Exception e) {
                if (e.statusCode() == NOT_FOUND) {
                    return false;
                }
                if (e.statusCode() == FORBIDDEN) {
                    return canRead(key);
                }
                throw e;
            }
        });
    }

    /**
     * Without {@code s3:ListBucket}, S3 denies access to a missing object. The response to HEAD has no body, so only GET distinguishes that from wrong
     * credentials or a wrong clock.
     */
    private boolean canRead(String key) {
        try {
            client.getObject(get -> get.bucket(bucket).key(key).range("bytes=0-0"))
                    .abort();
            return true;
        } catch (S3Exception e) {
            if (e.statusCode() == NOT_FOUND || S3Failures.code(e).equals("AccessDenied")) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public List<Entry> entries(String prefix, String after, int max) {
        return failures.translate(() -> {
            List<Entry> entries = new ArrayList<>();
            for (var page : client.listObjectsV2Paginator(list -> list.bucket(bucket)
                    .prefix(prefix)
                    .startAfter(after.isEmpty() ? null : after)
                    .maxKeys(Math.min(max, MAX_PAGE_KEYS)))) {
                page.contents().forEach(object -> entries.add(new Entry(object.key(), object.size())));
                if (entries.size() >= max) {
                    return List.copyOf(entries.subList(0, max));
                }
            }
            return entries;
        });
    }

    @Override
    public List<String> folders(String prefix) {
        return failures.translate(() ->
                client
                        .listObjectsV2Paginator(
                                list -> list.bucket(bucket).prefix(prefix).delimiter("/"))
                        .commonPrefixes()
                        .stream()
                        .map(common -> common.prefix()
                                .substring(prefix.length(), common.prefix().length() - 1))
                        .sorted()
                        .toList());
    }

    /** The stream resumes after a broken connection, and fails if the object was replaced in the meantime. */
    @Override
    public Optional<InputStream> read(String key, long offset, long length) {
        return read(key, null, offset, length);
    }

    @Override
    public Optional<InputStream> readVersion(Version version, long offset, long length) {
        return read(version.key(), version.id().isEmpty() ? null : version.id(), offset, length);
    }

    private Optional<InputStream> read(String key, @Nullable String version, long offset, long length) {
        String last = length >= Long.MAX_VALUE - offset ? "" : Long.toString(offset + length - 1);
        return failures.translate(() -> {
            try {
                ResponseInputStream<GetObjectResponse> first = get(key, version, offset, last, null);
                String tag = first.response().eTag();
                Long size = first.response().contentLength();
                return Optional.of(
                        size == null
                                ? first
                                : new ResumingStream(
                                        first,
                                        size,
                                        position -> failures.translate(
                                                () -> get(key, version, offset + position, last, tag))));
            } catch (NoSuchKeyException e) {
                return Optional.empty();
            } catch (S3Exception e) {
                if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
                    return Optional.of(InputStream.nullInputStream());
                }
                throw e;
            }
        });
    }

    /** @param last the position of the last byte, or empty to read to the end */
    private ResponseInputStream<GetObjectResponse> get(
            String key, @Nullable String version, long first, String last, @Nullable String tag) {
        String range = first == 0 && last.isEmpty() ? null : "bytes=" + first + "-" + last;
        return client.getObject(get ->
                get.bucket(bucket).key(key).versionId(version).range(range).ifMatch(tag));
    }

    @Override
    public void delete(String key) {
        delete(key, null);
    }

    /** Amazon S3 confirms the deletion of a missing object, but Google Cloud Storage responds with 404. */
    private void delete(String key, @Nullable String version) {
        failures.translate(() -> {
            try {
                client.deleteObject(delete -> delete.bucket(bucket).key(key).versionId(version));
            } catch (S3Exception e) {
                if (e.statusCode() != NOT_FOUND || S3Failures.code(e).equals("NoSuchBucket")) {
                    throw e;
                }
            }
            return true;
        });
    }

    @Override
    public void deleteVersion(Version version) {
        if (version.kind() == Version.Kind.CURRENT) {
            throw new IllegalArgumentException(version + " is current");
        }
        delete(version.key(), version.id());
    }

    /** A position advances only after a page without old versions, so it never names a deleted one. */
    @Override
    public Optional<String> deleteOldVersions(String prefix, String position) {
        VersionPage page = versions(prefix, position);
        List<Version> old = noncurrent(page);
        old.forEach(this::deleteVersion);
        return page.next().map(next -> old.isEmpty() ? next : position);
    }

    @Override
    public VersionSearch findOldVersions(String prefix, String position) {
        VersionPage page = versions(prefix, position);
        return new VersionSearch(!noncurrent(page).isEmpty(), page.next());
    }

    private static List<Version> noncurrent(VersionPage page) {
        return page.versions().stream()
                .filter(version -> version.kind() == Version.Kind.NONCURRENT)
                .toList();
    }

    /** A position is a version and a key. */
    @Override
    public VersionPage versions(String prefix, String position) {
        int space = position.indexOf(' ');
        ListObjectVersionsResponse page = failures.translate(() -> client.listObjectVersions(list -> list.bucket(bucket)
                .prefix(prefix)
                .maxKeys(MAX_PAGE_KEYS)
                .versionIdMarker(space <= 0 ? null : position.substring(0, space))
                .keyMarker(space < 0 ? null : position.substring(space + 1))));
        List<Version> versions = new ArrayList<>();
        page.versions().forEach(version -> versions.add(version(version)));
        page.deleteMarkers()
                .forEach(marker -> versions.add(new Version(
                        marker.key(),
                        id(marker.key(), marker.versionId()),
                        0,
                        time(marker.lastModified()),
                        Version.Kind.DELETE_MARKER)));
        return new VersionPage(versions, next(page));
    }

    private Version version(ObjectVersion listed) {
        if (listed.isLatest() == null) {
            throw unknownForm(listed.key());
        }
        return new Version(
                listed.key(),
                listed.isLatest()
                        ? Objects.requireNonNullElse(listed.versionId(), "")
                        : id(listed.key(), listed.versionId()),
                Objects.requireNonNullElse(listed.size(), 0L),
                time(listed.lastModified()),
                listed.isLatest() ? Version.Kind.CURRENT : Version.Kind.NONCURRENT);
    }

    /** A deletion without an ID would remove the current object. */
    private String id(String key, @Nullable String id) {
        if (id == null || id.isEmpty()) {
            throw unknownForm(key);
        }
        return id;
    }

    private static Instant time(@Nullable Instant listed) {
        return Objects.requireNonNullElse(listed, Instant.MAX);
    }

    private ObjectStoreException unknownForm(String key) {
        return new ObjectStoreException("bucket '" + bucket + "' lists a version of " + key
                + " without IsLatest or VersionId; delete only the noncurrent versions with the store's own tools");
    }

    private Optional<String> next(ListObjectVersionsResponse page) {
        if (!Boolean.TRUE.equals(page.isTruncated())) {
            return Optional.empty();
        }
        if (page.nextKeyMarker() == null) {
            throw new ObjectStoreException("bucket '" + bucket + "' does not say where its list of versions continues");
        }
        return Optional.of(Objects.requireNonNullElse(page.nextVersionIdMarker(), "") + " " + page.nextKeyMarker());
    }

    @Override
    public boolean mayKeepVersions() {
        return failures.translate(() -> {
            try {
                String status =
                        client.getBucketVersioning(get -> get.bucket(bucket)).statusAsString();
                return status != null && !status.isEmpty();
            } catch (S3Exception e) {
                return e.statusCode() != NOT_IMPLEMENTED;
            }
        });
    }

    @Override
    public Optional<Lock> lock(String key) {
        return new S3Locks(client, bucket, failures).of(key);
    }

    @Override
    public void extendLock(String key, Lock lock) {
        new S3Locks(client, bucket, failures).extend(key, lock);
    }

    @Override
    public void discardInterrupted(String key) {
        try {
            client.listMultipartUploads(list -> list.bucket(bucket).prefix(key)).uploads().stream()
                    .filter(upload -> upload.key().equals(key))
                    .map(MultipartUpload::uploadId)
                    .forEach(upload -> S3Upload.abort(client, bucket, key, upload));
        } catch (SdkException e) {
            LOG.debug("Bucket {} does not list interrupted uploads: {}", bucket, e.getMessage());
        }
    }
}
