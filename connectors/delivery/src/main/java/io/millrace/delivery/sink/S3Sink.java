package io.millrace.delivery.sink;

import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.format.ObjectBytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/** {@link Sink} in a bucket of an S3 store. Large objects go in parts, one after the other. */
final class S3Sink implements Sink {

    private static final Logger LOG = LoggerFactory.getLogger(S3Sink.class);
    private static final String CONTENT_TYPE = "application/octet-stream";
    private static final int FORBIDDEN = 403;
    private static final int NOT_FOUND = 404;

    /** Above the 5 MiB that each part but the last must have (Amazon S3 User Guide, "multipart upload limits"). */
    static final long PART_BYTES = 8L << 20;

    private final S3Client client;
    private final String bucket;
    private final Owner owner;
    private final S3Failures failures;

    /** Whose store it is. */
    enum Owner {
        /** It knows accounts and storage classes. */
        AMAZON,
        OTHERS
    }

    S3Sink(S3Client client, String bucket, Owner owner, S3Failures failures) {
        this.client = client;
        this.bucket = bucket;
        this.owner = owner;
        this.failures = failures;
    }

    @Override
    public void write(String key, ObjectBytes contents, Traits traits) {
        Traits told = owner == Owner.AMAZON ? traits : Traits.NONE;
        failures.translate(() -> {
            if (contents.length() > PART_BYTES) {
                writeInParts(key, contents, told);
            } else {
                client.putObject(
                        put -> put.bucket(bucket)
                                .key(key)
                                .contentMD5(md5(contents, 0, contents.length()))
                                .expectedBucketOwner(given(told.bucketOwner()))
                                .storageClass(given(told.storageClass())),
                        body(contents, 0, contents.length()));
            }
            return true;
        });
    }

    private static @Nullable String given(String text) {
        return text.isEmpty() ? null : text;
    }

    private static RequestBody body(ObjectBytes contents, long from, long count) {
        return RequestBody.fromContentProvider(() -> contents.open(from, count), count, CONTENT_TYPE);
    }

    /** The one hash that all stores compare. */
    private static String md5(ObjectBytes contents, long from, long count) {
        MessageDigest digest = MessageDigests.md5();
        try (InputStream in = contents.open(from, count);
                OutputStream out = new DigestOutputStream(OutputStream.nullOutputStream(), digest)) {
            in.transferTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
        return Base64.getEncoder().encodeToString(digest.digest());
    }

    private void writeInParts(String key, ObjectBytes contents, Traits traits) {
        String upload = client.createMultipartUpload(create -> create.bucket(bucket)
                        .key(key)
                        .contentType(CONTENT_TYPE)
                        .expectedBucketOwner(given(traits.bucketOwner()))
                        .storageClass(given(traits.storageClass())))
                .uploadId();
        try {
            List<CompletedPart> parts = new ArrayList<>();
            for (long from = 0; from < contents.length(); from += PART_BYTES) {
                long count = Math.min(PART_BYTES, contents.length() - from);
                parts.add(part(key, upload, parts.size() + 1, contents, from, count));
            }
            client.completeMultipartUpload(complete ->
                    complete.bucket(bucket).key(key).uploadId(upload).multipartUpload(all -> all.parts(parts)));
        } catch (SdkException e) {
            abort(key, upload);
            throw e;
        }
    }

    private CompletedPart part(String key, String upload, int number, ObjectBytes contents, long from, long count) {
        String tag = client.uploadPart(
                        part -> part.bucket(bucket)
                                .key(key)
                                .uploadId(upload)
                                .partNumber(number)
                                .contentMD5(md5(contents, from, count)),
                        body(contents, from, count))
                .eTag();
        return CompletedPart.builder().partNumber(number).eTag(tag).build();
    }

    /** Parts of an upload that was not completed cost money until somebody says so. */
    private void abort(String key, String upload) {
        try {
            client.abortMultipartUpload(abort -> abort.bucket(bucket).key(key).uploadId(upload));
        } catch (SdkException e) {
            LOG.warn("Parts of an interrupted upload of {} stay in bucket {}: {}", key, bucket, e.getMessage());
        }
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
     * Without {@code s3:ListBucket}, S3 denies access to a missing object. The answer to HEAD has no body, so only GET tells that from wrong
     * credentials or a wrong clock.
     */
    private boolean canRead(String key) {
        try {
            client.getObject(get -> get.bucket(bucket).key(key).range("bytes=0-0"))
                    .abort();
            return true;
        } catch (S3Exception e) {
            if (e.statusCode() == NOT_FOUND || S3Failure.of(e).code().equals("AccessDenied")) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public List<String> list(String beginning, String after, int most) {
        return failures.translate(() -> client
                .listObjectsV2(list -> list.bucket(bucket)
                        .prefix(beginning)
                        .startAfter(given(after))
                        .maxKeys(most))
                .contents()
                .stream()
                .map(S3Object::key)
                .toList());
    }

    @Override
    public ObjectBytes read(String key) {
        return failures.translate(() -> {
            ObjectBytes contents = new ObjectBytes();
            try (InputStream in = client.getObject(get -> get.bucket(bucket).key(key))) {
                in.transferTo(contents);
            } catch (IOException e) {
                throw new SinkException(
                        "the connection has ended while " + key + " was read from bucket '" + bucket + "'", e);
            }
            return contents;
        });
    }

    @Override
    public void delete(String key) {
        failures.translate(
                () -> client.deleteObject(delete -> delete.bucket(bucket).key(key)));
    }

    @Override
    public void discardInterrupted(String key) {
        try {
            client.listMultipartUploads(list -> list.bucket(bucket).prefix(key)).uploads().stream()
                    .filter(upload -> upload.key().equals(key))
                    .map(MultipartUpload::uploadId)
                    .forEach(upload -> abort(key, upload));
        } catch (SdkException e) {
            LOG.debug("Bucket {} does not tell of interrupted uploads: {}", bucket, e.getMessage());
        }
    }
}
