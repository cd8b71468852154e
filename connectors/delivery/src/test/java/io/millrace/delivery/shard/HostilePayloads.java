package io.millrace.delivery.shard;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/** Payloads that a delivery must survive. Each has a mark of its own, by which a test finds it wherever it ends. */
final class HostilePayloads {

    static final Pattern MARK = Pattern.compile("@@\\d+@@");

    /** As they stand in a JSON string. */
    static final List<String> TEXTS = List.of(
            "a",
            "A",
            "",
            " ",
            "/",
            "//",
            "a/b",
            "a//b",
            "a/b/",
            "..",
            ".",
            "../x",
            "a\\\\b",
            "%2F",
            "a?b#c",
            "a+b&c",
            "M\u00fcller",
            "Mu\u0308ller",
            "\ud83d\ude00",
            "a\\ud83d",
            "\\ude00",
            "\\u0000",
            "\\n",
            "\\u2028",
            "$1",
            "!{timestamp:yyyy}",
            "x".repeat(180),
            "x".repeat(255),
            "\u00e9".repeat(200),
            "y/".repeat(600),
            "9999-12-31T23:59:59Z",
            "0001-01-01T00:00:00Z",
            "+999999999-12-31T23:59:59Z",
            "2026-02-30",
            "20260304",
            "NaN",
            "1e999999999",
            "true");

    private static final List<String> VALUES = List.of(
            "null",
            "true",
            "0",
            "-0.0",
            "12",
            "1.5",
            "1e400",
            "-1e-400",
            "1e999999999",
            "9223372036854775808",
            "1772582400",
            "1772582400000000000",
            "-9223372036854775808",
            "9".repeat(2000),
            "[]",
            "{}",
            "[1,null,\"x\"]",
            "{\"a\":{\"b\":[]}}",
            "[".repeat(900) + "]".repeat(900),
            "[".repeat(20_000) + "]".repeat(20_000),
            "{\"a\":".repeat(5000) + "1" + "}".repeat(5000));

    private static final List<String> MEMBERS =
            List.of("t", "day", "n", "x", "price", "ok", "items", "customer", "T", "a.b");

    /** Beginnings that parsers take for UTF-32, UTF-16, a byte order mark or gzip. */
    private static final List<byte[]> BEGINNINGS = List.of(
            new byte[0],
            new byte[] {0, 0, 0, 0, 7},
            new byte[] {0, 0, 0, '{', 0x7f, -1, -1, -1},
            new byte[] {-1, -2, '{', 0},
            new byte[] {-17, -69, -65},
            new byte[] {0x1f, -117, 8});

    private final Random random;
    private int marks;

    HostilePayloads(Random random) {
        this.random = random;
    }

    <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String mark() {
        return "@@" + marks++ + "@@";
    }

    /** One that every delivery of the tests takes. */
    byte[] good() {
        return bytes("{\"id\":\"" + mark() + "\",\"k\":\"good\",\"t\":1772582400}");
    }

    byte[] hostile() {
        ByteArrayOutputStream payload = new ByteArrayOutputStream();
        int kind = random.nextInt(10);
        if (kind == 0) {
            payload.writeBytes(any(BEGINNINGS));
            payload.writeBytes(noise());
            payload.writeBytes(bytes(mark()));
            payload.writeBytes(noise());
            return payload.toByteArray();
        }
        for (int i = kind == 1 ? 3 : 1; i > 0; i--) {
            payload.writeBytes(bytes("{\"id\":\"" + mark() + "\","));
            byte[] rest = bytes(members() + "}" + any(List.of("", "", "\n", "\r\n")));
            if (kind == 2) {
                rest[random.nextInt(rest.length)] = (byte) random.nextInt();
            }
            payload.write(rest, 0, kind == 3 ? random.nextInt(rest.length) : rest.length);
        }
        return payload.toByteArray();
    }

    private String members() {
        StringBuilder json =
                new StringBuilder("\"k\":" + (random.nextInt(5) == 0 ? value() : "\"" + any(TEXTS) + "\""));
        for (int i = random.nextInt(3); i > 0; i--) {
            json.append(",\"").append(any(MEMBERS)).append("\":").append(value());
        }
        return json.toString();
    }

    private String value() {
        return random.nextBoolean() ? any(VALUES) : "\"" + any(TEXTS) + "\"";
    }

    private byte[] noise() {
        byte[] noise = new byte[random.nextInt(40)];
        random.nextBytes(noise);
        return noise;
    }

    /** Compressed, and now and then damaged or not compressed at all. */
    byte[] badlyCompressed(byte[] plain) {
        int kind = random.nextInt(12);
        byte[] compressed = compressed(plain);
        if (kind == 0) {
            compressed[compressed.length / 2] ^= 0x55;
        }
        return kind == 1 ? plain : compressed;
    }

    static byte[] compressed(byte[] plain) {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(compressed)) {
            out.write(plain);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return compressed.toByteArray();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
