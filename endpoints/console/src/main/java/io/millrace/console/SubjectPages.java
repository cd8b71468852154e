package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.error.NotFound;
import io.millrace.formats.compatibility.SchemaText;
import io.millrace.proto.api.v1.DescribeSubjectRequest;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.ListSubjectsRequest;
import io.millrace.proto.api.v1.ListSubjectsResponse;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.SchemaVersion;
import io.millrace.proto.api.v1.SubjectDescription;
import io.millrace.proto.api.v1.SubjectSummary;
import io.millrace.proto.api.v1.VersionSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The data of the pages about Avro, Protobuf and JSON schemas. */
final class SubjectPages {

    private SubjectPages() {}

    /** Returns the first page of the subjects that begin with a prefix. */
    static ObjectNode list(Visible visible, String prefix) {
        ListSubjectsResponse page = NotFound.asEmpty(() -> visible.look(
                        RegistryServiceGrpc.getListSubjectsMethod(),
                        ListSubjectsRequest.newBuilder().setPrefix(prefix).build()))
                .orElse(ListSubjectsResponse.getDefaultInstance());
        return Json.object()
                .put("hasMore", page.getHasMore())
                .set("subjects", Json.array(page.getSubjectsList(), SubjectPages::summary));
    }

    /**
     * Returns a subject with one of its versions, or empty if there is no such subject.
     *
     * @param parameters may name the {@code version}, and the one to compare it {@code with}
     */
    static Optional<ObjectNode> subject(Visible visible, String name, Map<String, String> parameters) {
        return NotFound.asEmpty(() -> visible.look(
                        RegistryServiceGrpc.getDescribeSubjectMethod(),
                        DescribeSubjectRequest.newBuilder().setSubject(name).build()))
                .map(subject -> page(visible, subject, parameters));
    }

    private static ObjectNode page(Visible visible, SubjectDescription subject, Map<String, String> parameters) {
        String name = subject.getSummary().getSubject();
        List<Integer> numbers = subject.getVersionsList().stream()
                .map(VersionSummary::getVersion)
                .toList();
        int number = chosen(numbers, parameters.get("version")).orElse(numbers.get(numbers.size() - 1));
        SchemaVersion version = version(visible, name, number);
        SchemaSource source = version.getSchema().getSource();
        ObjectNode shown = Json.object()
                .put("version", number)
                .put("id", version.getSchema().getId())
                .put("guid", version.getSchema().getGuid())
                .put("format", word(source.getType()))
                .put("text", String.join("\n", SchemaText.lines(source.getText())));
        shown.set(
                "references",
                Json.array(
                        source.getReferencesList(),
                        it -> Json.object()
                                .put("name", it.getName())
                                .put("subject", it.getSubject())
                                .put("version", it.getVersion())));
        chosen(numbers, parameters.get("with"))
                .filter(other -> other != number)
                .or(() -> numbers.stream().filter(other -> other < number).max(Integer::compare))
                .ifPresent(other -> shown.put("with", other)
                        .set(
                                "difference",
                                Json.texts(SchemaText.difference(
                                        lines(version(visible, name, other)
                                                .getSchema()
                                                .getSource()),
                                        lines(source)))));
        ObjectNode json = summary(subject.getSummary());
        json.set("shown", shown);
        json.set("may", visible.rights().onSubject(name));
        return json.set("versions", Json.array(subject.getVersionsList(), SubjectPages::summary));
    }

    private static Optional<Integer> chosen(List<Integer> numbers, @Nullable String text) {
        return numbers.stream().filter(number -> number.toString().equals(text)).findFirst();
    }

    private static SchemaVersion version(Visible visible, String subject, int number) {
        return visible.look(
                RegistryServiceGrpc.getGetSchemaVersionMethod(),
                GetSchemaVersionRequest.newBuilder()
                        .setSubject(subject)
                        .setVersion(number)
                        .build());
    }

    private static List<String> lines(SchemaSource source) {
        List<String> lines = new ArrayList<>();
        source.getReferencesList()
                .forEach(it -> lines.add("reference " + it.getName() + "=" + it.getSubject() + ":" + it.getVersion()));
        lines.addAll(SchemaText.lines(source.getText()));
        return lines;
    }

    private static ObjectNode summary(SubjectSummary subject) {
        return summary(subject.getLatest())
                .put("name", subject.getSubject())
                .put("compatibility", word(subject.getSettings().getCompatibility()))
                .put("mode", word(subject.getSettings().getMode()));
    }

    private static ObjectNode summary(VersionSummary version) {
        return Json.object()
                .put("version", version.getVersion())
                .put("id", version.getId())
                .put("format", word(version.getType()))
                .put("updatedMillis", version.getCreatedMillis());
    }

    private static String word(Enum<?> constant) {
        return constant.name()
                .replaceFirst("^(SCHEMA_TYPE|COMPATIBILITY_LEVEL|REGISTRY_MODE)_", "")
                .toLowerCase(Locale.ROOT)
                .replace('_', '-');
    }
}
