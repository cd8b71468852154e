package io.millrace.formats.registry;

import io.millrace.client.registry.RegisteredSchema;
import io.millrace.client.registry.RegistryClient;
import io.millrace.client.registry.VersionSummary;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.formats.schema.SchemaType;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/** The registry that is built into a cluster. */
public final class ClusterRegistry implements Registry {

    private final Supplier<RegistryClient> client;

    public ClusterRegistry(Supplier<RegistryClient> client) {
        this.client = client;
    }

    @Override
    public Optional<Entry> byId(int id) {
        return find(registry -> registry.schema(id));
    }

    @Override
    public Optional<Entry> byGuid(UUID guid) {
        return find(registry -> registry.schema(guid));
    }

    @Override
    public Optional<Entry> version(String subject, int version) {
        return find(registry -> registry.version(subject, version).schema());
    }

    @Override
    public Optional<Entry> latest(String subject) {
        return find(registry -> registry.latest(subject).schema());
    }

    @Override
    public List<Integer> versions(String subject) {
        return call(registry -> registry.versions(subject, true)).stream()
                .flatMap(List::stream)
                .map(VersionSummary::version)
                .toList();
    }

    @Override
    public boolean isVersion(String subject, int id) {
        return call(registry -> registry.versions(subject, true)).stream()
                .flatMap(List::stream)
                .anyMatch(version -> version.id() == id);
    }

    private Optional<Entry> find(Function<RegistryClient, RegisteredSchema> request) {
        return call(request).map(ClusterRegistry::entry);
    }

    private <T> Optional<T> call(Function<RegistryClient, T> request) {
        try {
            return Optional.of(request.apply(client.get()));
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.RESOURCE_NOT_FOUND) {
                return Optional.empty();
            }
            throw new RegistryUnavailableException(String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            // Such as that of a client that is being closed. No failure here is the fault of a record.
            throw new RegistryUnavailableException(e.toString());
        }
    }

    private static Entry entry(RegisteredSchema schema) {
        SchemaType type = switch (schema.source().format()) {
            case AVRO -> SchemaType.AVRO;
            case PROTOBUF -> SchemaType.PROTOBUF;
            case JSON -> SchemaType.JSON;
        };
        return new Entry(
                schema.id(),
                type,
                schema.source().text(),
                schema.source().references().stream()
                        .map(it -> new Reference(it.name(), it.subject(), it.version()))
                        .toList());
    }
}
