package io.millrace.controller.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.ItemWriteResult;
import io.millrace.proto.api.v1.WriteItemsRequest;
import io.millrace.proto.api.v1.WriteItemsResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class GatheredWritesTest {

    private final Deque<Runnable> gathering = new ArrayDeque<>();
    private final Deque<Passed> passed = new ArrayDeque<>();
    private final List<Integer> sizes = new ArrayList<>();
    private final List<String> answers = new ArrayList<>();
    private final GatheredWrites writes = new GatheredWrites(
            (request, caller) -> {
                passed.add(new Passed(request, caller));
                sizes.add(request.getWritesCount());
            },
            gathering::add);

    private record Passed(WriteItemsRequest request, StreamObserver<WriteItemsResponse> caller) {

        /** Each result says which item was written. */
        void answer() {
            WriteItemsResponse.Builder response = WriteItemsResponse.newBuilder();
            request.getWritesList()
                    .forEach(write -> response.addResults(ItemWriteResult.newBuilder()
                            .setErrorMessage(write.getDelete().getValue())));
            caller.onNext(response.build());
            caller.onCompleted();
        }

        void refuse(ErrorCode code) {
            caller.onError(GrpcErrors.toStatus(new MillraceException(code, "refused")));
        }
    }

    private void write(String table, String... keys) {
        WriteItemsRequest.Builder request = WriteItemsRequest.newBuilder().setTableName(table);
        for (String key : keys) {
            request.addWrites(ItemWrite.newBuilder()
                    .setDelete(ItemKey.newBuilder().setAttribute("leaseKey").setValue(key)));
        }
        String asked = table + List.of(keys);
        writes.offer(request.build(), new StreamObserver<>() {
            @Override
            public void onNext(WriteItemsResponse response) {
                answers.add(asked
                        + response.getResultsList().stream()
                                .map(ItemWriteResult::getErrorMessage)
                                .toList());
            }

            @Override
            public void onError(Throwable failure) {
                answers.add(asked + GrpcErrors.fromStatus(failure).code());
            }

            @Override
            public void onCompleted() {
                answers.add("end");
            }
        });
    }

    @Test
    void aCallerWhoIsAloneWaitsForNobody() {
        for (int i = 0; i < 3; i++) {
            write("billing", "a");
            passed.remove().answer();
        }
        assertThat(answers).hasSize(6);
        assertThat(gathering).isEmpty();
    }

    @Test
    void whatComesMeanwhileGoesTogetherAndEachGetsItsOwnResults() {
        write("billing", "a");
        write("billing", "b", "c");
        write("stock", "d");
        write("billing", "e");
        assertThat(sizes).containsExactly(1);
        gathering.remove().run();
        assertThat(gathering).isEmpty();
        assertThat(sizes).as("one request for each table").containsExactly(1, 3, 1);
        while (!passed.isEmpty()) {
            passed.remove().answer();
        }
        assertThat(answers)
                .filteredOn(answer -> !answer.equals("end"))
                .containsExactly("billing[a][a]", "billing[b, c][b, c]", "billing[e][e]", "stock[d][d]");
        write("billing", "f");
        assertThat(sizes).as("others will come again too").hasSize(3);
        gathering.remove().run();
        passed.remove().answer();
        write("billing", "f");
        assertThat(sizes).as("alone again").hasSize(5);
    }

    @Test
    void noRequestHasMoreThanTheLeaderTakes() {
        write("billing", "first");
        for (int i = 0; i < 250; i++) {
            write("billing", "a");
        }
        gathering.remove().run();
        assertThat(sizes).containsExactly(1, 100, 100, 50);
    }

    @Test
    void aCallThatCannotBeReadFailsAlone() {
        write("billing", "first");
        passed.remove();
        write("billing", "good");
        write("billing", "bad");
        gathering.remove().run();
        passed.remove().refuse(ErrorCode.VALIDATION);
        passed.remove().answer();
        passed.remove().refuse(ErrorCode.VALIDATION);
        assertThat(answers).containsExactly("billing[good][good]", "end", "billing[bad]VALIDATION");
    }

    @Test
    void eachIsToldOfAFailure() {
        write("billing", "first");
        write("billing", "a");
        write("billing", "b");
        gathering.remove().run();
        passed.removeLast().refuse(ErrorCode.NO_LEADER);
        assertThat(answers).containsExactly("billing[a]NO_LEADER", "billing[b]NO_LEADER");
    }
}
