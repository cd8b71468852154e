package io.millrace.mirror.kinesis;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.registry.GlueNames;
import io.millrace.common.registry.GlueNames.Name;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.kinesis.GlueSource.Definition;
import io.millrace.mirror.migration.Finding;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.mirror.migration.Names;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Decides when the schemas of AWS Glue are copied, and knows which of those that records name are missing here. Glue is not called until
 * a record names a schema, unless the operator has named a registry. A failure of Glue never stops the records. One thread; calls block.
 */
final class GlueSchemas {
    private static final int MAX_MISSING = 100;
    private static final int PROGRESS_STEP = 200;
    private static final Duration MIN_PASS_INTERVAL = Duration.ofMinutes(1);

    /** No records are copied during a pass, so the next one waits for this many times its duration. */
    private static final int PAUSE_FACTOR = 10;

    /** Random data, such as ciphertext, has over 200 records that only begin like Glue's for each that seems to name a version. */
    private static final int LOOKALIKE_FACTOR = 4;

    private final GlueSettings settings;
    private final GlueSource source;
    private final GlueCopy copy;
    private final TimeSource time;
    private final Consumer<String> notices;
    private final Set<String> noticed = new HashSet<>();

    /** It cannot outgrow the registry. */
    private final Set<UUID> present = new HashSet<>();

    private final Set<UUID> missing = new TreeSet<>();

    /** By subject, why it is not copied completely. */
    private final Map<String, String> rejected = new TreeMap<>();

    /** Why Glue is left alone until the next pass. */
    private Optional<String> outage = Optional.empty();

    /** Why the latest pass has not reached all schemas. */
    private Optional<String> unlisted = Optional.empty();

    /** After a failure, only passes list versions, so that records do not wait for the retries again. */
    private boolean listsVersions = true;

    private boolean overflowed;
    private boolean used;
    private long naming;
    private long lookalikes;

    /** How often a missing version was named again. A record may be examined twice, but chance repeats no ID. */
    private long repetitions;

    private boolean passed;
    private long passDueNanos;
    private long lastPassDueNanos;
    private long reported;

    GlueSchemas(GlueSettings settings, ClusterCalls calls, TimeSource time, Consumer<String> notices) {
        this.settings = settings;
        this.time = time;
        this.notices = notices;
        source = new GlueSource(settings.glue());
        copy = new GlueCopy(source, calls, this::noticeOnce);
        used = !settings.registries().isEmpty();
        passDueNanos = time.monotonicNanos();
        lastPassDueNanos = passDueNanos;
    }

    boolean isSkipped() {
        return settings.skip();
    }

    Finding check() {
        if (settings.skip()) {
            return Finding.warning(
                    "Schemas are not copied from AWS Glue, so records that name them cannot be decoded with this cluster's registry.");
        }
        if (settings.registries().isEmpty()) {
            return Finding.note("If records name schemas of AWS Glue, its registries are copied too.");
        }
        try {
            return Finding.note("Schemas of AWS Glue to copy: " + list().size() + ".");
        } catch (GlueSource.Failure | MigrationException e) {
            return Finding.error("The registries of --glue-registry cannot be read: " + e.getMessage());
        }
    }

    /** Notes that an earlier run has found the schemas of some records. */
    void noteUse() {
        used = true;
    }

    /** Notes a record that has the first byte of Glue's framing, but names no schema. */
    void noteLookalike() {
        lookalikes++;
    }

    /** Returns false while no version has been found, and chance explains the records that seem to name one. */
    boolean isUsed() {
        return used || !present.isEmpty() || naming * LOOKALIKE_FACTOR > lookalikes || repetitions > missing.size();
    }

    /** Copies the schema that a record names, unless the cluster has it. */
    void need(UUID id) {
        naming++;
        repetitions += missing.contains(id) ? 1 : 0;
        if (present.contains(id) || missing.contains(id)) {
            return;
        }
        if (missing.size() == MAX_MISSING) {
            overflowed = true;
        } else if (obtain(id)) {
            present.add(id);
        } else {
            missing.add(id);
        }
    }

    /** Returns whether the cluster has every schema that was needed. */
    boolean isComplete() {
        return missing.isEmpty() && !overflowed;
    }

    private boolean obtain(UUID id) {
        if (has(id)) {
            return true;
        }
        if (outage.isPresent()) {
            return false;
        }
        try {
            source.definition(id.toString()).ifPresent(this::copyWithHistory);
        } catch (GlueSource.Failure e) {
            outage = Optional.of(String.valueOf(e.getMessage()));
        }
        return has(id);
    }

    private boolean has(UUID id) {
        try {
            return copy.find(id.toString()).isPresent();
        } catch (MillraceException e) {
            reject("with the ID " + id, e);
            return false;
        }
    }

    /** The credentials of a consumer can get a version, but list nothing. The next pass reports that. */
    private void copyWithHistory(Definition definition) {
        try {
            try {
                if (listsVersions) {
                    copy.copy(definition.name());
                }
            } catch (GlueSource.Failure e) {
                listsVersions = false;
            }
            if (!listsVersions) {
                copy.copy(definition);
            }
        } catch (MillraceException e) {
            reject(definition.subject(), e);
        }
    }

