package io.millrace.delivery.format;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Seeded payloads at the edges of what JSON, numbers and times can be, and beyond them. */
public final class HostileJson {

    private static final List<String> SCALARS = List.of("""
            null true false 0 -0 1 -1 7 127 128 -32769 2147483647 2147483648 900000000 9223372036854775807 -9223372036854775808
            9223372036854775808 0.1 1.5 1e38 1e39 1e308 1e309 -1e999999999 1e-999999999 1e99999999999 5e-324 99999999999.9
            1772600767123456789 -62135596801 20260304 "" "a" "/" "7" "1e999" "NaN" "true" "YQ==" "=" "%" "%c%" "(" "(a*)*b"
            "\\ud83d" "\\ude00\\ud83d" "\\u0000" "\u0663" "20260304" "20269999" "0000-01-01" "9999-12-31T23:59:60-18:00"
            "2026-03-04T05:06:07+99:99" "2026-03-04T05:06:07[Nowhere]" "31/Feb/2026:00:00:00" "04/Xyz/2026" "+999999999-01-01"
            """.strip().split("\\s+"));

    private static final List<String> NAMES =
            List.of("a", "A", "b", "c", "1", "01", "", "start", "end", "key", "\\ud83d");

    private final Random random;

    public HostileJson(Random random) {
        this.random = random;
    }

    /** Valid JSON. */
    public String value(int depth) {
        int size = random.nextInt(4);
        return switch (depth == 0 ? 0 : random.nextInt(4)) {
            case 0, 1 -> pick(SCALARS);
            case 2 ->
                IntStream.range(0, size).mapToObj(i -> value(depth - 1)).collect(Collectors.joining(",", "[", "]"));
            default ->
                IntStream.range(0, size)
                        .mapToObj(i -> '"' + pick(NAMES) + "\":" + value(depth - 1))
                        .collect(Collectors.joining(",", "{", "}"));
        };
    }

    /** Mostly an object with the member {@code a}; sometimes damaged, or no JSON at all. */
    public byte[] payload() {
        String json = "{\"a\":" + value(3) + ",\"b\":" + value(1) + "}";
        byte[] bytes = json.getBytes(StandardCharsets.UTF_8);
        switch (random.nextInt(20)) {
            case 0 -> random.nextBytes(bytes);
            case 1 -> bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            case 2 -> Arrays.fill(bytes, random.nextInt(2), 2 + random.nextInt(3), (byte) 0);
            case 3 -> bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
            case 4 -> bytes = (json + "{\"a\":" + value(2) + "}").getBytes(StandardCharsets.UTF_8);
            case 5 -> {
                int depth = random.nextInt(700);
                bytes = ("{\"a\":" + "[".repeat(depth) + "1" + "]".repeat(depth) + "}")
                        .getBytes(StandardCharsets.UTF_8);
            }
            default -> {}
        }
        return bytes;
    }

    public <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
