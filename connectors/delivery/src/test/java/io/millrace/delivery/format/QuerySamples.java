package io.millrace.delivery.format;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Queries that cover the language, and documents of every type. */
final class QuerySamples {

    static final List<String> QUERIES = lines("queries.txt");
    static final List<String> DOCUMENTS = lines("documents.txt");

    private QuerySamples() {}

    private static List<String> lines(String resource) {
        try (InputStream in = QuerySamples.class.getResourceAsStream(resource)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
