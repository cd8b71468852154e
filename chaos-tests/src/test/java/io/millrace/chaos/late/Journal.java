package io.millrace.chaos.late;

import io.millrace.chaos.answers.Answer;
import io.millrace.chaos.answers.Sent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Collects the answers of a history and the counts of its events. Thread-safe. */
final class Journal {

    private final long start = System.nanoTime();
    private final List<Answer> answers = new ArrayList<>();
    private final Map<String, Integer> counts = new TreeMap<>();
    private int records;

    /** Returns the nanoseconds since the history began. */
    long now() {
        return System.nanoTime() - start;
    }

    /** Prints a step of the history. */
    void note(String sentence) {
        System.out.printf("%4d s  %s%n", Duration.ofNanos(now()).toSeconds(), sentence);
    }

    synchronized Sent newRecord(String stream, int partition, String key) {
        return new Sent(++records, stream, partition, key, now());
    }

    synchronized void add(Answer answer) {
        answers.add(answer);
        count(answer.application() + " " + answer.told());
    }

    synchronized void count(String event) {
        counts.merge(event, 1, Integer::sum);
    }

    synchronized int countOf(String event) {
        return counts.getOrDefault(event, 0);
    }

    synchronized Map<String, Integer> counts() {
        return new TreeMap<>(counts);
    }

    synchronized List<Answer> answers() {
        return List.copyOf(answers);
    }
}