    private void reject(String subject, MillraceException e) {
        if (ClusterCalls.isTransient(e) || Thread.currentThread().isInterrupted()) {
            throw e;
        }
        rejected.put(subject, String.valueOf(e.getMessage()));
    }

    /** Copies what is new in the registries, and looks for the missing schemas again, if that is due or the run ends. */
    void synchronize(boolean last) {
        long start = time.monotonicNanos();
        if (!isUsed() && naming > 0) {
            noticeOnce(
                    "warning: A few records begin like those of Glue's serializers, but count as other binary data, because"
                            + " their schemas were not found. If the stream uses Glue, add --glue-registry.");
        }
        boolean due = last ? start - lastPassDueNanos >= 0 || !shortfalls().isEmpty() : start - passDueNanos >= 0;
        if (settings.skip() || !isUsed() || !due) {
            return;
        }
        rejected.clear();
        outage = Optional.empty();
        unlisted = Optional.empty();
        pass();
        for (UUID id : List.copyOf(missing)) {
            if (obtain(id)) {
                missing.remove(id);
                present.add(id);
            }
        }
        if (copy.copied() > reported) {
            reported = copy.copied();
            notices.accept("Versions of schemas copied from AWS Glue: " + reported + ".");
        }
        long end = time.monotonicNanos();
        passDueNanos = end + Math.max(MIN_PASS_INTERVAL.toNanos(), PAUSE_FACTOR * (end - start));
        // Producers wait for a promotion, so it does not repeat a long pass that has just ended.
        lastPassDueNanos = end + (end - start);
        if (settings.acceptMissing()) {
            shortfalls().forEach(text -> noticeOnce("warning: " + text));
        }
    }

    private void pass() {
        try {
            List<Name> names = list();
            for (int i = 0; i < names.size(); i++) {
                if (!passed && i > 0 && i % PROGRESS_STEP == 0) {
                    notices.accept("Schemas of AWS Glue done: " + i + " of " + names.size() + ".");
                }
                copy(names.get(i));
            }
            passed = true;
        } catch (GlueSource.Failure e) {
            if (e.isRefusal() && settings.registries().isEmpty()) {
                noticeOnce(
                        "warning: Glue's registries cannot be listed, so schemas and levels that the records do not need may be"
                                + " missing here: " + e.getMessage());
            } else {
                unlisted = Optional.of(String.valueOf(e.getMessage()));
            }
        }
    }

    private void copy(Name name) {
        String subject = GlueNames.subject(name.registry(), name.schema());
        try {
            copy.copy(name);
        } catch (MillraceException e) {
            reject(subject, e);
        } catch (GlueSource.Failure e) {
            if (!e.isRefusal()) {
                throw e;
            }
            rejected.put(subject, String.valueOf(e.getMessage()));
        }
    }

    private List<Name> list() {
        if (settings.registries().isEmpty()) {
            return source.schemas("").orElse(List.of());
        }
        return settings.registries().stream()
                .flatMap(registry -> source
                        .schemas(registry)
                        .orElseThrow(() -> new MigrationException(
                                "Glue has no registry " + registry + ". Check its name and --glue-region."))
                        .stream())
                .toList();
    }

    /** Returns what prevents a promotion. */
    List<String> problems() {
        List<String> problems = settings.acceptMissing() ? new ArrayList<>() : shortfalls();
        if (!problems.isEmpty()) {
            problems.add(
                    "To go on without those schemas, add --accept-missing-schemas, or name only the needed registries with"
                            + " --glue-registry. If the records do not use Glue, or"
                            + " their readers keep Amazon's registry, add --skip-glue.");
        }
        return problems;
    }

    /** Returns a sentence for each thing that the cluster lacks. */
    List<String> shortfalls() {
        List<String> texts = new ArrayList<>();
        if (!isUsed()) {
            return texts;
        }
        rejected.forEach((subject, cause) -> texts.add("The Glue schema " + subject + " cannot be copied: " + cause));
        unlisted.ifPresent(cause -> texts.add("Glue's registries were not copied completely: " + cause));
        if (!missing.isEmpty()) {
            texts.add(
                    "Copied records name the Glue "
                            + Names.some(
                                    "schema version",
                                    missing.stream().map(UUID::toString).toList())
                            + ", which this cluster's registry lacks. "
                            + outage.orElse(
                                    rejected.isEmpty()
                                            ? "Glue has no such version either. It was deleted, or belongs to another account or --glue-region."
                                            : "'millrace schema put NAME FILE --import-guid ID' stores a version under another name."));
        }
        if (overflowed) {
            texts.add("More than " + MAX_MISSING
                    + " versions were missing, so the others were not looked up. Another run does that.");
        }
        return texts;
    }

    private void noticeOnce(String text) {
        if (noticed.add(text)) {
            notices.accept(text);
        }
    }
}
