package io.millrace.cli.delivery;

import com.google.common.collect.Sets;
import io.millrace.cli.access.Denies;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.format.DecodeOptions;
import io.millrace.cli.option.Waiting;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Ranges;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.DeliveryClient;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryDescription.Status;
import io.millrace.client.EndpointDestination;
import io.millrace.client.IcebergDestination;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.RecordDecoding;
import io.millrace.client.RecordEnvelope;
import io.millrace.client.RedshiftDestination;
import io.millrace.client.RemoteDestination;
import io.millrace.client.SearchDestination;
import io.millrace.client.SplunkDestination;
import io.millrace.client.internal.admin.DeliveryMessages;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.NotFound;
import io.millrace.controller.delivery.DeliveryRequests;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.TagDeliveryRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** A delivery in resource files. Its creation defines all settings and tags, and updates change what they name. */
final class DeclaredDelivery extends Resource {

    private static final int MAX_NAME = 64;

    private final String name;
    private Optional<NewDelivery> creation = Optional.empty();

    /** Whether an option of the creation says if records are decoded. */
    private boolean isDecided;

    private Function<ObjectDestination, ObjectDestination> objectChange = Function.identity();
    private final List<UnaryOperator<RemoteDestination>> remoteChanges = new ArrayList<>();
    private Function<Optional<RecordDecoding>, Optional<RecordDecoding>> decodingChange = Function.identity();
    private Optional<RecordEnvelope> envelope = Optional.empty();

    DeclaredDelivery(String name) {
        super("Delivery '" + name + "'");
        this.name = name;
    }

    static DeclaredDelivery in(Declarations files, String name) {
        return files.changed(DeclaredDelivery.class, name, DeclaredDelivery::new);
    }

    DeclaredDelivery create(NewDelivery delivery, boolean decidesDecoding) {
        creation = Optional.of(delivery);
        isDecided = decidesDecoding;
        return this;
    }

    void change(UnaryOperator<ObjectDestination> objects, Optional<UnaryOperator<RemoteDestination>> remote) {
        objectChange = objectChange.andThen(objects);
        remote.ifPresent(remoteChanges::add);
    }

    void changeDecoding(UnaryOperator<Optional<RecordDecoding>> change) {
        decodingChange = decodingChange.andThen(change);
    }

    void setEnvelope(RecordEnvelope wanted) {
        envelope = Optional.of(wanted);
    }

    @Override
    public Stage stage() {
        return Stage.READERS;
    }

    @Override
    public void check(Declarations files) {
        Ranges.checkName(name, MAX_NAME);
        creation.map(this::changed).ifPresent(wanted -> {
            Ranges.checkTags(wanted.tags());
            var unused = checkedDestination(wanted);
        });
    }

    /** Applies the servers' checks and defaults. */
    private ObjectDestination checkedDestination(NewDelivery wanted) {
        return DeliveryMessages.destination(DeliveryRequests.checkedAlone(
                name, DeliveryMessages.create(wanted).getSpec()));
    }

    /** Returns a definition with the updates of the files. */
    private NewDelivery changed(NewDelivery base) {
        Optional<RemoteDestination> remote = base.remote().map(RemoteDestination.class::cast);
        for (UnaryOperator<RemoteDestination> change : remoteChanges) {
            remote = Optional.of(change.apply(remote.orElseThrow(() ->
                    CommandFailure.usage("it goes to a bucket, so the options of a remote destination do not apply"))));
        }
        return new NewDelivery(
                name,
                base.stream(),
                base.start(),
                base.format(),
                base.schema(),
                objectChange.apply(base.destination()),
                remote,
                base.tags(),
                decodingChange.apply(base.decoding()),
                envelope.orElse(base.envelope()));
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        Cluster cluster = lookups.cluster();
        DeliveryClient deliveries = cluster.deliveries();
        Optional<DeliveryDescription> found = NotFound.asEmpty(() -> deliveries.describe(name));
        if (found.isEmpty()) {
            NewDelivery wanted = changed(creation.orElseThrow(
                    () -> CommandFailure.refused("it does not exist; add a line with `delivery create`")));
            all.needs("create it").applyWith(() -> create(cluster, wanted, isDecided));
            return;
        }
        DeliveryDescription it = found.get();
        if (it.status() == Status.DELETING) {
            throw CommandFailure.refused("it is being deleted; run the files again when it is gone");
        }
        NewDelivery present = new NewDelivery(
                name,
                it.stream(),
                it.start(),
                it.format(),
                it.schema(),
                it.destination(),
                deliveries.describeRemote(name),
                Map.of(),
                it.decoding(),
                it.envelope());
        NewDelivery wanted = changed(
                creation.map(given -> withImpliedDecoding(cluster, given)).orElse(present));
        if (all.of("--stream", wanted, present, NewDelivery::stream)
                .of("--format", wanted, present, NewDelivery::format)
                .of("--schema", wanted, present, NewDelivery::schema)
                .of(kind(wanted), "the destination", kind(wanted), kind(present))
                .leave("That is fixed at the creation. Choose another name, or give up its position with "
                        + Differences.command("delivery", "delete", name) + ".")) {
            return;
        }
        if (!lookups.removesProtections()
                && DecodeOptions.ofDroppedPassword(all, wanted.decoding(), present.decoding())
                        .ofDroppedSecret("--access-key-file", accessKey(wanted), accessKey(present))
                        .leave(Lookups.PROTECTED + ".")) {
            return;
        }
        compareDestination(deliveries, wanted, present, all);
        // The servers write out the message that they have derived from the subject.
        Optional<RecordDecoding> decoding = wanted.decoding()
                .map(given -> given.message().isEmpty()
                        ? given.withMessage(
                                present.decoding().map(RecordDecoding::message).orElse(""))
                        : given);
        Runnable decode = () -> deliveries.updateDecoding(name, before -> decoding);
        DecodeOptions.compare(all, decoding, present.decoding(), decode);
        all.applyWith(decode);
        all.of("--envelope", wanted, present, NewDelivery::envelope)
                .applyWith(() -> deliveries.updateEnvelope(name, wanted.envelope()));
        creation.ifPresent(given -> compareTags(lookups, given.tags(), all));
        all.confirmWith(it.status() == Status.FAILED, () -> {
            DeliveryDescription now = checked(
                    deliveries,
                    deliveries.describe(name),
                    Optional.of(waiting(lookups)).filter(_ -> waits()));
            if (waits() && !works(now)) {
                throw CommandFailure.refused("it is " + now.status() + ": " + now.reason());
            }
        });
    }

