package io.millrace.mirror.migration;

import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/** Names topics, groups and shards in messages. Pure. */
public final class Names {
    private static final int SHOWN = 5;

    private Names() {}

    /** Returns a phrase such as "topic a" or "topics a, b, c, d, e and 7 more", or nothing if there are no names. */
    public static String some(String noun, Collection<String> names) {
        List<String> sorted = names.stream().distinct().sorted().toList();
        if (sorted.isEmpty()) {
            return "";
        }
        return noun
                + (sorted.size() == 1 ? " " : "s ")
                + String.join(", ", sorted.subList(0, Math.min(SHOWN, sorted.size())))
                + (sorted.size() > SHOWN ? " and " + (sorted.size() - SHOWN) + " more" : "");
    }

    /** Returns all names, or "none". */
    public static String all(Collection<String> names) {
        return names.isEmpty() ? "none" : String.join(", ", new TreeSet<>(names));
    }
}
