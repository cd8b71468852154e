package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RetryingStoreTest implements RetryingStore.Waiter {
    private static final byte[] OBJECT = {0, 1, 2, 3, 4, 5, 6, 7};

    private Duration waited = Duration.ZERO;
    private Duration outage = Duration.ZERO;
    private Problem problem = Problem.BUSY;

    /** Its downloads break off after three bytes. */
    private final ObjectStore store = new RetryingStore(
            (ObjectStore) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, (proxy, method, arguments) -> {
                        if (waited.compareTo(outage) < 0) {
                            throw new ObjectStoreException(problem, "failed", null);
                        }
                        return method.getName().equals("read")
                                ? Optional.of(breaking((long) arguments[1], (long) arguments[2]))
                                : true;
                    }),
            this);

    private static InputStream breaking(long offset, long length) {
        return new InputStream() {
            private int read;

            @Override
            public int read() throws IOException {
                if (read == 3) {
                    throw new IOException("reset");
                }
                return read == length || offset + read == OBJECT.length ? -1 : OBJECT[(int) offset + read++];
            }

            @Override
            public int read(byte[] buffer, int from, int count) throws IOException {
                return super.read(buffer, from, Math.min(count, 2));
            }
        };
    }

    @Override
    public long nanos() {
        return waited.toNanos();
    }

    @Override
    public void pause(Duration time, String failure) {
        waited = waited.plus(time);
    }

    @Test
    void eachCallOutlastsNineMinutesButNotEleven() {
        for (int call = 0; call < 2; call++) {
            outage = waited.plusMinutes(9);
            assertThat(store.exists("a")).isTrue();
        }
        outage = waited.plusMinutes(11);

        assertThatThrownBy(() -> store.exists("a")).hasMessage("the store has failed for 10 minutes: failed");
    }

    @Test
    void anOutageIsWaitedForOnlyOnce() {
        outage = Duration.ofHours(1);
        for (int call = 0; call < 3; call++) {
            assertThatThrownBy(() -> store.exists("a")).hasMessageEndingWith("failed");
        }
        assertThat(waited).isLessThan(Duration.ofMinutes(11));

        for (int minutes = 0; minutes < 2; minutes++) {
            outage = waited.plusMinutes(minutes);
            assertThat(store.exists("a")).isTrue();
        }
    }

    @Test
    void aDenialAndAnAddressThatNeverRespondedFailAtOnce() {
        outage = Duration.ofMinutes(1);
        for (Problem lasting : List.of(Problem.NO_RESPONSE, Problem.DENIED, Problem.LOCKED, Problem.OTHER)) {
            problem = lasting;
            assertThatThrownBy(() -> store.exists("a")).hasMessage("failed");
        }
        assertThat(waited).isZero();

        problem = Problem.NO_RESPONSE;
        assertThat(store.exists("a")).isTrue();
    }

    @Test
    void aDownloadContinuesWhereItBrokeOff() throws IOException {
        try (InputStream whole = store.read("a").orElseThrow();
                InputStream part = store.read("a", 1, 6).orElseThrow()) {
            outage = Duration.ofMinutes(5);

            assertThat(whole.readAllBytes()).isEqualTo(OBJECT);
            assertThat(part.readAllBytes()).containsExactly(1, 2, 3, 4, 5, 6);
            assertThat(waited).isGreaterThan(outage);
        }
    }
}
