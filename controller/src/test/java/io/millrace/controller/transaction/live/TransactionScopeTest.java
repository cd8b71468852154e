package io.millrace.controller.transaction.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.transaction.state.TransactionScopes;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionState;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The partitions and groups that a producer of the older protocol has added. */
class TransactionScopeTest {
    private final TransactionRig rig = new TransactionRig();
    private final TransactionState producer = rig.accept(TransactionRig.init(TransactionRig.ID));

    @Test
    void theScopeSurvivesAFailoverAndEndsWithItsTransaction() {
        rig.accept(add("in", 0, 1));
        rig.failOver(false);
        BiPredicate<String, Integer> allowed = TransactionScopes.allowedPartitions(rig.accept(add("in", 3, 4)));

        assertThat(IntStream.range(0, 5).filter(partition -> allowed.test("in", partition)))
                .containsExactly(0, 3);
        assertThat(rig.errorOf(rig.offset(producer, 0, 1))).isEqualTo(GroupError.INVALID_TXN_STATE);

        rig.accept(TransactionRig.end(producer, true, false));
        assertThat(TransactionScopes.allowedPartitions(rig.accept(add("in", 1, 2)))
                        .test("in", 0))
                .isFalse();
    }

    @Test
    void aTransactionThatAnOldEntryBeganKeepsItsPartitions() {
        rig.accept(TransactionRig.add(producer, rig.replicaGroup));

        assertThat(TransactionScopes.allowedPartitions(rig.accept(add("in", 1, 2)))
                        .test("in", 0))
                .isTrue();
    }

    @Test
    void aScopeThatOutgrowsItsLimitIsDroppedAndRejectsNothing() {
        assertThat(rig.accept(add("in", 0, 10_000)).hasScope()).isTrue();

        assertThat(rig.accept(add("out", 0, 10_000)).hasScope()).isFalse();
        assertThat(TransactionScopes.allowedPartitions(rig.accept(add("more", 0, 1)))
                        .test("out", 0))
                .isTrue();
    }

    private TransactionCommand.Builder add(String topic, int fromPartition, int toPartition) {
        TransactionCommand.Builder command = TransactionRig.add(producer, rig.replicaGroup);
        command.getAddBuilder()
                .getScopeBuilder()
                .addTopicsBuilder()
                .setName(topic)
                .addAllPartitions(
                        IntStream.range(fromPartition, toPartition).boxed().toList());
        return command;
    }
}
