package io.millrace.backup;

import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListErasuresResponse;
import java.io.IOException;

/** The ledger of erasures of a running cluster. Calls block. */
public interface LedgerCalls {

    ListErasuresResponse list(ListErasuresRequest request) throws IOException;

    void follow(ErasureFollower follower) throws IOException;

    /** Returns the cluster's ID and followers, without entries. */
    default ListErasuresResponse followers() throws IOException {
        return after(Long.MAX_VALUE);
    }

    /** Returns all pages of the entries above a number as one. */
    default ListErasuresResponse after(long number) throws IOException {
        ListErasuresResponse.Builder all =
                list(ListErasuresRequest.newBuilder().setAfterNumber(number).build()).toBuilder();
        while (all.getMore()) {
            ListErasuresResponse page = list(ListErasuresRequest.newBuilder()
                    .setAfterNumber(all.getEntries(all.getEntriesCount() - 1).getNumber())
                    .build());
            all.addAllEntries(page.getEntriesList()).setMore(page.getMore());
        }
        return all.build();
    }

    /** Uses the public API. */
    static LedgerCalls of(ClusterCalls calls) {
        return new LedgerCalls() {
            @Override
            public ListErasuresResponse list(ListErasuresRequest request) {
                return calls.call(ErasureLedgerServiceGrpc.getListErasuresMethod(), request);
            }

            @Override
            public void follow(ErasureFollower follower) {
                var unused = calls.call(ErasureLedgerServiceGrpc.getFollowErasuresMethod(), follower);
            }
        };
    }
}
