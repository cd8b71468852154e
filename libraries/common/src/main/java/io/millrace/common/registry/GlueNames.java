package io.millrace.common.registry;

import io.millrace.proto.api.v1.CompatibilityLevel;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Maps the names of AWS Glue's schema registry to ours and back. A schema of the default registry is the subject of that name, and any
 * other is {@code REGISTRY/NAME}. Glue allows no slash in either name, so two schemas never share a subject.
 */
public final class GlueNames {

    /** The registry of a request that names none. */
    public static final String DEFAULT_REGISTRY = "default-registry";

    private static final String LEVEL_PREFIX = "COMPATIBILITY_LEVEL_";
    private static final Pattern SCHEMA_ARN = Pattern.compile("arn:aws[^:]*:glue:[^:]*:[^:]*:schema/([^/]+)/(.+)");

    /** A schema as Glue names it. */
    public record Name(String registry, String schema) {

        public String registryArn(String region, String account) {
            return "arn:aws:glue:" + region + ":" + account + ":registry/" + registry;
        }

        public String schemaArn(String region, String account) {
            return "arn:aws:glue:" + region + ":" + account + ":schema/" + registry + "/" + schema;
        }
    }

    private GlueNames() {}

    /** Returns the subject of a schema. An empty registry means the default one. */
    public static String subject(String registry, String schema) {
        return registry.isEmpty() || registry.equals(DEFAULT_REGISTRY) ? schema : registry + "/" + schema;
    }

    /** Returns the names of a subject, which Glue itself may not allow. {@link #subject} leads back to the same subject. */
    public static Name name(String subject) {
        int slash = subject.indexOf('/');
        return slash <= 0 || subject.startsWith(DEFAULT_REGISTRY + "/")
                ? new Name(DEFAULT_REGISTRY, subject)
                : new Name(subject.substring(0, slash), subject.substring(slash + 1));
    }

    /** Returns the names in a schema's ARN, or empty for any other text. */
    public static Optional<Name> ofArn(String arn) {
        Matcher parts = SCHEMA_ARN.matcher(arn);
        return parts.matches() ? Optional.of(new Name(parts.group(1), parts.group(2))) : Optional.empty();
    }

    /** Returns the level that Glue calls by a name, or empty for {@code DISABLED}, which has no counterpart, and for unknown names. */
    public static Optional<CompatibilityLevel> level(String compatibility) {
        return switch (compatibility) {
            case "NONE", "BACKWARD", "BACKWARD_ALL", "FORWARD", "FORWARD_ALL", "FULL", "FULL_ALL" ->
                Optional.of(CompatibilityLevel.valueOf(LEVEL_PREFIX + compatibility.replace("_ALL", "_TRANSITIVE")));
            default -> Optional.empty();
        };
    }

    /** Returns Glue's name of a level, which must be a specified one. */
    public static String compatibility(CompatibilityLevel level) {
        return level.name().substring(LEVEL_PREFIX.length()).replace("_TRANSITIVE", "_ALL");
    }
}
