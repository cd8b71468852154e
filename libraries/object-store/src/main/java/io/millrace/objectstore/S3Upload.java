package io.millrace.objectstore;

import io.millrace.objectstore.ObjectStore.Traits;
import java.io.IOException;
import java.io.InputStream;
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
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/**
 * One upload of an object. It streams the content, and sends a large one as sequential parts. Every request carries an MD5, because a
 * bucket with object lock rejects requests without one (Amazon S3 User Guide, "Object Lock considerations"). Not thread-safe.
 */
final class S3Upload {

    private static final Logger LOG = LoggerFactory.getLogger(S3Upload.class);
    private static final String CONTENT_TYPE = "application/octet-stream";

    /** Every part but the last must have at least 5 MiB (Amazon S3 User Guide, "multipart upload limits"). */
    private static final long MIN_PART_BYTES = 8L << 20;

    private static final int MAX_PARTS = 10_000;

    private final S3Client client;
    private final String bucket;
    private final String key;
    private final Content contents;
    private final UploadDigests digests;
    private final @Nullable String bucketOwner;
    private final @Nullable String storageClass;
    private final @Nullable String contentEncoding;

    /** The stream that the SDK opened last. It opens one for each attempt and does not close them. */
    private InputStream body = InputStream.nullInputStream();

    S3Upload(S3Client client, String bucket, String key, Content contents, Traits traits) {
        this.client = client;
        this.bucket = bucket;
        this.key = key;
        this.contents = contents;
        digests = new UploadDigests(key, contents);
        bucketOwner = traits.bucketOwner().isEmpty() ? null : traits.bucketOwner();
        storageClass = traits.storageClass().isEmpty() ? null : traits.storageClass();
        contentEncoding = traits.contentEncoding().isEmpty() ? null : traits.contentEncoding();
    }

    /** Returns a part size with which an object fits into the maximum number of parts. */
    static long partBytes(long length) {
        return Math.max(MIN_PART_BYTES, (length + MAX_PARTS - 1) / MAX_PARTS);
    }

    /** Uploads the object, and aborts a multipart upload that fails. */
    void send() {
        try {
            if (contents.length() > MIN_PART_BYTES) {
                sendInParts();
            } else {
                sendWhole();
            }
        } finally {
            closeBody();
        }
    }

    private void sendWhole() {
        PutObjectRequest.Builder put = PutObjectRequest.builder()
                .bucket(bucket)
                .key(key)
                .expectedBucketOwner(bucketOwner)
                .contentEncoding(contentEncoding)
                .storageClass(storageClass)
                .contentMD5(md5(contents.length()));
        client.putObject(put.build(), body(0, contents.length()));
    }

    private void sendInParts() {
        String upload = client.createMultipartUpload(create -> create.bucket(bucket)
                        .key(key)
                        .contentType(CONTENT_TYPE)
                        .expectedBucketOwner(bucketOwner)
                        .contentEncoding(contentEncoding)
                        .storageClass(storageClass))
                .uploadId();
        try {
            long partBytes = partBytes(contents.length());
            List<CompletedPart> parts = new ArrayList<>();
            for (long from = 0; from < contents.length(); from += partBytes) {
                parts.add(sendPart(upload, parts.size() + 1, from, Math.min(partBytes, contents.length() - from)));
            }
            client.completeMultipartUpload(complete ->
                    complete.bucket(bucket).key(key).uploadId(upload).multipartUpload(all -> all.parts(parts)));
        } catch (RuntimeException e) {
            abort(client, bucket, key, upload);
            throw e;
        }
    }

    private CompletedPart sendPart(String upload, int number, long from, long count) {
        String tag = client.uploadPart(
                        part -> part.bucket(bucket)
                                .key(key)
                                .uploadId(upload)
                                .partNumber(number)
                                .contentMD5(md5(count)),
                        body(from, count))
                .eTag();
        return CompletedPart.builder().partNumber(number).eTag(tag).build();
    }

    /** Aborts a multipart upload, whose parts are billed until then. A failure is logged and not thrown. */
    static void abort(S3Client client, String bucket, String key, String upload) {
        try {
            client.abortMultipartUpload(abort -> abort.bucket(bucket).key(key).uploadId(upload));
        } catch (SdkException e) {
            if (!S3Failures.isUploadGone(e)) {
                LOG.warn("Parts of an interrupted upload of {} remain in bucket {}: {}", key, bucket, e.getMessage());
            }
        }
    }

    private RequestBody body(long from, long count) {
        return RequestBody.fromContentProvider(() -> openBody(from, count), count, CONTENT_TYPE);
    }

    private InputStream openBody(long from, long count) {
        closeBody();
        try {
            body = contents.open(from, count);
            return body;
        } catch (IOException e) {
            throw UploadDigests.unreadable(key, e);
        }
    }

    private void closeBody() {
        try {
            body.close();
        } catch (IOException e) {
            LOG.debug("Cannot close the content of {}", key, e);
        }
    }

    private String md5(long count) {
        return Base64.getEncoder().encodeToString(digests.next(count));
    }
}
