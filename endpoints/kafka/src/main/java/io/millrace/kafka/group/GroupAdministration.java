package io.millrace.kafka.group;

import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.ListKafkaGroupsRequest;
import io.millrace.proto.api.v1.ListKafkaGroupsResponse;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;

/** Serves ListGroups and DeleteGroups. */
final class GroupAdministration {

    private GroupAdministration() {}

    /**
     * Clients ask every broker and join the lists, so only the coordinator lists groups. A caller who may not list all of them gets
     * those that it may describe.
     */
    static CompletableFuture<ListGroupsResponseData> list(RequestContext context, ListGroupsRequestData request) {
        boolean listsAll = context.authorize(
                KafkaGroupServiceGrpc.getListKafkaGroupsMethod(), ListKafkaGroupsRequest.getDefaultInstance());
        Predicate<String> visible = name -> listsAll || CoordinatorLookup.mayDescribe(context, name);
        return ControllerCalls.retrying(
                        listsAll ? context : context.asServer(),
                        KafkaGroupServiceGrpc.getListKafkaGroupsMethod(),
                        ListKafkaGroupsRequest.getDefaultInstance())
                .thenCombine(
                        CoordinatorLookup.brokers(context),
                        (all, brokers) -> new ListGroupsResponseData()
                                .setGroups(
                                        CoordinatorLookup.isCoordinator(context, brokers)
                                                ? select(all, visible, request)
                                                : List.of()))
                .exceptionally(failure ->
                        new ListGroupsResponseData().setErrorCode(GroupCalls.code(GroupCalls.errorOf(failure))));
    }

    private static List<ListGroupsResponseData.ListedGroup> select(
            ListKafkaGroupsResponse all, Predicate<String> visible, ListGroupsRequestData request) {
        Predicate<String> states = filter(request.statesFilter());
        Predicate<String> types = filter(request.typesFilter());
        return all.getGroupsList().stream()
                .filter(group -> visible.test(group.getGroupName()))
                .map(group -> new ListGroupsResponseData.ListedGroup()
                        .setGroupId(group.getGroupName())
                        .setProtocolType(group.getProtocolType())
                        .setGroupState(group.getState())
                        .setGroupType(GroupDescriptions.type(group)))
                .filter(group -> states.test(group.groupState()) && types.test(group.groupType()))
                .toList();
    }

    private static Predicate<String> filter(List<String> values) {
        Set<String> wanted = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        values.forEach(value -> wanted.add(value.trim()));
        return value -> wanted.isEmpty() || wanted.contains(value);
    }

    static CompletableFuture<DeleteGroupsResponseData> delete(RequestContext context, DeleteGroupsRequestData request) {
        return ControllerCalls.forEach(
                        request.groupsNames().stream().distinct().toList(),
                        name -> GroupCalls.call(
                                        context,
                                        KafkaGroupServiceGrpc.getDeleteKafkaGroupMethod(),
                                        KafkaGroupRequest.newBuilder()
                                                .setGroupName(name)
                                                .build())
                                .thenApply(response -> new DeleteGroupsResponseData.DeletableGroupResult()
                                        .setGroupId(name)
                                        .setErrorCode(GroupCalls.code(response.getError()))
                                        .setErrorMessage(GroupCalls.orNull(
                                                response.getError().getMessage()))))
                .thenApply(results -> {
                    DeleteGroupsResponseData data = new DeleteGroupsResponseData();
                    data.results().addAll(results);
                    return data;
                });
    }
}
