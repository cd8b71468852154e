package io.millrace.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Each letter is a server, and {@code a} leads. */
class VoterPlanTest {
    private final Map<NodeId, DescribeReplicaResponse> answers = new TreeMap<>();

    @Test
    void votersAreAddedOneAtATimeOnceAllRun() {
        run("b", "abc");
        assertThat(plan("a", "abc").voters()).isEqualTo(ids("a"));
        assertThat(plan("a", "abc").pending())
                .containsEntry(new NodeId("b"), "does not vote yet, because c does not run as a controller");
        run("c", "abc");
        assertThat(plan("a", "abc").voters()).isEqualTo(ids("ab"));
        assertThat(plan("ab", "abc").voters()).isEqualTo(ids("abc"));
        assertThat(plan("abc", "abc").pending()).isEmpty();
    }

    @Test
    void aReplacementWaitsForEqualListsAndForTheOldController() {
        run("d", "abd");
        run("b", "abc");
        assertThat(plan("abc", "abd").voters()).isEqualTo(ids("abc"));
        run("b", "abd");
        assertThat(plan("abc", "abd").voters()).isEqualTo(ids("abd"));
        run("c", "abc");
        assertThat(plan("abc", "abd").voters()).isEqualTo(ids("abc"));
    }

    @Test
    void aServerThatLostItsListRemovesNobody() {
        assertThat(plan("abc", "a").voters()).isEqualTo(ids("abc"));
    }

    @Test
    void controllersOfAnotherClusterAreNotAdded() {
        run("bc", "abc");
        answers.replaceAll((id, answer) ->
                answer.toBuilder().setVoter(true).setLeaderId("b").build());
        assertThat(plan("a", "abc").voters()).isEqualTo(ids("a"));
    }

    @Test
    void aLeaderThatIsBeingReplacedHandsOver() {
        run("b", "bcd");
        run("c", "abc");
        assertThat(plan("abc", "abc").heirs()).isEqualTo(ids("b"));
    }

    private void run(String servers, String list) {
        ids(servers)
                .forEach(id -> answers.put(
                        id,
                        DescribeReplicaResponse.newBuilder()
                                .setRunning(true)
                                .addAllConfiguredMembers(
                                        ids(list).stream().map(NodeId::value).toList())
                                .build()));
    }

    private VoterPlan plan(String voters, String list) {
        return VoterPlan.of(new NodeId("a"), ids(voters), ids(list), answers);
    }

    private static Set<NodeId> ids(String letters) {
        return letters.chars()
                .mapToObj(letter -> new NodeId(Character.toString(letter)))
                .collect(Collectors.toSet());
    }
}
