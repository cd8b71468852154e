package io.millrace.access.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the resources on which actions are checked. A rule computes them from a request, so each rule is given the empty request, and
 * one request for each field that can be set.
 */
final class SampleCalls {

    private static final int DEPTH = 3;

    private SampleCalls() {}

    /** Returns the permissions that any of the sample requests needs. */
    static Set<Permission> permissions() {
        Set<Permission> needed = new HashSet<>();
        for (MethodDescriptor<?, ?> method : PublicServices.methods()) {
            Object empty = ((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype();
            for (Message request : variants((Message) Objects.requireNonNull(empty), DEPTH)) {
                for (boolean firehose : List.of(false, true)) {
                    ResourceNames names = new ResourceNames("us-east-1", "000000000000", "x", new Cluster(firehose));
                    needed.addAll(PublicServices.neededBy(method.getFullMethodName(), request, names));
                }
            }
        }
        return needed;
    }

    private static List<Message> variants(Message empty, int depth) {
        List<Message> variants = new ArrayList<>(List.of(empty));
        if (depth == 0) {
            return variants;
        }
        for (FieldDescriptor field : empty.getDescriptorForType().getFields()) {
            List<?> values = switch (field.getJavaType()) {
                case BOOLEAN -> List.of(true);
                case INT -> List.of(1);
                case LONG -> List.of(1L);
                case FLOAT, DOUBLE -> List.of();
                case STRING -> List.of("x");
                case BYTE_STRING -> List.of(ByteString.copyFromUtf8("x"));
                case ENUM -> field.getEnumType().getValues();
                case MESSAGE ->
                    variants(empty.toBuilder().newBuilderForField(field).build(), depth - 1);
            };
            for (Object value : values) {
                variants.add(empty.toBuilder()
                        .setField(field, field.isRepeated() ? List.of(value) : value)
                        .build());
            }
        }
        return variants;
    }

    /** A cluster in which all deliveries, or none, were created through the Firehose API. */
    private record Cluster(boolean firehose) implements ResourceNames.Lookup {
        @Override
        public String streamOf(String shardIterator) {
            return "x";
        }

        @Override
        public long registeredSeconds(String stream, String consumer) {
            return 1;
        }

        @Override
        public String deliveryId(String name) {
            return "x";
        }

        @Override
        public boolean isDeliveryStream(String name) {
            return firehose;
        }

        @Override
        public Optional<String> sourceOf(String delivery) {
            return Optional.of("x");
        }

        @Override
        public boolean isOwnedByDelivery(String stream) {
            return firehose;
        }

        @Override
        public String ownerOfKey(String accessKeyId) {
            return "user/x";
        }
    }
}
