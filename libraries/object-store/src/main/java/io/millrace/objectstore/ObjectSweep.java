package io.millrace.objectstore;

import io.millrace.objectstore.ObjectStore.Traits;
import io.millrace.objectstore.ObjectStore.Version;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Removes something from the objects below a prefix, and destroys the noncurrent versions that have it. It works in steps, each of
 * which may be repeated. Calls block.
 *
 * @param title names the objects in messages
 * @param folder finds them, or returns empty if there are none
 */
public record ObjectSweep(String title, Supplier<Optional<Folder>> folder, Editor editor) {

    private static final int PAGE = 1000;
    private static final int MAX_REMAINS = 6;

    // These begin a position.
    private static final String OBJECTS = "o";
    private static final String VERSIONS = "v";

    /** The objects below a prefix. */
    public record Folder(ObjectStore store, String prefix) {}

    /** Decides what becomes of an object. */
    public interface Editor {

        /** Returns whether an object must be read. */
        boolean concerns(String key);

        /** @param isCurrent false for a noncurrent version, which any change destroys */
        Edit edit(String key, boolean isCurrent, InputStream contents) throws IOException;
    }

    /**
     * What becomes of an object.
     *
     * @param replacement its new contents; it is deleted if they are empty
     * @param problem why it may still have what is to be removed, and what to do about that, as sentences
     * @param mayEnd whether the problem usually ends within seconds
     */
    public record Edit(Optional<Content> replacement, Traits traits, Optional<String> problem, boolean mayEnd) {

        public static final Edit KEEP = new Edit(Optional.empty(), Traits.NONE, Optional.empty(), false);
        public static final Edit DELETE = replace(Content.of(new byte[0]), Traits.NONE);

        public static Edit replace(Content contents, Traits traits) {
            return new Edit(Optional.of(contents), traits, Optional.empty(), false);
        }

        /** Returns the edit for an object that another process is about to delete. */
        public static Edit busy(String problem) {
            return new Edit(Optional.empty(), Traits.NONE, Optional.of(problem), true);
        }

        public Edit with(Optional<String> other) {
            return new Edit(replacement, traits, other, false);
        }
    }

    /**
     * The result of a step.
     *
     * @param next the position of the next step, or empty after the last
     * @param remains where something may be left, each with what to do about it
     */
    public record Step(Optional<String> next, List<String> remains) {}

    /**
     * Does a step. A store that fails ends the sweep, and is named among the remains.
     *
     * @param position from the previous step, or empty at first
     * @param isPatient whether the step stops before a {@linkplain Edit#busy busy} object, instead of naming it
     * @param hasTime whether the step may take another object; a page of versions is never divided
     */
    public Step step(String position, boolean isPatient, BooleanSupplier hasTime) {
        List<String> remains = new ArrayList<>();
        Optional<String> next = Optional.empty();
        try {
            String after = position.isEmpty() ? "" : position.substring(1);
            next = folder.get()
                    .flatMap(found -> position.startsWith(VERSIONS)
                            ? versions(found, after, remains)
                            : objects(found, after, isPatient, hasTime, remains));
        } catch (RuntimeException e) {
            boolean isDenied = e instanceof ObjectStoreException refusal && refusal.problem() == Problem.DENIED;
            remains.addFirst("The search of " + title + " has failed: " + sentence(e)
                    + (isDenied
                            ? " It also needs s3:ListBucket, s3:GetBucketVersioning and, with versioning,"
                                    + " s3:ListBucketVersions."
                            : ""));
        }
        return new Step(next, remains.stream().limit(MAX_REMAINS).toList());
    }

    private Optional<String> objects(
            Folder in, String after, boolean isPatient, BooleanSupplier hasTime, List<String> remains) {
        List<String> keys = in.store().list(in.prefix(), after, PAGE);
        String done = after;
        for (String key : keys) {
            if (editor.concerns(key)) {
                if (!done.equals(after) && !hasTime.getAsBoolean()) {
                    return Optional.of(OBJECTS + done);
                }
                Edit edit = guarded(() -> object(in.store(), key));
                if (edit.mayEnd() && isPatient) {
                    return Optional.of(OBJECTS + done);
                }
                edit.problem().ifPresent(problem -> remains.add(name(key) + " may have the records. " + problem));
            }
            done = key;
        }
        if (keys.size() == PAGE) {
            return Optional.of(OBJECTS + done);
        }
        return in.store().mayKeepVersions() ? Optional.of(VERSIONS) : Optional.empty();
    }

    private Edit object(ObjectStore store, String key) {
        Edit edit = edit(key, true, store.read(key));
        edit.replacement().ifPresent(contents -> {
            if (contents.length() == 0) {
                store.delete(key);
            } else {
                store.write(key, contents, edit.traits());
            }
        });
        return edit;
    }

    private Optional<String> versions(Folder in, String position, List<String> remains) {
        ObjectStore.VersionPage page = in.store().versions(in.prefix(), position);
        boolean hasDeleted = false;
        for (Version version : page.versions()) {
            if (version.kind() == Version.Kind.NONCURRENT && editor.concerns(version.key())) {
                Edit edit = guarded(() -> version(in.store(), version));
                hasDeleted |= edit.replacement().isPresent();
                edit.problem()
                        .ifPresent(problem -> remains.add(name(version.key())
                                + " may have the records in its noncurrent version " + version.id() + ". " + problem));
            }
        }
        // A deletion may invalidate the position of the next page.
        boolean repeats = hasDeleted;
        return page.next().map(next -> VERSIONS + (repeats ? position : next));
    }

    private Edit version(ObjectStore store, Version version) {
        Edit edit = edit(version.key(), false, store.readVersion(version, 0, Long.MAX_VALUE));
        if (edit.replacement().isEmpty()) {
            return edit;
        }
        store.deleteVersion(version);
        return Edit.DELETE;
    }

    private Edit edit(String key, boolean isCurrent, Optional<InputStream> object) {
        if (object.isEmpty()) {
            return Edit.KEEP;
        }
        try (InputStream contents = object.get()) {
            return editor.edit(key, isCurrent, contents);
        } catch (IOException | IllegalArgumentException e) {
            return Edit.KEEP.with(Optional.of("It cannot be read: " + sentence(e) + " If it is damaged, delete it."));
        }
    }

    /** An object that the store protects must not keep the sweep from the others. */
    private static Edit guarded(Supplier<Edit> work) {
        try {
            return work.get();
        } catch (ObjectStoreException e) {
            String remedy = switch (e.problem()) {
                case LOCKED -> " Lift its lock, or wait until that ends.";
                case DENIED -> " A noncurrent version needs s3:GetObjectVersion and s3:DeleteObjectVersion.";
                case ARCHIVED -> "";
                default -> throw e;
            };
            return Edit.KEEP.with(Optional.of("The store refuses to remove them: " + sentence(e) + remedy));
        }
    }

    private String name(String key) {
        return "The object " + key + " in " + title;
    }

    private static String sentence(Exception failure) {
        String text = Objects.requireNonNullElse(
                failure.getMessage(), failure.getClass().getSimpleName());
        return text.endsWith(".") ? text : text + ".";
    }
}
