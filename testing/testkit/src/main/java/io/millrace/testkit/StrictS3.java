package io.millrace.testkit;

import static io.millrace.testkit.StrictCall.tag;

import io.millrace.testkit.StrictBucket.Item;
import io.millrace.testkit.StrictCall.Rejection;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The protocol of S3 in a {@link StrictStore}, as Amazon's API reference or Google's XML API describes it. Amazon has delete markers, and
 * its Object Lock protects versions. Google has generations, and its retention policy forbids deleting and replacing young objects.
 */
final class StrictS3 {
    private static final int MIN_PART_BYTES = 5 << 20;

    private final StrictStore store;
    private final boolean isGoogle;
    private final Map<String, NavigableMap<Integer, byte[]>> uploads = new HashMap<>();
    private int lastUpload;

    StrictS3(StrictStore store, boolean isGoogle) {
        this.store = store;
        this.isGoogle = isGoogle;
    }

    void serve(StrictCall call, StrictBucket bucket) {
        if (isGoogle
                && call.method.equals("PUT")
                && call.header("Content-Length").isEmpty()) {
            throw new Rejection(411, "MissingContentLength", "A PUT needs a Content-Length.");
        }
        if (isGoogle && call.hasHeaderLike("x-amz-checksum-")) {
            throw new Rejection(400, "InvalidArgument", "The checksum header is not supported.");
        }
        if (call.key.isEmpty()) {
            serveBucket(call, bucket);
        } else if (call.has("uploads") || call.has("uploadId")) {
            upload(call, bucket);
        } else if (call.has("retention")) {
            retention(call, bucket);
        } else if (call.method.equals("PUT")) {
            put(call, bucket);
        } else if (call.method.equals("DELETE")) {
            delete(call, bucket);
        } else {
            Item item = existing(bucket, call.key, version(call));
            if (call.method.equals("GET") && store.isArchived(call.key)) {
                throw new Rejection(403, "InvalidObjectState", "The object is archived.");
            }
            call.set("ETag", "\"" + item.id + "\"");
            if (!isGoogle && bucket.hasVersioning) {
                call.set("x-amz-version-id", item.id);
            }
            call.respond(item.bytes, call.header("Range"));
        }
    }

    void forgetUploads() {
        uploads.clear();
    }

    /** Each store ignores the other's parameter. */
    private String version(StrictCall call) {
        return call.parameter(isGoogle ? "generation" : "versionId");
    }

    private static Item existing(StrictBucket bucket, String key, String version) {
        return bucket.find(key, version).orElseThrow(() -> new Rejection(404, "NoSuchKey", "There is no such key."));
    }

    private void put(StrictCall call, StrictBucket bucket) {
        String source = StrictCall.decoded(call.header("x-amz-copy-source")).replaceFirst("^/?[^/]+/", "");
        if (source.isEmpty()) {
            call.set("ETag", "\"" + add(bucket, call.key, content(call, bucket)).id + "\"");
            return;
        }
        Item original = existing(bucket, source, "");
        if (store.isArchived(source)) {
            throw new Rejection(403, "ObjectNotInActiveTierError", "The source is archived.");
        }
        Item copy = add(bucket, call.key, original.bytes);
        if (store.copiesKeepLocks()) {
            copy.lockedUntil = original.lockedUntil;
            copy.lockMode = original.lockMode;
        }
        call.respond(200, "<CopyObjectResult>" + tag("ETag", copy.id) + "</CopyObjectResult>");
    }

    private byte[] content(StrictCall call, StrictBucket bucket) {
        if (!isGoogle
                && !bucket.retention.isZero()
                && call.header("Content-MD5").isEmpty()) {
            throw new Rejection(400, "InvalidRequest", "A bucket with Object Lock needs a Content-MD5.");
        }
        return call.checkedBody();
    }

    private Item add(StrictBucket bucket, String key, byte[] bytes) {
        if (isGoogle && !bucket.hasVersioning) {
            bucket.find(key, "").ifPresent(this::requireUnlocked);
        }
        return bucket.add(key, bytes, store.now(), false);
    }

    private void requireUnlocked(Item item) {
        if (item.lockedUntil.isAfter(store.now())) {
            throw isGoogle
                    ? new Rejection(403, "RetentionPolicyNotMet", "The retention policy keeps the object.")
                    : new Rejection(403, "AccessDenied", "Access Denied because object protected by object lock.");
        }
    }

    private void delete(StrictCall call, StrictBucket bucket) {
        String version = version(call);
        Optional<Item> item =
                isGoogle ? Optional.of(existing(bucket, call.key, version)) : bucket.find(call.key, version);
        if (!version.isEmpty() || !bucket.hasVersioning) {
            item.ifPresent(this::requireUnlocked);
            item.ifPresent(found -> bucket.destroy(found, !isGoogle));
        } else if (isGoogle) {
            bucket.retire(call.key);
        } else {
            var unused = bucket.add(call.key, new byte[0], store.now(), true);
        }
        call.respond(204);
    }

    private void retention(StrictCall call, StrictBucket bucket) {
        Item item = existing(bucket, call.key, version(call));
        if (isGoogle || item.lockedUntil.equals(Instant.EPOCH)) {
            throw new Rejection(404, "NoSuchObjectLockConfiguration", "The object has no retention.");
        }
        if (call.method.equals("PUT")) {
            Instant until = Instant.parse(element(call, "RetainUntilDate"));
            String mode = element(call, "Mode");
            // Only a request that bypasses governance could change these, and Millrace sends none.
            if (until.isBefore(item.lockedUntil) || !mode.equals(item.lockMode)) {
                requireUnlocked(item);
            }
            item.lockedUntil = until;
            item.lockMode = mode;
        } else {
            call.respond(
                    200,
                    "<Retention>" + tag("Mode", item.lockMode) + tag("RetainUntilDate", item.lockedUntil)
                            + "</Retention>");
        }
    }

