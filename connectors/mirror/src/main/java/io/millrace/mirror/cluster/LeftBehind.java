package io.millrace.mirror.cluster;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListDeliveriesResponse;
import io.millrace.proto.api.v1.ListFunctionsRequest;
import io.millrace.proto.api.v1.ListFunctionsResponse;
import io.millrace.proto.api.v1.ListQueuesRequest;
import io.millrace.proto.api.v1.ListQueuesResponse;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.TableDescription;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the queues, deliveries, functions and tables that a promotion leaves at the source, because a mirror does not copy them. */
final class LeftBehind {
    /** The tables of mirrors, and those that the KCL has beside its leases. A group or a worker in them may be named after a stream. */
    private static final Pattern WITHOUT_CHECKPOINTS =
            Pattern.compile("millrace-mirror-.*|.*-(CoordinatorState|WorkerMetricStats)");

    /** A queue, delivery or function, with the stream or the queue that it reads. A standalone queue has neither. */
    private record Reader(String name, String stream, String queue) {
        boolean isStandalone() {
            return stream.isEmpty() && queue.isEmpty();
        }
    }

    private record Page(List<Reader> readers, boolean hasMore) {}

    private final Mirror mirror;
    private final List<String> found = new ArrayList<>();

    private LeftBehind(Mirror mirror) {
        this.mirror = mirror;
    }

    /**
     * Names the readers of some streams that this cluster lacks, and the standalone queues that the mirror's selection matches. A standalone
     * queue counts even if this cluster has its namesake, which lacks its messages. A kind that cannot be listed counts too. Blocks.
     */
    static List<String> of(Mirror mirror, Set<String> streams) {
        LeftBehind left = new LeftBehind(mirror);
        Set<String> queues = left.add(
                "queue",
                LeftBehind::queues,
                queue -> queue.isStandalone()
                        ? mirror.settings.streams().test(queue.name())
                        : streams.contains(queue.stream()));
        left.add("delivery", LeftBehind::deliveries, delivery -> streams.contains(delivery.stream()));
        left.add(
                "function",
                LeftBehind::functions,
                function -> streams.contains(function.stream()) || queues.contains(function.queue()));
        left.check("table", () -> left.addTables(streams));
        return left.found;
    }

    /** Readers other than the KCL, such as Spring's binder, store checkpoints in their own way. Their items name the stream. */
    private void addTables(Set<String> streams) {
        Set<String> names = new TreeSet<>(mirror.source.tables());
        names.removeIf(WITHOUT_CHECKPOINTS.asMatchPredicate());
        if (!names.isEmpty()) {
            mirror.source.groups().forEach(group -> names.remove(group.getGroupName()));
        }
        names.stream()
                .flatMap(name -> mirror.source.table(name).stream())
                .map(TableDescription::getTable)
                .filter(table -> mirror.source.items(table).stream()
                        .flatMap(item -> item.getValuesMap().values().stream())
                        .flatMap(value -> Stream.of(value.getS().split(":", -1)))
                        .anyMatch(streams::contains))
                .forEach(table -> found.add("the checkpoints in table " + table.getTableName()));
    }

    /** Returns the names of the affected ones, whether or not this cluster has them. */
    private Set<String> add(String kind, BiFunction<ClusterCalls, String, Page> pages, Predicate<Reader> isAffected) {
        Set<String> names = new HashSet<>();
        check(kind, () -> {
            List<Reader> affected =
                    all(mirror.source, pages).stream().filter(isAffected).toList();
            Set<Reader> here = affected.isEmpty() ? Set.of() : Set.copyOf(all(mirror.destination, pages));
            for (Reader reader : affected) {
                names.add(reader.name());
                if (reader.isStandalone() || !here.contains(reader)) {
                    found.add(kind + " " + reader.name());
                }
            }
        });
        return names;
    }

    private void check(String kind, Runnable search) {
        try {
            search.run();
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.ACCESS_DENIED) {
                throw e;
            }
            found.add("any " + kind + " (not checked: " + e.getMessage() + ")");
        }
    }

    private static List<Reader> all(Site site, BiFunction<ClusterCalls, String, Page> pages) {
        List<Reader> all = new ArrayList<>();
        Page page;
        do {
            page = pages.apply(
                    site.calls(), all.isEmpty() ? "" : all.get(all.size() - 1).name());
            all.addAll(page.readers());
        } while (page.hasMore());
        return all;
    }

    private static Page queues(ClusterCalls cluster, String after) {
        ListQueuesResponse page = cluster.call(
                QueueAdminServiceGrpc.getListQueuesMethod(),
                ListQueuesRequest.newBuilder().setAfterName(after).build());
        return new Page(
                page.getQueuesList().stream()
                        .map(it -> new Reader(it.getName(), it.getSpec().getStreamName(), ""))
                        .toList(),
                page.getMore());
    }

    private static Page deliveries(ClusterCalls cluster, String after) {
        ListDeliveriesResponse page = cluster.call(
                DeliveryServiceGrpc.getListDeliveriesMethod(),
                ListDeliveriesRequest.newBuilder().setExclusiveStartName(after).build());
        return new Page(
                page.getDeliveriesList().stream()
                        .map(it -> new Reader(it.getName(), it.getSpec().getStreamName(), ""))
                        .toList(),
                page.getHasMore());
    }

    private static Page functions(ClusterCalls cluster, String after) {
        ListFunctionsResponse page = cluster.call(
                FunctionServiceGrpc.getListFunctionsMethod(),
                ListFunctionsRequest.newBuilder().setAfterName(after).build());
        return new Page(
                page.getFunctionsList().stream()
                        .map(it -> new Reader(
                                it.getName(),
                                it.getSpec().getStreamName(),
                                it.getSpec().getQueueName()))
                        .toList(),
                page.getMore());
    }
}
