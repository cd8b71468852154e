package io.millrace.formats.schema;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.DescriptorProtos.SymbolVisibility;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Prints a linked Protobuf file. Messages keep their positions, because records name their type by its position. */
final class ProtoPrinter {

    /** Absolute type names can make the text much longer than the one that was parsed. */
    private static final int MAX_CHARS = 4 * SchemaParser.MAX_BYTES;

    private final FileDescriptorProto file;
    private final ExtensionRegistry extensions;
    private final boolean sorted;
    private final String packagePrefix;
    private final StringBuilder out = new StringBuilder();

    /** The names of nested types, which can hide a top-level type of the same name. */
    private final Set<String> nestedNames = new HashSet<>();

    /** The messages that a map or group field declares, by absolute name. */
    private final Map<String, DescriptorProto> inline = new HashMap<>();

    private int indent;

    private ProtoPrinter(FileDescriptorProto file, ExtensionRegistry extensions, boolean sorted) {
        this.file = file;
        this.extensions = extensions;
        this.sorted = sorted;
        this.packagePrefix = file.getPackage().isEmpty() ? "." : "." + file.getPackage() + ".";
    }

    /** @param sorted whether to sort imports, options and fields */
    static String print(FileDescriptorProto file, ExtensionRegistry extensions, boolean sorted) {
        return new ProtoPrinter(file, extensions, sorted).file();
    }

    private String file() {
        index(packagePrefix, file.getMessageTypeList(), file.getExtensionList());
        line(
                file.hasEdition()
                        ? "edition = \"" + file.getEdition().name().replace("EDITION_", "") + "\";"
                        : "syntax = \"" + (file.getSyntax().isEmpty() ? "proto2" : file.getSyntax()) + "\";");
        if (!file.getPackage().isEmpty()) {
            line("package " + file.getPackage() + ";");
        }
        Set<Integer> publicImports = new HashSet<>(file.getPublicDependencyList());
        List<String> imports = new ArrayList<>();
        for (int i = 0; i < file.getDependencyCount(); i++) {
            imports.add("import " + (publicImports.contains(i) ? "public " : "")
                    + ProtoOptions.quoted(file.getDependency(i)) + ";");
        }
        blankLine();
        inOrder(imports, Comparator.naturalOrder()).forEach(this::line);
        inOrder(file.getOptionDependencyList(), Comparator.<String>naturalOrder())
                .forEach(path -> line("import option " + ProtoOptions.quoted(path) + ";"));
        blankLine();
        options(file.getOptions());
        Scope scope = new Scope(packagePrefix, file.getMessageTypeList());
        file.getExtensionList().forEach(field -> extension(field, scope));
        scope.printRest();
        file.getEnumTypeList().forEach(this::enumeration);
        file.getServiceList().forEach(this::service);
        return out.toString().stripTrailing() + "\n";
    }

    private void index(String prefix, List<DescriptorProto> types, List<FieldDescriptorProto> fields) {
        Set<String> groups = fields.stream()
                .filter(field -> field.getType() == FieldDescriptorProto.Type.TYPE_GROUP && !file.hasEdition())
                .map(FieldDescriptorProto::getTypeName)
                .collect(Collectors.toSet());
        for (DescriptorProto type : types) {
            String name = prefix + type.getName();
            if (type.getOptions().getMapEntry() || groups.contains(name)) {
                inline.put(name, type);
            }
            type.getNestedTypeList().forEach(nested -> nestedNames.add(nested.getName()));
            type.getEnumTypeList().forEach(nested -> nestedNames.add(nested.getName()));
            List<FieldDescriptorProto> members = new ArrayList<>(type.getFieldList());
            members.addAll(type.getExtensionList());
            index(name + ".", type.getNestedTypeList(), members);
        }
    }

    /** The messages of a file or message that have not been printed yet. */
    private final class Scope {
        private final String prefix;
        private final Deque<DescriptorProto> rest;

