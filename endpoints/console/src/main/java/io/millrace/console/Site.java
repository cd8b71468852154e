package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.Channel;
import io.millrace.common.auth.Callers;
import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Lane;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.Caller;
import io.millrace.web.WebServer.Answer;
import io.millrace.web.WebServer.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Responds to browsers with static files, the data of pages, and the results of public API calls. Thread-safe. */
final class Site {

    private static final Logger LOG = LoggerFactory.getLogger(Site.class);

    private static final String API = "/api/";
    private static final String CALL = API + "call/";
    private static final int MAX_ROWS = 500;

    private final ConsoleSettings settings;
    private final Channel services;
    private final Guard guard;
    private final Environment environment;
    private final FairQueue requests;
    private final Sessions sessions;
    private final Origins origins;
    private final SignIn signIn;
    private final RandomSource salts;
    private final Samples samples;
    private final ErrorCounts errors;
    private final Viewer server;
    private final StaticFiles files = new StaticFiles();

    /**
     * Creates the site.
     *
     * @param services the public API, which trusts the caller identity that the site passes
     * @param requests runs the calls, which block on the cluster
     * @param server makes calls with the identity of a server of the cluster
     */
    Site(
            ConsoleSettings settings,
            Channel services,
            Guard guard,
            Environment environment,
            FairQueue requests,
            Viewer server,
            Samples samples) {
        this.settings = settings;
        this.services = services;
        this.guard = guard;
        this.environment = environment;
        this.requests = requests;
        this.server = server;
        this.samples = samples;
        errors = new ErrorCounts(name -> DeliveryPages.listErrors(server, name), environment.time());
        EndedSessions ended =
                new EndedSessions(guard, session -> server.call(AccessServiceGrpc.getEndSessionMethod(), session));
        sessions = new Sessions(guard, ended, environment.time(), environment.random("console-nonces"));
        salts = environment.random("console-salts");
        origins = new Origins(settings.advertisedHost(), settings.url());
        signIn = new SignIn(guard, sessions, origins, environment.random("console"));
    }

    CompletionStage<Answer> answer(Request request) {
        if (!request.path().startsWith(API)) {
            return CompletableFuture.completedFuture(file(request));
        }
        // Behind a proxy, only the cookie tells visitors apart.
        Lane lane = new Lane(
                request.address() + " " + request.headers().apply("cookie").orElse(""), request.path());
        return requests.supply(lane, 1, () -> api(request))
                .exceptionally(failure -> refusal(request, GrpcErrors.fromStatus(GrpcErrors.unwrap(failure))))
                .thenCompose(answer -> answer.status() == 401 ? later(request, answer) : now(answer));
    }

    private static CompletionStage<Answer> now(Answer answer) {
        return CompletableFuture.completedFuture(answer);
    }

    /** Delays a rejection to slow down the guessing of secrets. */
    private CompletionStage<Answer> later(Request request, Answer refusal) {
        Duration pause = SignIn.isFor(request) ? guard.pause(request.address()) : Duration.ZERO;
        if (pause.isZero()) {
            return now(refusal);
        }
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        var unused = environment.timers().after(pause, () -> answer.complete(refusal));
        return answer;
    }

