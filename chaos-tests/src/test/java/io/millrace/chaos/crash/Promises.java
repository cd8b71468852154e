package io.millrace.chaos.crash;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32;

/**
 * What the product had acknowledged at some moment. It is saved as JSON with a state that fails. Not thread-safe.
 *
 * @param records the records that each topic must have
 * @param deletedTopics the topics that must not come back
 * @param facts what else the check of a scenario needs to know
 */
record Promises(Map<String, List<Written>> records, Set<String> deletedTopics, Map<String, String> facts) {

    /** A record. Its sequence number includes its shard. */
    record Written(String sequenceNumber, String key, long checksum) {
        static Written of(Object sequenceNumber, String key, byte[] data) {
            CRC32 checksum = new CRC32();
            checksum.update(data);
            return new Written(sequenceNumber.toString(), key, checksum.getValue());
        }
    }

    static Promises none() {
        return new Promises(new TreeMap<>(), new TreeSet<>(), new TreeMap<>());
    }

    Promises copy() {
        Promises copy = new Promises(new TreeMap<>(), new TreeSet<>(deletedTopics), new TreeMap<>(facts));
        records.forEach((topic, written) -> copy.records.put(topic, new ArrayList<>(written)));
        return copy;
    }

    List<Written> of(String topic) {
        return records.computeIfAbsent(topic, name -> new ArrayList<>());
    }
}
