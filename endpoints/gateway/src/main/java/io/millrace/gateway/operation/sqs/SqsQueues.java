package io.millrace.gateway.operation.sqs;

import io.millrace.common.error.QuotedText;
import io.millrace.common.queue.QueueArns;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.SqsError;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.queue.QueueDirectory;
import io.millrace.proto.api.v1.DescribeQueueRequest;
import io.millrace.proto.api.v1.Queue;
import io.millrace.proto.api.v1.QueueRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Resolves the URLs and ARNs of standalone queues. Any host is accepted in a URL, because every server serves every queue. */
final class SqsQueues {

    private static final Pattern PATH = Pattern.compile("(?:https?://[^/]+)?/(?:[^?#]*/)?([^/?#]+)/([^/?#]+)/?");
    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,128}");
    private static final int MAX_URL_LENGTH = 2048;

    private final QueueDirectory directory;

    SqsQueues(QueueDirectory directory) {
        this.directory = directory;
    }

    static String url(Input input, RequestContext context, String name) {
        return input.text(SqsOperations.ENDPOINT) + "/" + context.accountId() + "/" + name;
    }

    static String arn(RequestContext context, String name) {
        return new QueueArns(context.region(), context.accountId()).standalone(name);
    }

    /** Returns the name in the ARN of one of this cluster's queues. */
    static Optional<String> nameInArn(RequestContext context, String given) {
        // Clients in China and GovCloud have partitions of their own.
        String arn = given.replaceFirst("^arn:aws-[a-z-]+:", "arn:aws:");
        String prefix = arn.startsWith(arn(context, ""))
                ? arn(context, "")
                : new QueueArns(context.clusterRegion(), context.accountId()).standalone("");
        return Optional.of(arn)
                .filter(it -> it.startsWith(prefix))
                .map(it -> it.substring(prefix.length()))
                .filter(NAME.asMatchPredicate());
    }

    /** Returns the name in a request's QueueUrl. As at Amazon, a bare name is accepted too. */
    static String name(Input input, RequestContext context) {
        String url = input.text("QueueUrl");
        if (NAME.matcher(url).matches()) {
            return url;
        }
        Matcher path = PATH.matcher(url);
        if (url.length() > MAX_URL_LENGTH || !path.matches()) {
            throw SqsError.INVALID_ADDRESS.exception("The address " + QuotedText.shortened(url, 200)
                    + " is not valid for this endpoint. Use the URL that GetQueueUrl returns.");
        }
        // ElasticMQ also has URLs with this word in place of the account.
        if (!path.group(1).equals("queue")) {
            requireAccount(path.group(1), context);
        }
        return path.group(2);
    }

    static void requireAccount(String account, RequestContext context) {
        if (!account.equals(context.accountId())) {
            throw SqsError.NO_SUCH_QUEUE.exception(
                    "The specified queue does not exist. The queues of this cluster belong to account "
                            + context.accountId() + ", not " + QuotedText.shortened(account, 100) + ".");
        }
    }

    static AwsException noSuchQueue() {
        return SqsError.NO_SUCH_QUEUE.exception("The specified queue does not exist.");
    }

    /** Runs an action on the queue that a request's QueueUrl names. */
    <T> CompletableFuture<T> with(Input input, RequestContext context, Function<Queue, CompletableFuture<T>> action) {
        return with(name(input, context), context, action);
    }

    /** Runs an action on a standalone queue. Fails with QueueDoesNotExist if there is none of that name. */
    <T> CompletableFuture<T> with(String name, RequestContext context, Function<Queue, CompletableFuture<T>> action) {
        return directory
                .with(key(name), context, queue -> {
                    if (!queue.getSpec().getStreamName().isEmpty()) {
                        throw SqsError.NO_SUCH_QUEUE.exception("The specified queue does not exist. Queue " + name
                                + " reads a stream, and is used with the queue operations of Kinesis.");
                    }
                    return action.apply(queue);
                })
                .exceptionallyCompose(failure ->
                        CompletableFuture.failedFuture(QueueDirectory.isNotFound(failure) ? noSuchQueue() : failure));
    }

    CompletableFuture<Queue> fetch(String name, RequestContext context) {
        return directory.fetch(key(name), context);
    }

    void forget(String name) {
        directory.forget(name);
    }

    static DescribeQueueRequest key(String name) {
        return DescribeQueueRequest.newBuilder().setName(name).build();
    }

    static QueueRequest request(Queue queue) {
        return QueueRequest.newBuilder().setQueueName(queue.getName()).build();
    }
}
