package io.millrace.formats.schema;

import com.google.protobuf.Descriptors.FileDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The Protobuf files that a schema may import without a reference, because clients do not register them. */
final class WellKnownImports {

    private static final String META = """
            syntax = "proto3";
            package confluent;
            import "google/protobuf/descriptor.proto";
            message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
            extend google.protobuf.FileOptions { Meta file_meta = 1088; }
            extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
            extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
            extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
            extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
            """;
    private static final String DECIMAL = """
            syntax = "proto3";
            package confluent.type;
            message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }
            """;
    private static final String GLUE_METADATA = """
            syntax = "proto3";
            package metadata;
            import "google/protobuf/descriptor.proto";
            extend google.protobuf.FieldOptions { string metadata_key = 50001; string metadata_value = 50002; }
            """;
    private static final String GLUE_DECIMAL = """
            syntax = "proto3";
            package additionalTypes;
            message Decimal { int64 units = 1; int32 fraction = 2; uint32 precision = 3; int32 scale = 4; }
            """;

    private static final Map<String, FileDescriptor> FILES = new HashMap<>();

    static {
        List.of(
                        com.google.protobuf.AnyProto.getDescriptor(),
                        com.google.protobuf.ApiProto.getDescriptor(),
                        com.google.protobuf.DescriptorProtos.getDescriptor(),
                        com.google.protobuf.DurationProto.getDescriptor(),
                        com.google.protobuf.EmptyProto.getDescriptor(),
                        com.google.protobuf.FieldMaskProto.getDescriptor(),
                        com.google.protobuf.SourceContextProto.getDescriptor(),
                        com.google.protobuf.StructProto.getDescriptor(),
                        com.google.protobuf.TimestampProto.getDescriptor(),
                        com.google.protobuf.TypeProto.getDescriptor(),
                        com.google.protobuf.WrappersProto.getDescriptor(),
                        com.google.type.CalendarPeriodProto.getDescriptor(),
                        com.google.type.ColorProto.getDescriptor(),
                        com.google.type.DateProto.getDescriptor(),
                        com.google.type.DateTimeProto.getDescriptor(),
                        com.google.type.DayOfWeekProto.getDescriptor(),
                        com.google.type.DecimalProto.getDescriptor(),
                        com.google.type.ExprProto.getDescriptor(),
                        com.google.type.FractionProto.getDescriptor(),
                        com.google.type.IntervalProto.getDescriptor(),
                        com.google.type.LatLngProto.getDescriptor(),
                        com.google.type.LocalizedTextProto.getDescriptor(),
                        com.google.type.MoneyProto.getDescriptor(),
                        com.google.type.MonthProto.getDescriptor(),
                        com.google.type.PhoneNumberProto.getDescriptor(),
                        com.google.type.PostalAddressProto.getDescriptor(),
                        com.google.type.QuaternionProto.getDescriptor(),
                        com.google.type.TimeOfDayProto.getDescriptor())
                .forEach(file -> FILES.put(file.getName(), file));
        add("confluent/meta.proto", META, List.of(com.google.protobuf.DescriptorProtos.getDescriptor()));
        add("confluent/type/decimal.proto", DECIMAL, List.of());
        // The path in Confluent's clients for Python and JavaScript.
        add("confluent/types/decimal.proto", DECIMAL, List.of());
        add("metadata/metadata.proto", GLUE_METADATA, List.of(com.google.protobuf.DescriptorProtos.getDescriptor()));
        add("additionalTypes/decimal.proto", GLUE_DECIMAL, List.of());
    }

    private WellKnownImports() {}

    private static void add(String path, String text, List<FileDescriptor> imports) {
        FILES.put(
                path,
                ProtoLinker.link(
                        ProtoParser.parse(text).toBuilder().setName(path).build(), imports));
    }

    static @Nullable FileDescriptor find(String path) {
        return FILES.get(path);
    }
}