        Scope(String prefix, List<DescriptorProto> types) {
            this.prefix = prefix;
            this.rest = new ArrayDeque<>(types);
        }

        /** Prints the messages that precede the next one that a field declares, if this field declares one. */
        void printBefore(FieldDescriptorProto field) {
            if (inline.containsKey(field.getTypeName())) {
                printUntilInline();
            }
        }

        void printRest() {
            while (!rest.isEmpty()) {
                printUntilInline();
            }
        }

        private void printUntilInline() {
            for (DescriptorProto type = rest.poll();
                    type != null && !inline.containsKey(prefix + type.getName());
                    type = rest.poll()) {
                message(modifier(type.getVisibility()) + "message " + type.getName(), prefix + type.getName(), type);
            }
        }
    }

    private void message(String heading, String name, DescriptorProto message) {
        open(heading);
        options(message.getOptions());
        message.getReservedRangeList()
                .forEach(r -> line("reserved " + range(r.getStart(), r.getEnd() - 1, ProtoParser.MAX_FIELD_NUMBER)));
        reservedNames(message.getReservedNameList());
        Scope scope = new Scope(name + ".", message.getNestedTypeList());
        List<FieldDescriptorProto> fields =
                inOrder(message.getFieldList(), Comparator.comparing(FieldDescriptorProto::getNumber));
        Map<Integer, List<FieldDescriptorProto>> oneofs = fields.stream()
                .filter(ProtoPrinter::inOneof)
                .collect(Collectors.groupingBy(FieldDescriptorProto::getOneofIndex));
        for (FieldDescriptorProto field : fields) {
            if (!inOneof(field)) {
                scope.printBefore(field);
                field(field);
                continue;
            }
            List<FieldDescriptorProto> members = oneofs.remove(field.getOneofIndex());
            if (members != null) {
                members.forEach(scope::printBefore);
                open("oneof " + message.getOneofDecl(field.getOneofIndex()).getName());
                options(message.getOneofDecl(field.getOneofIndex()).getOptions());
                members.forEach(this::field);
                close();
            }
        }
        message.getExtensionRangeList()
                .forEach(r -> line("extensions " + range(r.getStart(), r.getEnd() - 1, ProtoParser.MAX_FIELD_NUMBER)));
        message.getExtensionList().forEach(field -> extension(field, scope));
        scope.printRest();
        message.getEnumTypeList().forEach(this::enumeration);
        close();
    }

    private static String modifier(SymbolVisibility visibility) {
        return switch (visibility) {
            case VISIBILITY_UNSET -> "";
            case VISIBILITY_LOCAL -> "local ";
            case VISIBILITY_EXPORT -> "export ";
        };
    }

    private static boolean inOneof(FieldDescriptorProto field) {
        return field.hasOneofIndex() && !field.getProto3Optional();
    }

    private void extension(FieldDescriptorProto field, Scope scope) {
        scope.printBefore(field);
        open("extend " + typeName(field.getExtendee()));
        field(field);
        close();
    }

    private void field(FieldDescriptorProto field) {
        List<String> options = new ArrayList<>();
        if (field.hasDefaultValue()) {
            options.add("default = "
                    + switch (field.getType()) {
                        case TYPE_STRING -> ProtoOptions.quoted(field.getDefaultValue());
                        case TYPE_BYTES -> '"' + field.getDefaultValue() + '"';
                        default -> field.getDefaultValue();
                    });
        }
        if (!field.getJsonName().equals(ProtoParser.camelCase(field.getName()))) {
            options.add("json_name = " + ProtoOptions.quoted(field.getJsonName()));
        }
        options.addAll(printed(field.getOptions()));
        String suffix = " = " + field.getNumber() + bracketed(options);
        DescriptorProto declared = inline.get(field.getTypeName());
        if (declared != null && declared.getOptions().getMapEntry()) {
            line("map<" + type(declared.getField(0)) + ", " + type(declared.getField(1)) + "> " + field.getName()
                    + suffix + ";");
        } else if (declared != null && field.getType() == FieldDescriptorProto.Type.TYPE_GROUP) {
            message(label(field) + "group " + declared.getName() + suffix, field.getTypeName(), declared);
        } else {
            line(label(field) + type(field) + " " + field.getName() + suffix + ";");
        }
    }

