package io.millrace.controller.registry;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.cluster.command.LimitUsage;
import io.millrace.controller.registry.state.RegistryState;
import java.util.List;

/** The limits of the registry, which every controller holds in memory. */
public final class RegistryLimits {

    static final int MAX_SCHEMA_BYTES = 1 << 20;
    static final int MAX_SUBJECT_BYTES = 255;
    static final int MAX_VERSIONS_PER_SUBJECT = 10_000;
    static final int MAX_ALIASES_PER_VERSION = 4;

    /** Counts the schemas that one refers to, directly or not. */
    static final int MAX_DEPENDENCIES = 200;

    static final int MAX_DEPENDENCY_BYTES = 8 << 20;

    private static final int MAX_BYTES = 64 << 20;
    private static final int MAX_VERSIONS = 100_000;
    private static final int MAX_ALIASES = 100_000;
    private static final int MAX_SETTINGS = 20_000;

    private RegistryLimits() {}

    /** Returns how much of each cluster-wide limit is in use. */
    public static List<LimitUsage> usage(RegistryState state) {
        return List.of(
                new LimitUsage("registry-bytes", state.bytes(), MAX_BYTES),
                new LimitUsage("registry-versions", state.versionCount(), MAX_VERSIONS),
                new LimitUsage("registry-aliases", state.aliasCount(), MAX_ALIASES),
                new LimitUsage("registry-settings", state.settingsCount(), MAX_SETTINGS));
    }

    /** Rejects a state that exceeds a limit. */
    static void check(RegistryState state) {
        for (LimitUsage limit : usage(state)) {
            if (limit.used() > limit.max()) {
                throw new MillraceException(
                        ErrorCode.LIMIT_EXCEEDED,
                        "The schema registry has reached its limit " + limit.limit() + " of " + limit.max()
                                + ". Remove unused schemas with `millrace schema delete NAME --permanent`.");
            }
        }
    }
}
