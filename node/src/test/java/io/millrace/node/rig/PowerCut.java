package io.millrace.node.rig;

import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** What was durable and what was pending on a {@link SimulatedDisk} at one moment. Immutable. */
public final class PowerCut {

    private final Inode.Directory top;

    PowerCut(Inode.Directory top) {
        this.top = top;
    }

    public CrashState leave(Survival survival) {
        CrashState state = new CrashState();
        leave("", top, survival, state, new IdentityHashMap<>());
        return state;
    }

    /**
     * Returns the outcomes, by their descriptions, in which nothing or everything survives, and those that differ from these two in
     * one part. They show any one ordering that is missing, because that needs a later part to survive without an earlier one.
     */
    public Map<String, Survival> outcomes() {
        Set<String> parts = new TreeSet<>();
        for (boolean kept : new boolean[] {false, true}) {
            var unused = leave(Survival.of(part -> {
                parts.add(part);
                return kept;
            }));
        }
        Map<String, Survival> outcomes = new LinkedHashMap<>();
        outcomes.put("nothing survives", Survival.NOTHING);
        outcomes.put("everything survives", Survival.EVERYTHING);
        for (String part : parts) {
            outcomes.put("only " + part + " survives", Survival.of(part::equals));
            outcomes.put("only " + part + " is lost", Survival.of(other -> !other.equals(part)));
        }
        return outcomes;
    }

    private static void leave(
            String path,
            Inode.Directory directory,
            Survival survival,
            CrashState state,
            Map<Inode, String> firstNames) {
        Map<String, Inode> names = new TreeMap<>(directory.durable);
        for (int i = 0; i < directory.pending.size(); i++) {
            if (survival.keeps(path, i, directory.pending.size())) {
                directory.pending.get(i).applyTo(names);
            }
        }
        names.forEach((name, inode) -> {
            String child = path.isEmpty() ? name : path + "/" + name;
            if (inode instanceof Inode.Directory inner) {
                state.addDirectory(child);
                leave(child, inner, survival, state, firstNames);
            } else if (firstNames.containsKey(inode)) {
                state.addLink(child, firstNames.get(inode));
            } else if (inode instanceof Inode.File file && file.contents != null) {
                firstNames.put(file, child);
                int synced = (int) Math.min(file.syncedBytes, file.contents.length);
                int unsynced = file.contents.length - synced;
                state.addFile(child, file.contents, synced + (unsynced == 0 ? 0 : survival.keptBytes(child, unsynced)));
            }
        });
    }
}