    private static String element(StrictCall call, String name) {
        return new String(call.body, StandardCharsets.UTF_8)
                .replaceFirst("(?s).*<" + name + ">(.*)</" + name + ">.*", "$1");
    }

    private void upload(StrictCall call, StrictBucket bucket) {
        if (call.has("uploads")) {
            String id = String.valueOf(++lastUpload);
            uploads.put(id, new TreeMap<>());
            call.respond(
                    200, "<InitiateMultipartUploadResult>" + tag("UploadId", id) + "</InitiateMultipartUploadResult>");
            return;
        }
        NavigableMap<Integer, byte[]> parts = uploads.get(call.parameter("uploadId"));
        if (parts == null) {
            throw new Rejection(404, "NoSuchUpload", "There is no such upload.");
        }
        if (call.method.equals("PUT")) {
            parts.put(Integer.parseInt(call.parameter("partNumber")), content(call, bucket));
            call.set("ETag", "\"part\"");
            return;
        }
        if (call.method.equals("POST")) {
            if (parts.headMap(parts.lastKey()).values().stream().anyMatch(part -> part.length < MIN_PART_BYTES)) {
                throw new Rejection(400, "EntityTooSmall", "Only the last part may be small.");
            }
            ByteArrayOutputStream whole = new ByteArrayOutputStream();
            parts.values().forEach(whole::writeBytes);
            Item item = add(bucket, call.key, whole.toByteArray());
            call.respond(
                    200, "<CompleteMultipartUploadResult>" + tag("ETag", item.id) + "</CompleteMultipartUploadResult>");
        } else {
            call.respond(204);
        }
        uploads.remove(call.parameter("uploadId"));
    }

    private void serveBucket(StrictCall call, StrictBucket bucket) {
        if (call.has("versioning")) {
            call.respond(
                    200,
                    "<VersioningConfiguration>" + (bucket.hasVersioning ? tag("Status", "Enabled") : "")
                            + "</VersioningConfiguration>");
        } else if (call.has("uploads")) {
            call.respond(
                    200, "<ListMultipartUploadsResult><IsTruncated>false</IsTruncated></ListMultipartUploadsResult>");
        } else if (call.has("versions")) {
            listVersions(call, bucket);
        } else {
            list(call, bucket);
        }
    }

    private void list(StrictCall call, StrictBucket bucket) {
        String after = call.parameter(call.has("continuation-token") ? "continuation-token" : "start-after");
        NavigableMap<String, String> entries = StrictStore.listing(
                        call,
                        bucket,
                        item -> "<Contents>" + tag("Key", item.key) + tag("Size", item.bytes.length) + "</Contents>",
                        folder -> "<CommonPrefixes>" + tag("Prefix", folder) + "</CommonPrefixes>")
                .tailMap(after, false);
        List<String> page = entries.keySet().stream()
                .limit(store.pageSize(call.parameter("max-keys")))
                .toList();
        boolean isTruncated = page.size() < entries.size();
        call.respond(
                200,
                "<ListBucketResult>" + tag("IsTruncated", isTruncated)
                        + (isTruncated ? tag("NextContinuationToken", page.get(page.size() - 1)) : "")
                        + page.stream().map(entries::get).collect(Collectors.joining()) + "</ListBucketResult>");
    }

    /** Amazon lists the newest version of a key first, and Google lists it last. */
    private void listVersions(StrictCall call, StrictBucket bucket) {
        String key = call.parameter(isGoogle ? "marker" : "key-marker");
        String id = call.parameter(isGoogle ? "generation-marker" : "version-id-marker");
        if (!isGoogle && !id.isEmpty() && bucket.find(key, id).isEmpty()) {
            throw new Rejection(400, "InvalidArgument", "The version of the marker does not exist.");
        }
        Comparator<Item> order = Comparator.<Item, String>comparing(item -> item.key)
                .thenComparingLong(item -> isGoogle ? item.id : -item.id);
        Item marker = new Item(key, id.isEmpty() ? 0 : Long.parseLong(id), new byte[0], Instant.EPOCH, false);
        List<Item> rest = bucket.below(call.parameter("prefix")).stream()
                .filter(item -> order.compare(item, marker) > 0)
                .sorted(order)
                .toList();
        List<Item> page =
                rest.stream().limit(store.pageSize(call.parameter("max-keys"))).toList();
        StringBuilder xml = new StringBuilder(tag("IsTruncated", page.size() < rest.size()));
        if (page.size() < rest.size()) {
            Item last = page.get(page.size() - 1);
            xml.append(tag(isGoogle ? "NextMarker" : "NextKeyMarker", last.key))
                    .append(tag(isGoogle ? "NextGenerationMarker" : "NextVersionIdMarker", last.id));
        }
        for (Item item : page) {
            String element = item.isMarker ? "DeleteMarker>" : "Version>";
            xml.append("<" + element + tag("Key", item.key) + tag(isGoogle ? "Generation" : "VersionId", item.id)
                    + tag("IsLatest", item.isCurrent) + tag("LastModified", item.written)
                    + (item.isMarker ? "" : tag("Size", item.bytes.length)) + "</" + element);
        }
        String root = isGoogle ? "ListBucketResult>" : "ListVersionsResult>";
        call.respond(200, "<" + root + xml + "</" + root);
    }
}
