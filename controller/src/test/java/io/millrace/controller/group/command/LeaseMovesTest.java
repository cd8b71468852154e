package io.millrace.controller.group.command;

import static io.millrace.controller.group.command.Commands.trimHorizon;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Leases from hand to hand. */
class LeaseMovesTest {

    private final Groups groups = new Groups();

    @Test
    void everyAssignmentTakesTheNextEpoch() {
        groups.reading(trimHorizon("s")).assign("ann", 0, 1);
        assertThat(groups.epoch(0)).isEqualTo(1);
        assertThat(groups.epoch(1)).isEqualTo(2);
        groups.assign("bob", 0);
        assertThat(groups.lease(0).orElseThrow().isHeldAt(3)).isTrue();
        assertThat(groups.lease(0).orElseThrow().owner()).isEqualTo("bob");
        groups.assign("", 0);
        assertThat(groups.lease(0).orElseThrow().isHeld()).isFalse();
        groups.assign("bob", 0);
        assertThat(groups.epoch(0)).isEqualTo(4);
    }

    @Test
    void aMoveOfALeaseThatHasChangedIsSkipped() {
        groups.reading(trimHorizon("s"));
        var old = groups.move(0);
        groups.assign("bob", 0);
        groups.accept(Commands.move(new LeaseMoves(Groups.GROUP).add(old, "ann")));
        assertThat(groups.lease(0).orElseThrow().owner()).isEqualTo("bob");
    }

    @Test
    void aMoveStoresWhatTheHolderSaysAtItsReturnButNothingOlderOrOfAnotherShard() {
        groups.reading(trimHorizon("s")).assign("ann", 0, 1);
        groups.stored(1, groups.at(1, 7));
        groups.accept(Commands.move(new LeaseMoves(Groups.GROUP)
                .add(groups.move(0, groups.at(0, 5)), "bob")
                .add(groups.move(1, groups.at(1, 3)), "bob")));
        assertThat(groups.lease(0).orElseThrow().owner()).isEqualTo("bob");
        assertThat(groups.lease(0).orElseThrow().position()).isEqualTo(groups.at(0, 5));
        assertThat(groups.lease(1).orElseThrow().position()).isEqualTo(groups.at(1, 7));
        groups.accept(Commands.move(new LeaseMoves(Groups.GROUP).add(groups.move(0, groups.at(1, 9)), "")));
        assertThat(groups.lease(0).orElseThrow().isHeld()).isFalse();
        assertThat(groups.lease(0).orElseThrow().position()).isEqualTo(groups.at(0, 5));
    }
}
