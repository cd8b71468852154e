package io.millrace.testkit;

import static io.millrace.testkit.StrictCall.tag;

import io.millrace.testkit.StrictBucket.Item;
import io.millrace.testkit.StrictCall.Rejection;
import java.net.URI;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The blob service in a {@link StrictStore}. Without versioning, a retention period is a policy of the container: a young blob cannot be
 * deleted, and no blob can ever be replaced. With versioning, it protects each version.
 */
final class StrictAzure {
    private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern(
                    "EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
            .withZone(ZoneOffset.UTC);

    private final StrictStore store;

    StrictAzure(StrictStore store) {
        this.store = store;
    }

    void serve(StrictCall call, StrictBucket bucket) {
        if (call.parameter("comp").equals("list")) {
            list(call, bucket);
        } else if (call.key.isEmpty()) {
            call.set("x-ms-has-immutability-policy", !bucket.retention.isZero());
            call.set("x-ms-has-legal-hold", false);
        } else if (call.method.equals("PUT")) {
            put(call, bucket);
        } else if (call.method.equals("DELETE")) {
            delete(call, bucket);
        } else {
            Item item = existing(bucket, call.key, call.parameter("versionid"));
            if (call.method.equals("GET")) {
                requireOnline(call.key);
            }
            describe(call, item);
            call.respond(item.bytes, call.header("x-ms-range"));
        }
    }

    private static Item existing(StrictBucket bucket, String key, String version) {
        return bucket.find(key, version)
                .orElseThrow(() -> new Rejection(404, "BlobNotFound", "There is no such blob."));
    }

    private void requireOnline(String key) {
        if (store.isArchived(key)) {
            throw new Rejection(409, "BlobArchived", "The blob is archived.");
        }
    }

    private static void describe(StrictCall call, Item item) {
        call.set("ETag", "\"" + item.id + "\"");
        call.set("Last-Modified", DATE.format(item.written));
        call.set("x-ms-copy-id", item.id);
        call.set("x-ms-copy-status", "success");
        call.set("x-ms-request-server-encrypted", true);
    }

    private void put(StrictCall call, StrictBucket bucket) {
        String url = call.header("x-ms-copy-source");
        byte[] bytes = call.checkedBody();
        if (!url.isEmpty()) {
            String source = URI.create(url).getPath().split("/", 4)[3];
            bytes = existing(bucket, source, "").bytes;
            requireOnline(source);
        }
        if (!bucket.hasVersioning
                && !bucket.retention.isZero()
                && bucket.find(call.key, "").isPresent()) {
            throw immutable();
        }
        describe(call, bucket.add(call.key, bytes, store.now(), false));
        call.respond(url.isEmpty() ? 201 : 202);
    }

    private void delete(StrictCall call, StrictBucket bucket) {
        Item item = existing(bucket, call.key, call.parameter("versionid"));
        if (bucket.hasVersioning && !call.has("versionid")) {
            bucket.retire(call.key);
        } else if (call.has("versionid") && item.isCurrent) {
            throw new Rejection(403, "OperationNotAllowedOnRootBlob", "The current version is not deleted by its ID.");
        } else if (item.lockedUntil.isAfter(store.now())) {
            throw immutable();
        } else {
            bucket.destroy(item, false);
        }
        call.respond(202);
    }

    private static Rejection immutable() {
        return new Rejection(409, "BlobImmutableDueToPolicy", "A policy makes the blob immutable.");
    }

    private void list(StrictCall call, StrictBucket bucket) {
        NavigableMap<String, String> entries = new TreeMap<>();
        if (bucket.hasVersioning && call.parameter("include").contains("versions")) {
            for (Item item : bucket.below(call.parameter("prefix"))) {
                entries.put(
                        item.key + " " + item.id,
                        blob(item, tag("VersionId", item.id) + (item.isCurrent ? tag("IsCurrentVersion", true) : "")));
            }
        } else {
            entries.putAll(StrictStore.listing(
                    call,
                    bucket,
                    item -> blob(item, ""),
                    folder -> "<BlobPrefix>" + tag("Name", folder) + "</BlobPrefix>"));
        }
        List<String> rest = List.copyOf(entries.tailMap(call.parameter(call.has("marker") ? "marker" : "startFrom"))
                .keySet());
        int size = store.pageSize(call.parameter("maxresults"));
        call.respond(
                200,
                "<EnumerationResults><Blobs>"
                        + rest.stream().limit(size).map(entries::get).collect(Collectors.joining()) + "</Blobs>"
                        + tag("NextMarker", size < rest.size() ? rest.get(size) : "") + "</EnumerationResults>");
    }

    private static String blob(Item item, String version) {
        return "<Blob>" + tag("Name", item.key) + version + "<Properties>"
                + tag("Last-Modified", DATE.format(item.written)) + tag("Content-Length", item.bytes.length)
                + "</Properties></Blob>";
    }
}
