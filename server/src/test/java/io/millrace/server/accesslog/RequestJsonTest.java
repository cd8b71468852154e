package io.millrace.server.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import com.google.common.graph.Traverser;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.StringValue;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.millrace.access.service.PublicServices;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.HttpDestination;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestJsonTest {
    @Test
    void aFieldThatNobodyDeclaredIsPrivate() {
        assertThat(RequestJson.of(StringValue.of("hunter2"))).hasToString("{\"value\":\"***\"}");
    }

    @Test
    void declaredFieldsAndMapsAreShown() {
        assertThat(RequestJson.of(CreateStreamRequest.newBuilder()
                        .setStreamName("orders")
                        .putTags("team", "shop")
                        .build()))
                .hasToString("{\"streamName\":\"orders\",\"tags\":[{\"key\":\"team\",\"value\":\"shop\"}]}");
    }

    @ParameterizedTest
    @CsvSource({
        "https://hooks.example.com:8443/T0/secret?token=secret, https://hooks.example.com:8443/***",
        "HTTP://[::1]#secret, HTTP://[::1]/***",
        "https://ann:secret@example.com/, https://***@example.com/",
        "https://ann:1234/5678@example.com/, ***",
        "https://example.com;secret, ***",
        "secret, ***"
    })
    void ofAUrlOnlyTheOriginIsShown(String url, String shown) {
        assertThat(RequestJson.of(HttpDestination.newBuilder().setUrl(url).build())
                        .path("url")
                        .asText())
                .isEqualTo(shown);
    }

    /** An audit must show what a call has touched. */
    @Test
    void everyNameOfAResourceIsShown() {
        Set<Descriptor> requests = PublicServices.methods().stream()
                .map(method -> (ProtoMethodDescriptorSupplier) method.getSchemaDescriptor())
                .map(method -> method.getMethodDescriptor().getInputType())
                .collect(Collectors.toSet());
        Iterable<Descriptor> messages = Traverser.<Descriptor>forGraph(message -> message.getFields().stream()
                        .filter(field -> field.getJavaType() == JavaType.MESSAGE)
                        .map(FieldDescriptor::getMessageType)
                        .toList())
                .breadthFirst(requests);

        assertThat(Streams.stream(messages).flatMap(message -> message.getFields().stream()))
                .filteredOn(field -> field.getJavaType() == JavaType.STRING)
                .filteredOn(
                        field -> field.getName().matches("(stream|topic|group|queue|table|new)_names?|transactional_id")
                                || (field.getName().matches("names?") && requests.contains(field.getContainingType())))
                .hasSizeGreaterThan(100)
                .filteredOn(field -> !SafeFields.contains(field))
                .extracting(FieldDescriptor::getFullName)
                .as("fields that SafeFields does not list")
                .isEmpty();
    }

    @Test
    void everyDeclaredFieldExistsAndNoneIsNamedLikeASecret() throws ReflectiveOperationException {
        for (String name : SafeFields.NAMES) {
            String[] parts = name.split("\\.", -1);
            Descriptor message = (Descriptor) Class.forName("io.millrace.proto.api.v1." + parts[3])
                    .getMethod("getDescriptor")
                    .invoke(null);

            assertThat(message.findFieldByName(parts[4])).as(name).isNotNull();
            assertThat(parts[4]).doesNotContainPattern("secret|password|credential|token|access_key|url|iterator");
        }
    }
}
