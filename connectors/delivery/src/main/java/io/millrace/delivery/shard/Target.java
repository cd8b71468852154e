package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.DeadLetterLine;
import io.millrace.delivery.format.Decoder;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.RowOptions;
import io.millrace.delivery.name.ObjectNames;
import io.millrace.delivery.parquet.JsonRows;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * What a delivery does with the records that it reads from now on.
 *
 * @param name the name of the delivery
 * @param id the id of the delivery, which is never reused
 * @param deadLetters writes the lines of the error output, and knows the name of the delivery in the AWS APIs
 * @param steps applied to each record first
 * @param route where the results go, as the delivery's destination defines it
 * @param decoder carries out the step that decodes
 * @param rows how records become rows, if they do
 */
public record Target(
        String name,
        String id,
        DeadLetterLine deadLetters,
        List<RecordStep> steps,
        Route route,
        Decoder decoder,
        RowOptions rows) {

    private static final int HASH_BYTES = 4;

    /** They have no two-digit part in common: 1970-01-01T00:00, 2001-09-09T01:46:40, 2033-05-18T03:33:20, 2222-12-22T22:22:22. */
    private static final List<Long> SAMPLE_TIMES =
            List.of(0L, 1_000_000_000_000L, 2_000_000_000_000L, 7_983_267_742_000L);

    /** A lease holds 4 KiB; the names of a range have what tells it from others, too. */
    private static final int LONGEST_PLAN = 4096 - 256;

    /** Creates a target that does not decode. */
    public Target(String name, String id, String arn, List<RecordStep> steps, Route route) {
        this(name, id, new DeadLetterLine(arn, ""), steps, route, Decoder.NONE, RowOptions.DEFAULT);
    }

    /** Returns the name of the delivery in the AWS APIs. */
    public String arn() {
        return deadLetters.arn();
    }

    /** Returns the same target, whose error output names the schema of its rows. */
    public Target withSchemaName(String schema) {
        return new Target(name, id, new DeadLetterLine(arn(), schema), steps, route, decoder, rows);
    }

    public Target with(RowOptions options) {
        return new Target(name, id, deadLetters, steps, route, decoder, options);
    }

    public Target withFreshnessAtMost(Duration limit) {
        return new Target(name, id, deadLetters, steps, route.withFreshnessAtMost(limit), decoder, rows);
    }

    /** Returns the same target with a first step that decodes. */
    public Target decoding(RecordStep first, Decoder by) {
        return new Target(
                name,
                id,
                deadLetters,
                Stream.concat(Stream.of(first), steps.stream()).toList(),
                route,
                by,
                rows);
    }

    /** The form in which records leave. */
    public Output output() {
        return route.output();
    }

    /** What is made of payloads. */
    PayloadFormat payloads() {
        return output().recipient()
                .flatMap(Recipient::payloads)
                .or(() -> output().schema()
                        .map(it -> output() instanceof Output.Orc ? JsonRows.forOrc(it) : new JsonRows(it)))
                .orElse(output().format())
                .with(rows);
    }

    /** What is made of the payloads of a range that has its plan already. */
    PayloadFormat payloads(RangePlan plan) {
        RowOptions planned = new RowOptions(
                Objects.requireNonNullElse(plan.envelope(), RecordEnvelope.AUTO),
                rows.expectsAllMembers(),
                rows.losses());
        return output().recipient()
                .flatMap(Recipient::payloads)
                .map(format -> format.with(rows))
                .orElseGet(() -> plan.payloads().with(planned));
    }

    /** Gives a stored plan without its columns the present ones. Its file then replaces the interrupted one, with the same records. */
    RangePlan completed(RangePlan stored) {
        if (!"".equals(stored.columns())) {
            return stored;
        }
        Schema columns = output().schema()
                .filter(it -> RecordStep.decodes(steps))
                .orElseThrow(
                        () -> new IllegalStateException(
                                "an interrupted file needs the columns of a subject; give the delivery its schema and --decode again"));
        return stored.withColumns(
                columns.toString(),
                Stream.concat(Stream.of(steps.get(0)), stored.steps().stream().skip(1))
                        .toList());
    }

    /** How objects with undelivered records are compressed. */
    public Compression errorCompression() {
        return output().schema().isPresent() ? Compression.NONE : route.compression();
    }

    /** Whether the bucket receives only errors. */
    private boolean isRemote() {
        return output().recipient().isPresent() || output() instanceof Output.Table;
    }

    /** Whether another system or a function is called, which may take minutes. */
    boolean calls() {
        return isRemote() || steps.stream().anyMatch(step -> step.kind() == RecordStep.Kind.CALL_FUNCTION);
    }

    /**
     * How the objects of a range that begins with this record are made.
     *
     * @param salt a random number. A restored cluster reads the same records again, and must not come to the names or the request ID
     *     of a range that has ended elsewhere. Later holders find the names in the stored plan.
     */
    RangePlan plan(ConsumerRecord first, long salt) {
        return plan(new ObjectNames.Origin(first.stream(), first.arrivalMillis(), unique(first, salt)));
    }

    /**
     * How records are delivered that stood among the errors.
     *
     * @param unique tells them from all others
     * @param requestId that an endpoint may know them by; empty: it does not
     */
    RangePlan planAgain(String stream, long arrivalMillis, String unique, Optional<String> requestId) {
        RangePlan plan = plan(new ObjectNames.Origin(stream, arrivalMillis, "-again-" + unique));
        return requestId.isPresent() && plan.requestId() != null ? plan.withRequestId(requestId.get()) : plan;
    }

    /** The same, but nobody is asked twice, and nothing is backed up. */
    Target once() {
        return new Target(
                name,
                id,
                deadLetters,
                steps.stream().map(RecordStep::once).toList(),
                route.forRedelivery(),
                decoder,
                rows);
    }

    /** What the names of objects with undelivered records begin with, as far as that is always the same. */
    public List<String> errorBeginnings(String stream) {
        if (output() instanceof Output.Staged staged) {
            return List.of(beginning(stream, route.names()::deadLetters), staged.failures());
        }
        return Stream.concat(
                        Stream.of(errorFolder(stream)),
                        isRemote() ? Stream.of(beginning(stream, route.names()::records)) : Stream.empty())
                .distinct()
                .toList();
    }

    /** Returns whether the destination stores how far it has each shard. */
    boolean keepsPositions() {
        return output() instanceof Output.Table
                || output().recipient().filter(Recipient::keepsPositions).isPresent();
    }

    /** Returns the folder that has the dead letters of all times. */
    public String errorFolder(String stream) {
        return beginning(stream, route.names()::deadLetters);
    }

    /** Returns whether an object belongs to the error output. */
    public boolean isError(String key) {
        return route.names().idOfErrors(key).isPresent() || FailedLoads.isReport(output(), key);
    }

    /** The request that an object among the errors was made of; empty: it was not made of a request. */
    Optional<String> requestOf(String stream, String object) {
        String ofRequests = beginning(stream, route.names()::records);
        return output().recipient().isPresent()
                        && object.startsWith(ofRequests)
                        && !beginning(stream, route.names()::deadLetters).startsWith(ofRequests)
                ? route.names().idOfErrors(object)
                : Optional.empty();
    }

    /** Folders that all names have, whatever the time. */
    private static String beginning(String stream, Function<ObjectNames.Origin, String> names) {
        List<String> samples = SAMPLE_TIMES.stream()
                .map(time -> names.apply(new ObjectNames.Origin(stream, time, Long.toString(time))))
                .toList();
        int common = 0;
        String first = samples.get(0);
        for (int at = 0; at < first.length(); at++) {
            String beginning = first.substring(0, at + 1);
            if (!samples.stream().allMatch(sample -> sample.startsWith(beginning))) {
                break;
            }
            common = first.charAt(at) == '/' ? at + 1 : common;
        }
        return first.substring(0, common);
    }

    private RangePlan plan(ObjectNames.Origin origin) {
        Optional<Recipient> recipient = output().recipient();
        return new RangePlan(
                route.bucket(),
                route.names().records(origin),
                route.names().deadLetters(origin),
                route.traits().bucketOwner(),
                route.traits().storageClass(),
                output().format(),
                route.compression(),
                0,
                steps,
                recipient
                        .map(it -> origin.uuid(id, ObjectNames.RECORDS).toString())
                        .orElse(null),
                recipient.flatMap(Recipient::options).orElse(null),
                route.backup()
                        .map(it -> new ObjectPlan(it.bucket(), it.key(origin), it.compression()))
                        .orElse(null),
                output().schema().map(Schema::toString).orElse(null),
                0,
                output() instanceof Output.Orc orc ? orc.layout() : null,
                null,
                output().schema().isEmpty() || rows.envelope() == RecordEnvelope.AUTO ? null : rows.envelope(),
                null);
    }

    /**
     * An object that is written only to see whether that is possible.
     *
     * @param bucket where to
     * @param key its name
     */
    public record Check(String bucket, String key) {}

    /**
     * One for each place. They are where the others will be, and without their extension: they are empty, and programs that take each new object as it
     * comes would fail on them. Spark, Hive and their kind leave out what begins with {@code _}.
     *
     * @throws IllegalArgumentException when no plan can hold what the delivery does
     */
    public List<Check> checks(String stream, long millis, long unique) {
        ObjectNames.Origin origin = new ObjectNames.Origin(stream, millis, "");
        RangePlan sample = plan(origin);
        int length = (output() instanceof Output.Staged staged ? sample.withLoad(LoadPlan.of("", staged)) : sample)
                .toBytes()
                .length;
        if (length > LONGEST_PLAN) {
            throw new IllegalArgumentException("prefixes, processors and index names are " + (length - LONGEST_PLAN)
                    + " characters too long together; shorten them");
        }
        String name = "_check-" + Long.toHexString(unique);
        return Stream.concat(
                        Stream.concat(
                                        Stream.of(folder(route.names().records(origin))),
                                        output() instanceof Output.Staged staged
                                                ? Stream.of(staged.manifests(), staged.failures())
                                                : Stream.empty())
                                .map(folder -> new Check(route.bucket(), folder + name)),
                        route.backup().stream().map(it -> new Check(it.bucket(), folder(it.key(origin)) + name)))
                .distinct()
                .toList();
    }

    /** Partition keys are not known yet. */
    static String folder(String key) {
        int keys = key.indexOf("!{");
        return key.substring(0, key.lastIndexOf('/', keys < 0 ? key.length() : keys) + 1);
    }

    /** Shard, offset and place in an aggregated record, so that names sort as the records do, and a hash that tells all ranges apart. */
    private String unique(ConsumerRecord first, long salt) {
        String seed = id + "/" + first.stream() + "/" + first.sequenceNumber() + "/" + salt;
        byte[] hash = MessageDigests.sha256().digest(seed.getBytes(StandardCharsets.UTF_8));
        return String.format(
                Locale.ROOT,
                "-%06d-%016x-%04x%s",
                first.sequenceNumber().shardNumber(),
                first.sequenceNumber().offset(),
                first.subSequenceNumber(),
                HexFormat.of().formatHex(hash, 0, HASH_BYTES));
    }
}
