package io.millrace.formats.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.Edition;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.ExtensionRangeOptions;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.OneofDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.DescriptorProtos.SymbolVisibility;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Parses a {@code .proto} file of proto2, proto3, or edition 2023 or 2024 in one pass. Type names stay as they were written. */
final class ProtoParser {

    static final int MAX_FIELD_NUMBER = (1 << 29) - 1;

    private static final Map<String, FieldDescriptorProto.Type> SCALARS = Arrays.stream(
                    FieldDescriptorProto.Type.values())
            .filter(type -> !Set.of(
                            FieldDescriptorProto.Type.TYPE_GROUP,
                            FieldDescriptorProto.Type.TYPE_MESSAGE,
                            FieldDescriptorProto.Type.TYPE_ENUM)
                    .contains(type))
            .collect(Collectors.toMap(ProtoParser::keyword, type -> type));

    private final ProtoTokens in;
    private final FileDescriptorProto.Builder file = FileDescriptorProto.newBuilder();

    private ProtoParser(String text) {
        this.in = new ProtoTokens(text);
    }

    static FileDescriptorProto parse(String text) {
        return new ProtoParser(text).file();
    }

    static String keyword(FieldDescriptorProto.Type type) {
        return type.name().substring("TYPE_".length()).toLowerCase(Locale.ROOT);
    }

    private FileDescriptorProto file() {
        syntax();
        while (!in.peek().isEmpty()) {
            if (in.accept("package")) {
                file.setPackage(in.qualifiedName());
                in.expect(";");
            } else if (in.accept("import")) {
                importFile();
            } else if (atType()) {
                type(file::addMessageType, file::addEnumType, 1);
            } else if (in.accept("service")) {
                file.addService(service());
            } else if (in.accept("extend")) {
                extend(file::addExtension, file::addMessageType, 0);
            } else if (!optionOrEmpty(file::getOptionsBuilder)) {
                throw in.expected("a declaration such as 'message'");
            }
        }
        return file.build();
    }

    private void importFile() {
        if (file.getEdition() == Edition.EDITION_2024 && in.accept("option")) {
            file.addOptionDependencyBytes(in.string());
        } else {
            if (in.accept("public")) {
                file.addPublicDependency(file.getDependencyCount());
            } else {
                in.accept("weak");
            }
            file.addDependencyBytes(in.string());
        }
        in.expect(";");
    }

    private boolean atType() {
        return Set.of("message", "enum").contains(in.peek()) || atVisibility();
    }

    private boolean atVisibility() {
        return file.getEdition() == Edition.EDITION_2024
                && Set.of("export", "local").contains(in.peek());
    }

    private void type(Consumer<DescriptorProto> messages, Consumer<EnumDescriptorProto> enums, int depth) {
        Optional<SymbolVisibility> visibility = atVisibility()
                ? Optional.of(SymbolVisibility.valueOf("VISIBILITY_" + in.take().toUpperCase(Locale.ROOT)))
                : Optional.empty();
        if (in.accept("enum")) {
            EnumDescriptorProto.Builder type = enumeration().toBuilder();
            visibility.ifPresent(type::setVisibility);
            enums.accept(type.build());
        } else {
            in.expect("message");
            DescriptorProto.Builder type = message(in.identifier(), depth).toBuilder();
            visibility.ifPresent(type::setVisibility);
            messages.accept(type.build());
        }
    }

    private void syntax() {
        String keyword = in.peek();
        if (!in.accept("syntax") && !in.accept("edition")) {
            return;
        }
        in.expect("=");
        String version = in.string().toStringUtf8();
        switch (keyword + " " + version) {
            case "syntax proto2" -> {}
            case "syntax proto3" -> file.setSyntax(version);
            case "edition 2023" -> file.setSyntax("editions").setEdition(Edition.EDITION_2023);
            case "edition 2024" -> file.setSyntax("editions").setEdition(Edition.EDITION_2024);
            default ->
                throw in.error("the " + keyword + " '" + version
                        + "' is not supported; use proto2, proto3, or edition 2023 or 2024");
        }
        in.expect(";");
    }

    private DescriptorProto message(String name, int depth) {
        if (depth > SchemaParser.MAX_DEPTH) {
            throw SchemaParser.tooDeep();
        }
        DescriptorProto.Builder message = DescriptorProto.newBuilder().setName(name);
        in.expect("{");
        while (!in.accept("}")) {
            if (atType()) {
                type(message::addNestedType, message::addEnumType, depth + 1);
            } else if (in.accept("extend")) {
                extend(message::addExtension, message::addNestedType, depth);
            } else if (in.accept("oneof")) {
                oneof(message, depth);
            } else if (in.accept("extensions")) {
                ranges(
                        1,
                        MAX_FIELD_NUMBER,
                        (from, to) -> message.addExtensionRangeBuilder()
                                .setStart(from)
                                .setEnd(to + 1));
                // These options only restrict who may declare extensions.
                bracketedOptions(() -> ProtoOptions.read(in, ExtensionRangeOptions.newBuilder()));
                in.expect(";");
            } else if (in.accept("reserved")) {
                reserved(
                        1,
                        MAX_FIELD_NUMBER,
                        message::addReservedName,
                        (from, to) ->
                                message.addReservedRangeBuilder().setStart(from).setEnd(to + 1));
            } else if (!optionOrEmpty(message::getOptionsBuilder)) {
                message.addField(field(message::addNestedType, false, depth));
            }
        }
        addSyntheticOneofs(message);
        return message.build();
    }

