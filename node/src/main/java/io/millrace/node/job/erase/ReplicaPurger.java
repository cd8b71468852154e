package io.millrace.node.job.erase;

import com.google.protobuf.ByteString;
import io.millrace.node.replica.GroupReplica;
import io.millrace.proto.internal.v1.ErasureState;
import java.util.List;

/** Forces erased records out of the files of a group's replicas, one step at a time. It blocks. */
@FunctionalInterface
public interface ReplicaPurger {

    /** @param waitingFor a sentence, or empty if the group is purged */
    record Step(ErasureState state, String waitingFor) {}

    /** @param keys empty if the ledger says what was erased */
    Step step(GroupReplica replica, List<ByteString> keys, ErasureState state);
}
