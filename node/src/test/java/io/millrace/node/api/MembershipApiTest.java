package io.millrace.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.grpc.Reply;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ProcessInfo.MovePhase;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.cluster.ReplicaHost;
import io.millrace.node.fake.FakeCluster;
import io.millrace.proto.internal.v1.GroupMember;
import io.millrace.proto.internal.v1.SetMembersRequest;
import io.millrace.proto.internal.v1.SetMembersResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A late call of the controllers does not undo what they have decided since. */
class MembershipApiTest {

    private static final GroupId GROUP = new GroupId(1);

    private final FakeCluster cluster = new FakeCluster(new NodeId("a"));
    private final MembershipApi api = new MembershipApi(cluster, new Controller(), new ObedientHost());
    private CompletableFuture<Boolean> confirmation = CompletableFuture.completedFuture(true);

    @Test
    void duringAMoveOnlyItsResultIsAccepted() {
        learnMove(MovePhase.JOINING);

        assertThat(setMembers("a", "b", "d")).isCompleted();
        assertThat(setMembers("a", "b", "c")).isCompletedExceptionally();
    }

    @Test
    void afterAMoveWasAbandonedOnlyTheFormerMembersAreAccepted() {
        learnMove(MovePhase.ABANDONED);

        assertThat(setMembers("a", "b", "c")).isCompleted();
        assertThat(setMembers("a", "b", "d")).isCompletedExceptionally();
    }

    @Test
    void aLateCallIsNotJudgedByMetadataThatIsAsOld() {
        learnMove(MovePhase.JOINING);
        confirmation = new CompletableFuture<>();
        CompletableFuture<SetMembersResponse> late = setMembers("a", "b", "d");

        learnMove(MovePhase.ABANDONED);
        confirmation.complete(true);

        assertThat(late).isCompletedExceptionally();
    }

    @Test
    void aNodeThatIsCutOffFromTheControllersChangesNoMembers() {
        learnMove(MovePhase.JOINING);
        confirmation = CompletableFuture.completedFuture(false);

        assertThat(setMembers("a", "b", "d")).isCompletedExceptionally();
    }

    private void learnMove(MovePhase phase) {
        cluster.learn(
                MetadataRecords.group(
                        GROUP, Stream.of("a", "b", "c").map(NodeId::new).toList()),
                MetadataRecords.process(
                        new ProcessInfo.Relocating(9, 1, GROUP, new NodeId("c"), new NodeId("d"), phase)));
    }

    private CompletableFuture<SetMembersResponse> setMembers(String... nodes) {
        SetMembersRequest.Builder request = SetMembersRequest.newBuilder().setGroup(GROUP.value());
        for (String node : nodes) {
            request.addMembers(GroupMember.newBuilder()
                    .setNodeId(node)
                    .setEndpoint(node + ":1")
                    .setRaftEndpoint(node + ":2"));
        }
        return Reply.to(reply -> api.setMembers(request.build(), reply));
    }

    private final class Controller implements MetadataFreshness {
        @Override
        public long version() {
            return cluster.image().version();
        }

        @Override
        public CompletableFuture<Boolean> confirm() {
            return confirmation;
        }
    }

    private static final class ObedientHost implements ReplicaHost {
        @Override
        public Map<GroupId, Set<NodeId>> groups() {
            return Map.of();
        }

        @Override
        public void create(GroupId group, List<NodeInfo> members) {}

        @Override
        public void createOrRebuild(GroupId group, List<NodeInfo> members) {}

        @Override
        public void rebuild(GroupId group, List<NodeInfo> members) {}

        @Override
        public void join(GroupId group, List<NodeInfo> members) {}

        @Override
        public void update(GroupId group, List<NodeInfo> members) {}

        @Override
        public void remove(GroupId group) {}

        @Override
        public CompletableFuture<Void> setMembers(GroupId group, List<NodeInfo> members) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<Void> handOver(GroupId group, NodeId target) {
            return CompletableFuture.completedFuture(null);
        }
    }
}
