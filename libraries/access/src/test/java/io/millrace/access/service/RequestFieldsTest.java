package io.millrace.access.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RequestFieldsTest {
    private final Set<Descriptor> requests = PublicServices.all().stream()
            .flatMap(service -> service.calls().stream())
            .map(Call::requestType)
            .collect(Collectors.toSet());

    @Test
    void everyFieldIsDeclaredLoggableOrPrivate() {
        assertThat(fields().stream()
                        .map(FieldDescriptor::getFullName)
                        .filter(name -> !PublicServices.FIELDS.containsKey(name)))
                .as("fields that no call declares; add them to logs or logsIn, with ! before those that are private")
                .isEmpty();
    }

    @Test
    void everyDeclaredFieldExists() {
        Set<String> existing =
                fields().stream().map(FieldDescriptor::getFullName).collect(Collectors.toSet());

        assertThat(PublicServices.FIELDS.keySet().stream().filter(name -> !existing.contains(name)))
                .as("declared fields that no request has, or that hold bytes or a message")
                .isEmpty();
    }

    /** An audit must show what a call has touched. */
    @Test
    void everyNameOfAResourceIsLoggable() {
        assertThat(fields())
                .filteredOn(field -> field.getJavaType() == JavaType.STRING)
                .filteredOn(
                        field -> field.getName().matches("(stream|topic|group|queue|table|new)_names?|transactional_id")
                                || (field.getName().matches("names?") && requests.contains(field.getContainingType())))
                .hasSizeGreaterThan(100)
                .filteredOn(field -> !PublicServices.isLoggable(field))
                .extracting(FieldDescriptor::getFullName)
                .as("names of resources that are private")
                .isEmpty();
    }

    @Test
    void noLoggableFieldIsNamedLikeASecret() {
        assertThat(fields().stream().filter(PublicServices::isLoggable).map(FieldDescriptor::getName))
                .noneMatch(name -> name.matches(".*(secret|password|credential|token|access_key|url|iterator).*"));
    }

    /** Returns the fields of all requests, and of the messages within them, that have a value which could be shown. */
    private List<FieldDescriptor> fields() {
        Set<Descriptor> seen = new HashSet<>();
        return requests.stream().flatMap(request -> fields(request, seen)).toList();
    }

    private static Stream<FieldDescriptor> fields(Descriptor message, Set<Descriptor> seen) {
        if (!seen.add(message)) {
            return Stream.empty();
        }
        return message.getFields().stream()
                .filter(field -> field.getJavaType() != JavaType.BYTE_STRING)
                .flatMap(field -> field.getJavaType() == JavaType.MESSAGE && !field.isMapField()
                        ? fields(field.getMessageType(), seen)
                        : Stream.of(field));
    }
}
