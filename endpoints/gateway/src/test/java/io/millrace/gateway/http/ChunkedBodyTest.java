package io.millrace.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChunkedBodyTest {
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 512, 513, 2560, 1_000_000})
    void holdsWhatWasWritten(int size) {
        Random random = new Random(size);
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        ChunkedBody body = new ChunkedBody();
        for (int done = 0; done < size; ) {
            body.write(bytes[done++]);
            int count = random.nextInt(size - done + 1);
            body.write(bytes, done, count);
            done += count;
        }

        assertThat(body.finish().array()).isEqualTo(bytes);
    }
}
