package io.millrace.testkit.cluster;

import io.millrace.client.AccessClient;
import io.millrace.client.MillraceClient;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Deletes what a test class has left on a shared cluster. */
final class Leftovers {
    private Leftovers() {}

    static void delete(TestCluster cluster) throws IOException {
        MillraceClient client = cluster.client();
        AccessClient access = client.access();
        deleteAll(access::acls, acl -> access.deleteAcls(List.of(acl)));
        deleteAll(client.functions()::list, it -> client.functions().delete(it.name()));
        deleteAll(client.deliveries()::list, it -> client.deliveries().forceDelete(it.name()));
        deleteAll(client.queues()::list, it -> client.queues().deleteQueue(it.name()));
        deleteAll(client.admin()::listStreams, it -> client.admin().deleteStreamAndConsumers(it.name()));
        deleteAll(client.groups()::listGroups, it -> client.groups().deleteGroup(it.name()));
        deleteAll(client.schemas()::list, it -> client.schemas().delete(it.name()));
        deleteAll(
                () -> client.registry().subjects(false), it -> client.registry().delete(it.subject(), false));
        deleteAll(
                () -> client.registry().subjects(true), it -> client.registry().delete(it.subject(), true));
        deleteAll(client.admin()::listAccessKeys, it -> client.admin().deleteAccessKey(it.id()));
        deleteAll(access::identities, it -> access.deleteIdentity(it.name()));
        deleteAll(
                () -> access.policies().stream().filter(it -> !it.builtIn()).toList(),
                it -> access.deletePolicy(it.name()));
        FileTree.delete(cluster.delivered());
        Files.createDirectories(cluster.delivered());
    }

    /** Some things take a while to disappear, and some are in use until another one of their kind has. */
    private static <T> void deleteAll(Supplier<List<T>> list, Consumer<T> delete) {
        Await.until(
                "the test's leftovers are deleted",
                () -> {
                    List<T> left = list.get();
                    left.forEach(item -> tryToDelete(item, delete));
                    return left.isEmpty();
                },
                () -> list.get().toString());
    }

    private static <T> void tryToDelete(T item, Consumer<T> delete) {
        try {
            delete.accept(item);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.RESOURCE_IN_USE && e.code() != ErrorCode.RESOURCE_NOT_FOUND) {
                throw e;
            }
        }
    }
}
