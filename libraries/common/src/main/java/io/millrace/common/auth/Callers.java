package io.millrace.common.auth;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.MetadataUtils;
import io.millrace.proto.api.v1.Caller;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Where the caller of a gRPC call stands: in the context of its handler, and in a header of calls that one server makes for it to
 * another. That header is believed only where nobody but a server of the cluster can have set it. Thread-safe.
 */
public final class Callers {

    /** Of calls that bear no proof. */
    public static final Caller ANONYMOUS =
            Caller.newBuilder().setPrincipal("anonymous").build();

    /** What the names of groups begin with among identities. */
    public static final String GROUP = "group/";

    /** The same of users. */
    public static final String USER = "user/";

    /** The prefix of the identities of client certificates. */
    public static final String CERTIFICATE = "certificate/";

    /** The prefix of the identities that AWS clients assume. */
    public static final String ROLE = "role/";

    /** Whose the access keys are that name no user: it may do everything, unless an older version has stored policies for it. */
    public static final String ADMIN = USER + "admin";

    /** The user whose name in Kafka is {@code admin}. Unlike {@link #ADMIN}, it starts without permissions. */
    public static final String KAFKA_ADMIN = USER + "kafka/admin";

    /** Principal of servers of the cluster. */
    public static final String SERVER = "server";

    /** The caller of the calls that a server makes for itself. */
    public static final Caller AS_SERVER =
            Caller.newBuilder().setPrincipal(SERVER).build();

    /** The caller of a call that a server makes for somebody else. */
    public static final Metadata.Key<Caller> HEADER =
            Metadata.Key.of("millrace-caller-bin", ProtoUtils.metadataMarshaller(Caller.getDefaultInstance()));

    /** Name of the header in which servers of the cluster show each other its secret. */
    public static final String CLUSTER_SECRET = "millrace-cluster-secret-bin";

    /** Header of calls that a server has passed on; they are not passed on again. */
    public static final Metadata.Key<String> FORWARDED =
            Metadata.Key.of("millrace-forwarded", Metadata.ASCII_STRING_MARSHALLER);

    private static final Context.Key<Caller> KEY = Context.keyWithDefault("millrace-caller", ANONYMOUS);

    private static final Pattern WITH_KIND = Pattern.compile("(user|role|group|certificate|oidc)/.+");

    private static final Pattern URI = Pattern.compile("[a-zA-Z][\\w+.-]*:\\S+");

    private Callers() {}

    /** Returns whether ACLs and quotas take a name for the URI of a certificate. */
    public static boolean mayBeUri(String name) {
        return name.indexOf(':') >= 0 && URI.matcher(name).matches();
    }

    /** Returns the other identity under which a user's quota is stored if it is set by the user's name in Kafka. */
    public static Optional<String> namesake(String principal) {
        if (principal.equals(KAFKA_ADMIN)) {
            return Optional.of(ADMIN);
        }
        String name = principal.startsWith(USER) ? principal.substring(USER.length()) : "";
        return mayBeUri(name) ? Optional.of(CERTIFICATE + name) : Optional.empty();
    }

    /** Returns whether a name begins with the kind of an identity, as {@code role/reader} does. Any other is a user's. */
    public static boolean hasKind(String name) {
        return WITH_KIND.matcher(name).matches();
    }

    /** Who made the call that the current thread handles. */
    public static Caller current() {
        return KEY.get();
    }

    /** The current context, in which that caller calls. */
    public static Context contextOf(Caller caller) {
        return Context.current().withValue(KEY, caller);
    }

    /** Principal of calls that a user's access key has signed; keys without a user belong to the administrator. */
    public static String ofUser(String user) {
        return user.isEmpty() ? ADMIN : USER + user;
    }

    /** Headers of a call that a server passes on for the caller of the current one. */
    public static Metadata forwardingHeaders() {
        Metadata headers = new Metadata();
        headers.put(FORWARDED, "1");
        headers.put(HEADER, current());
        return headers;
    }

    /** A channel whose calls are that caller's. */
    public static Channel callFor(Caller caller, Channel channel) {
        Metadata headers = new Metadata();
        headers.put(HEADER, caller);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /**
     * Takes every call's word for whose it is: for services that only parts of the same process can reach.
     *
     * @param completion adds what those parts do not know of a caller
     */
    public static ServerInterceptor believing(UnaryOperator<Caller> completion) {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                Caller caller = headers.get(HEADER);
                Caller complete = completion.apply(caller == null ? ANONYMOUS : caller);
                return Contexts.interceptCall(contextOf(complete), call, headers, next);
            }
        };
    }

    /** True for servers of the cluster, which call for themselves. */
    public static boolean isServer(Caller caller) {
        return caller.getPrincipal().equals(SERVER);
    }

    /** Returns what tells one client from another where they take turns: the identity and the address. */
    public static String client(Caller caller) {
        return caller.getPrincipal() + " " + caller.getSourceIp();
    }

    /** False for calls without proof. */
    public static boolean isKnown(Caller caller) {
        return !caller.getPrincipal().equals(ANONYMOUS.getPrincipal());
    }

    /** Returns the URL of an issuer of tokens without its scheme, as it appears in identities. */
    public static String issuerName(String url) {
        return url.replaceFirst("https?://", "").replaceFirst("/$", "");
    }
}
