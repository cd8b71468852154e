package io.millrace.node.tier;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.storage.v1.CatalogObject;
import io.millrace.proto.storage.v1.ObjectRow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The folder {@code CLUSTER/catalog} of a tier, from which the cluster can be recovered (ADR 0123). Each file is a message with a
 * checksum, and is read back after it was written.
 *
 * <p>An object has one entry, which never changes. The cluster, each stream and each shard have a <em>document</em>, which is a folder
 * of numbered versions. The highest one counts, so a former leader's late write does no harm.
 *
 * <p>Methods block, and throw {@link ObjectStoreException} while the store is unavailable.
 */
public final class Catalog {
    /** The name of the cluster's document. */
    public static final String CLUSTER = "cluster/";

    private static final String STREAMS = "streams/";
    private static final Pattern VERSION = Pattern.compile(".*/([0-9]{1,18}|cluster)/([0-8][0-9]{18})");

    private final ObjectStore store;
    private final String root;

    /**
     * The latest version of a document.
     *
     * @param content empty if it is corrupt
     */
    public record Document<T>(long version, Optional<T> content) {}

    public Catalog(ObjectStore store, String clusterId) {
        this.store = store;
        root = clusterId + "/catalog/";
    }

    /** Returns the name of a stream's document. */
    public static String stream(long uid) {
        return STREAMS + uid + "/";
    }

    /** Returns the name of a shard's document. */
    public static String shard(long streamUid, long shardUid) {
        return shards(streamUid) + shardUid + "/";
    }

    private static String shards(long streamUid) {
        return "shards/" + streamUid + "/";
    }

    /** Returns the UIDs of the streams that have a document, each with whether any version of it has content. */
    public Map<Long, Boolean> streams() {
        Map<Long, Boolean> streams = new TreeMap<>();
        for (ObjectStore.Entry entry : store.entries(root + STREAMS, "", ObjectStore.UNLIMITED)) {
            Matcher key = VERSION.matcher(entry.key());
            if (key.matches()) {
                streams.merge(Long.valueOf(key.group(1)), entry.size() > Integer.BYTES, Boolean::logicalOr);
            }
        }
        return streams;
    }

    /** Returns the UIDs of the streams whose objects have entries. */
    public List<Long> streamsWithObjects() {
        return uidsIn(root + "objects/");
    }

    /** Returns the UIDs of a stream's shards whose objects have entries. */
    public List<Long> shardsWithObjects(long streamUid) {
        return uidsIn(root + "objects/" + streamUid + "/");
    }

    private List<Long> uidsIn(String folder) {
        return store.folders(folder).stream()
                .filter(name -> name.matches("[0-9]{1,18}")
                        && !store.list(folder + name + "/", "", 1).isEmpty())
                .map(Long::valueOf)
                .toList();
    }

    /** Returns a document, unless it has never been written. */
    public <T> Optional<Document<T>> get(String name, Parser<T> parser) {
        return Optional.ofNullable(versions(name).lastEntry())
                .map(last -> new Document<>(last.getKey(), read(last.getValue(), parser)));
    }

    /**
     * Writes a version of a document, unless it has a later one. Unchanged content is written too, because a version in between may
     * still be on its way.
     *
     * @param prune whether earlier versions may be deleted
     */
    public void put(String name, long version, MessageLite content, boolean prune) {
        NavigableMap<Long, String> versions = versions(name);
        Map.Entry<Long, String> last = versions.lastEntry();
        if (last != null && last.getKey() > version) {
            return;
        }
        if (last == null || last.getKey() < version || !has(last.getValue(), content)) {
            String key = root + name + String.format(Locale.ROOT, "%019d", version);
            write(key, content);
            versions.put(version, key);
        }
        if (prune) {
            versions.headMap(versions.lastKey()).values().forEach(store::delete);
        }
    }

    /** Deletes the documents of the shards of a deleted stream. */
    public void deleteShards(long streamUid) {
        store.list(root + shards(streamUid), "", ObjectStore.UNLIMITED).forEach(store::delete);
    }

    /** Writes the entry of an object, unless it has an intact one. */
    public void add(CatalogObject object) {
        if (read(key(object.getRow()), CatalogObject.parser()).isEmpty()) {
            write(key(object.getRow()), object);
        }
    }

    /** Deletes the entry of an object. */
    void remove(ObjectRow object) {
        store.delete(key(object));
    }

    /** Returns the entries of a shard's objects, and reports the keys of corrupt ones. */
    public List<CatalogObject> objects(long streamUid, long shardUid, Consumer<String> corrupt) {
        List<CatalogObject> objects = new ArrayList<>();
        for (String key : store.list(objectsOf(streamUid, shardUid), "", ObjectStore.UNLIMITED)) {
            read(key, CatalogObject.parser()).ifPresentOrElse(objects::add, () -> corrupt.accept(key));
        }
        return objects;
    }

    private String objectsOf(long streamUid, long shardUid) {
        return root + "objects/" + streamUid + "/" + shardUid + "/";
    }

    private String key(ObjectRow object) {
        return objectsOf(object.getStreamUid(), object.getShardUid()) + object.getToOffset() + "-" + object.getId()
                + "-" + object.getClusterId();
    }

    private NavigableMap<Long, String> versions(String name) {
        NavigableMap<Long, String> versions = new TreeMap<>();
        store.list(root + name, "", ObjectStore.UNLIMITED).stream()
                .map(VERSION::matcher)
                .filter(Matcher::matches)
                .forEach(key -> versions.put(Long.valueOf(key.group(2)), key.group()));
        return versions;
    }

    private boolean has(String key, MessageLite content) {
        return read(key, content.getParserForType()).filter(content::equals).isPresent();
    }

    private void write(String key, MessageLite content) {
        byte[] body = content.toByteArray();
        store.write(
                key,
                Content.of(ByteBuffer.allocate(body.length + Integer.BYTES)
                        .put(body)
                        .putInt(checksum(body, body.length))
                        .array()),
                ObjectStore.Traits.NONE);
        if (!has(key, content)) {
            throw new ObjectStoreException("the object " + key + " differs from what was written");
        }
    }

    private <T> Optional<T> read(String key, Parser<T> parser) {
        try (InputStream in = store.read(key).orElseGet(InputStream::nullInputStream)) {
            byte[] bytes = in.readAllBytes();
            int length = bytes.length - Integer.BYTES;
            return length >= 0 && ByteBuffer.wrap(bytes).getInt(length) == checksum(bytes, length)
                    ? Optional.of(parser.parseFrom(bytes, 0, length))
                    : Optional.empty();
        } catch (IOException e) {
            throw new ObjectStoreException("cannot read the object " + key + ": " + e.getMessage(), e);
        }
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
