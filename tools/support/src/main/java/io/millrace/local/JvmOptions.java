package io.millrace.local;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads {@code jvm.options}, which the launchers and the image also give to a server's JVM. */
final class JvmOptions {

    private static final String FILE = "jvm.options";
    private static final Pattern FOR_VERSIONS = Pattern.compile("# Java (\\d+)-(\\d*): (\\S+)");

    private JvmOptions() {}

    /** Returns the options that every supported version of Java knows. */
    static List<String> common() {
        return lines().stream().filter(line -> line.startsWith("-")).toList();
    }

    /** Returns the further options of one major version. */
    static List<String> ofVersion(int version) {
        return lines().stream()
                .map(FOR_VERSIONS::matcher)
                .filter(Matcher::matches)
                .filter(line -> version >= Integer.parseInt(line.group(1))
                        && (line.group(2).isEmpty() || version <= Integer.parseInt(line.group(2))))
                .map(line -> line.group(3))
                .toList();
    }

    private static List<String> lines() {
        try (InputStream options = Objects.requireNonNull(JvmOptions.class.getResourceAsStream(FILE), FILE)) {
            return new String(options.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + FILE, e);
        }
    }
}
