package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.api.v1.AclFilter;
import io.millrace.proto.api.v1.AlterClientQuotaRequest;
import io.millrace.proto.api.v1.AlterQuotaRequest;
import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.api.v1.CreateAclsRequest;
import io.millrace.proto.api.v1.DeleteAclsRequest;
import io.millrace.proto.api.v1.DeleteAclsResponse;
import io.millrace.proto.api.v1.DeleteIdentityRequest;
import io.millrace.proto.api.v1.DescribeAclsRequest;
import io.millrace.proto.api.v1.DescribeQuotasRequest;
import io.millrace.proto.api.v1.Identity;
import io.millrace.proto.api.v1.PutIdentityRequest;
import io.millrace.proto.api.v1.Quota;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ACL and quota methods of AccessService on real controllers. */
class AclApiTest {

    private static final Acl READ = Acl.newBuilder()
            .setResourceType(Acl.ResourceType.TOPIC)
            .setResourceName("orders")
            .setPatternType(Acl.PatternType.LITERAL)
            .setPrincipal("User:CN=shop, O=Example")
            .setHost("*")
            .setOperation(Acl.Operation.READ)
            .setEffect(Acl.Effect.ALLOW)
            .build();

    private ControllerCluster cluster;

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void oneInvalidAclRejectsTheCallAndNamesTheValue() {
        cluster.ready();
        Map<String, Acl.Builder> invalid = Map.of(
                "'db.example.com' is not an IP address", READ.toBuilder().setHost("db.example.com"),
                "'10.0.0.0/33' is not an IP address", READ.toBuilder().setHost("10.0.0.0/33"),
                "'1\"}' is not an IP address", READ.toBuilder().setHost("1\"}"),
                "'user:alice' is not a valid principal", READ.toBuilder().setPrincipal("user:alice"),
                "'User: alice' is not a valid principal", READ.toBuilder().setPrincipal("User: alice"),
                "'User:shop-*' is not a valid principal", READ.toBuilder().setPrincipal("User:shop-*"),
                "'Group:*' is not a valid principal", READ.toBuilder().setPrincipal("Group:*"),
                "control characters", READ.toBuilder().setResourceName("orders\r"),
                "not 513", READ.toBuilder().setResourceName("x".repeat(513)),
                "Literal or Prefixed", READ.toBuilder().setPatternType(Acl.PatternType.MATCH));

        invalid.forEach((message, acl) -> assertThat(failure(() -> create(List.of(READ, acl.build()))))
                .returns(ErrorCode.INVALID_ARGUMENT, MillraceException::code)
                .hasMessageContaining(message));
        assertThat(all()).isEmpty();
    }

    @Test
    void anIdentityIsDeletedOnlyAfterItsAcls() {
        cluster.ready();
        var unused = access().putIdentity(PutIdentityRequest.newBuilder()
                .setIdentity(Identity.newBuilder().setName("certificate/shop"))
                .build());
        Runnable delete = () -> {
            var ignored = access().deleteIdentity(DeleteIdentityRequest.newBuilder()
                    .setName("certificate/shop")
                    .build());
        };
        create(List.of(READ));

        assertThat(failure(delete)).hasMessageContaining("millrace acl delete --principal 'User:CN=shop, O=Example'");
        assertThat(deleteAll(1).getDeleted(0).getAclsList()).containsExactly(READ);
        delete.run();
    }

    @Test
    void theCountIsBounded() {
        cluster.ready();
        for (int batch = 0; batch < 20; batch++) {
            create(numbered(batch * 1_000, 1_000));
        }

        create(numbered(0, 1));
        assertThat(failure(() -> create(List.of(READ)))).hasMessageContaining("the limit of 20000");
        assertThat(failure(() -> create(numbered(0, 1_001)))).hasMessageContaining("at most 1000");
        assertThat(failure(() -> deleteAll(2))).hasMessageContaining("filters overlap");
        assertThat(deleteAll(1).getDeleted(0).getAclsCount()).isEqualTo(20_000);
    }

    @Test
    void aQuotaBelongsToOneUserHoweverItIsSpelled() {
        cluster.ready();
        setQuota("CN=shop");
        setQuota("certificate/shop");

        assertThat(access().describeQuotas(DescribeQuotasRequest.getDefaultInstance())
                        .getQuotasList())
                .extracting(Quota::getUser)
                .containsExactly("certificate/shop");
        for (String name : List.of("*", "group/shops", "shops*", "")) {
            assertThat(failure(() -> setQuota(name))).hasMessageContaining("'" + name + "' does not name one user");
        }
    }

    @Test
    void quotasOfClientIdsAreKeptApartFromThoseOfUsers() {
        cluster.ready();
        setQuota(ClientQuota.newBuilder().setUser("CN=shop").setClientId("app").setWriteBytesPerSecond(2));
        setQuota(ClientQuota.newBuilder().setUser("certificate/shop").setClientId("app"));
        setQuota(ClientQuota.newBuilder().setDefaultUser(false));

        var all = access().describeQuotas(DescribeQuotasRequest.getDefaultInstance());
        assertThat(all.getQuotasList()).as("what released clients see").isEmpty();
        assertThat(all.getClientQuotasList())
                .containsExactly(
                        ClientQuota.newBuilder().setReadBytesPerSecond(1).build(),
                        ClientQuota.newBuilder()
                                .setUser("certificate/shop")
                                .setClientId("app")
                                .setWriteBytesPerSecond(2)
                                .setReadBytesPerSecond(1)
                                .build());
        assertThat(failure(() -> setQuota(ClientQuota.newBuilder().setClientId("a".repeat(513)))))
                .hasMessageContaining("has 513 bytes");
        assertThat(failure(() -> setQuota(ClientQuota.newBuilder().setUser("*"))))
                .hasMessageContaining("does not name one user");
    }

    private void setQuota(ClientQuota.Builder quota) {
        var unused = access().alterClientQuota(AlterClientQuotaRequest.newBuilder()
                .setQuota(quota.setReadBytesPerSecond(1))
                .build());
    }

    private void setQuota(String user) {
        var unused = access().alterQuota(AlterQuotaRequest.newBuilder()
                .setQuota(Quota.newBuilder().setUser(user).setReadBytesPerSecond(1))
                .build());
    }

    private static List<Acl> numbered(int from, int count) {
        return IntStream.range(from, from + count)
                .mapToObj(i -> READ.toBuilder().setResourceName("t" + i).build())
                .toList();
    }

    private void create(List<Acl> acls) {
        var unused = access().createAcls(
                        CreateAclsRequest.newBuilder().addAllAcls(acls).build());
    }

    private DeleteAclsResponse deleteAll(int times) {
        return access().deleteAcls(DeleteAclsRequest.newBuilder()
                .addAllFilters(Collections.nCopies(times, AclFilter.getDefaultInstance()))
                .build());
    }

    private List<Acl> all() {
        return access().describeAcls(DescribeAclsRequest.getDefaultInstance()).getAclsList();
    }

    private AccessServiceGrpc.AccessServiceBlockingStub access() {
        return AccessServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
    }

    private static MillraceException failure(Runnable call) {
        return GrpcErrors.fromStatus(catchThrowable(call::run));
    }
}
