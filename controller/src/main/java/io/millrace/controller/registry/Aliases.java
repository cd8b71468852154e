package io.millrace.controller.registry;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.registry.RegistryError;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.proto.storage.v1.RegistryRecord;
import io.millrace.proto.storage.v1.StoredSchema;
import io.millrace.proto.storage.v1.StoredVersion;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Decides which versions have the GUIDs of other registries. A GUID never names two different schemas. Pure. */
final class Aliases {

    private static final Pattern GUID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private Aliases() {}

    /** Returns a GUID in the form in which it is stored. */
    static String parse(String guid) {
        if (!GUID.matcher(guid).matches()) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "The GUID '" + guid.substring(0, Math.min(guid.length(), 64))
                            + "' is not valid. Write a UUID with hyphens.");
        }
        return guid.toLowerCase(Locale.ROOT);
    }

    /** Returns a version of the state with a further GUID, unless it has that one already. */
    static StoredVersion add(RegistryState state, StoredVersion version, String guid) {
        StoredSchema schema = state.schemaOf(version);
        for (StoredSchema named : state.schemas(guid)) {
            if (!named.getNormalizedGuid().equals(schema.getNormalizedGuid())) {
                throw RegistryError.OPERATION_NOT_PERMITTED.exception("The GUID " + guid
                        + " belongs to another schema, whose ID is " + named.getId()
                        + ". Check the GUID, or delete that schema permanently.");
            }
        }
        if (guid.equals(schema.getGuid()) || version.getAliasesList().contains(guid)) {
            return version;
        }
        if (version.getAliasesCount() >= RegistryLimits.MAX_ALIASES_PER_VERSION) {
            throw new MillraceException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "Version " + version.getVersion() + " of subject " + version.getSubject() + " already has "
                            + RegistryLimits.MAX_ALIASES_PER_VERSION
                            + " imported GUIDs. Import the schema into another subject.");
        }
        return version.toBuilder().addAliases(guid).build();
    }

    /**
     * Returns the changes that leave a new schema's own GUID to it. Anyone can compute that GUID in advance, and aliases of its form
     * cannot be rejected, because one in 64 of Confluent's GUIDs has the same version and variant bits.
     */
    static List<RegistryRecord> release(RegistryState state, StoredSchema added) {
        return state.versionsWithAlias(added.getGuid())
                .filter(version -> !state.schemaOf(version).getNormalizedGuid().equals(added.getNormalizedGuid()))
                .map(version -> RegistryRecord.newBuilder()
                        .setVersion(version.toBuilder()
                                .clearAliases()
                                .addAllAliases(version.getAliasesList().stream()
                                        .filter(alias -> !alias.equals(added.getGuid()))
                                        .toList()))
                        .build())
                .toList();
    }
}