    private String label(FieldDescriptorProto field) {
        if (field.getLabel() != Label.LABEL_OPTIONAL) {
            return field.getLabel() == Label.LABEL_REPEATED ? "repeated " : "required ";
        }
        boolean proto2 = file.getSyntax().isEmpty() || file.getSyntax().equals("proto2");
        return field.getProto3Optional() || (proto2 && !inOneof(field)) ? "optional " : "";
    }

    private String type(FieldDescriptorProto field) {
        return field.hasTypeName() ? typeName(field.getTypeName()) : ProtoParser.keyword(field.getType());
    }

    private String typeName(String absolute) {
        if (!absolute.startsWith(packagePrefix)) {
            return absolute;
        }
        String relative = absolute.substring(packagePrefix.length());
        String first = relative.replaceFirst("\\..*", "");
        // A name in lowercase could be a keyword.
        return nestedNames.contains(first) || !Character.isUpperCase(first.charAt(0)) ? absolute : relative;
    }

    private void enumeration(EnumDescriptorProto type) {
        open(modifier(type.getVisibility()) + "enum " + type.getName());
        options(type.getOptions());
        type.getReservedRangeList()
                .forEach(r -> line("reserved " + range(r.getStart(), r.getEnd(), Integer.MAX_VALUE)));
        reservedNames(type.getReservedNameList());
        type.getValueList()
                .forEach(value -> line(
                        value.getName() + " = " + value.getNumber() + bracketed(printed(value.getOptions())) + ";"));
        close();
    }

    private void service(ServiceDescriptorProto service) {
        open("service " + service.getName());
        options(service.getOptions());
        for (MethodDescriptorProto method : service.getMethodList()) {
            String heading = "rpc " + method.getName() + "(" + (method.getClientStreaming() ? "stream " : "")
                    + typeName(method.getInputType()) + ") returns (" + (method.getServerStreaming() ? "stream " : "")
                    + typeName(method.getOutputType()) + ")";
            if (printed(method.getOptions()).isEmpty()) {
                line(heading + ";");
            } else {
                open(heading);
                options(method.getOptions());
                close();
            }
        }
        close();
    }

    private void reservedNames(List<String> names) {
        inOrder(names, Comparator.naturalOrder())
                .forEach(name -> line("reserved " + (file.hasEdition() ? name : ProtoOptions.quoted(name)) + ";"));
    }

    private static String range(int first, int last, int max) {
        return first + (first == last ? "" : " to " + (last >= max ? "max" : last)) + ";";
    }

    private void options(Message options) {
        printed(options).forEach(option -> line("option " + option + ";"));
    }

    private List<String> printed(Message options) {
        // The values of a repeated option keep their order.
        return inOrder(
                ProtoOptions.print(options, extensions),
                Comparator.comparing(option -> option.substring(0, option.indexOf(" = "))));
    }

    private static String bracketed(List<String> options) {
        return options.isEmpty() ? "" : " [" + String.join(", ", options) + "]";
    }

    private <T> List<T> inOrder(List<T> items, Comparator<T> order) {
        return sorted ? items.stream().sorted(order).toList() : items;
    }

    private void open(String heading) {
        blankLine();
        line(heading + " {");
        indent++;
    }

    private void close() {
        indent--;
        line("}");
    }

    private void blankLine() {
        char last = out.charAt(out.length() - 2);
        if (last != '\n' && last != '{') {
            out.append('\n');
        }
    }

    private void line(String text) {
        out.append("  ".repeat(indent)).append(text).append('\n');
        if (out.length() > MAX_CHARS) {
            throw new InvalidSchemaException("The schema is larger than 4 MiB with the full names of its types.");
        }
    }
}
