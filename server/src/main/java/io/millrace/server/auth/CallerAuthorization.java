package io.millrace.server.auth;

import com.google.protobuf.Message;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.access.ClusterPolicies;
import io.millrace.access.DeliveryResources;
import io.millrace.access.Permission;
import io.millrace.access.QueueResources;
import io.millrace.access.RequestTags;
import io.millrace.access.ResourceNames;
import io.millrace.access.TagContext;
import io.millrace.access.policy.AccessRequest;
import io.millrace.access.policy.Decision;
import io.millrace.access.service.PublicServices;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.api.v1.Caller;
import io.millrace.server.config.GatewayConfig;
import io.millrace.server.config.ResourcePolicyRule;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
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

    /** What stands before the name in an ARN: {@code arn:aws:kinesis:us-east-1:000000000000:stream/}. */
    private static final Pattern KIND = Pattern.compile("^(?:.*:)?(?:[^/]*/)?");

    private final Supplier<MetadataImage> image;
    private final PoliciesInForce policies;
    private final Supplier<ResourceNames> names;
    private final Supplier<ResourcePolicyRule> ofResources;
    private final TimeSource time;
    private final Counter wouldBeDenied;
    private final LastingCalls lasting;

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
        if (Callers.isServer(caller)) {
            return true;
        }
        if (reserved(method, message).isPresent()) {
            return false;
        }
        if (!Callers.isKnown(caller)) {
            return deniedToAnonymous(caller, method, message).isEmpty();
        }
        return PublicServices.neededBy(method, message, names.get()).stream().allMatch(permission -> {
            AccessRequest request = request(caller, permission, method, message);
            return permission.isGrantedBy(policies.all().decide(request))
                    || (ofResources.get() == ResourcePolicyRule.REPORT
                            && permission.isGrantedBy(policies.ofIdentities().decide(request)));
        });
    }

    /**
     * Whether a call that makes something new would be served for one name or another: policies may allow some names only.
     *
     * @param naming the call's message with a name
     */
    public boolean allowsSome(Caller caller, String method, Function<String, Message> naming) {
        return allows(caller, method, naming.apply(ANY_NAME))
                || PublicServices.neededBy(method, naming.apply(ANY_NAME), names.get()).stream()
                        .flatMap(
                                permission -> policies
                                        .ofIdentities()
                                        .examples(request(caller, permission, method, naming.apply(ANY_NAME)))
                                        .stream())
                        .map(resource -> KIND.matcher(resource).replaceFirst(""))
                        .anyMatch(name -> allows(caller, method, naming.apply(name)));
    }

    /** Returns whether the policies of an authenticated caller and of its groups allow something that is not a gRPC call. */
    boolean grants(Caller caller, Permission permission) {
        TagContext tags = new TagContext(image.get(), permission.resource(), RequestTags.NONE);
        ClusterPolicies own = policies.ofIdentities();
        return own.decide(own.request(caller, permission, new CallContext(caller, time, names.get(), tags)))
                .isAllowed();
    }

    /** Returns why only servers may make a call, or empty if others may. */
    private Optional<String> reserved(String method, Message message) {
        MetadataImage now = image.get();
        return DeliveryResources.refusal(now, message)
                .or(() -> QueueResources.refusal(now, () -> PublicServices.neededBy(method, message, names.get())));
    }

    /** Returns the refusal if an ACL denies the call. No policy applies to a caller without credentials. */
    private Optional<String> deniedToAnonymous(Caller caller, String method, Message message) {
        if (image.get().access().acls().size() == 0) {
            return Optional.empty();
        }
        for (Permission permission : PublicServices.neededBy(method, message, names.get())) {
            AccessRequest request = request(caller, permission, method, message);
            Decision decision = policies.ofIdentities().decide(request);
            if (decision.outcome() == Decision.Outcome.EXPLICITLY_DENIED) {
                return Optional.of(decision.refusal(request));
            }
        }
        return Optional.empty();
    }

    private AccessRequest request(Caller caller, Permission permission, String method, Message message) {
        TagContext tags = new TagContext(image.get(), permission.resource(), PublicServices.tagsOf(method, message));
        return policies.ofIdentities().request(caller, permission, new CallContext(caller, time, names.get(), tags));
    }

    /** @throws MillraceException ACCESS_DENIED in the words of the real service */
    private void check(Caller caller, String method, Message message) {
        Optional<String> reserved = reserved(method, message);
        if (reserved.isPresent()) {
            throw new MillraceException(ErrorCode.ACCESS_DENIED, reserved.get());
        }
        if (!Callers.isKnown(caller)) {
            Optional<String> denied = deniedToAnonymous(caller, method, message);
            if (denied.isPresent()) {
                throw new MillraceException(ErrorCode.ACCESS_DENIED, denied.get());
            }
            return;
        }
        for (Permission permission : PublicServices.neededBy(method, message, names.get())) {
            AccessRequest request = request(caller, permission, method, message);
            Decision withResources = policies.all().decide(request);
            if (permission.isGrantedBy(withResources)) {
                continue;
            }
            if (ofResources.get() == ResourcePolicyRule.REPORT
                    && permission.isGrantedBy(policies.ofIdentities().decide(request))) {
                wouldBeDenied.inc();
                LOG.info(
                        "Served a call that security.resource-policies: enforce would reject: {}",
                        withResources.refusal(request));
                continue;
            }
            throw new MillraceException(ErrorCode.ACCESS_DENIED, withResources.refusal(request));
        }
    }
}
