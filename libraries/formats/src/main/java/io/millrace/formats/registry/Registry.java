package io.millrace.formats.registry;

import io.millrace.formats.schema.SchemaType;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * A schema registry. Every method blocks, returns empty only if the registry says that there is no such schema, and otherwise throws
 * {@link RegistryUnavailableException}. Thread-safe.
 */
public interface Registry {

    /** @param id zero if the schema was found by its GUID and the registry did not name its ID */
    record Entry(int id, SchemaType type, String text, List<Reference> references) {}

    record Reference(String name, String subject, int version) {}

    Optional<Entry> byId(int id);

    Optional<Entry> byGuid(UUID guid);

    /** Also finds a version that is soft-deleted. */
    Optional<Entry> version(String subject, int version);

    Optional<Entry> latest(String subject);

    /** Returns the numbers of a subject's versions in ascending order, even of soft-deleted ones. The default expects no gaps. */
    default List<Integer> versions(String subject) {
        return IntStream.iterate(1, number -> version(subject, number).isPresent(), number -> number + 1)
                .boxed()
                .toList();
    }

    /** Returns whether a schema is a version of a subject, even a soft-deleted one. The default expects version numbers without gaps. */
    default boolean isVersion(String subject, int id) {
        return IntStream.iterate(1, number -> number + 1)
                .mapToObj(number -> version(subject, number))
                .takeWhile(Optional::isPresent)
                .flatMap(Optional::stream)
                .anyMatch(entry -> entry.id() == id);
    }
}
