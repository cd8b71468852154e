package io.millrace.controller.table.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.ItemResult;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.group.session.CoordinatorRig;
import io.millrace.proto.storage.v1.AttributeChangeState;
import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.ItemKeyState;
import io.millrace.proto.storage.v1.ItemUpdateState;
import io.millrace.proto.storage.v1.TableCommand;
import io.millrace.proto.storage.v1.TableState;
import io.millrace.proto.storage.v1.WrittenItem;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ItemWritesTest extends CoordinatorRig {

    private static final WrittenItem WRITE = WrittenItem.newBuilder()
            .setTable("billing")
            .setPut(AttributesState.newBuilder()
                    .putValues(
                            "x",
                            AttributeState.newBuilder().setS("y".repeat(10_000)).build()))
            .build();

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final WriteQueue<List<WrittenItem>, ItemResult> queue =
            new WriteQueue<>(log, new ItemWrites(log, (delay, task) -> {
                var unused = env.timers().after(delay, task);
            }));
    private final List<ItemResult> results = new ArrayList<>();
    private final List<ErrorCode> failures = new ArrayList<>();

    @BeforeEach
    void makeTable() {
        log.propose(
                CoordinationEntry.newBuilder()
                        .setTable(TableCommand.newBuilder()
                                .setCreate(TableState.newBuilder()
                                        .setName("leases")
                                        .setKeyAttribute("leaseKey")))
                        .build(),
                new CoordinationLog.Decision() {
                    @Override
                    public void decided(CoordinationOutcome outcome) {
                        log.applied.clear();
                    }

                    @Override
                    public void failed(MillraceException reason) {
                        throw reason;
                    }
                });
        log.settle();
    }

    private static WrittenItem lease(String key, String owner) {
        return WrittenItem.newBuilder()
                .setTable("leases")
                .setPut(AttributesState.newBuilder()
                        .putValues(
                                "leaseKey",
                                AttributeState.newBuilder().setS(key).build())
                        .putValues(
                                "leaseOwner",
                                AttributeState.newBuilder().setS(owner).build()))
                .build();
    }

    private void write(int count) {
        queue.offer(Collections.nCopies(count, WRITE), reply());
    }

    private WriteQueue.Reply<ItemResult> reply() {
        return new WriteQueue.Reply<>() {
            @Override
            public void answered(List<ItemResult> answers) {
                results.addAll(answers);
            }

            @Override
            public void failed(MillraceException reason) {
                failures.add(reason.code());
            }
        };
    }

    /** A change of the lease {@code lease-0}. */
    private static WrittenItem update(String attribute) {
        return WrittenItem.newBuilder()
                .setTable("leases")
                .setUpdate(ItemUpdateState.newBuilder()
                        .setKey(ItemKeyState.newBuilder()
                                .setAttribute("leaseKey")
                                .setValue("lease-0"))
                        .addChanges(AttributeChangeState.newBuilder()
                                .setAttribute(attribute)
                                .setPut(AttributeState.newBuilder().setN("7"))))
                .build();
    }

    private void renew(int count) {
        queue.offer(Collections.nCopies(count, update("leaseCounter")), reply());
    }

    private void checkpoint(int count) {
        queue.offer(Collections.nCopies(count, update("checkpoint")), reply());
    }

    private void pass(long millis) {
        env.runFor(Duration.ofMillis(millis));
        log.settle();
    }

    @Test
    void aWriteThatIsAloneWaitsForNobody() {
        for (int i = 0; i < 3; i++) {
            write(1);
            log.settle();
            renew(1);
            log.settle();
        }
        assertThat(results).hasSize(6);
    }

    @Test
    void whatComesWhileAnEntryIsUnderWaySharesTheNextAndThatIsFollowedByAPause() {
        write(1);
        write(2);
        write(1);
        log.settle();
        assertThat(log.applied).hasSize(2);
        assertThat(results).hasSize(4);
        write(1);
        write(1);
        pass(29);
        assertThat(log.applied).as("gathered").hasSize(2);
        pass(1);
        assertThat(log.applied).hasSize(3);
        assertThat(results).hasSize(6);
    }

    @Test
    void renewalsWaitLongerUntilAnotherWriteTakesThemAlong() {
        renew(2);
        log.settle();
        renew(2);
        pass(RenewalPause.LONGEST.toMillis() - 1);
        assertThat(log.applied).as("gathered").hasSize(1);
        pass(1);
        assertThat(log.applied).hasSize(2);
        renew(2);
        log.settle();
        assertThat(log.applied).as("gathered").hasSize(2);
        checkpoint(1);
        log.settle();
        assertThat(log.applied).as("a checkpoint waits for nobody").hasSize(3);
        assertThat(results).hasSize(7);
    }

    @Test
    void theMoreLeasesAWorkerHasTheShorterRenewalsWait() {
        for (int i = 0; i < 1000; i++) {
            queue.offer(List.of(lease("lease-" + i, "ann")), reply());
        }
        log.settle();
        pass(RenewalPause.LONGEST.toMillis());
        int before = log.applied.size();
        renew(5);
        log.settle();
        renew(5);
        pass(12);
        assertThat(log.applied).as("gathered").hasSize(before + 1);
        pass(1);
        assertThat(log.applied).as("200 times 12.5 ms are 2.5 seconds").hasSize(before + 2);
    }

    @Test
    void whatTheQueueHasNoRoomForIsRefusedAndAFailureEndsNothing() {
        log.failing(true);
        write(1);
        for (int i = 0; i < 9; i++) {
            write(100);
        }
        assertThat(failures).containsExactly(ErrorCode.OVERLOADED);
        log.failing(false);
        log.settle();
        for (int i = 0; i < 17; i++) {
            pass(30);
        }
        assertThat(failures).hasSize(2);
        assertThat(results).hasSize(800);
    }
}
