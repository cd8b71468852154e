package io.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class KeyOrderTest {

    private final KeyOrder order = new KeyOrder(2);

    @Test
    void numbersThatRiseByOneAreInOrder() {
        read(0, 0, 1, 2);
        read(1, 0, 1);
        assertThat(order.reordered()).isZero();
        assertThat(order.duplicated()).isZero();
        assertThat(order.seen().count()).isEqualTo(5);
        assertThat(order.read()).isEqualTo(5);
    }

    @Test
    void aNumberThatComesAfterALaterOneIsReordered() {
        read(0, 0, 2, 1, 3);
        assertThat(order.reordered()).isOne();
        assertThat(order.duplicated()).isZero();
        assertThat(order.seen().count()).isEqualTo(4);
    }

    @Test
    void aNumberThatComesTwiceIsDuplicatedAndNotReordered() {
        read(0, 0, 1, 0, 2);
        assertThat(order.duplicated()).isOne();
        assertThat(order.reordered()).isZero();
        assertThat(order.seen().count()).isEqualTo(3);
    }

    @Test
    void aGapShowsInTheCount() {
        read(0, 0, 2);
        assertThat(order.seen().count()).isEqualTo(2);
    }

    @Test
    void whatWasReadBesidesDoesNotMakeUpForWhatWasNot() {
        KeyNumbers acknowledged = new KeyNumbers(2);
        acknowledged.add(0, 0);
        acknowledged.add(0, 2);
        acknowledged.add(1, 0);
        read(0, 0, 1);
        read(1, 0, 1);
        assertThat(acknowledged.notAmong(order.seen())).isOne();
        read(0, 2);
        assertThat(acknowledged.notAmong(order.seen())).isZero();
    }

    private void read(int key, int... numbers) {
        for (int number : numbers) {
            order.read(key, number);
        }
    }
}
