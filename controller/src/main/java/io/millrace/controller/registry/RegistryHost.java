package io.millrace.controller.registry;

/**
 * What the registry needs from the server in which it runs.
 *
 * @param access decides who may see a subject
 * @param onPressure called for each request that a full queue rejects or delays
 */
public record RegistryHost(SubjectAccess access, Runnable onPressure) {

    /** Applies until a server has taken over. */
    public static final RegistryHost NONE = new RegistryHost(SubjectAccess.WITHOUT_POLICIES, () -> {});
}
