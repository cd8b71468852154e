package io.millrace.controller.queue;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.Creators;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Response;
import io.millrace.controller.queue.command.QueueHandlers;
import io.millrace.controller.stream.Queries;
import io.millrace.proto.api.v1.CreateQueueRequest;
import io.millrace.proto.api.v1.DeleteQueueRequest;
import io.millrace.proto.api.v1.DescribeQueueRequest;
import io.millrace.proto.api.v1.ListQueuesRequest;
import io.millrace.proto.api.v1.ListQueuesResponse;
import io.millrace.proto.api.v1.Queue;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueKind;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueView;
import io.millrace.proto.api.v1.TagQueueRequest;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.TagDefinitionCommand;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** QueueAdminService on a controller. The leader responds, and the others forward the call to it. Handlers do not block. */
public final class QueueAdminApi implements BindableService {

    private static final int ID_BYTES = 8;
    private static final int MAX_LISTED = 1000;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /** Fifteen seconds, which is less than the deadline of a forwarded call. */
    private static final int MAX_POLLS = 750;

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final Timers timers;
    private final RandomSource random;

    public QueueAdminApi(AdminBackend backend, AdminCalls calls, Environment env) {
        this.backend = backend;
        this.calls = calls;
        this.timers = env.timers();
        this.random = env.random("queue-ids");
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(QueueAdminServiceGrpc.getServiceDescriptor())
                .later(QueueAdminServiceGrpc.getCreateQueueMethod(), this::create)
                .readLater(
                        QueueAdminServiceGrpc.getUpdateQueueMethod(),
                        request -> propose(QueueRequests.update(
                                request,
                                Queues.spec(find(request.getName(), request.getId())),
                                backend.image().cluster())))
                .later(QueueAdminServiceGrpc.getDeleteQueueMethod(), this::deleteQueue)
                .readLater(QueueAdminServiceGrpc.getTagQueueMethod(), this::tagQueue)
                .read(QueueAdminServiceGrpc.getDescribeQueueMethod(), this::describe)
                .read(QueueAdminServiceGrpc.getListQueuesMethod(), this::list)
                .build();
    }

    private CompletableFuture<Queue> create(CreateQueueRequest request) {
        String name = request.getName();
        byte[] id = new byte[ID_BYTES];
        random.nextBytes(id);
        MetadataEntry command = Creators.named(
                QueueRequests.create(
                        request, HexFormat.of().formatHex(id), backend.image().cluster()),
                Callers.current(),
                backend.image());
        // Of several callers that create the same queue at once, those who find it there must be able to use it too.
        return untilDeleted(name)
                .thenCompose(gone -> propose(command))
                .exceptionallyCompose(
                        failure -> untilOpen(name).thenCompose(open -> CompletableFuture.failedFuture(failure)))
                .thenCompose(queue -> untilOpen(name).thenApply(open -> queue));
    }

    private CompletableFuture<Queue> deleteQueue(DeleteQueueRequest request) {
        if (!request.getId().isEmpty()) {
            var unused = find(request.getName(), request.getId());
        }
        return propose(QueueRequests.delete(request.getName()));
    }

    private CompletableFuture<Queue> tagQueue(TagQueueRequest request) {
        return propose(MetadataCommands.tagDefinition(TagDefinitionCommand.newBuilder()
                        .setKind(Queues.KIND)
                        .setName(find(request.getName()).getName())
                        .putAllTags(request.getSetMap())
                        .addAllRemovedKeys(request.getRemoveList())
                        .build()))
                .thenApply(queue -> part(queue, QueueView.QUEUE_VIEW_TAGS));
    }

    private Queue describe(DescribeQueueRequest request) {
        DefinitionState definition = request.getId().isEmpty()
                ? find(request.getName())
                : Queues.withId(backend.image().definitions(), request.getId())
                        .orElseThrow(() -> notFound("with the ID " + request.getId()));
        return part(shown(definition), request.getView());
    }

    private static Queue part(Queue queue, QueueView view) {
        Queue.Builder part = Queue.newBuilder()
                .setName(queue.getName())
                .setId(queue.getId())
                .setSpec(QueueSpec.newBuilder().setStreamName(queue.getSpec().getStreamName()));
        return switch (view) {
            case QUEUE_VIEW_FULL -> queue;
            case QUEUE_VIEW_TAGS -> part.putAllTags(queue.getTagsMap()).build();
            case QUEUE_VIEW_NAME, UNRECOGNIZED -> part.build();
        };
    }

