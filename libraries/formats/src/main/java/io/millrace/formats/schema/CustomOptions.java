package io.millrace.formats.schema;

import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The custom options that a Protobuf file can use. Their authors write {@code (field).string.min_len = 1}, whereas a compiled
 * descriptor has only the resulting message, so the two can be compared only after the text is interpreted as protoc does.
 */
final class CustomOptions {
    private final ExtensionRegistry extensions = ExtensionRegistry.newInstance();
    private final String scope;

    CustomOptions(FileDescriptor file) {
        scope = file.getPackage();
        register(file.getExtensions(), file.getMessageTypes());
        file.getDependencies().forEach(other -> register(other.getExtensions(), other.getMessageTypes()));
    }

    private void register(List<FieldDescriptor> fields, List<Descriptor> types) {
        for (FieldDescriptor field : fields) {
            if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                extensions.add(field, DynamicMessage.getDefaultInstance(field.getMessageType()));
            } else {
                extensions.add(field);
            }
        }
        types.forEach(type -> register(type.getExtensions(), type.getNestedTypes()));
    }

    ExtensionRegistry extensions() {
        return extensions;
    }

    /** Returns a part of a descriptor with its options encoded. Those that do not match a definition stay as they are. */
    Message interpreted(Message part) {
        Message.Builder result = part.toBuilder();
        part.getAllFields().forEach((field, value) -> {
            if (value instanceof Message child) {
                result.setField(field, interpreted(child));
            } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                result.clearField(field);
                for (Object element : (List<?>) value) {
                    if (!(element instanceof UninterpretedOption option && merge(option, result))) {
                        result.addRepeatedField(field, interpreted((Message) element));
                    }
                }
            }
        });
        return result.build();
    }

    private boolean merge(UninterpretedOption option, Message.Builder options) {
        String path = option.getNameList().stream()
                .map(part -> part.getIsExtension() ? "[" + fullName(part.getNamePart()) + "]" : part.getNamePart())
                .collect(Collectors.joining(" { "));
        DynamicMessage.Builder parsed = DynamicMessage.newBuilder(options.getDescriptorForType());
        try {
            TextFormat.merge(
                    path + ": " + ProtoOptions.value(option) + " }".repeat(option.getNameCount() - 1),
                    extensions,
                    parsed);
            if (!parsed.isInitialized()) {
                return false;
            }
            options.mergeFrom(parsed.build().toByteString());
            return true;
        } catch (IOException undefined) {
            return false;
        }
    }

    /** Looks a name up in the file's package, and then in those around it. */
    private String fullName(String name) {
        for (int end = scope.length(); end > 0; end = scope.lastIndexOf('.', end - 1)) {
            String candidate = scope.substring(0, end) + "." + name;
            if (extensions.findImmutableExtensionByName(candidate) != null) {
                return candidate;
            }
        }
        return name.startsWith(".") ? name.substring(1) : name;
    }
}
