package io.millrace.registry;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.registry.RegistryError;
import io.millrace.proto.api.v1.GetRegisteredSchemaRequest;
import io.millrace.proto.api.v1.ListSchemaVersionsRequest;
import io.millrace.proto.api.v1.ListSchemaVersionsResponse;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryServiceGrpc.RegistryServiceBlockingStub;
import io.millrace.proto.api.v1.SchemaVersion;
import io.millrace.proto.api.v1.SubjectVersion;
import io.millrace.proto.api.v1.VersionSummary;
import io.millrace.web.WebServer.Answer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Serves {@code /schemas}. */
final class SchemaHandlers {

    private static final int MAX_LISTED_BYTES = 8 << 20;

    private SchemaHandlers() {}

    static Answer byId(Exchange exchange) {
        return Responses.json(SchemaMessages.forClient(exchange, SchemaMessages.json(schema(exchange, id(exchange)))));
    }

    static Answer textById(Exchange exchange) {
        return Responses.text(schema(exchange, id(exchange)).getSource().getText());
    }

    static Answer byGuid(Exchange exchange) {
        return Responses.json(SchemaMessages.json(schema(exchange, guid(exchange))));
    }

    static Answer idsOfGuid(Exchange exchange) {
        return Responses.json(List.of(
                Map.of("context", ".", "id", schema(exchange, guid(exchange)).getId())));
    }

    static Answer subjects(Exchange exchange) {
        return Responses.json(
                exchange.page(uses(exchange).map(SubjectVersion::getSubject).distinct()));
    }

    static Answer versions(Exchange exchange) {
        return Responses.json(exchange.page(uses(exchange)
                .map(use -> Responses.MAPPER
                        .createObjectNode()
                        .put("subject", use.getSubject())
                        .put("version", use.getVersion()))));
    }

    private static Stream<SubjectVersion> uses(Exchange exchange) {
        return schema(exchange, id(exchange).setIncludeVersions(true)).getVersionsList().stream()
                .filter(use -> exchange.flag("deleted") || !use.getDeleted());
    }

    private static GetRegisteredSchemaRequest.Builder id(Exchange exchange) {
        // The subject only selects a context.
        var unused = Exchange.withoutContext(exchange.parameter("subject"));
        int id = Exchange.number(exchange.variable(0));
        if (id < 0) {
            throw RegistryError.SCHEMA_NOT_FOUND.exception("Schema " + exchange.variable(0) + " not found.");
        }
        return GetRegisteredSchemaRequest.newBuilder().setId(id);
    }

    private static GetRegisteredSchemaRequest.Builder guid(Exchange exchange) {
        return GetRegisteredSchemaRequest.newBuilder().setGuid(exchange.variable(0));
    }

    private static RegisteredSchema schema(Exchange exchange, GetRegisteredSchemaRequest.Builder request) {
        return exchange.call(
                RegistryServiceBlockingStub::getRegisteredSchema,
                request.setSerialized(exchange.serialized()).build());
    }

    /** Lists the versions of all subjects that the caller may describe. */
    static Answer list(Exchange exchange) {
        Listing listing = new Listing(exchange);
        try {
            listInPages(exchange, listing);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.UNSUPPORTED) {
                throw e;
            }
            listing = new Listing(exchange);
            listOneByOne(exchange, listing);
        }
        return Responses.json(listing.versions);
    }

    private static final class Listing {
        private final Exchange exchange;
        private final List<ObjectNode> versions = new ArrayList<>();
        private long bytes;

        Listing(Exchange exchange) {
            this.exchange = exchange;
        }

        void add(SchemaVersion version) {
            bytes += version.getSerializedSize();
            if (bytes > MAX_LISTED_BYTES) {
                throw new MillraceException(
                        ErrorCode.LIMIT_EXCEEDED,
                        "The list has more than 8 MiB. Use subjectPrefix, or offset and limit.");
            }
            versions.add(SchemaMessages.forClient(exchange, SchemaMessages.json(version)));
        }
    }

    private static void listInPages(Exchange exchange, Listing listing) {
        ListSchemaVersionsRequest.Builder request = ListSchemaVersionsRequest.newBuilder()
                .setPrefix(exchange.subjectPrefix())
                .setIncludeDeleted(SubjectHandlers.includesDeleted(exchange))
                .setLatestOnly(exchange.flag("latestOnly"))
                .setSerialized(exchange.serialized())
                .setSkip(exchange.offset());
        while (true) {
            int wanted = exchange.limit() - listing.versions.size();
            // Even a limit of zero needs the permission.
            ListSchemaVersionsResponse page = exchange.call(
                    RegistryServiceBlockingStub::listSchemaVersions,
                    request.setLimit(Math.max(1, wanted)).build());
            page.getVersionsList().stream().limit(wanted).forEach(listing::add);
            if (!page.getHasMore() || page.getVersionsCount() >= wanted) {
                return;
            }
            SchemaVersion last = page.getVersionsList().getLast();
            request.clearSkip().setAfterSubject(last.getSubject()).setAfterVersion(last.getVersion());
        }
    }

    /** During an upgrade, the leading controller may have version 0.2, which lists only names. */
    private static void listOneByOne(Exchange exchange, Listing listing) {
        Stream<SubjectVersion> all = SubjectHandlers.subjects(exchange).stream().flatMap(subject -> {
            List<VersionSummary> versions = unlessHidden(() -> SubjectHandlers.versions(exchange, subject.getSubject()))
                    .orElse(List.of());
            return versions.stream()
                    .skip(exchange.flag("latestOnly") ? Math.max(0, versions.size() - 1) : 0)
                    .map(version -> SubjectVersion.newBuilder()
                            .setSubject(subject.getSubject())
                            .setVersion(version.getVersion())
                            .build());
        });
        for (SubjectVersion name : exchange.page(all)) {
            unlessHidden(() -> SubjectHandlers.version(exchange, name.getSubject(), name.getVersion()))
                    .ifPresent(listing::add);
        }
    }

    /** Returns nothing for what the caller may not see, or what was deleted since it was listed. */
    private static <T> Optional<T> unlessHidden(Supplier<T> call) {
        try {
            return Optional.of(call.get());
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.ACCESS_DENIED || e.code() == ErrorCode.RESOURCE_NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }
}