    private static String accessKey(NewDelivery delivery) {
        return delivery.remote().map(it -> ((RemoteDestination) it).accessKey()).orElse("");
    }

    private void compareDestination(
            DeliveryClient deliveries, NewDelivery wanted, NewDelivery present, Differences all) {
        ObjectDestination objects = creation.isPresent() ? checkedDestination(wanted) : wanted.destination();
        Runnable update = () -> deliveries.update(name, before -> objects);
        if (wanted.remote().isPresent() && present.remote().isPresent()) {
            RemoteDestination before = present.remote().get();
            RemoteDestination remote = keepingTable(wanted.remote().get(), before, all);
            update = () -> deliveries.updateRemote(name, _ -> objects, _ -> remote);
            compare(all, remote, before, update);
            all.ofSecret("--access-key-file", remote.accessKey(), before.accessKey(), update);
        }
        all.of("--bucket", objects, present.destination(), ObjectDestination::bucket)
                .of("--key", objects, present.destination(), ObjectDestination::keyTemplate)
                .of("--error-prefix", objects, present.destination(), ObjectDestination::errorPrefix)
                .of("--compression", objects, present.destination(), ObjectDestination::compression)
                .of("--freshness", objects, present.destination(), ObjectDestination::freshness)
                .applyWith(update);
    }

    /** The partitioning and the location of an Iceberg table apply only when the table is created. */
    private static RemoteDestination keepingTable(
            RemoteDestination wanted, RemoteDestination present, Differences all) {
        if (!(wanted instanceof IcebergDestination a
                && present instanceof IcebergDestination b
                && a.table().equals(b.table()))) {
            return wanted;
        }
        all.of("--partition-by", a.partitionBy().isEmpty() ? b.partitionBy() : a.partitionBy(), b.partitionBy())
                .of("--location", a.location().isEmpty() ? b.location() : a.location(), b.location())
                .leave(
                        "That applies only to a new table. Remove the option, and change the table with a query engine.");
        return new IcebergDestination(
                a.catalog(), a.table(), b.partitionBy(), b.location(), a.keyColumns(), a.keyFormat());
    }

    private void compareTags(Lookups lookups, Map<String, String> declared, Differences all) {
        ClusterCalls calls = ClusterCalls.of(lookups.cluster().client());
        Map<String, String> present = calls.call(
                        DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                        DescribeDeliveryRequest.newBuilder()
                                .setName(name)
                                .setOnlyTags(true)
                                .build())
                .getTagsMap();
        Denies.compareTags(
                lookups,
                declared,
                present,
                () -> "",
                all,
                wanted -> calls.call(
                        DeliveryServiceGrpc.getTagDeliveryMethod(),
                        TagDeliveryRequest.newBuilder()
                                .setName(name)
                                .putAllTags(wanted)
                                .addAllRemovedKeys(Sets.difference(present.keySet(), wanted.keySet()))
                                .build()));
    }

    /** Returns the option that chooses a delivery's kind of destination. */
    private static String kind(NewDelivery delivery) {
        return delivery.remote()
                .map(remote -> switch ((RemoteDestination) remote) {
                    case SearchDestination _ -> "--opensearch";
                    case SplunkDestination _ -> "--splunk";
                    case PostgresDestination _ -> "--postgres";
                    case RedshiftDestination _ -> "--redshift";
                    case IcebergDestination _ -> "--iceberg";
                    case EndpointDestination _ -> "an HTTP endpoint";
                })
                .orElse("--bucket");
    }

