package io.millrace.mirror.schemas;

import com.google.common.collect.Maps;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.SubjectSummary;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Makes a cluster's registry follow another's. Thread-safe; calls block. */
public final class SchemaMirror {
    private final ClusterSource source;
    private final ClusterSource destination;
    /** The source's levels as they were last copied. Only changes are copied again, or a mirror in the other direction would undo them. */
    private volatile Map<String, CompatibilityLevel> copiedLevels = Map.of();

    public SchemaMirror(ClusterCalls source, ClusterCalls destination) {
        this.source = new ClusterSource(source);
        this.destination = new ClusterSource(destination);
    }

    /**
     * Takes one pass, and returns its problems as {@link SchemaCopy#copy} does.
     *
     * @param thorough whether the subjects that look the same in both clusters are compared too
     */
    public List<String> copy(boolean thorough) {
        Map<String, SubjectSummary> copies = thorough ? Map.of() : destination.summaries();
        Map<String, SubjectSummary> originals = source.summaries();
        Map<String, CompatibilityLevel> levels = Map.copyOf(
                Maps.transformValues(originals, it -> it.getSettings().getCompatibility()));
        List<String> differing = originals.values().stream()
                .filter(original -> !looksSame(original, copies.get(original.getSubject())))
                .map(SubjectSummary::getSubject)
                .toList();
        Set<String> due = differing.stream()
                .filter(subject -> !copies.containsKey(subject) || levels.get(subject) != copiedLevels.get(subject))
                .collect(Collectors.toSet());
        List<String> problems = new SchemaCopy(source, destination.calls())
                .copy(differing, subject -> subject.isEmpty() ? !due.isEmpty() : due.contains(subject));
        if (problems.isEmpty()) {
            copiedLevels = levels;
        }
        return problems;
    }

    /** A cluster that has yet to be upgraded reports no highest version. No records are copied while all subjects are compared. */
    static boolean looksSame(SubjectSummary original, @Nullable SubjectSummary copy) {
        if (copy == null) {
            return false;
        }
        if (original.getHighestVersion() == 0 || copy.getHighestVersion() == 0) {
            return original.equals(copy.toBuilder()
                    .setHighestVersion(original.getHighestVersion())
                    .build());
        }
        return original.equals(copy);
    }
}