    private ListQueuesResponse list(ListQueuesRequest request) {
        int limit = Queries.pageSize(request.getLimit(), MAX_LISTED, MAX_LISTED, "limit");
        Definitions definitions = backend.image().definitions();
        Stream<DefinitionState> candidates = request.getDeadLetterQueue().isEmpty()
                ? Queues.all(definitions)
                : Queues.deadLetterSources(
                        definitions, find(request.getDeadLetterQueue()).getName());
        List<DefinitionState> found =
                candidates.filter(it -> matches(request, it)).limit(limit + 1L).toList();
        ListQueuesResponse.Builder response = ListQueuesResponse.newBuilder().setMore(found.size() > limit);
        found.stream()
                .limit(limit)
                .forEach(it -> response.addQueuesBuilder()
                        .mergeFrom(shown(it))
                        .clearTags()
                        .getSpecBuilder()
                        .clearPolicy());
        return response.build();
    }

    private static boolean matches(ListQueuesRequest request, DefinitionState queue) {
        boolean standalone = queue.getOwnsStream();
        return queue.getName().compareTo(request.getAfterName()) > 0
                && queue.getName().startsWith(request.getNamePrefix())
                && request.getKind()
                        != (standalone ? QueueKind.QUEUE_KIND_OVER_STREAM : QueueKind.QUEUE_KIND_STANDALONE)
                && (request.getStreamName().isEmpty()
                        || (!standalone && queue.getStreamName().equals(request.getStreamName())));
    }

    private CompletableFuture<Queue> propose(MetadataEntry command) {
        return backend.propose(command).thenApply(response -> shown(((Response.Defined) response).definition()));
    }

    /** Waits while an earlier queue of this name is still releasing its storage. */
    private CompletableFuture<Void> untilDeleted(String name) {
        return until(
                () -> {
                    Definitions definitions = backend.image().definitions();
                    return definitions.find(Queues.KIND, name).equals(Queues.find(definitions, name));
                },
                "An earlier queue " + name + " is still being deleted.");
    }

    private CompletableFuture<Void> untilOpen(String name) {
        return until(
                () -> {
                    MetadataImage image = backend.image();
                    return Queues.find(image.definitions(), name)
                            .flatMap(it -> image.stream(it.getStreamName()))
                            .filter(it -> it.status() == StreamStatus.CREATING)
                            .isEmpty();
                },
                "Queue " + name + " was created, but its storage is not ready yet.");
    }

    private CompletableFuture<Void> until(BooleanSupplier condition, String otherwise) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        poll(condition, otherwise, MAX_POLLS, done);
        return done;
    }

    private void poll(BooleanSupplier condition, String otherwise, int remaining, CompletableFuture<Void> done) {
        if (condition.getAsBoolean()) {
            done.complete(null);
        } else if (remaining == 0) {
            done.completeExceptionally(new MillraceException(
                    ErrorCode.UNAVAILABLE, otherwise + " Try again, or see `millrace cluster status`."));
        } else {
            var unused = timers.after(POLL_INTERVAL, () -> poll(condition, otherwise, remaining - 1, done));
        }
    }

    private Queue shown(DefinitionState definition) {
        Queue.Builder queue = Queue.newBuilder()
                .setName(definition.getName())
                .setId(definition.getId())
                .setVersion(definition.getVersion())
                .setCreatedMillis(definition.getCreatedMillis())
                .setUpdatedMillis(definition.getUpdatedMillis())
                .setSpec(Queues.spec(definition))
                .putAllTags(definition.getTagsMap());
        backend.image().stream(queue.getSpec().getStreamName())
                .ifPresent(stream -> queue.setStreamCreatedMillis(stream.createdMillis()));
        return queue.build();
    }

    private DefinitionState find(String name) {
        return find(name, "");
    }

    /** @param id empty if any queue of the name will do */
    private DefinitionState find(String name, String id) {
        return Queues.find(backend.image().definitions(), name)
                .filter(queue -> id.isEmpty() || id.equals(queue.getId()))
                .orElseThrow(() -> notFound(name));
    }

    private static MillraceException notFound(String name) {
        return QueueHandlers.notFound(name).exception();
    }
}