    /** Returns what {@link #create(Cluster, NewDelivery, boolean)} makes of a definition. */
    private NewDelivery withImpliedDecoding(Cluster cluster, NewDelivery given) {
        boolean decodes = !isDecided
                && !given.schema().isEmpty()
                && NotFound.asEmpty(() -> cluster.schemas().describe(given.schema()))
                        .isEmpty();
        return decodes ? given.withDecoding(RecordDecoding.BUILT_IN) : given;
    }

    /** A schema that is a subject implies decoding, unless an option says otherwise. */
    static DeliveryDescription create(Cluster cluster, NewDelivery delivery, boolean isDecided) {
        try {
            return cluster.deliveries().create(delivery);
        } catch (MillraceException e) {
            if (isDecided || e.code() != ErrorCode.RESOURCE_NOT_FOUND || !isSubject(cluster, delivery.schema())) {
                throw e;
            }
            return cluster.deliveries().create(delivery.withDecoding(RecordDecoding.BUILT_IN));
        }
    }

    private static boolean isSubject(Cluster cluster, String name) {
        try {
            return !name.isEmpty() && !cluster.registry().versions(name, false).isEmpty();
        } catch (MillraceException notVisible) {
            return false;
        }
    }

    /** Waits for the look at the bucket, unless nobody is there to take it. An earlier failure is checked again. */
    static DeliveryDescription checked(
            DeliveryClient deliveries, DeliveryDescription found, Optional<Waiting> waiting) {
        DeliveryDescription begun = found.status() == Status.FAILED ? deliveries.resume(found.name()) : found;
        return waiting.map(wait -> wait.until(
                        "checking the bucket of '" + begun.name() + "'",
                        () -> Optional.of(deliveries.describe(begun.name())).filter(it -> !isWaiting(it))))
                .orElse(begun);
    }

    /** One that gives a reason waits for somebody who does not come. */
    private static boolean isWaiting(DeliveryDescription delivery) {
        boolean begins = delivery.status() == Status.CREATING || delivery.status() == Status.UPDATING;
        return begins && delivery.reason().isEmpty();
    }

    static boolean works(DeliveryDescription delivery) {
        return delivery.status() == Status.ACTIVE || delivery.status() == Status.PAUSED;
    }

    private static void compare(Differences all, RemoteDestination wanted, RemoteDestination present, Runnable update) {
        if (wanted instanceof SearchDestination a && present instanceof SearchDestination b) {
            all.ofUrl("--opensearch", a.url(), b.url(), update)
                    .of("--index", a.index(), b.index())
                    .of("--rotation", a.rotation(), b.rotation())
                    .of("--user", a.user(), b.user());
        } else if (wanted instanceof SplunkDestination a && present instanceof SplunkDestination b) {
            all.ofUrl("--splunk", a.url(), b.url(), update)
                    .of("--splunk-endpoint", a.endpoint(), b.endpoint())
                    .of("--splunk-acks", a.acknowledgments(), b.acknowledgments());
        } else if (wanted instanceof PostgresDestination a && present instanceof PostgresDestination b) {
            all.ofUrl("--postgres", a.url(), b.url(), update)
                    .of("--table", a.table(), b.table())
                    .of("--user", a.user(), b.user())
                    .of("--primary-key", a.keyColumns(), b.keyColumns())
                    .of("--key-format", a.keyFormat(), b.keyFormat());
        } else if (wanted instanceof RedshiftDestination a && present instanceof RedshiftDestination b) {
            all.ofUrl("--redshift", a.url(), b.url(), update)
                    .of("--table", a.table(), b.table())
                    .of("--user", a.user(), b.user())
                    .of("--iam-role", a.roleArn(), b.roleArn())
                    .of("--columns", a.columns(), b.columns())
                    .ofHidden("--copy-options", a.copyOptions(), b.copyOptions());
        } else if (wanted instanceof IcebergDestination a && present instanceof IcebergDestination b) {
            all.of("--iceberg", a.table(), b.table())
                    .of("--partition-by", a.partitionBy(), b.partitionBy())
                    .of("--location", a.location(), b.location())
                    .of("--primary-key", a.keyColumns(), b.keyColumns())
                    .of("--key-format", a.keyFormat(), b.keyFormat())
                    .ofUrl("--catalog", a.url(), b.url(), update)
                    .of("--user", a.catalog().user(), b.catalog().user())
                    .of("--warehouse", a.catalog().warehouse(), b.catalog().warehouse())
                    .ofHidden("--oauth-url", a.catalog().oauthUrl(), b.catalog().oauthUrl())
                    .of("--oauth-scope", a.catalog().oauthScope(), b.catalog().oauthScope());
        }
    }
}
