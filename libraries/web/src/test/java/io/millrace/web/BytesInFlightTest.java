package io.millrace.web;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BytesInFlightTest {
    private final BytesInFlight budget = new BytesInFlight(100);
    private final BytesInFlight.Reservation reservation = budget.reservation();

    @Test
    void aRejectedChargeTakesNothing() {
        assertThat(reservation.tryAdd(100)).isTrue();
        assertThat(budget.reservation().tryAdd(1)).isFalse();
        assertThat(budget.held()).isEqualTo(100);
    }

    @Test
    void lateChangesNeitherLeakNorEnlargeTheBudget() {
        reservation.add(30);
        reservation.release();

        reservation.remove(30);
        assertThat(budget.held()).isZero();
        reservation.add(50);
        assertThat(budget.held()).isZero();
    }
}