    /** A descriptor represents an optional field of proto3 as the only member of a oneof. */
    private static void addSyntheticOneofs(DescriptorProto.Builder message) {
        Set<String> names = new HashSet<>();
        message.getFieldList().forEach(field -> names.add(field.getName()));
        message.getOneofDeclList().forEach(oneof -> names.add(oneof.getName()));
        for (FieldDescriptorProto.Builder field : message.getFieldBuilderList()) {
            if (field.getProto3Optional()) {
                String name = field.getName().startsWith("_") ? field.getName() : "_" + field.getName();
                while (!names.add(name)) {
                    name = "X" + name;
                }
                field.setOneofIndex(message.getOneofDeclCount());
                message.addOneofDeclBuilder().setName(name);
            }
        }
    }

    private void oneof(DescriptorProto.Builder message, int depth) {
        OneofDescriptorProto.Builder oneof = OneofDescriptorProto.newBuilder().setName(in.identifier());
        in.expect("{");
        while (!in.accept("}")) {
            if (!optionOrEmpty(oneof::getOptionsBuilder)) {
                message.addField(field(message::addNestedType, true, depth).setOneofIndex(message.getOneofDeclCount()));
            }
        }
        message.addOneofDecl(oneof);
    }

    private void extend(Consumer<FieldDescriptorProto> fields, Consumer<DescriptorProto> types, int depth) {
        String extendee = in.qualifiedName();
        in.expect("{");
        while (!in.accept("}")) {
            if (!in.accept(";")) {
                fields.accept(field(types, false, depth).setExtendee(extendee).build());
            }
        }
    }

    /** @param types receives the message that a map or a group declares */
    private FieldDescriptorProto.Builder field(Consumer<DescriptorProto> types, boolean inOneof, int depth) {
        FieldDescriptorProto.Builder field = FieldDescriptorProto.newBuilder().setLabel(Label.LABEL_OPTIONAL);
        boolean proto2 = !file.hasSyntax();
        String label = Set.of("optional", "required", "repeated").contains(in.peek()) ? in.take() : "";
        String type = in.qualifiedName();
        boolean map = type.equals("map") && in.accept("<");
        if (!label.isEmpty() && (inOneof || map)) {
            throw in.error("a map or a field of a oneof cannot be " + label);
        } else if (map && inOneof) {
            throw in.error("a oneof cannot contain a map");
        } else if (label.isEmpty() && proto2 && !inOneof && !map) {
            throw in.error("a field of proto2 must be optional, required or repeated; for proto3, begin the schema"
                    + " with syntax = \"proto3\"");
        } else if (label.equals("required") && !proto2) {
            throw in.error("only proto2 has required fields");
        } else if (label.equals("optional") && !proto2) {
            if (file.hasEdition()) {
                throw in.error("editions have no label 'optional'");
            }
            field.setProto3Optional(true);
        } else if (!label.isEmpty()) {
            field.setLabel(Label.valueOf("LABEL_" + label.toUpperCase(Locale.ROOT)));
        }
        DescriptorProto.Builder entry = map ? mapEntry() : null;
        String name = in.identifier();
        in.expect("=");
        field.setName(name).setNumber(in.integer(1, MAX_FIELD_NUMBER));
        setType(field, type);
        bracketedOptions(() -> fieldOption(field));
        if (type.equals("group") && proto2 && in.peek().equals("{")) {
            types.accept(message(name, depth + 1));
            return field.setName(name.toLowerCase(Locale.ROOT))
                    .setType(FieldDescriptorProto.Type.TYPE_GROUP)
                    .setTypeName(name);
        }
        if (entry != null) {
            types.accept(entry.setName(camelCase("_" + name) + "Entry").build());
            field.setLabel(Label.LABEL_REPEATED).setTypeName(entry.getName());
        }
        in.expect(";");
        return field;
    }

    private DescriptorProto.Builder mapEntry() {
        DescriptorProto.Builder entry = DescriptorProto.newBuilder();
        entry.getOptionsBuilder().setMapEntry(true);
        if (!SCALARS.containsKey(in.peek())
                || Set.of("float", "double", "bytes").contains(in.peek())) {
            throw in.expected("an integer type, bool or string as the key of a map");
        }
        setType(entry.addFieldBuilder().setName("key").setNumber(1).setLabel(Label.LABEL_OPTIONAL), in.take());
        in.expect(",");
        setType(
                entry.addFieldBuilder().setName("value").setNumber(2).setLabel(Label.LABEL_OPTIONAL),
                in.qualifiedName());
        in.expect(">");
        return entry;
    }

