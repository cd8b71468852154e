package io.millrace.cli.schema;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Resource;
import io.millrace.controller.registry.Subjects;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.GetRegistryConfigRequest;
import io.millrace.proto.api.v1.RegistryConfig;
import io.millrace.proto.api.v1.RegistryMode;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.RegistrySettings;
import io.millrace.proto.api.v1.UpdateRegistryConfigRequest;
import java.util.Locale;
import java.util.Optional;

/** What the {@code schema config} lines of resource files declare for one subject, or for the registry. */
final class DeclaredSettings extends Resource {

    /** An empty value is not declared, and an unspecified one is inherited. */
    record Choice(Optional<CompatibilityLevel> level, Optional<RegistryMode> mode, boolean force) {

        static final Choice NONE = new Choice(Optional.empty(), Optional.empty(), false);
        static final Choice RESET = of(RegistrySettings.getDefaultInstance());

        static Choice of(RegistrySettings own) {
            return new Choice(Optional.of(own.getCompatibility()), Optional.of(own.getMode()), false);
        }

        Choice then(Choice later) {
            return new Choice(later.level.or(() -> level), later.mode.or(() -> mode), force || later.force);
        }

        boolean isReadOnly() {
            return mode.filter(DeclaredSettings::isReadOnly).isPresent();
        }
    }

    private final String subject;
    private Choice choice = Choice.NONE;

    /** @param subject empty for the registry */
    DeclaredSettings(String subject) {
        super(subject.isEmpty() ? "Settings of the schema registry" : "Settings of schema '" + subject + "'");
        this.subject = subject;
    }

    /** Returns what the lines so far declare. */
    static Choice declared(Declarations files, String subject) {
        return files.find(DeclaredSettings.class, subject).map(it -> it.choice).orElse(Choice.NONE);
    }

    void change(
            boolean reset,
            Optional<io.millrace.client.registry.CompatibilityLevel> level,
            Optional<io.millrace.client.registry.RegistryMode> mode,
            boolean force) {
        choice = (reset ? Choice.RESET : choice)
                .then(new Choice(
                        level.map(it -> CompatibilityLevel.valueOf("COMPATIBILITY_LEVEL_" + it)),
                        mode.map(it -> RegistryMode.valueOf("REGISTRY_MODE_" + it)),
                        force));
    }

    static boolean isReadOnly(RegistryMode mode) {
        return mode == RegistryMode.REGISTRY_MODE_READONLY || mode == RegistryMode.REGISTRY_MODE_READONLY_OVERRIDE;
    }

    @Override
    public Stage stage() {
        return choice.isReadOnly() ? Stage.READ_ONLY_REGISTRY : Stage.REGISTRY;
    }

    @Override
    public void check(Declarations files) {
        if (!subject.isEmpty()) {
            Subjects.validate(subject);
        }
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        Cluster cluster = lookups.cluster();
        RegistrySettings own = read(cluster, subject).getOwn();
        choice.level().ifPresent(it -> all.of("--compatibility", word(it), word(own.getCompatibility())));
        choice.mode().ifPresent(it -> all.of("--mode", word(it), word(own.getMode())));
        all.applyWith(() -> write(cluster, subject, choice));
    }

    private static String word(Enum<?> constant) {
        return constant.name()
                .replaceFirst("^(COMPATIBILITY_LEVEL|REGISTRY_MODE)_(UNSPECIFIED)?", "")
                .toLowerCase(Locale.ROOT)
                .replace('_', '-');
    }

    /** The SDK shows only the effective settings, and a subject's own ones must not follow a later change of the registry's. */
    static RegistryConfig read(Cluster cluster, String subject) {
        return ClusterCalls.of(cluster.client())
                .call(
                        RegistryServiceGrpc.getGetRegistryConfigMethod(),
                        GetRegistryConfigRequest.newBuilder()
                                .setSubject(subject)
                                .build());
    }

    /** One request changes both, because a level alone cannot change in a read-only mode. */
    static void write(Cluster cluster, String subject, Choice choice) {
        RegistrySettings own = read(cluster, subject).getOwn();
        UpdateRegistryConfigRequest.Builder request =
                UpdateRegistryConfigRequest.newBuilder().setSubject(subject).setForce(choice.force());
        choice.level().filter(it -> it != own.getCompatibility()).ifPresent(request::setCompatibility);
        choice.mode().ifPresent(request::setMode);
        var unused = ClusterCalls.of(cluster.client())
                .call(RegistryServiceGrpc.getUpdateRegistryConfigMethod(), request.build());
    }
}
