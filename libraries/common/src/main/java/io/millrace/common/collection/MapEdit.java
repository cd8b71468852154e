package io.millrace.common.collection;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * A map that shares structure with its earlier versions, and changes to it that are made all at once by {@link #apply}. A few
 * changes copy one path of the tree each. Many build the tree anew, in one pass: the paths of a large reshard were a sixth of all the
 * garbage that it made. One thread.
 */
public final class MapEdit<K extends Comparable<K>, V> {

    private final TreePMap<K, V> base;
    private final TreeMap<K, @Nullable V> changes = new TreeMap<>();

    public MapEdit(TreePMap<K, V> base) {
        this.base = base;
    }

    /** The value with the changes so far; null when there is none. */
    public @Nullable V get(K key) {
        return changes.containsKey(key) ? changes.get(key) : base.get(key);
    }

    public void put(K key, V value) {
        changes.put(key, value);
    }

    public void remove(K key) {
        changes.put(key, null);
    }

    /** The map with all changes so far. */
    public TreePMap<K, V> apply() {
        int size = base.size() + changes.size();
        int pathLength = Integer.SIZE - Integer.numberOfLeadingZeros(size);
        return (long) changes.size() * pathLength > size ? rebuilt() : changed();
    }

    private TreePMap<K, V> changed() {
        TreePMap<K, V> result = base;
        for (Map.Entry<K, @Nullable V> change : changes.entrySet()) {
            V value = change.getValue();
            result = value == null ? result.minus(change.getKey()) : result.plus(change.getKey(), value);
        }
        return result;
    }

    private TreePMap<K, V> rebuilt() {
        TreeMap<K, V> all = new TreeMap<>(base);
        changes.forEach((key, value) -> {
            if (value == null) {
                all.remove(key);
            } else {
                all.put(key, value);
            }
        });
        return TreePMap.fromSortedMap(all);
    }
}
