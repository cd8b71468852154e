package io.millrace.controller.transaction.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.transaction.state.TransactionLimits;
import io.millrace.proto.storage.v1.TransactionState;
import org.junit.jupiter.api.Test;

/** The IDs of transactional producers, which must differ from those of other clusters. */
class ProducerIdsTest {
    private final TransactionRig rig = new TransactionRig();

    @Test
    void anIdFromAnEarlierLevelIsReplacedWhenItsProducerRestarts() {
        rig.setLevel(FeatureLevels.MIRRORED_PRODUCERS - 1);
        TransactionState old = rig.accept(TransactionRig.init(TransactionRig.ID));
        assertThat(old.getProducerId() - TransactionLimits.FIRST_PRODUCER_ID).isBetween(0L, 10L);
        rig.setLevel(FeatureLevels.MIRRORED_PRODUCERS);
        rig.accept(TransactionRig.add(old, rig.replicaGroup));

        TransactionState next = rig.accept(TransactionRig.init(TransactionRig.ID));

        assertThat(next.getProducerId()
                        - TransactionLimits.firstProducerId(rig.image().cluster()))
                .isBetween(0L, 10L);
        assertThat(rig.errorOf(TransactionRig.end(old, true, false))).isNotEqualTo(GroupError.NONE);
        assertThat(rig.accept(TransactionRig.init(TransactionRig.ID)).getProducerId())
                .isEqualTo(next.getProducerId());
    }
}
