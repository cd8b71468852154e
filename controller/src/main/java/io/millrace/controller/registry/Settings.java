package io.millrace.controller.registry;

import io.millrace.common.registry.RegistryError;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.RegisterSchemaRequest;
import io.millrace.proto.api.v1.RegistryConfig;
import io.millrace.proto.api.v1.RegistryMode;
import io.millrace.proto.api.v1.RegistrySettings;
import io.millrace.proto.api.v1.UpdateRegistryConfigRequest;
import io.millrace.proto.storage.v1.RegistryRecord;
import io.millrace.proto.storage.v1.StoredRegistrySettings;
import java.util.List;
import java.util.stream.Stream;

/** Resolves and changes the settings of subjects. The empty subject stands for the registry. */
final class Settings {

    private static final RegistrySettings DEFAULT = RegistrySettings.newBuilder()
            .setCompatibility(CompatibilityLevel.COMPATIBILITY_LEVEL_BACKWARD)
            .setMode(RegistryMode.REGISTRY_MODE_READWRITE)
            .setNormalize(false)
            .build();

    private Settings() {}

    static RegistryConfig config(RegistryState state, String subject) {
        return RegistryConfig.newBuilder()
                .setOwn(own(state, subject))
                .setEffective(effective(state, subject))
                .build();
    }

    static RegistrySettings effective(RegistryState state, String subject) {
        RegistrySettings registry = own(state, "");
        RegistrySettings.Builder merged =
                DEFAULT.toBuilder().mergeFrom(registry).mergeFrom(own(state, subject));
        if (registry.getMode() == RegistryMode.REGISTRY_MODE_READONLY_OVERRIDE) {
            merged.setMode(registry.getMode());
        }
        return merged.build();
    }

    private static RegistrySettings own(RegistryState state, String subject) {
        StoredRegistrySettings stored = state.settings(subject);
        RegistrySettings.Builder own = RegistrySettings.newBuilder()
                .setCompatibilityValue(stored.getCompatibility())
                .setModeValue(stored.getMode());
        if (stored.hasNormalize()) {
            own.setNormalize(stored.getNormalize());
        }
        return own.build();
    }

    static void requireWritable(RegistryState state, String subject) {
        RegistryMode mode = effective(state, subject).getMode();
        if (mode == RegistryMode.REGISTRY_MODE_READONLY || mode == RegistryMode.REGISTRY_MODE_READONLY_OVERRIDE) {
            throw RegistryError.OPERATION_NOT_PERMITTED.exception(
                    describe(subject) + " is in read-only mode. Change the mode with `millrace schema config`.");
        }
    }

    static Decision<RegistryConfig> update(RegistryState state, UpdateRegistryConfigRequest request) {
        String subject = request.getSubject();
        if (!subject.isEmpty()) {
            Subjects.validate(subject);
        }
        if (request.getCompatibility() == CompatibilityLevel.UNRECOGNIZED) {
            throw RegistryError.INVALID_COMPATIBILITY_LEVEL.exception(
                    "There is no compatibility level " + request.getCompatibilityValue() + ".");
        }
        if (request.getMode() == RegistryMode.UNRECOGNIZED) {
            throw RegistryError.INVALID_MODE.exception("There is no mode " + request.getModeValue() + ".");
        }
        StoredRegistrySettings.Builder next = state.settings(subject).toBuilder();
        if (request.hasMode()) {
            requireEmptyForImport(state, request);
            next.setMode(request.getModeValue());
        }
        if (request.hasCompatibility()) {
            next.setCompatibility(request.getCompatibilityValue());
            if (request.getCompatibility() == CompatibilityLevel.COMPATIBILITY_LEVEL_UNSPECIFIED) {
                next.clearNormalize();
            }
        }
        if (request.hasNormalize()) {
            next.setNormalize(request.getNormalize());
        }
        List<RegistryRecord> records = next.build().equals(state.settings(subject))
                ? List.of()
                : List.of(RegistryRecord.newBuilder().setSettings(next).build());
        if (!request.hasMode() && !records.isEmpty()) {
            requireWritable(state, subject);
        }
        return new Decision<>(records, config(state.apply(records), subject));
    }

    /** Adds the level that a request chooses for a new subject to its registration, so that neither happens without the other. */
    static <A> Decision<A> withLevel(RegistryState state, RegisterSchemaRequest request, Decision<A> registration) {
        if (request.getCompatibilityValue() == 0) {
            return registration;
        }
        if (!request.getOnlyNew()) {
            throw RegistryError.INVALID_COMPATIBILITY_LEVEL.exception(
                    "A registration can set the level only with only_new. Use UpdateRegistryConfig instead.");
        }
        UpdateRegistryConfigRequest level = UpdateRegistryConfigRequest.newBuilder()
                .setSubject(request.getSubject())
                .setCompatibilityValue(request.getCompatibilityValue())
                .build();
        return new Decision<>(
                Stream.concat(registration.records().stream(), update(state, level).records().stream())
                        .toList(),
                registration.response());
    }

    private static void requireEmptyForImport(RegistryState state, UpdateRegistryConfigRequest request) {
        String subject = request.getSubject();
        boolean begins = request.getMode() == RegistryMode.REGISTRY_MODE_IMPORT
                && effective(state, subject).getMode() != RegistryMode.REGISTRY_MODE_IMPORT;
        if (begins
                && !request.getForce()
                && (subject.isEmpty() ? state.subjectsFrom("").anyMatch(state::isLive) : state.isLive(subject))) {
            throw RegistryError.OPERATION_NOT_PERMITTED.exception(describe(subject)
                    + " already has schemas, whose IDs may collide with imported ones. Use force to import anyway.");
        }
    }

    private static String describe(String subject) {
        return subject.isEmpty() ? "The registry" : "Subject " + subject;
    }
}
