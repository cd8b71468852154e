package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.function.Functions;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.proto.api.v1.CoordinatorMessage;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.FunctionCounts;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.JoinGroup;
import io.millrace.proto.api.v1.ReportFunctionRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.UpdateFunctionRequest;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How three controllers check and store the settings of functions. */
class FunctionApiTest {

    private static final String URL = "https://hooks.example/services/s3cr3t?token=t0ken";
    private static final FunctionSpec SPEC =
            FunctionSpec.newBuilder().setStreamName("s").setUrl(URL).build();

    @TempDir
    Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void thePathOfAUrlIsStoredSealedAndSurvivesUpdatesAndANewKey() {
        ready();
        FunctionInfo created = create("f", SPEC);
        assertThat(created.getSpec().getUrl()).isEqualTo("https://hooks.example/***");
        assertThat(created.getSpec().getSealedUrl()).isEmpty();
        assertThat(storedBytes()).doesNotContain("s3cr3t", "t0ken");

        assertThat(update(created.getSpec()).getVersion()).as("nothing changed").isEqualTo(created.getVersion());
        var unused = update(created.getSpec().toBuilder().setBatchSize(7).build());
        assertThat(storedBytes()).doesNotContain("s3cr3t", "t0ken");

        cluster.sealing = SealingKeys.of(List.of("new", "old"));
        cluster.env.runFor(Duration.ofSeconds(5));
        cluster.sealing = SealingKeys.of(List.of("new"));
        assertThat(openedUrl()).isEqualTo(URL);
    }

    @Test
    void aUrlThatNoKeyOpensMustBeGivenAgain() {
        ready();
        FunctionInfo created = create("f", SPEC);
        cluster.sealing = SealingKeys.of(List.of("other"));
        assertThatThrownBy(() -> update(created.getSpec())).hasMessageContaining("Give the URL again");
        var unused = update(SPEC);
        assertThat(openedUrl()).isEqualTo(URL);
    }

    @Test
    void mappingsAreToldApartByTheirEndpointKeys() {
        ready();
        var unused = create("", SPEC);
        unused = create("", SPEC.toBuilder().setUrl(URL + "2").build());
        assertThatThrownBy(() -> create("", SPEC)).hasMessageContaining("already connected");
    }

    @Test
    void urlsThatWereStoredInClearAreSealedAndTheOldLogFileIsLeft() {
        ready();
        long term = cluster.logs.term();
        cluster.logs.commit(cluster.env.time().wallMillis(), inClear("f"), inClear("g"));

        cluster.heartbeats();
        cluster.env.runFor(Duration.ofSeconds(8));
        assertThat(storedBytes()).doesNotContain("s3cr3t");
        assertThat(openedUrl()).isEqualTo(URL);
        assertThat(cluster.logs.term()).as("one new term for both").isEqualTo(term + 1);
    }

    private static MetadataEntry inClear(String name) {
        return MetadataEntry.newBuilder()
                .setFeatureLevel(6)
                .setPutDefinition(PutDefinitionCommand.newBuilder()
                        .setKind(Functions.KIND)
                        .setName(name)
                        .setId(name)
                        .setStreamName("s")
                        .setSpec(SPEC.toByteString()))
                .build();
    }

    @Test
    void theWorkersOfADeletedFunctionGetNothingOfAnotherOneWithItsName() {
        ready();
        String former = create("f", SPEC).getId();
        var unused = functions()
                .deleteFunction(FunctionRequest.newBuilder().setName("f").build());
        assertThat(join(former)).isEqualTo("RESOURCE_NOT_FOUND");
        assertThat(share(former)).isZero();
        cluster.env.runFor(Duration.ofSeconds(3));
        assertThat(join(former)).as("it must not create the group again").isEqualTo("RESOURCE_NOT_FOUND");
        String present = create("f", SPEC).getId();

        assertThat(join(former)).isEqualTo("RESOURCE_NOT_FOUND");
        assertThat(share(former)).isZero();
        assertThat(join(present)).isEqualTo("joined");
        assertThat(share(present)).isPositive();
    }

    private int share(String id) {
        return functions()
                .reportFunction(ReportFunctionRequest.newBuilder()
                        .setName("f")
                        .setId(id)
                        .setServer("n1")
                        .setCounts(FunctionCounts.getDefaultInstance())
                        .build())
                .getConcurrency();
    }

    /** Returns "joined", or the code of the rejection. */
    private String join(String id) {
        CompletableFuture<String> outcome = new CompletableFuture<>();
        JoinGroup.Builder join = JoinGroup.newBuilder()
                .setGroupName(Functions.group("f"))
                .setWorkerId("w")
                .setDefinitionId(id);
        join.addStreamsBuilder().setStreamName("s").getStartBuilder().setType(StartType.TRIM_HORIZON);
        GroupServiceGrpc.newStub(cluster.channel(cluster.endpoint("c1")))
                .work(new StreamObserver<>() {
                    @Override
                    public void onNext(CoordinatorMessage message) {
                        outcome.complete("joined");
                    }

                    @Override
                    public void onError(Throwable failure) {
                        outcome.complete(GrpcErrors.fromStatus(failure).code().name());
                    }

                    @Override
                    public void onCompleted() {}
                })
                .onNext(WorkerMessage.newBuilder().setJoin(join).build());
        cluster.env.runFor(Duration.ofMillis(100));
        return outcome.getNow("no response");
    }

    private void ready() {
        cluster.ready();
        cluster.createStream("s", 1);
        cluster.env.runFor(Duration.ofSeconds(1));
    }

    private FunctionServiceGrpc.FunctionServiceBlockingStub functions() {
        return FunctionServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
    }

    private FunctionInfo create(String name, FunctionSpec spec) {
        return functions()
                .createFunction(CreateFunctionRequest.newBuilder()
                        .setName(name)
                        .setSpec(spec)
                        .build());
    }

    private FunctionInfo update(FunctionSpec spec) {
        return functions()
                .updateFunction(UpdateFunctionRequest.newBuilder()
                        .setName("f")
                        .setSpec(spec)
                        .build());
    }

    private FunctionInfo stored() {
        return Functions.in(cluster.controllers.get(0).image()).get(0);
    }

    private String storedBytes() {
        return stored().toByteString().toString(StandardCharsets.ISO_8859_1);
    }

    private String openedUrl() {
        return new EndpointKeys(() -> cluster.sealing, cluster.env.random("test"))
                .opened(stored())
                .getUrl();
    }
}
