package io.millrace.controller.transaction.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionState;
import org.junit.jupiter.api.Test;

class MovedPartitionsTest {
    private final TransactionRig rig = new TransactionRig();

    /** An older Kafka client adds a partition only once, and its leader merely verifies that. */
    @Test
    void anOpenTransactionFollowsItsPartitionToTheNewGroup() {
        TransactionState producer = rig.accept(TransactionRig.init(TransactionRig.ID));
        rig.accept(TransactionRig.add(producer, 1));
        TransactionCommand.Builder verification = TransactionRig.add(producer, 2);
        verification.getAddBuilder().setVerifyOnly(true);
        assertThat(rig.errorOf(verification)).isEqualTo(GroupError.INVALID_TXN_STATE);

        rig.world.accept(BalanceCommands.move(rig.world.stream("in").uid(), 0, 2));
        rig.world.accept(
                BalanceCommands.switchGroup(rig.image().balance().moves().lastKey(), 1, 1));
        assertThat(rig.accept(verification).getReplicaGroupsList()).containsExactly(1, 2);

        rig.accept(TransactionRig.end(producer, true, false));
        assertThat(rig.errorOf(verification)).isEqualTo(GroupError.INVALID_TXN_STATE);
    }
}
