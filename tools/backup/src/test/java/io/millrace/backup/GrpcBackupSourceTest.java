package io.millrace.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.FollowImageRequest;
import io.millrace.proto.internal.v1.ImageUpdate;
import io.millrace.proto.internal.v1.MetadataVersionRequest;
import io.millrace.proto.internal.v1.MetadataVersionResponse;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.ProposeRequest;
import io.millrace.proto.internal.v1.ProposeResponse;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.server.config.ConfigLoader;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GrpcBackupSourceTest {

    private static final GroupId GROUP = new GroupId(1);

    private final List<Runnable> cleanup = new ArrayList<>();
    private final AtomicInteger refusals = new AtomicInteger();
    private final MetadataImage cut = image(1, "old");
    private volatile MetadataImage present = cut;

    @AfterEach
    void stop() {
        cleanup.forEach(Runnable::run);
    }

    @Test
    void aGroupIsFoundOnNodesThatHaveJoinedDuringTheBackup() throws IOException {
        Map<String, ManagedChannel> channels = Map.of(
                "controller:7400", serve(new Controller()),
                "old:7400", serve(new Node(false)),
                "new:7400", serve(new Node(true)));
        BackupSource source = new GrpcBackupSource(
                ConfigLoader.of(
                        Map.of("node.id", "controller", "cluster.controllers", "controller@controller:7400:7401")),
                channels::get,
                new SilentNarrator(new Hurried()));
        GroupCommand command = GroupCommand.getDefaultInstance();
        assertThatThrownBy(() -> source.propose(cut, GROUP, command)).hasMessageContaining("no leader");

        present = image(2, "new");
        assertThat(source.propose(cut, GROUP, command).getIndex()).isEqualTo(7);

        // Renewals must not wait for the former nodes again, or the controllers would give the backup up.
        refusals.set(0);
        assertThat(source.propose(cut, GROUP, command).getIndex()).isEqualTo(7);
        assertThat(refusals).hasValue(0);
    }

    private static MetadataImage image(long version, String node) {
        NodeId id = new NodeId(node);
        return MetadataDelta.next(
                MetadataImage.EMPTY,
                version,
                List.of(
                        MetadataRecords.node(new NodeInfo(id, "a", node + ":7400", node + ":7401", 1, "test")),
                        MetadataRecords.group(GROUP, List.of(id))));
    }

    private ManagedChannel serve(BindableService service) throws IOException {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(service)
                .build()
                .start();
        cleanup.add(server::shutdownNow);
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        server.getListenSockets().getFirst())
                .usePlaintext()
                .build();
        cleanup.add(channel::shutdownNow);
        return channel;
    }

    private final class Controller extends ControllerServiceGrpc.ControllerServiceImplBase {
        @Override
        public void metadataVersion(MetadataVersionRequest request, StreamObserver<MetadataVersionResponse> caller) {
            caller.onNext(MetadataVersionResponse.newBuilder()
                    .setVersion(present.version())
                    .build());
            caller.onCompleted();
        }

        @Override
        public void followImage(FollowImageRequest request, StreamObserver<ImageUpdate> caller) {
            ImageUpdate.Builder update = ImageUpdate.newBuilder()
                    .setVersion(present.version())
                    .setSnapshot(true)
                    .setComplete(true);
            present.toRecords().forEach(change -> update.addRecords(change.toByteString()));
            caller.onNext(update.build());
        }
    }

    private final class Node extends NodeServiceGrpc.NodeServiceImplBase {
        private final boolean leads;

        Node(boolean leads) {
            this.leads = leads;
        }

        @Override
        public void propose(ProposeRequest request, StreamObserver<ProposeResponse> caller) {
            if (leads) {
                caller.onNext(ProposeResponse.newBuilder().setIndex(7).build());
                caller.onCompleted();
            } else {
                refusals.incrementAndGet();
                caller.onError(GrpcErrors.toStatus(new MillraceException(ErrorCode.UNAVAILABLE, "It has no replica.")));
            }
        }
    }

    /** Each pause ends at once, and lets half a minute pass. */
    private static final class Hurried implements Environment, Timers {
        private final SimulatedEnvironment simulated = new SimulatedEnvironment(1);

        @Override
        public TimeSource time() {
            return simulated.time();
        }

        @Override
        public Timers timers() {
            return this;
        }

        @Override
        public RandomSource random(String component) {
            return simulated.random(component);
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
            Timer timer = simulated.timers().after(delay, task);
            simulated.runFor(Duration.ofSeconds(30));
            return timer;
        }

        @Override
        public Timer every(Duration pause, Runnable task) {
            return simulated.timers().every(pause, task);
        }
    }
}
