package io.millrace.controller.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.error.MillraceException;
import io.millrace.common.registry.RegistryError;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.proto.storage.v1.StoredVersion;
import java.util.List;
import java.util.Optional;

/** Validates the names of subjects, and finds their versions. */
public final class Subjects {

    /** In requests, this version stands for the latest one. */
    static final int LATEST = 0;

    private Subjects() {}

    public static void validate(String subject) {
        if (subject.isEmpty()
                || subject.getBytes(UTF_8).length > RegistryLimits.MAX_SUBJECT_BYTES
                || subject.chars().anyMatch(Character::isISOControl)) {
            throw RegistryError.INVALID_SUBJECT.exception("The name of a subject must have 1 to "
                    + RegistryLimits.MAX_SUBJECT_BYTES + " bytes and no control characters.");
        }
        if (subject.startsWith(":.") || subject.startsWith(":*:")) {
            throw RegistryError.INVALID_SUBJECT.exception("The subject " + subject
                    + " names a context, and contexts are not supported. Use a prefix without colons instead.");
        }
    }

    /** Returns the versions of a subject, oldest first, and fails if it has none. */
    static List<StoredVersion> versions(RegistryState state, String subject, boolean includeDeleted) {
        validate(subject);
        List<StoredVersion> versions = state.versions(subject).values().stream()
                .filter(version -> includeDeleted || !version.getDeleted())
                .toList();
        if (versions.isEmpty()) {
            throw notFound(subject);
        }
        return versions;
    }

    /** Returns a version of a subject, or its latest one. */
    static StoredVersion version(RegistryState state, String subject, int number, boolean includeDeleted) {
        validate(subject);
        if (number < 0) {
            throw RegistryError.INVALID_VERSION.exception("A version must be between 1 and " + Integer.MAX_VALUE + ".");
        }
        if (includeDeleted ? state.versions(subject).isEmpty() : !state.isLive(subject)) {
            throw notFound(subject);
        }
        Optional<StoredVersion> found;
        if (number != LATEST) {
            found = state.version(subject, number).filter(version -> includeDeleted || !version.getDeleted());
        } else if (includeDeleted) {
            found = state.version(subject, state.versions(subject).lastKey());
        } else {
            found = state.liveVersions(subject).findFirst();
        }
        return found.orElseThrow(() -> RegistryError.VERSION_NOT_FOUND.exception(
                "Version " + number + " not found in subject '" + subject + "'."));
    }

    /** Some clients recognize this error by its wording. */
    static MillraceException notFound(String subject) {
        return RegistryError.SUBJECT_NOT_FOUND.exception("Subject '" + subject + "' not found.");
    }
}
