package io.millrace.delivery.shard;

import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.objectstore.ObjectStore;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides which names with partition values become objects of one range. Stores differ in the names that they take, and one that is refused when
 * the range is written would stop the shard, so an unusual name is tried while its records can still go to the error output. One thread at a time.
 */
final class PartitionNames {

    /** As many as Amazon Data Firehose has open; each is an object of its own. */
    static final int MAX_OBJECTS = 500;

    /** The last group of the UUID, or of the similar ID, that each name has. */
    private static final Pattern UUID_END = Pattern.compile("(?s).*[0-9a-f]{4}-?([0-9a-f]{12}).*");

    private static final int UUID_END_BYTES = 6;
    private static final int DISK_BLOCK = 4096;

    /**
     * What becomes of the records with a name.
     *
     * @param key of their object; empty: they go to the error output
     * @param problem why they do; empty: they have an object
     */
    record Verdict(String key, String problem) {

        boolean isRefused() {
            return key.isEmpty();
        }
    }

    private final RangePlan plan;
    private final ObjectStore sink;
    private final Map<String, Verdict> verdicts = new HashMap<>();
    private final Set<String> identities = new HashSet<>();

    PartitionNames(RangePlan plan, ObjectStore sink) {
        this.plan = plan;
        this.sink = sink;
    }

    /**
     * Decides about a name; the second time it asks nobody.
     *
     * @param isPlain whether every store takes its partition values
     * @throws io.millrace.objectstore.ObjectStoreException when the store takes no name at all; nothing is decided then
     */
    Verdict of(String key, boolean isPlain) {
        if (key.equals(plan.key())) {
            return new Verdict(key, "");
        }
        Verdict known = verdicts.get(key);
        if (known != null) {
            return known;
        }
        if (identities.size() >= MAX_OBJECTS) {
            return new Verdict(
                    "",
                    "its partition keys need one more object, and a shard writes at most " + MAX_OBJECTS
                            + " at a time");
        }
        boolean isDoubtful = !isPlain || sink.mayBeBlocked(key);
        if (!isPlain && verdicts.size() - identities.size() >= MAX_OBJECTS) {
            return new Verdict(
                    "", "the store has rejected " + MAX_OBJECTS + " names like '" + key + "', which was not tried");
        }
        Optional<String> refusal = isDoubtful ? refusal(key) : Optional.empty();
        Verdict verdict = refusal.isPresent()
                ? new Verdict("", "its partition keys produce '" + key + "', which the store rejects: " + refusal.get())
                : new Verdict(distinct(key), "");
        verdicts.put(key, verdict);
        return verdict;
    }

    /** The name is to blame only if it fails before and after one without partition values has worked. */
    private Optional<String> refusal(String key) {
        if (failure(key).isEmpty()) {
            return Optional.empty();
        }
        requireWorkingStore();
        Optional<String> failure = failure(key);
        if (failure.isPresent()) {
            requireWorkingStore(); // it may have gone away just now
        }
        return failure;
    }

    /** The object is not empty: a full disk refuses a new folder, and still takes an empty file. */
    private void requireWorkingStore() {
        String key = Target.folder(plan.key()) + "_check-names";
        ObjectBytes contents = new ObjectBytes();
        contents.write("\n".repeat(DISK_BLOCK).getBytes(StandardCharsets.UTF_8));
        sink.write(key, contents, traits());
        var unused = sink.deleteUnlessLocked(key);
    }

    /** The test object begins with {@code _} and has no extension, as that of a new delivery does. */
    private Optional<String> failure(String key) {
        int folder = key.lastIndexOf('/') + 1;
        String test = key.substring(0, folder) + "_"
                + key.substring(folder, key.length() - 1).replace('.', '_');
        try {
            sink.write(test, new ObjectBytes(), traits());
        } catch (RuntimeException e) {
            return Optional.of(Reasons.of(e));
        }
        var unused = sink.deleteUnlessLocked(test);
        return Optional.empty();
    }

    /** Without the storage class, for some are billed for months, however soon an object is deleted. */
    private ObjectStore.Traits traits() {
        return new ObjectStore.Traits(plan.bucketOwner(), "");
    }

    /** All objects of a range have one file name, so two names that lead to one folder would overwrite each other. */
    private String distinct(String key) {
        if (identities.add(sink.identity(key))) {
            return key;
        }
        String other = varied(key, key);
        identities.add(sink.identity(other));
        return other;
    }

    /** Returns a name of the same form and length, whose unique part depends on a text. */
    static String varied(String key, String text) {
        byte[] hash = MessageDigests.sha256().digest(text.getBytes(StandardCharsets.UTF_8));
        String digits = HexFormat.of().formatHex(hash, 0, UUID_END_BYTES);
        Matcher uuid = UUID_END.matcher(key);
        return uuid.matches() ? key.substring(0, uuid.start(1)) + digits + key.substring(uuid.end(1)) : key + digits;
    }
}
