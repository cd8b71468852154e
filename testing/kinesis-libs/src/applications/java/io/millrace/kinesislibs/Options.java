package io.millrace.kinesislibs;

import java.net.URI;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Arguments of a program, each as {@code name=value}. */
final class Options {

    private final Map<String, String> values;

    Options(String... args) {
        values = Stream.of(args)
                .map(arg -> arg.split("=", 2))
                .collect(Collectors.toUnmodifiableMap(pair -> pair[0], pair -> pair[1]));
    }

    String text(String name) {
        String value = values.get(name);
        if (value == null) {
            throw new IllegalArgumentException("no argument " + name + "=… among " + values.keySet());
        }
        return value;
    }

    boolean has(String name) {
        return values.containsKey(name);
    }

    int number(String name) {
        return Integer.parseInt(text(name));
    }

    int number(String name, int fallback) {
        return has(name) ? number(name) : fallback;
    }

    URI address(String name) {
        return URI.create(text(name));
    }

    /** Where an application keeps its leases: {@code dynamodb=URL}, or else where its streams are. */
    URI leases() {
        return address(has("dynamodb") ? "dynamodb" : "kinesis");
    }
}
