package io.millrace.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.proto.api.v1.CheckSchemaRequest;
import io.millrace.proto.api.v1.DeleteSubjectRequest;
import io.millrace.proto.api.v1.DescribeSubjectRequest;
import io.millrace.proto.api.v1.FindSchemaVersionRequest;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.ListSubjectsRequest;
import io.millrace.proto.api.v1.ListSubjectsResponse;
import io.millrace.proto.api.v1.RegisterSchemaRequest;
import io.millrace.proto.api.v1.RegistryServiceGrpc.RegistryServiceBlockingStub;
import io.millrace.proto.api.v1.SchemaVersion;
import io.millrace.proto.api.v1.SubjectSummary;
import io.millrace.proto.api.v1.VersionSummary;
import io.millrace.web.WebServer.Answer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Serves {@code /subjects} and {@code /compatibility}. */
final class SubjectHandlers {

    private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]++={0,2}");

    private SubjectHandlers() {}

    static Answer list(Exchange exchange) {
        boolean deletedOnly = exchange.flag("deletedOnly");
        return Responses.json(exchange.page(subjects(exchange).stream()
                .filter(subject -> !deletedOnly || subject.getVersionCount() == 0)
                .map(SubjectSummary::getSubject)));
    }

    static List<SubjectSummary> subjects(Exchange exchange) {
        ListSubjectsRequest.Builder request = ListSubjectsRequest.newBuilder()
                .setPrefix(exchange.subjectPrefix())
                .setIncludeDeleted(includesDeleted(exchange));
        List<SubjectSummary> subjects = new ArrayList<>();
        while (true) {
            ListSubjectsResponse page = exchange.call(RegistryServiceBlockingStub::listSubjects, request.build());
            subjects.addAll(page.getSubjectsList());
            if (!page.getHasMore()) {
                return subjects;
            }
            request.setAfter(subjects.get(subjects.size() - 1).getSubject());
        }
    }

    static Answer versions(Exchange exchange) {
        boolean deletedOnly = exchange.flag("deletedOnly");
        return Responses.json(exchange.page(versions(exchange, exchange.subject()).stream()
                .filter(version -> !deletedOnly || version.getDeleted())
                .map(VersionSummary::getVersion)));
    }

    static List<VersionSummary> versions(Exchange exchange, String subject) {
        return exchange.call(
                        RegistryServiceBlockingStub::describeSubject,
                        DescribeSubjectRequest.newBuilder()
                                .setSubject(subject)
                                .setIncludeDeleted(includesDeleted(exchange))
                                .build())
                .getVersionsList();
    }

    static boolean includesDeleted(Exchange exchange) {
        return exchange.flag("deleted") || exchange.flag("deletedOnly");
    }

    static Answer version(Exchange exchange) {
        return Responses.json(SchemaMessages.forClient(exchange, SchemaMessages.json(named(exchange))));
    }

    static Answer text(Exchange exchange) {
        return Responses.text(named(exchange).getSchema().getSource().getText());
    }

    static Answer referencedBy(Exchange exchange) {
        return Responses.json(exchange.page(named(exchange).getReferencedByList().stream()));
    }

    private static SchemaVersion named(Exchange exchange) {
        return version(exchange, exchange.subject(), exchange.version());
    }

    static SchemaVersion version(Exchange exchange, String subject, int version) {
        return exchange.call(
                RegistryServiceBlockingStub::getSchemaVersion,
                GetSchemaVersionRequest.newBuilder()
                        .setSubject(subject)
                        .setVersion(version)
                        .setIncludeDeleted(includesDeleted(exchange))
                        .setSerialized(exchange.serialized())
                        .build());
    }

    static Answer register(Exchange exchange) {
        JsonNode body = exchange.body();
        boolean serialized = exchange.serialized();
        SchemaVersion version = exchange.call(
                RegistryServiceBlockingStub::registerSchema,
                RegisterSchemaRequest.newBuilder()
                        .setSubject(exchange.subject())
                        .setSource(SchemaMessages.source(body))
                        .setNormalize(exchange.flag("normalize"))
                        .setId(SchemaMessages.number(body, "id"))
                        .setVersion(SchemaMessages.number(body, "version"))
                        .build());
        if (exchange.rejectsUnknownMembers()) {
            return Responses.json(Map.of("id", version.getSchema().getId()));
        }
        ObjectNode response = SchemaMessages.json(
                serialized ? version(exchange, version.getSubject(), version.getVersion()) : version);
        // Confluent's Python client caches this text, and its deserializer reads nothing but descriptors.
        String given = body.path("schema").asText();
        if (body.path("schemaType").asText().equals("PROTOBUF")
                && BASE64.matcher(given).matches()) {
            response.put("schema", given);
        }
        return Responses.json(response);
    }

    static Answer find(Exchange exchange) {
        return Responses.json(SchemaMessages.forClient(
                exchange,
                SchemaMessages.json(exchange.call(
                        RegistryServiceBlockingStub::findSchemaVersion,
                        FindSchemaVersionRequest.newBuilder()
                                .setSubject(exchange.subject())
                                .setSource(SchemaMessages.source(exchange.body()))
                                .setNormalize(exchange.flag("normalize"))
                                .setIncludeDeleted(exchange.flag("deleted"))
                                .setSerialized(exchange.serialized())
                                .build()))));
    }

    static Answer check(Exchange exchange) {
        CheckSchemaRequest.Builder request = CheckSchemaRequest.newBuilder()
                .setSubject(exchange.subject())
                .setSource(SchemaMessages.source(exchange.body()))
                .setNormalize(exchange.flag("normalize"));
        if (exchange.hasVersion()) {
            request.setVersion(exchange.version());
        }
        List<String> problems = exchange.call(RegistryServiceBlockingStub::checkSchema, request.build())
                .getProblemsList();
        ObjectNode response = Responses.MAPPER.createObjectNode().put("is_compatible", problems.isEmpty());
        if (exchange.flag("verbose")) {
            problems.forEach(response.putArray("messages")::add);
        }
        return Responses.json(response);
    }

    static Answer delete(Exchange exchange) {
        return Responses.json(delete(exchange, DeleteSubjectRequest.newBuilder()));
    }

    static Answer deleteVersion(Exchange exchange) {
        return Responses.json(delete(exchange, DeleteSubjectRequest.newBuilder().setVersion(exchange.version()))
                .get(0));
    }

    private static List<Integer> delete(Exchange exchange, DeleteSubjectRequest.Builder request) {
        return exchange.call(
                        RegistryServiceBlockingStub::deleteSubject,
                        request.setSubject(exchange.subject())
                                .setPermanent(exchange.flag("permanent"))
                                .build())
                .getVersionsList();
    }
}
