package io.millrace.server.identity;

import io.millrace.common.env.Timers;
import io.millrace.common.grpc.Channels;
import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.IdentifyResponse;
import io.millrace.raft.FatalHandler;
import io.millrace.server.config.ServerConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps asking the controllers who they are, and acts on the {@link Survey}. It ends the process if this server is the stranger
 * among them, or if another one already runs with its node.id. Thread-safe.
 */
public final class IdentityWatch implements AutoCloseable {

    static final String RUNBOOK = "docs/operate/recovery.md#a-server-belongs-to-another-cluster";

    private static final Logger LOG = LoggerFactory.getLogger(IdentityWatch.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    /** A first start waits for these rounds. */
    private static final Duration EAGER_INTERVAL = Duration.ofMillis(100);

    private final ServerConfig config;
    private final ServerIdentity identity;
    private final IdentityProbe probe;
    private final Timers timers;
    private final Executor executor;
    private final FatalHandler fatal;
    private final Map<NodeId, String> controllers = new TreeMap<>();
    private volatile Optional<String> problem = Optional.empty();
    private volatile boolean closed;
    private volatile Timers.Timer next = () -> {};

    // Guarded by this.
    private boolean mayJoin;
    private Runnable join = () -> {};

    /** @param executor runs work that may wait for the disk; owned by the caller */
    public IdentityWatch(
            ServerConfig config,
            ServerIdentity identity,
            Channels channels,
            Timers timers,
            Executor executor,
            FatalHandler fatal) {
        this.config = config;
        this.identity = identity;
        this.timers = timers;
        this.executor = executor;
        this.fatal = fatal;
        probe = new IdentityProbe(config.node().id(), channels);
        config.cluster()
                .controllers()
                .forEach(controller -> controllers.put(controller.id(), controller.grpcEndpoint()));
    }

    /**
     * Runs the first round before any log is opened, so that a stranger changes nothing and serves nobody. This blocks for a few
     * seconds if a controller hangs.
     *
     * @throws IOException if this server must not run, and the fatal handler has not ended the process
     */
    public void check() throws IOException {
        Map<String, IdentifyResponse> answers = new HashMap<>(ask().join());
        answers.putAll(probe.askAll(answers.values().stream()
                        .map(IdentifyResponse::getRegisteredEndpoint)
                        .filter(endpoint -> !endpoint.isEmpty() && !endpoint.equals(config.advertisedEndpoint())))
                .join());
        Optional<String> objection = objection(answers).or(() -> restoredAgain(answers));
        if (objection.isPresent()) {
            stop(objection.get());
            throw new IOException(objection.get());
        }
        follow(answers);
    }

    /** Such a directory is like an old copy of the disk: its replicas would vote, although they have forgotten what they acknowledged. */
    private Optional<String> restoredAgain(Map<String, IdentifyResponse> answers) {
        boolean hasRun = answers.values().stream()
                .anyMatch(answer -> !answer.getRegisteredEndpoint().isEmpty()
                        && identity.stamp().matches(ClusterStamp.of(answer)));
        return hasRun && identity.isFreshRestore()
                ? Optional.of("data.dir " + config.data().dir() + " has just been restored, but node '"
                        + config.node().id()
                        + "' has already run in the restored cluster, and would forget what it acknowledged there. Follow "
                        + RUNBOOK)
                : Optional.empty();
    }

    /** Starts the further rounds, and runs an action once, as soon as it is clear which cluster this server belongs to. */
    public synchronized void start(Runnable action) {
        join = action;
        if (mayJoin) {
            action.run();
        }
        schedule();
    }

    /** Describes a disagreement among the controllers, or what an empty server waits for. This does not block. */
    public Optional<String> problem() {
        return problem;
    }

    /** Returns the problem if it keeps this server from joining a cluster. This does not block. */
    public Optional<String> obstacle() {
        return problem.filter(text -> identity.stamp().id().isEmpty());
    }

    @Override
    public synchronized void close() {
        closed = true;
        next.cancel();
    }

    private void schedule() {
        if (!closed) {
            next = timers.after(identity.describe().getEstablished() ? INTERVAL : EAGER_INTERVAL, this::round);
        }
    }

    private void round() {
        var unused = ask().thenAcceptAsync(this::conclude, executor).whenComplete((done, failure) -> {
            if (failure != null && !closed) {
                LOG.warn("The comparison of cluster IDs will be retried", failure);
            }
            schedule();
        });
    }

    private CompletableFuture<Map<String, IdentifyResponse>> ask() {
        return probe.askAll(Stream.concat(controllers.values().stream(), Stream.of(config.advertisedEndpoint())));
    }

    private synchronized void conclude(Map<String, IdentifyResponse> answers) {
        if (!closed) {
            objection(answers).ifPresentOrElse(this::stop, () -> follow(answers));
        }
    }

    private void stop(String reason) {
        close();
        fatal.fatal(reason, null);
    }

    private Optional<String> objection(Map<String, IdentifyResponse> answers) {
        Survey survey = survey(answers);
        if (survey.mustStop()) {
            return Optional.of("data.dir " + config.data().dir() + " belongs to cluster "
                    + survey.own().getClusterId()
                    + ", but other controllers belong to " + survey.strangers()
                    + ". It may be a disk from before a restore, or of a server that once ran alone. It may also hold the"
                    + " last copy of its cluster's records, so keep it, and follow " + RUNBOOK);
        }
        IdentifyResponse listed =
                answers.get(controllers.getOrDefault(config.node().id(), ""));
        if (listed != null && listed.getProcess() == survey.own().getProcess()) {
            // The settings name this very process, so it is the other one that stops.
            return Optional.empty();
        }
        return answers.entrySet().stream()
                .filter(answer -> survey.isTwin(answer.getValue()))
                .findFirst()
                .map(twin -> "node.id '" + config.node().id() + "' is in use by the running server at " + twin.getKey()
                        + ". Keep both data directories, and follow docs/operate/recovery.md#two-servers-have-one-id");
    }

    private Survey survey(Map<String, IdentifyResponse> answers) {
        IdentifyResponse own = identity.describe();
        Map<NodeId, IdentifyResponse> listed = new TreeMap<>();
        controllers.forEach((id, endpoint) -> {
            // Another server may have taken this one's place in the list.
            IdentifyResponse answer = answers.get(endpoint);
            if (answer != null && answer.getProcess() != own.getProcess()) {
                listed.put(id, answer);
            } else if (id.equals(config.node().id())) {
                listed.put(id, own);
            }
        });
        return new Survey(own, controllers.keySet(), listed);
    }

    private synchronized void follow(Map<String, IdentifyResponse> answers) {
        if (identity.stamp().id().isEmpty()) {
            survey(answers).choice().ifPresent(identity::choose);
        }
        Survey survey = survey(answers);
        if (survey.establishes()) {
            identity.establish();
        }
        Optional<String> now = describe(survey);
        if (!now.equals(problem)) {
            // Waiting for a controller is a normal part of a first start.
            Level level = Set.copyOf(survey.clusters().values()).size() > 1 ? Level.WARN : Level.INFO;
            now.ifPresent(text ->
                    LOG.atLevel(level).log("Server {}: {}", config.node().id(), text));
            problem = now;
        }
        if (!mayJoin && (!survey.own().getClusterId().isEmpty() || survey.isFutile())) {
            mayJoin = true;
            join.run();
        }
        identity.store();
    }

    private static Optional<String> describe(Survey survey) {
        String id = survey.own().getClusterId();
        if (id.isEmpty() && !survey.clusters().isEmpty()) {
            return Optional.of("It is empty, and joins a cluster when the controllers agree on one. They belong to "
                    + survey.clusters()
                    + (survey.silent().isEmpty()
                            ? "; follow " + RUNBOOK
                            : ", and " + survey.silent() + " have not responded; start them")
                    + ".");
        }
        return survey.strangers().isEmpty()
                ? Optional.empty()
                : Optional.of("It belongs to cluster " + id + ", but other controllers belong to " + survey.strangers()
                        + ". Keep all data directories, and follow " + RUNBOOK + ".");
    }
}
