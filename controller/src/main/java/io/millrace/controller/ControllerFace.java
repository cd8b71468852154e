package io.millrace.controller;

import io.millrace.common.auth.Callers;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.controller.autoscale.NodeLoad;
import io.millrace.controller.balance.Balancer;
import io.millrace.controller.calls.CommandShares;
import io.millrace.controller.cluster.ControllerBackend;
import io.millrace.controller.cluster.TimeKeeper;
import io.millrace.controller.command.Creators;
import io.millrace.controller.command.Response;
import io.millrace.controller.delivery.command.Authors;
import io.millrace.controller.encryption.EncryptingProposer;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.log.MetadataProposer;
import io.millrace.controller.origin.ShareOrigins;
import io.millrace.controller.placement.LeaderBalancer;
import io.millrace.controller.publish.ImageFollower;
import io.millrace.controller.publish.ImagePublisher;
import io.millrace.controller.status.FailedPruning;
import io.millrace.controller.status.Finding;
import io.millrace.controller.status.Finding.Kind;
import io.millrace.controller.stream.command.GraceCommands;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * The controller as its gRPC services see it.
 *
 * @param controller whose face it is
 * @param proposer door to the log
 * @param commands proposes the commands of callers
 * @param duties what the leader does by itself
 * @param balancer moves partitions
 * @param time keeps the cluster's time
 * @param answers runs what is answered after a majority was asked
 * @param shares limits the commands of each caller
 */
record ControllerFace(
        Controller controller,
        MetadataProposer proposer,
        EncryptingProposer commands,
        LeaderDuties duties,
        Balancer balancer,
        TimeKeeper time,
        Executor answers,
        CommandShares shares)
        implements ControllerBackend {

    @Override
    public MetadataImage image() {
        return controller.image();
    }

    @Override
    public Liveness liveness() {
        return controller.liveness().view();
    }

    @Override
    public Map<NodeId, String> laggingControllers() {
        return proposer.laggingMembers();
    }

    @Override
    public boolean leads() {
        return proposer.leads();
    }

    @Override
    public Optional<String> otherLeaderEndpoint() {
        return proposer.otherLeaderEndpoint();
    }

    @Override
    public CompletableFuture<Void> upToDate() {
        return proposer.upToDate().thenRunAsync(() -> {}, answers);
    }

    @Override
    public CompletableFuture<Response> propose(MetadataEntry command) {
        Optional<String> shortage = controller.lackOfMemory(command);
        if (shortage.isPresent()) {
            return CompletableFuture.failedFuture(new MillraceException(ErrorCode.LIMIT_EXCEEDED, shortage.get()));
        }
        MetadataEntry undoable = GraceCommands.withGrace(
                controller.purger().keeping(command, image()), controller.retentionGrace(), image().cluster());
        MetadataEntry complete = ShareOrigins.addTo(
                undoable, controller.stateMachine().coordination().kafkaGroups(), image());
        MetadataEntry named = Creators.named(complete, Callers.current(), image());
        return shares.admit(named, () -> commands.propose(named));
    }

    @Override
    public void heard(NodeReport report) {
        controller.liveness().heard(report);
    }

    @Override
    public ClusterTime lookAtClocks() {
        return time.look();
    }

    @Override
    public void loaded(NodeId node, NodeLoad load) {
        controller.liveness().loaded(node, load);
    }

    @Override
    public List<LeaderBalancer.Transfer> transfers() {
        return duties.transfers();
    }

    @Override
    public List<Finding> findings() {
        return Stream.of(
                        Kind.MIRROR.ofAll(controller.mirrors().problems(image())),
                        Kind.RESTORE.ofAll(MirrorStreams.unfinishedRestores(image())),
                        Kind.ERASURE.ofAll(ErasureLedger.unreadableStreams(image())),
                        Kind.SLOW_ERASURE.ofAll(ErasureLedger.overdue(image(), controller.nowMillis())),
                        Kind.BALANCER.ofAll(balancer.report().imbalances()),
                        Kind.PLACEMENT.ofAll(duties.imbalances()),
                        controller.purger().findings(image()),
                        Kind.AUTHOR.ofAll(Authors.stopped(image())),
                        controller.retentionFindings(),
                        controller.agingFindings(),
                        controller.overdueBackup().stream().toList(),
                        FailedPruning.of(image().cluster().backupHistory()).stream()
                                .toList())
                .flatMap(List::stream)
                .toList();
    }

    @Override
    public MillraceException notLeader() {
        return proposer.notLeader();
    }

    @Override
    public ImagePublisher.Subscription follow(ImageFollower follower, long fromVersion) {
        return controller.publisher().follow(follower, fromVersion);
    }
}
