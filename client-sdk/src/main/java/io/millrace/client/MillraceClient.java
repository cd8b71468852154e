package io.millrace.client;

import io.millrace.client.internal.ClientCore;
import io.millrace.client.registry.RegistryClient;
import io.millrace.common.env.Environment;
import io.millrace.common.record.UserRecord;
import java.time.Duration;
import java.util.List;

/**
 * Connects an application to a Millrace cluster. All producers and readers created by a client share its connections,
 * so close the client last. This class is thread-safe.
 *
 * <pre>{@code
 * try (MillraceClient client = MillraceClient.builder().endpoint("localhost:7400").build();
 *         Producer producer = client.producer("orders")) {
 *     producer.put("customer-7", payload);
 * }
 * }</pre>
 */
public final class MillraceClient implements AutoCloseable {

    private final ClientCore core;

    MillraceClient(ClientCore core) {
        this.core = core;
    }

    /**
     * Creates a builder for a client.
     *
     * @return a builder with the default settings and no endpoints
     */
    public static MillraceClientBuilder builder() {
        return new MillraceClientBuilder();
    }

    /** {@return the client that manages streams, shards, consumers and the cluster} */
    public AdminClient admin() {
        return core.admin();
    }

    /** {@return the client that manages nodes and replica placement} */
    public OperationsClient operations() {
        return core.operations();
    }

    /** {@return the client that manages consumer groups} */
    public GroupAdmin groups() {
        return core.groups();
    }

    /** {@return the client that manages deliveries of streams to buckets} */
    public DeliveryClient deliveries() {
        return core.deliveries();
    }

    /** {@return the client that manages encryption at rest} */
    public EncryptionClient encryption() {
        return core.encryption();
    }

    /** {@return the client that lists and aborts transactions} */
    public TransactionClient transactions() {
        return core.transactions();
    }

    /** {@return the client that erases the records of keys} */
    public ErasureClient erasure() {
        return core.erasure();
    }

    /** {@return the client that manages streams as Kafka topics} */
    public TopicClient topics() {
        return core.topics();
    }

    /** {@return the client that manages schemas, which define the columns of delivered files} */
    public SchemaClient schemas() {
        return core.schemas();
    }

    /** {@return the client of the schema registry, which keeps Avro, Protobuf and JSON schemas} */
    public RegistryClient registry() {
        return core.registry();
    }

    /** {@return the client that manages functions, which call HTTP handlers with batches of records} */
    public FunctionClient functions() {
        return core.functions();
    }

    /** {@return the client that manages queues, and sends and receives their messages} */
    public QueueClient queues() {
        return core.queues();
    }

    /** {@return the client that manages identities and their permissions} */
    public AccessClient access() {
        return core.access();
    }

    /**
     * Creates a producer with the default options. Blocks until the shard map of the stream is available.
     *
     * @param stream the name of the stream
     * @return the producer, which must be closed before the client
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such stream
     */
    public Producer producer(String stream) {
        return producer(stream, ProducerOptions.defaults());
    }

    /**
     * Creates a producer with the given options. Blocks until the shard map of the stream is available.
     *
     * @param stream the name of the stream
     * @param options the batching, limit, encoding and retry options
     * @return the producer, which must be closed before the client
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such stream
     */
    public Producer producer(String stream, ProducerOptions options) {
        return core.producer(stream, options);
    }

    /**
     * Creates a producer whose batches another process can resend after a crash without creating duplicates. Blocks
     * until the shard map of the stream is available.
     *
     * @param stream the name of the stream
     * @return the producer, which must be closed before the client
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such stream
     */
    public BatchProducer batchProducer(String stream) {
        return core.batchProducer(stream);
    }

    /**
     * Creates a producer whose batches can be replayed from a checkpoint without creating duplicates. Blocks until the
     * shard map of the stream is available.
     *
     * @param stream the name of the stream
     * @return the producer, which must be closed before the client
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such stream
     */
    public ReplayProducer replayProducer(String stream) {
        return core.replayProducer(stream);
    }

    /**
     * Creates a reader to which shards are added individually. Blocks until the shard map of the stream is available.
     *
     * @param stream the name of the stream
     * @param bufferBytes the approximate limit of the records that are prefetched for all shards together
     * @return the reader, which must be closed before the client
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such stream
     */
    public ShardSetReader shardSetReader(String stream, long bufferBytes) {
        return core.shardSetReader(stream, bufferBytes);
    }

    /**
     * Creates a reader that subscribes to the whole stream, starting at the oldest record. Blocks until the shard map
     * of the stream is available.
     *
     * @param stream the name of the stream
     * @return the reader, which must be closed before the client
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such stream
     */
    public StreamReader reader(String stream) {
        return reader(stream, ReaderOptions.subscribed());
    }

    /**
     * Creates a reader with the given options. Blocks until the shard map of the stream is available, and then starts
     * prefetching records.
     *
     * @param stream the name of the stream
     * @param options what to read, where to start, and how to fetch records
     * @return the reader, which must be closed before the client
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such stream or shard
     */
    public StreamReader reader(String stream, ReaderOptions options) {
        return core.reader(stream, options);
    }

