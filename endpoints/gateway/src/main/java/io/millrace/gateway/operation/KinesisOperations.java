package io.millrace.gateway.operation;

import io.grpc.Channel;
import io.millrace.common.env.Environment;
import io.millrace.common.limits.CallRates;
import io.millrace.gateway.operation.access.AccountOperations;
import io.millrace.gateway.operation.access.PolicyOperations;
import io.millrace.gateway.operation.access.TagOperations;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.channel.ChannelOperations;
import io.millrace.gateway.operation.consumer.ConsumerOperations;
import io.millrace.gateway.operation.firehose.FirehoseOperations;
import io.millrace.gateway.operation.lambda.MappingOperations;
import io.millrace.gateway.operation.queue.QueueDirectory;
import io.millrace.gateway.operation.queue.QueueOperations;
import io.millrace.gateway.operation.queue.QueueRecordOperations;
import io.millrace.gateway.operation.queue.StreamQueues;
import io.millrace.gateway.operation.rate.CallRateLimit;
import io.millrace.gateway.operation.record.PutOperations;
import io.millrace.gateway.operation.record.ReadOperations;
import io.millrace.gateway.operation.record.SubscribeOperation;
import io.millrace.gateway.operation.shard.ShardOperations;
import io.millrace.gateway.operation.sqs.SqsOperations;
import io.millrace.gateway.operation.sqs.StrictQueues;
import io.millrace.gateway.operation.stream.StreamOperations;
import io.millrace.gateway.operation.stream.StreamSettingOperations;
import io.millrace.gateway.operation.sts.CallerIdentity;
import io.millrace.gateway.operation.table.LibraryOperations;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Every operation of the API over one channel, those of Firehose and SQS, and those of other services that the Kinesis Client Library calls.
 *
 * @param unary operations with one answer
 * @param streaming operations that answer with an event stream
 */
public record KinesisOperations(List<Operation> unary, List<StreamingOperation> streaming) {

    /**
     * All of them.
     *
     * @param channel to a server with all public services
     * @param rates how often operations may be called here; asked at each call
     * @param subscriptionLife of one SubscribeToShard call
     * @param strict whether to follow Amazon even where earlier releases did not, and programs may rely on that
     */
    public static KinesisOperations over(
            Channel channel,
            Environment environment,
            Supplier<CallRates> rates,
            Duration subscriptionLife,
            boolean strict) {
        Backend backend = new Backend(channel);
        CallRateLimit limit = new CallRateLimit(rates, environment.time());
        QueueDirectory directory = new QueueDirectory(backend, environment);
        StreamQueues streamQueues = new StreamQueues(directory);
        QueueOperations queues = new QueueOperations(backend, streamQueues, environment.time());
        List<Operation> unary = Stream.of(
                        new StreamOperations(backend, environment.time()).all(),
                        new StreamSettingOperations(backend).all(),
                        new ShardOperations(backend).all(),
                        new PutOperations(backend).all(),
                        new ReadOperations(backend).all(),
                        new ConsumerOperations(backend, environment.time()).all(),
                        new ChannelOperations(backend, environment.time()).all(),
                        new TagOperations(backend).all(),
                        new PolicyOperations(backend).all(),
                        new AccountOperations(backend).all(),
                        queues.all(),
                        new QueueRecordOperations(backend, streamQueues).all())
                .flatMap(List::stream)
                .map(queues::withQueues)
                .map(limit::limit)
                .toList();
        return new KinesisOperations(
                Stream.of(
                                unary,
                                new FirehoseOperations(backend, strict).all(),
                                new SqsOperations(backend, directory, new StrictQueues(strict, environment.time()))
                                        .all(),
                                new LibraryOperations(backend).all(),
                                new MappingOperations(backend, environment.timers()).all(),
                                new CallerIdentity(backend).all())
                        .flatMap(List::stream)
                        .toList(),
                List.of(limit.limit(new SubscribeOperation(backend, environment.timers(), subscriptionLife))));
    }
}