    private static void setType(FieldDescriptorProto.Builder field, String type) {
        FieldDescriptorProto.Type scalar = SCALARS.get(type);
        if (scalar == null) {
            field.setTypeName(type);
        } else {
            field.setType(scalar);
        }
    }

    private void fieldOption(FieldDescriptorProto.Builder field) {
        if (in.accept("json_name")) {
            in.expect("=");
            field.setJsonNameBytes(in.string());
        } else if (in.accept("default")) {
            if (file.getSyntax().equals("proto3")) {
                throw in.error("the fields of proto3 cannot have defaults");
            }
            in.expect("=");
            if (field.hasType()
                    && (field.getType() == FieldDescriptorProto.Type.TYPE_STRING
                            || field.getType() == FieldDescriptorProto.Type.TYPE_BYTES)) {
                ByteString value = in.string();
                field.setDefaultValue(
                        field.getType() == FieldDescriptorProto.Type.TYPE_BYTES
                                ? TextFormat.escapeBytes(value)
                                : value.toStringUtf8());
            } else {
                field.setDefaultValue((in.accept("-") ? "-" : "") + in.take());
            }
        } else {
            ProtoOptions.read(in, field.getOptionsBuilder());
        }
    }

    private EnumDescriptorProto enumeration() {
        EnumDescriptorProto.Builder type = EnumDescriptorProto.newBuilder().setName(in.identifier());
        in.expect("{");
        while (!in.accept("}")) {
            if (in.accept("reserved")) {
                reserved(
                        Integer.MIN_VALUE,
                        Integer.MAX_VALUE,
                        type::addReservedName,
                        (from, to) ->
                                type.addReservedRangeBuilder().setStart(from).setEnd(to));
            } else if (!optionOrEmpty(type::getOptionsBuilder)) {
                EnumValueDescriptorProto.Builder value = type.addValueBuilder().setName(in.identifier());
                in.expect("=");
                value.setNumber(in.integer(Integer.MIN_VALUE, Integer.MAX_VALUE));
                if (type.getValueCount() == 1
                        && value.getNumber() != 0
                        && file.getSyntax().equals("proto3")) {
                    throw in.error("the first value of an enum must be 0 in proto3");
                }
                bracketedOptions(() -> ProtoOptions.read(in, value.getOptionsBuilder()));
                in.expect(";");
            }
        }
        return type.build();
    }

    private ServiceDescriptorProto service() {
        ServiceDescriptorProto.Builder service =
                ServiceDescriptorProto.newBuilder().setName(in.identifier());
        in.expect("{");
        while (!in.accept("}")) {
            if (!optionOrEmpty(service::getOptionsBuilder)) {
                in.expect("rpc");
                method(service.addMethodBuilder().setName(in.identifier()));
            }
        }
        return service.build();
    }

    private void method(MethodDescriptorProto.Builder method) {
        in.expect("(");
        if (in.accept("stream")) {
            method.setClientStreaming(true);
        }
        method.setInputType(in.qualifiedName());
        in.expect(")");
        in.expect("returns");
        in.expect("(");
        if (in.accept("stream")) {
            method.setServerStreaming(true);
        }
        method.setOutputType(in.qualifiedName());
        in.expect(")");
        if (!in.accept("{")) {
            in.expect(";");
            return;
        }
        while (!in.accept("}")) {
            if (!optionOrEmpty(method::getOptionsBuilder)) {
                throw in.expected("an option");
            }
        }
    }

    private void reserved(int min, int max, Consumer<String> names, BiConsumer<Integer, Integer> numbers) {
        if (in.peek().matches("-|\\d.*")) {
            ranges(min, max, numbers);
        } else {
            do {
                names.accept(in.atString() ? in.string().toStringUtf8() : in.identifier());
            } while (in.accept(","));
        }
        in.expect(";");
    }

    /** @param ranges receives the first and the last number of each range */
    private void ranges(int min, int max, BiConsumer<Integer, Integer> ranges) {
        do {
            int from = in.integer(min, max);
            ranges.accept(from, !in.accept("to") ? from : in.accept("max") ? max : in.integer(from, max));
        } while (in.accept(","));
    }

    private boolean optionOrEmpty(Supplier<Message.Builder> options) {
        if (!in.accept("option")) {
            return in.accept(";");
        }
        ProtoOptions.read(in, options.get());
        in.expect(";");
        return true;
    }

    private void bracketedOptions(Runnable readOne) {
        if (in.accept("[")) {
            do {
                readOne.run();
            } while (in.accept(","));
            in.expect("]");
        }
    }

    /** Drops underscores, and capitalizes the letter after each. This is the default JSON name of a field. */
    static String camelCase(String name) {
        StringBuilder result = new StringBuilder();
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c != '_') {
                result.append(i > 0 && name.charAt(i - 1) == '_' ? Character.toUpperCase(c) : c);
            }
        }
        return result.toString();
    }
}
