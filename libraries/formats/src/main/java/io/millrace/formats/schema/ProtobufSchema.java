package io.millrace.formats.schema;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** A Protobuf file. Its canonical text has no comments. Apart from custom options, it is the same for a file and for its descriptor. */
public final class ProtobufSchema implements ParsedSchema {

    private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]++={0,2}");
    private static final String FILE_NAME = "default";

    private final FileDescriptor file;
    private final String text;

    private ProtobufSchema(FileDescriptor file) {
        this.file = file;
        this.text = ProtoPrinter.print(file.toProto(), ExtensionRegistry.getEmptyRegistry(), false);
    }

    static ProtobufSchema parse(String text, Map<String, ProtobufSchema> references) {
        // A descriptor takes the way through text, so that both forms pass the same checks.
        String source = BASE64.matcher(text.strip()).matches() ? printDescriptor(text.strip(), references) : text;
        FileDescriptorProto parsed =
                ProtoParser.parse(source).toBuilder().setName(FILE_NAME).build();
        return new ProtobufSchema(ProtoLinker.link(parsed, imports(parsed, references)));
    }

    private static String printDescriptor(String base64, Map<String, ProtobufSchema> references) {
        FileDescriptorProto parsed;
        try {
            parsed = FileDescriptorProto.parseFrom(Base64.getDecoder().decode(base64));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new InvalidSchemaException(
                    "The schema is neither the text of a .proto file nor a file descriptor in Base64.");
        }
        FileDescriptor file = ProtoLinker.link(parsed, imports(parsed, references));
        return ProtoPrinter.print(file.toProto(), new CustomOptions(file).extensions(), false);
    }

    private static List<FileDescriptor> imports(FileDescriptorProto file, Map<String, ProtobufSchema> references) {
        List<FileDescriptor> imports = new ArrayList<>();
        for (String path : file.getDependencyList().stream().distinct().toList()) {
            ProtobufSchema reference = references.get(path);
            FileDescriptor known = WellKnownImports.find(path);
            // Options extend the built-in descriptor.proto, so a registered copy must not replace it.
            if (known != null && (reference == null || path.startsWith("google/protobuf/"))) {
                imports.add(known);
            } else if (reference != null) {
                imports.add(ProtoLinker.build(
                        reference.file.toProto().toBuilder().setName(path).build(), reference.file.getDependencies()));
            } else {
                throw new InvalidSchemaException("The schema imports '" + path
                        + "'. Register that file, and list it as a reference with this name.");
            }
        }
        if (imports.size() < file.getDependencyCount()) {
            throw new InvalidSchemaException("The schema imports a file twice.");
        }
        return imports;
    }

    public FileDescriptor file() {
        return file;
    }

    /** Finds a message by its name, with or without the package. */
    public Optional<Descriptor> message(String name) {
        String prefix = file.getPackage() + ".";
        String[] path = (name.startsWith(prefix) ? name.substring(prefix.length()) : name).split("\\.", -1);
        Descriptor type = file.findMessageTypeByName(path[0]);
        for (int i = 1; i < path.length && type != null; i++) {
            type = type.findNestedTypeByName(path[i]);
        }
        return Optional.ofNullable(type);
    }

    /** The message that records have unless they say otherwise: the first one that is not part of another. */
    public Optional<Descriptor> mainMessage() {
        return outerMessages().stream().findFirst();
    }

    /** Returns the messages that are not part of another, or all of them if they contain each other. */
    public List<Descriptor> outerMessages() {
        Set<Descriptor> parts = new HashSet<>();
        file.getMessageTypes().forEach(type -> collectParts(type, type, parts));
        List<Descriptor> outer = file.getMessageTypes().stream()
                .filter(type -> !parts.contains(type))
                .toList();
        return outer.isEmpty() ? file.getMessageTypes() : outer;
    }

    /** Returns a text that does not depend on how custom options are spelled, or empty if the file has none. */
    public Optional<String> compiledText() {
        CustomOptions options = new CustomOptions(file);
        FileDescriptorProto compiled = (FileDescriptorProto) options.interpreted(file.toProto());
        return compiled.equals(file.toProto())
                ? Optional.empty()
                : Optional.of(ProtoPrinter.print(compiled, options.extensions(), false));
    }

    private static void collectParts(Descriptor outermost, Descriptor type, Set<Descriptor> parts) {
        type.getFields().stream()
                .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
                .map(FieldDescriptor::getMessageType)
                .filter(part -> !part.equals(outermost))
                .forEach(parts::add);
        type.getNestedTypes().forEach(nested -> collectParts(outermost, nested, parts));
    }

    /** The {@code FileDescriptorProto} in Base64. */
    public String base64() {
        return Base64.getEncoder().encodeToString(file.toProto().toByteArray());
    }

    @Override
    public SchemaType type() {
        return SchemaType.PROTOBUF;
    }

    @Override
    public String text() {
        return text;
    }

    @Override
    public String normalizedText() {
        return ProtoPrinter.print(file.toProto(), ExtensionRegistry.getEmptyRegistry(), true);
    }
}
