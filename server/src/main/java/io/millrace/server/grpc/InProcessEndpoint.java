package io.millrace.server.grpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.fetch.FetchBuffers;
import io.millrace.web.TransferMemory;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** The public services for parts of the same process: messages pass as objects, with the same errors as over the network. */
public final class InProcessEndpoint implements AutoCloseable {

    static final Status CLOSED = Status.UNAVAILABLE.withDescription("this server is stopping");

    private final Map<String, ServerMethodDefinition<?, ?>> methods;
    private final Executor executor;
    private final ScheduledThreadPoolExecutor deadlines = new ScheduledThreadPoolExecutor(
            1, DaemonThreads.named("millrace-deadlines"), new ThreadPoolExecutor.DiscardPolicy());
    private final Set<LocalCall<?, ?>> calls = ConcurrentHashMap.newKeySet();
    private final LocalChannel channel = new LocalChannel();

    /** Opens an endpoint whose responses have a budget of their own. */
    public InProcessEndpoint(
            List<ServerServiceDefinition> services,
            List<ServerInterceptor> callers,
            Executor executor,
            StallWatch stalls) {
        this(
                services,
                callers,
                executor,
                new TransferMemory(TransferMemory.heapShare(8, GrpcLimits.MESSAGE_BYTES), stalls));
    }

    /**
     * Opens it.
     *
     * @param services what is served
     * @param callers say whose calls they are, and refuse some; the first is asked first
     * @param executor runs callbacks, and all handlers except those of small puts; owned by the caller
     * @param responses the memory of the port that reads records here, which limits those reads
     */
    public InProcessEndpoint(
            List<ServerServiceDefinition> services,
            List<ServerInterceptor> callers,
            Executor executor,
            TransferMemory responses) {
        this.executor = executor;
        List<ServerInterceptor> own =
                List.of(ResponseTransfers.inProcess(responses, executor), new FetchBuffers(), new ErrorTranslation());
        methods = services.stream()
                .map(service -> ServerInterceptors.interceptForward(service, callers))
                .flatMap(service -> ServerInterceptors.interceptForward(service, own).getMethods().stream())
                .collect(
                        Collectors.toMap(method -> method.getMethodDescriptor().getFullMethodName(), method -> method));
        deadlines.setRemoveOnCancelPolicy(true);
        // A new deadline wakes the thread if it is the earliest. Behind this task, it hardly ever is.
        var unused = deadlines.scheduleWithFixedDelay(() -> {}, 1, 1, TimeUnit.SECONDS);
    }

    /** Where to call. */
    public Channel channel() {
        return channel;
    }

    /** Breaks calls under way. */
    @Override
    public void close() {
        deadlines.shutdownNow();
        calls.forEach(call -> call.abort(CLOSED));
    }

    private final class LocalChannel extends Channel implements LocalCall.Host {

        @Override
        @SuppressWarnings("unchecked") // Both sides take a method's types from the same generated class.
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            var known = (ServerMethodDefinition<Q, A>) methods.get(method.getFullMethodName());
            return new LocalCall<>(known == null ? unimplemented(method) : known, options, this);
        }

        private static <Q, A> ServerMethodDefinition<Q, A> unimplemented(MethodDescriptor<Q, A> method) {
            return ServerMethodDefinition.create(method, (call, headers) -> {
                call.close(
                        Status.UNIMPLEMENTED.withDescription("Method not found: " + method.getFullMethodName()),
                        new Metadata());
                return new ServerCall.Listener<>() {};
            });
        }

        @Override
        public String authority() {
            return "localhost";
        }

        @Override
        public Executor pool() {
            return executor;
        }

        @Override
        public ScheduledExecutorService deadlines() {
            return deadlines;
        }

        @Override
        public boolean began(LocalCall<?, ?> call) {
            calls.add(call);
            return !deadlines.isShutdown();
        }

        @Override
        public void ended(LocalCall<?, ?> call) {
            calls.remove(call);
        }
    }
}