    /**
     * Creates a reader for one shard, which also reports the children of that shard. With
     * {@link ReaderOptions#followingChildren}, the reader continues with the children.
     *
     * @param stream the name of the stream
     * @param shardId the ID of the first shard to read, for example {@code shardId-000000000003}
     * @param options where to start and how to fetch records; {@code shardId} overrides any shard set in the options
     * @return the reader, which must be closed before the client
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such stream or shard
     */
    public ShardReader shardReader(String stream, String shardId, ReaderOptions options) {
        return core.reader(stream, options.withShard(shardId));
    }

    /**
     * Creates a builder for a worker in a consumer group. The group is created when its first worker joins.
     *
     * @param application the name of the group: 1 to 128 characters from {@code [a-zA-Z0-9_.-]}
     * @return a builder with the default settings and no streams
     */
    public ConsumerGroup.Builder consumerGroup(String application) {
        return new ConsumerGroup.Builder(application, core::consumerGroup);
    }

    /**
     * Writes one record in a single request. This method is not idempotent: after OUTCOME_UNKNOWN or TIMEOUT, the
     * record may or may not have been stored. A {@link Producer} retries such failures without creating duplicates.
     *
     * @param stream the name of the stream
     * @param partitionKey the partition key, 1 to 256 Unicode characters; its MD5 hash selects the shard
     * @param data the payload, which is not copied and must not be modified until the call returns
     * @return the location of the stored record, without its arrival time
     * @throws io.millrace.common.error.MillraceException with OUTCOME_UNKNOWN or TIMEOUT if the record may have been
     *     stored, or with any other code if it was not stored
     */
    public PutResult put(String stream, String partitionKey, byte[] data) {
        return core.data().put(stream, new UserRecord(partitionKey, null, data));
    }

    /**
     * Writes one record like {@link #put(String, String, byte[])}, but accepts all fields of a record.
     *
     * @param stream the name of the stream
     * @param record the record; its data must not be modified until the call returns
     * @return the location of the stored record, without its arrival time
     * @throws io.millrace.common.error.MillraceException under the same conditions as
     *     {@link #put(String, String, byte[])}
     */
    public PutResult put(String stream, UserRecord record) {
        return core.data().put(stream, record);
    }

    /**
     * Writes up to 500 records in a single request. This method is neither atomic nor idempotent.
     *
     * @param stream the name of the stream
     * @param records 1 to 500 records, at most 10 MiB in total; their data must not be modified until the call returns
     * @return one result per record, in order
     * @throws io.millrace.common.error.MillraceException if the whole request failed; with OUTCOME_UNKNOWN or TIMEOUT,
     *     records may have been stored
     */
    public List<PutEntryResult> putRecords(String stream, List<UserRecord> records) {
        return core.data().putRecords(stream, records);
    }

    /**
     * Returns a shard iterator, which is an opaque position in a shard that is valid for 5 minutes.
     *
     * @param stream the name of the stream
     * @param shardId the ID of the shard, for example {@code shardId-000000000003}
     * @param start the position at which to start reading
     * @return an iterator to pass to {@link #getRecords}
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if there is no such stream or shard
     */
    public String getShardIterator(String stream, String shardId, StartPosition start) {
        return core.data().getShardIterator(stream, shardId, start);
    }

    /**
     * Reads records from the position of a shard iterator.
     *
     * @param shardIterator an iterator from {@link #getShardIterator} or from the previous page
     * @param limit the maximum number of records, from 1 to 10000, or 0 for the default of 10000
     * @param wait how long to wait for the first record, at most 30 seconds, or zero to return immediately
     * @return the next records, if any, and the iterator for the next call
     * @throws io.millrace.common.error.MillraceException with EXPIRED_ITERATOR if the iterator is older than 5 minutes,
     *     or with TIMEOUT or another code if the request failed
     */
    public RecordsPage getRecords(String shardIterator, int limit, Duration wait) {
        return core.data().getRecords(shardIterator, limit, wait);
    }

    /** {@return the clock, timers and source of randomness that this client uses} */
    public Environment environment() {
        return core.environment();
    }

    /**
     * Returns an internal part of this client. It serves Millrace's own tools, and is not meant for applications.
     *
     * @param <T> the type of the part
     * @param type the class of the part
     * @return the part
     * @throws ClassCastException if the client has no such part
     */
    public <T> T unwrap(Class<T> type) {
        return type.cast(core.unaryCalls());
    }

    /**
     * Closes the consumer groups that are still running, as {@link ConsumerGroup#close} does, and then the connections.
     * Producers and readers that are still open fail with UNAVAILABLE. So do the records that such a producer has not
     * stored yet, or with OUTCOME_UNKNOWN if they were in flight.
     */
    @Override
    public void close() {
        core.close();
    }
}