    private Answer file(Request request) {
        if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
            return Answers.of(request, 405, "text/plain", new byte[0], Map.of("allow", "GET, HEAD"));
        }
        StaticFiles.File file = files.of(request.path());
        Map<String, String> headers = Map.of("etag", file.tag(), "cache-control", "no-cache");
        boolean isKnown = request.headers()
                .apply("if-none-match")
                .filter(file.tag()::equals)
                .isPresent();
        return isKnown
                ? Answers.of(request, 304, file.type(), new byte[0], headers)
                : Answers.of(request, 200, file.type(), file.bytes(), headers);
    }

    private Answer api(Request request) {
        Optional<Viewer> viewer = Optional.empty();
        try {
            if (!request.method().equals("GET")) {
                origins.requireOwnPage(request);
            }
            if (SignIn.isFor(request)) {
                return session(request);
            }
            Viewer known = viewer(request);
            viewer = Optional.of(known);
            return route(request, known);
        } catch (MillraceException e) {
            return refusal(request, e, viewer);
        } catch (RuntimeException e) {
            LOG.warn("The console failed to handle {}", request.path(), e);
            return refusal(
                    request,
                    new MillraceException(ErrorCode.INTERNAL, "an internal error occurred; see the server's log", e),
                    viewer);
        }
    }

    private Answer session(Request request) {
        SignIn.Answer answer = signIn.answer(request);
        return Answers.of(
                request,
                200,
                Answers.JSON,
                Json.bytes(answer.json()),
                Map.of("set-cookie", answer.cookie(), "cache-control", "no-store"));
    }

    private Viewer viewer(Request request) {
        Optional<Caller> signedIn = Optional.empty();
        Optional<MillraceException> over = Optional.empty();
        try {
            signedIn = sessions.caller(request.headers().apply("cookie").orElse(""));
        } catch (MillraceException e) {
            // If sign-in is not required, an expired cookie is harmless.
            over = Optional.of(e);
        }
        if (signedIn.isEmpty() && !origins.isOwnName(request.host())) {
            throw over.orElseGet(() -> new MillraceException(
                    ErrorCode.UNAUTHENTICATED,
                    "sign in, or open the console at the server's address: this server does not recognize"
                            + " the host name "
                            + request.host()));
        }
        Caller caller = signedIn.orElse(Callers.ANONYMOUS).toBuilder()
                .setSourceIp(request.address())
                .setUserAgent("console")
                .setSecureTransport(request.secure())
                .build();
        try {
            return Viewer.of(guard.identified(caller, origins.route(request)), services, guard);
        } catch (MillraceException e) {
            throw over.orElse(e);
        }
    }

    private Answer route(Request request, Viewer viewer) {
        if (request.method().equals("POST")) {
            return post(request, viewer);
        }
        Map<String, String> parameters = request.parameters();
        String name = parameters.getOrDefault("name", "");
        String text = parameters.getOrDefault("q", "");
        Visible visible = new Visible(viewer, server, samples::latest, errors);
        if ("hide".equals(parameters.get("internal"))) {
            visible.hideInternal();
        }
        if (request.path().equals(API + "record/data")) {
            return download(request, viewer, visible);
        }
        ObjectNode page = switch (request.path().substring(API.length())) {
            case "me" -> Json.object();
            case "overview" -> OverviewPage.json(visible, samples);
            case "streams" ->
                StreamPages.list(visible, samples, text, parameters.getOrDefault("sort", "name"), number(parameters));
            case "stream" -> StreamPages.stream(visible, samples, name, number(parameters));
            case "deleted-streams" -> RemovalPages.deleted(visible, text, number(parameters));
            case "erasures" -> RemovalPages.erasures(visible, name);
            case "record" ->
                RecordPages.record(
                        viewer,
                        visible,
                        environment.time(),
                        name,
                        parameters.getOrDefault("sequence", ""),
                        sub(parameters));
            case "groups" -> GroupPages.list(visible, text, number(parameters));
            case "group" -> GroupPages.group(visible, name);
            case "deliveries" -> DeliveryPages.list(visible);
            case "delivery" -> DeliveryPages.delivery(visible, name, parameters.getOrDefault("retry", ""));
            case "schemas" -> SchemaPages.list(visible, text);
            case "schema" -> SchemaPages.schema(visible, name, parameters);
            case "balance" -> BalancePage.json(viewer);
            case "functions" -> FunctionPages.list(visible);
            case "queues" -> QueuePages.list(viewer, server, text, number(parameters));
            case "queue" -> QueuePages.queue(viewer, server, visible, name);
            case "access" -> AccessPage.json(viewer, visible, text);
            case "policy" -> AccessPage.policy(visible, name);
            default -> throw noSuch(request);
        };
        return page(request, viewer, page);
    }

    private static MillraceException noSuch(Request request) {
        return new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "there is no " + request.path());
    }

    /** Adds the viewer, so that opening a page takes one request, and whether the browser should poll again soon. */
    private Answer page(Request request, Viewer viewer, ObjectNode json) {
        json.set("me", me(viewer));
        json.put("isOld", samples.isRenewing() || errors.awaitsFirstCount());
        return Answers.json(request, 200, Json.bytes(json));
    }

    private Answer post(Request request, Viewer viewer) {
        ObjectNode body = Json.parse(request.body());
        if (request.path().startsWith(CALL)) {
            String answer = PublicCalls.call(viewer, request.path().substring(CALL.length()), body);
            samples.outdate();
            return Answers.json(request, 200, answer.getBytes(StandardCharsets.UTF_8));
        }
        Visible visible = new Visible(viewer, server, samples::latest, errors);
        return page(
                request,
                viewer,
                switch (request.path().substring(API.length())) {
                    case "search" -> RecordPages.search(viewer, visible, environment.time(), body);
                    case "put" -> new RecordPuts(viewer, visible, environment.time(), body).put();
                    case "password" -> AccessPage.setPassword(viewer, body, salts);
                    case "export" -> RecordPages.export(viewer, visible, environment.time(), body);
                    default -> throw noSuch(request);
                });
    }

    private ObjectNode me(Viewer viewer) {
        return Json.object()
                .put("principal", viewer.caller().getPrincipal())
                .put("hasPolicies", !Callers.isKnown(viewer.caller()) || guard.hasPolicies(viewer.caller()))
                .put("cluster", settings.clusterName())
                .put("endpoint", settings.endpoint())
                .put("region", settings.region())
                .put("account", settings.accountId())
                .put("version", settings.version());
    }

    private Answer download(Request request, Viewer viewer, Visible visible) {
        String sequence = request.parameters().getOrDefault("sequence", "");
        byte[] data = RecordPages.data(
                viewer, visible, request.parameters().getOrDefault("name", ""), sequence, sub(request.parameters()));
        // The number was parsed, so it contains only digits.
        return Answers.of(
                request,
                200,
                "application/octet-stream",
                data,
                Map.of(
                        "content-disposition",
                        "attachment; filename=\"record-" + sequence.strip() + ".bin\"",
                        "cache-control",
                        "no-store"));
    }

    private static int number(Map<String, String> parameters) {
        return Math.max(1, Math.min(MAX_ROWS, parse(parameters.getOrDefault("most", "100"))));
    }

    private static int sub(Map<String, String> parameters) {
        return parse(parameters.getOrDefault("sub", "0"));
    }

    private static int parse(String number) {
        try {
            return Integer.parseInt(number);
        } catch (NumberFormatException e) {
            throw new MillraceException(ErrorCode.VALIDATION, "'" + number + "' is not a number", e);
        }
    }

    private Answer refusal(Request request, MillraceException e) {
        return refusal(request, e, Optional.empty());
    }

    /** Names the viewer, so that a page whose first request fails still has its frame. */
    private Answer refusal(Request request, MillraceException e, Optional<Viewer> viewer) {
        ObjectNode json = Json.object().put("code", e.code().name()).put("message", Wording.of(e));
        viewer.ifPresent(known -> json.set("me", me(known)));
        if (e.code() == ErrorCode.UNAUTHENTICATED || SignIn.isFor(request)) {
            guard.provider().ifPresent(provider -> json.put("provider", provider.name()));
        }
        return Answers.json(request, Answers.status(e.code()), Json.bytes(json));
    }
}
