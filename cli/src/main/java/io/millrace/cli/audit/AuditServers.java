package io.millrace.cli.audit;

import io.grpc.StatusRuntimeException;
import io.millrace.cli.live.ServerList;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.Retry;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.GroupStatus;
import io.millrace.proto.api.v1.ListShardsRequest;
import io.millrace.proto.api.v1.ListShardsResponse;
import io.millrace.proto.api.v1.Shard;
import io.millrace.proto.internal.v1.AuditServiceGrpc;
import io.millrace.proto.internal.v1.AuditServiceGrpc.AuditServiceBlockingStub;
import io.millrace.proto.internal.v1.AuditTotals;
import io.millrace.proto.internal.v1.DescribeAuditsRequest;
import io.millrace.proto.internal.v1.GroupAuditStatus;
import io.millrace.proto.internal.v1.LostRange;
import io.millrace.proto.internal.v1.SkipLostRecordsRequest;
import io.millrace.proto.internal.v1.StartAuditRequest;
import io.millrace.server.grpc.ServerChannels;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** The nodes, asked one after the other; those that do not answer are passed over, for another one may lead their groups now. */
final class AuditServers {

    private static final long TIMEOUT_SECONDS = 10;

    private final ServerList list;
    private final ServerChannels channels;
    private Map<String, String> nodes;

    AuditServers(ServerList list, ServerChannels channels) {
        this.channels = channels;
        this.list = list;
        nodes = list.nodes();
    }

    /**
     * Lists the nodes again, because one may have joined or changed its address, and returns those of the groups that have been deleted
     * or have no shard of the stream left. While no server can tell, the nodes stay the same, and no group is returned.
     */
    Set<Integer> refresh(Set<Integer> groups, String stream) {
        try {
            nodes = list.nodes();
            Set<Integer> emptied = new TreeSet<>(groups);
            emptied.removeAll(groups(stream));
            return emptied;
        } catch (CommandFailure noResponse) {
            return Set.of();
        }
    }

    /** Returns where the partitions are now, which only a controller can tell. */
    Placement placement() {
        return Placement.of(list.metadata());
    }

    /**
     * An answer and the node that gave it.
     *
     * @param emptied whether this was the last answer before the group's shards left it
     */
    record Led(String node, GroupAuditStatus audit, boolean emptied) {

        Led asEmptied() {
            return new Led(node, audit, true);
        }

        /** Adds what the group's earlier audit found, which would otherwise be missing from the report. */
        Led after(Led earlier) {
            AuditTotals found = earlier.audit.getState().getPass().getTotals();
            GroupAuditStatus.Builder both = audit.toBuilder();
            AuditTotals.Builder totals = both.getStateBuilder().getPassBuilder().getTotalsBuilder();
            totals.setDivergent(totals.getDivergent() + found.getDivergent())
                    .setDamaged(totals.getDamaged() + found.getDamaged())
                    .setRepaired(totals.getRepaired() + found.getRepaired());
            return new Led(node, both.build(), emptied);
        }
    }

    /** Groups that hold shards of the stream; of all streams when it has no name. */
    Set<Integer> groups(String stream) {
        if (!stream.isEmpty()) {
            return groupsOf(stream);
        }
        return list.status().getGroupsList().stream()
                .map(GroupStatus::getGroup)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private Set<Integer> groupsOf(String stream) {
        Set<Integer> groups = new TreeSet<>();
        ListShardsRequest request =
                ListShardsRequest.newBuilder().setStreamName(stream).build();
        while (true) {
            ListShardsResponse page = page(request);
            page.getShardsList().stream().map(Shard::getGroup).forEach(groups::add);
            if (page.getNextToken().isEmpty()) {
                return groups;
            }
            request = ListShardsRequest.newBuilder()
                    .setNextToken(page.getNextToken())
                    .build();
        }
    }

    private ListShardsResponse page(ListShardsRequest request) {
        return list.atOne(server -> {
            try {
                return AdminServiceGrpc.newBlockingStub(server)
                        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .listShards(request);
            } catch (StatusRuntimeException e) {
                throw refusal(e);
            }
        });
    }

    /** What another server would say too. */
    private static RuntimeException refusal(StatusRuntimeException e) {
        MillraceException failure = GrpcErrors.fromStatus(e);
        return failure.code() == ErrorCode.RESOURCE_NOT_FOUND ? failure : e;
    }

    /** Begins; gives the groups that are led by a node that answered. */
    Set<Integer> start(Set<Integer> groups, String stream, long id) {
        StartAuditRequest request = StartAuditRequest.newBuilder()
                .addAllGroups(groups)
                .setStreamName(stream)
                .setAuditId(id)
                .build();
        Set<Integer> begun = new TreeSet<>();
        for (String endpoint : nodes.values()) {
            try {
                begun.addAll(stub(endpoint).startAudit(request).getGroupsList());
            } catch (StatusRuntimeException e) {
                throwIfPermanent(e);
            }
        }
        return begun;
    }

    /** Asks the leader of a group to list, or to skip, the lost records of a stream. */
    List<LostRange> skipLost(int group, String stream, boolean dryRun) {
        SkipLostRecordsRequest request = SkipLostRecordsRequest.newBuilder()
                .setGroup(group)
                .setStreamName(stream)
                .setDryRun(dryRun)
                .build();
        for (String endpoint : nodes.values()) {
            try {
                return stub(endpoint).skipLostRecords(request).getRangesList();
            } catch (StatusRuntimeException e) {
                throwIfPermanent(e);
            }
        }
        throw CommandFailure.refused(
                "group " + group + " has no leader that responds; 'millrace cluster status' shows why");
    }

    /** The audits of all groups, by group. */
    Map<Integer, Led> describe() {
        Map<Integer, Led> audits = new TreeMap<>();
        nodes.forEach((node, endpoint) -> {
            try {
                stub(endpoint)
                        .describeAudits(DescribeAuditsRequest.getDefaultInstance())
                        .getGroupsList()
                        .forEach(audit -> audits.put(audit.getGroup(), new Led(node, audit, false)));
            } catch (StatusRuntimeException e) {
                throwIfPermanent(e);
            }
        });
        return audits;
    }

    /** A node with any other failure is passed over, because whoever leads its groups now responds. */
    private static void throwIfPermanent(StatusRuntimeException e) {
        MillraceException failure = GrpcErrors.fromStatus(e);
        if (failure.code().retry() == Retry.NEVER && failure.code() != ErrorCode.RESOURCE_NOT_FOUND) {
            throw failure;
        }
    }

    private AuditServiceBlockingStub stub(String endpoint) {
        return AuditServiceGrpc.newBlockingStub(channels.to(endpoint))
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
}
