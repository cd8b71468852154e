package io.millrace.gateway.operation.queue;

import io.millrace.common.queue.QueueArns;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.resource.ForeignArns;
import io.millrace.proto.api.v1.DescribeQueueRequest;
import io.millrace.proto.api.v1.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Resolves the ARNs of queues over streams. */
public final class StreamQueues {

    private static final Pattern ARN = Pattern.compile("arn:aws[^:]*:kinesis:[^:]*:\\d{12}:queue/.*");

    private final QueueDirectory directory;

    public StreamQueues(QueueDirectory directory) {
        this.directory = directory;
    }

    /** Returns whether an ARN has the form of a queue's. */
    public static boolean isQueue(String arn) {
        return ARN.matcher(arn).matches();
    }

    static String arn(RequestContext context, String id) {
        return new QueueArns(context.region(), context.accountId()).overStream(id);
    }

    /** Runs an action on the queue with an ARN. Fails with ResourceNotFoundException if there is no such queue. */
    public <T> CompletableFuture<T> with(
            String arn, RequestContext context, Function<Queue, CompletableFuture<T>> action) {
        String prefix = arn.startsWith(arn(context, ""))
                ? arn(context, "")
                : new QueueArns(context.clusterRegion(), context.accountId()).overStream("");
        if (!arn.startsWith(prefix) || arn.equals(prefix)) {
            throw notFound(arn, context);
        }
        DescribeQueueRequest key = DescribeQueueRequest.newBuilder()
                .setId(arn.substring(prefix.length()))
                .build();
        return directory
                .with(key, context, queue -> {
                    if (queue.getSpec().getStreamName().isEmpty()) {
                        throw notFound(arn, context);
                    }
                    return action.apply(queue);
                })
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        QueueDirectory.isNotFound(failure) ? notFound(arn, context) : failure));
    }

    /** As {@link #with}, for a change by the queue's name, which must not reach a newer queue of that name. */
    <T> CompletableFuture<T> change(String arn, RequestContext context, Function<Queue, CompletableFuture<T>> action) {
        return with(
                arn,
                context,
                known -> directory
                        .fetch(
                                DescribeQueueRequest.newBuilder()
                                        .setId(known.getId())
                                        .build(),
                                context)
                        .thenCompose(action)
                        .whenComplete((result, failure) -> directory.forget(known.getName())));
    }

    private static AwsException notFound(String arn, RequestContext context) {
        return Failures.notFound("Queue " + arn + " under account " + context.accountId() + " not found."
                + ForeignArns.regionHint(arn, context));
    }
}
