package io.millrace.registry;

import io.millrace.web.WebServer.Answer;
import io.millrace.web.WebServer.Request;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The table of the REST API's paths. */
final class Routes {

    /** The operation that checks compatibility. */
    static final String CHECK = "Check";

    /**
     * How a request is served.
     *
     * @param operation the label in metrics
     * @param variables the segments of the path that stand for names and numbers, still encoded
     */
    record Match(String operation, Function<Exchange, Answer> handler, List<String> variables) {

        /** Returns the operation with its subject or ID. */
        String target() {
            return variables.isEmpty() ? operation : operation + " " + variables.getFirst();
        }
    }

    private record Route(String method, List<String> pattern, String operation, Function<Exchange, Answer> handler) {

        Optional<Match> match(List<String> path) {
            if (path.size() != pattern.size()) {
                return Optional.empty();
            }
            List<String> variables = new ArrayList<>();
            for (int i = 0; i < path.size(); i++) {
                if (pattern.get(i).equals("*")) {
                    variables.add(path.get(i));
                } else if (!pattern.get(i).equals(path.get(i))) {
                    return Optional.empty();
                }
            }
            return Optional.of(new Match(operation, handler, variables));
        }
    }

    private static final List<Route> ALL = List.of(
            route("GET /", "Info", exchange -> Responses.text("{}")),
            route("POST /", "Info", exchange -> Responses.text("{}")),
            route("GET /contexts", "Info", exchange -> Responses.json(List.of("."))),
            route("GET /schemas/types", "Info", exchange -> Responses.json(List.of("JSON", "PROTOBUF", "AVRO"))),
            route("GET /schemas", "ListSchemas", SchemaHandlers::list),
            route("GET /schemas/ids/*", "GetSchema", SchemaHandlers::byId),
            route("GET /schemas/ids/*/schema", "GetSchema", SchemaHandlers::textById),
            route("GET /schemas/ids/*/subjects", "GetSchema", SchemaHandlers::subjects),
            route("GET /schemas/ids/*/versions", "GetSchema", SchemaHandlers::versions),
            route("GET /schemas/guids/*", "GetSchema", SchemaHandlers::byGuid),
            route("GET /schemas/guids/*/ids", "GetSchema", SchemaHandlers::idsOfGuid),
            route("GET /subjects", "ListSubjects", SubjectHandlers::list),
            route("POST /subjects/*", "FindVersion", SubjectHandlers::find),
            route("DELETE /subjects/*", "Delete", SubjectHandlers::delete),
            route("GET /subjects/*/metadata", "Unsupported", unsupported("Metadata on schemas is")),
            route("GET /subjects/*/versions", "ListVersions", SubjectHandlers::versions),
            route("POST /subjects/*/versions", "Register", SubjectHandlers::register),
            route("GET /subjects/*/versions/*", "GetVersion", SubjectHandlers::version),
            route("DELETE /subjects/*/versions/*", "Delete", SubjectHandlers::deleteVersion),
            route("GET /subjects/*/versions/*/schema", "GetVersion", SubjectHandlers::text),
            route("GET /subjects/*/versions/*/referencedby", "GetVersion", SubjectHandlers::referencedBy),
            route("POST /subjects/*/versions/*/tags", "Unsupported", unsupported("Tags on schemas are")),
            route("POST /compatibility/subjects/*/versions", CHECK, SubjectHandlers::check),
            route("POST /compatibility/subjects/*/versions/*", CHECK, SubjectHandlers::check),
            route("GET /config", "GetConfig", ConfigHandlers::config),
            route("GET /config/*", "GetConfig", ConfigHandlers::config),
            route("PUT /config", "UpdateConfig", ConfigHandlers::updateConfig),
            route("PUT /config/*", "UpdateConfig", ConfigHandlers::updateConfig),
            route("DELETE /config", "UpdateConfig", ConfigHandlers::deleteConfig),
            route("DELETE /config/*", "UpdateConfig", ConfigHandlers::deleteConfig),
            route("GET /mode", "GetConfig", ConfigHandlers::mode),
            route("GET /mode/*", "GetConfig", ConfigHandlers::mode),
            route("PUT /mode", "UpdateConfig", ConfigHandlers::updateMode),
            route("PUT /mode/*", "UpdateConfig", ConfigHandlers::updateMode),
            route("DELETE /mode", "UpdateConfig", ConfigHandlers::deleteMode),
            route("DELETE /mode/*", "UpdateConfig", ConfigHandlers::deleteMode));

    private static final Set<String> UNSUPPORTED = Set.of("contexts", "exporters", "dek-registry");

    private Routes() {}

    static Match find(Request request) {
        List<String> path = segments(request.encodedPath());
        Optional<Match> found = ALL.stream()
                .filter(route -> route.method().equals(request.method()))
                .flatMap(route -> route.match(path).stream())
                .findFirst();
        if (found.isPresent()) {
            return found.get();
        }
        Function<Exchange, Answer> rejection;
        if (ALL.stream().anyMatch(route -> route.match(path).isPresent())) {
            rejection =
                    exchange -> Responses.error(405, "This path does not accept " + request.method() + " requests.");
        } else if (UNSUPPORTED.contains(path.get(0))) {
            rejection = unsupported("The API /" + path.get(0) + " is");
        } else {
            rejection = exchange ->
                    Responses.error(404, "The schema registry has no such path. In a subject, write a slash as %2F.");
        }
        return new Match("Unsupported", rejection, List.of());
    }

    private static Function<Exchange, Answer> unsupported(String subjectAndVerb) {
        return exchange -> {
            throw Exchange.unsupported(subjectAndVerb);
        };
    }

    private static Route route(String line, String operation, Function<Exchange, Answer> handler) {
        int space = line.indexOf(' ');
        return new Route(line.substring(0, space), segments(line.substring(space)), operation, handler);
    }

    /** Clients double a slash when their URL ends in one. */
    static List<String> segments(String path) {
        return Arrays.stream(path.strip().split("/"))
                .filter(segment -> !segment.isEmpty())
                .toList();
    }
}
