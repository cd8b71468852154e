package io.millrace.server.auth;

import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.access.ArnScope;
import io.millrace.access.ClusterPolicies;
import io.millrace.access.DeliveryResources;
import io.millrace.access.Permission;
import io.millrace.access.QueueResources;
import io.millrace.access.RequestDestinations;
import io.millrace.access.RequestTags;
import io.millrace.access.ResourceNames;
import io.millrace.access.TagContext;
import io.millrace.access.policy.AccessRequest;
import io.millrace.access.policy.ConditionKeys;
import io.millrace.access.policy.Decision;
import io.millrace.access.policy.RequestContext;
import io.millrace.access.service.Effect;
import io.millrace.access.service.PublicServices;
import io.millrace.access.service.Quotations;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.storage.v1.RoleSession;
import io.millrace.server.config.GatewayConfig;
import io.millrace.server.config.ResourcePolicyRule;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Goes behind the question who calls: refuses what the caller's policies do not allow. A call that a server passes on was decided where
 * it came in. Callers without proof, where such are served, may do everything that is neither reserved for servers nor
 * denied by an ACL. Thread-safe.
 */
public final class CallerAuthorization implements ServerInterceptor, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CallerAuthorization.class);

    private static final String ANY_NAME = "x";
    private static final Consumer<String> UNREPORTED = refusal -> {};

    /** What stands before the name in an ARN: {@code arn:aws:kinesis:us-east-1:000000000000:stream/}. */
    private static final Pattern KIND = Pattern.compile("^(?:.*:)?(?:[^/]*/)?");

    private final Supplier<MetadataImage> image;
    private final PoliciesInForce policies;
    private final Supplier<ResourceNames> names;
    private final Supplier<ResourcePolicyRule> ofResources;
    private final TimeSource time;
    private final Counter wouldBeDenied;
    private final LastingCalls lasting;
    private final OriginDenies origins;

    /**
     * Decides calls.
     *
     * @param image latest metadata that this server knows
     * @param ofResources whether policies of streams and consumers count, as set now
     */
    public CallerAuthorization(
            GatewayConfig config,
            Supplier<MetadataImage> image,
            Supplier<ResourcePolicyRule> ofResources,
            Environment environment,
            CollectorRegistry metrics) {
        this.image = image;
        time = environment.time();
        ClusterLookup lookup = new ClusterLookup(image, time);
        names = () -> new ResourceNames(
                config.region(), config.accountId(), image.get().cluster().clusterId(), lookup);
        policies = new PoliciesInForce(image, names);
        metrics.register(policies);
        this.ofResources = ofResources;
        origins = new OriginDenies(
                image, names, () -> ofResources.get() != ResourcePolicyRule.REPORT, time, this::direct);
        lasting = new LastingCalls(environment.timers());
        wouldBeDenied = Counter.build(
                        "millrace_resource_policy_denials_total",
                        "Calls served that the policy of a stream or consumer denies, which security.resource-policies:"
                                + " enforce rejects.")
                .register(metrics);
    }

    /** Whether somebody has said what that principal may do. */
    public boolean knows(String principal) {
        return policies.ofIdentities().knows(principal);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Caller caller = Callers.current();
        if (Callers.isServer(caller) || headers.containsKey(Callers.FORWARDED)) {
            return next.startCall(call, headers);
        }
        String method = call.getMethodDescriptor().getFullMethodName();
        Consumer<Q> check = message -> check(caller, method, (Message) message);
        if (PublicServices.has(method, Effect.QUOTES)) {
            return hidingQuotations(call, headers, next, caller, check);
        }
        if (call.getMethodDescriptor().getType().serverSendsOneMessage()) {
            return new Checked<>(next.startCall(call, headers), check);
        }
        Runnable credentials = CallerAuthentication.PROOF.get();
        return new Checked<>(
                lasting.start(call, headers, next, message -> {
                    credentials.run();
                    check.accept(message);
                }),
                check);
    }

    /** Returns an interceptor for services that need no permission. It ends a streaming call whose credentials are no longer valid. */
    public ServerInterceptor credentialsOnly() {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                Runnable credentials = CallerAuthentication.PROOF.get();
                return call.getMethodDescriptor().getType().serverSendsOneMessage()
                                || Callers.isServer(Callers.current())
                        ? next.startCall(call, headers)
                        : lasting.start(call, headers, next, message -> credentials.run());
            }
        };
    }

    /** All methods that quote are unary. */
    private <Q, A> ServerCall.Listener<Q> hidingQuotations(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next, Caller caller, Consumer<Q> check) {
        String method = call.getMethodDescriptor().getFullMethodName();
        AtomicReference<Message> request = new AtomicReference<>();
        ServerCall<Q, A> hiding = new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(A response) {
                super.sendMessage(shownTo(caller, method, Objects.requireNonNull(request.get()), response));
            }
        };
        return new Checked<>(next.startCall(hiding, headers), check.andThen(message -> request.set((Message) message)));
    }

    /** Returns a response without what it quotes of streams that the caller is denied. */
    // Hiding keeps the type of a response.
    @SuppressWarnings("unchecked")
    <A> A shownTo(Caller caller, String method, Message request, A response) {
        return PublicServices.has(method, Effect.QUOTES)
                ? (A) new Quotations(names.get(), stream -> isDeniedReading(caller, stream))
                        .hide(request, (Message) response)
                : response;
    }

    @Override
    public void close() {
        lasting.close();
    }

    private static final class Checked<Q> extends SimpleForwardingServerCallListener<Q> {

        private final Consumer<Q> check;
        private boolean refused;

        Checked(ServerCall.Listener<Q> handler, Consumer<Q> check) {
            super(handler);
            this.check = check;
        }

        @Override
        public void onMessage(Q message) {
            if (!refused) {
                refused = true;
                check.accept(message);
                refused = false;
                super.onMessage(message);
            }
        }

        /** The handler would wait for the message that it did not get. */
        @Override
        public void onHalfClose() {
            if (!refused) {
                super.onHalfClose();
            }
        }
    }

    /** Whether a call would be served now; nothing comes of asking. */
    public boolean allows(Caller caller, String method, Message message) {
        return Callers.isServer(caller)
                || refusal(caller, method, message, UNREPORTED).isEmpty();
    }

    /** Returns whether a Deny keeps a caller from the records of a stream. */
    public boolean isDeniedReading(Caller caller, String stream) {
        return readingDenial(caller, stream).isPresent();
    }

    /** Returns the Deny that keeps a caller from the records of a stream, or from the messages of the queue that it stores. */
    public Optional<String> readingDenial(Caller caller, String stream) {
        MetadataImage now = image.get();
        Permission reading = Permission.unlessDenied(
                ArnScope.readActions(Queues.isOwnStream(now, stream)).getFirst(),
                QueueResources.policyTarget(now, stream, names.get()));
        return Callers.isServer(caller)
                ? Optional.empty()
                : direct(caller, reading).or(() -> origins.refusal(caller, reading));
    }

    private Optional<String> direct(Caller caller, Permission permission) {
        return refusal(caller, permission, TagContext.of(image.get(), permission, RequestTags.NONE), UNREPORTED);
    }

    /**
     * Whether a call that makes something new would be served for one name or another: policies may allow some names only.
     *
     * @param naming the call's message with a name
     */
    public boolean allowsSome(Caller caller, String method, Function<String, Message> naming) {
        return allows(caller, method, naming.apply(ANY_NAME))
                || PublicServices.neededBy(method, naming.apply(ANY_NAME), names.get()).stream()
                        .flatMap(permission -> policies
                                .ofIdentities()
                                .examples(request(
                                        caller, permission, context(permission, method, naming.apply(ANY_NAME))))
                                .stream())
                        .map(resource -> KIND.matcher(resource).replaceFirst(""))
                        .anyMatch(name -> allows(caller, method, naming.apply(name)));
    }

    /** Decides whether the owner of a session may assume its role. */
    Decision mayAssume(RoleSession session) {
        TagContext tags = new TagContext(image.get(), "*", RequestTags.NONE);
        ClusterPolicies own = policies.ofIdentities();
        return own.decide(own.request(session, new CallContext(session.getOwner(), time, names.get(), tags)));
    }

    /** Returns why only servers may make a call, or empty if others may. */
    private Optional<String> reserved(String method, Message message) {
        MetadataImage now = image.get();
        return DeliveryResources.refusal(now, message)
                .or(() -> QueueResources.refusal(now, () -> PublicServices.neededBy(method, message, names.get())));
    }

    private RequestContext context(Permission permission, String method, Message message) {
        TagContext tags = TagContext.of(image.get(), permission, PublicServices.tagsOf(method, message));
        return key -> key.equals(ConditionKeys.DESTINATIONS) ? RequestDestinations.of(message) : tags.values(key);
    }

    private AccessRequest request(Caller caller, Permission permission, RequestContext context) {
        return policies.ofIdentities().request(caller, permission, new CallContext(caller, time, names.get(), context));
    }

    /** @throws MillraceException ACCESS_DENIED in the words of the real service */
    private void check(Caller caller, String method, Message message) {
        Optional<String> refusal = refusal(caller, method, message, unenforced -> {
            wouldBeDenied.inc();
            LOG.info("Served a call that security.resource-policies: enforce would reject: {}", unenforced);
        });
        if (refusal.isPresent()) {
            throw new MillraceException(ErrorCode.ACCESS_DENIED, refusal.get());
        }
    }

    /**
     * Returns why a call is refused, or empty if it is served.
     *
     * @param unenforced gets the refusals of resource policies that are only reported
     */
    private Optional<String> refusal(Caller caller, String method, Message message, Consumer<String> unenforced) {
        Optional<String> reserved = reserved(method, message);
        if (reserved.isPresent() || (!Callers.isKnown(caller) && !policies.hasAcls())) {
            return reserved;
        }
        for (Permission permission : PublicServices.neededBy(method, message, names.get())) {
            Optional<String> refusal = refusal(caller, permission, context(permission, method, message), unenforced)
                    .or(() -> PublicServices.heedsOrigins(method, message)
                            ? origins.refusal(caller, permission)
                            : Optional.empty());
            if (refusal.isPresent()) {
                return refusal;
            }
        }
        return PublicServices.has(method, Effect.RETAGS) ? liftedDeny(caller, method, message) : Optional.empty();
    }

    private Optional<String> refusal(
            Caller caller, Permission permission, RequestContext context, Consumer<String> unenforced) {
        AccessRequest request = request(caller, permission, context);
        if (!Callers.isKnown(caller)) {
            // No policy applies to a caller without credentials, but an ACL can deny it.
            return Optional.of(policies.ofIdentities().decide(request))
                    .filter(decision -> decision.outcome() == Decision.Outcome.EXPLICITLY_DENIED)
                    .map(decision -> decision.refusal(request));
        }
        // The resource policy under the name of a deleted stream is that of another one.
        Decision decision =
                (permission.deletedTags().isPresent() ? policies.ofIdentities() : policies.all()).decide(request);
        if (permission.isGrantedBy(decision)) {
            return Optional.empty();
        }
        if (ofResources.get() == ResourcePolicyRule.REPORT
                && permission.isGrantedBy(policies.ofIdentities().decide(request))) {
            unenforced.accept(decision.refusal(request));
            return Optional.empty();
        }
        return Optional.of(decision.refusal(request));
    }

    /** Returns the refusal of a change of tags after which the caller could read, write or destroy what it is denied now. */
    private Optional<String> liftedDeny(Caller caller, String method, Message message) {
        MetadataImage now = image.get();
        for (String stream : PublicServices.retaggedBy(method, message, names.get())) {
            TagContext before = new TagContext(now, stream, RequestTags.NONE);
            TagContext after = TagContext.after(now, stream, PublicServices.tagsOf(method, message));
            Optional<String> lifted = Stream.of(Effect.values())
                    .flatMap(effect -> effect.actions().stream())
                    .map(action -> Permission.unlessDenied(action, stream))
                    .filter(permission ->
                            refusal(caller, permission, after, UNREPORTED).isEmpty())
                    .flatMap(permission -> refusal(caller, permission, before, UNREPORTED).stream())
                    .findFirst();
            if (lifted.isPresent()) {
                return Optional.of(lifted.get()
                        + ", which this change of tags would lift. Ask somebody without that Deny to make it.");
            }
        }
        return Optional.empty();
    }
}
