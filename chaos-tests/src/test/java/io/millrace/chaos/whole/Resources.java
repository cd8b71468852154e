package io.millrace.chaos.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.accounting.Growth;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Measures what processes hold, and reports how that grows. Each start of a process is a series of its own. For one thread. */
final class Resources {
    /** The JVM counts direct buffers as "Other", including those that Netty allocates without the buffer pool. */
    private static final Map<String, Pattern> FIGURES = Map.of(
            "live heap bytes", Pattern.compile("(?m)^Total +\\d+ +(\\d+)"),
            "direct KiB", Pattern.compile("Other \\(reserved=\\d+KB, committed=(\\d+)KB"),
            "threads", Pattern.compile("\\(threads? #(\\d+)"));

    private final Path directory;
    private final Path commands;
    private final Journal journal;
    private final Map<String, List<Long>> series = new TreeMap<>();

    Resources(Path parent, Journal journal) throws IOException {
        this.journal = journal;
        directory = Files.createDirectories(parent.resolve("resources"));
        commands = Files.writeString(directory.resolve("commands"), "GC.class_histogram\nVM.native_memory summary\n");
    }

    void sample(Server server) throws IOException {
        sample(server.id(), server.pid());
        add(server.id(), server.pid(), "disk KiB", size(server.data().toFile()) / 1024);
    }

    /** Keeps the histogram of classes, which shows what a growing heap holds. */
    void sample(String name, long pid) throws IOException {
        Path log = directory.resolve(name + "-" + pid + "-" + journal.now() + ".txt");
        List<String> command = List.of(
                Jvm.tool("jcmd"),
                "-J-XX:TieredStopAtLevel=1",
                "-J-Dsun.tools.attach.attachTimeout=" + Await.LIMIT.toMillis(),
                Long.toString(pid),
                "-f",
                commands.toString());
        try (Program jcmd = Program.start(log, directory, command)) {
            assertThat(jcmd.exitCode(Waits.LIMIT)).as(jcmd::logTail).isZero();
            String output = jcmd.output();
            for (var figure : FIGURES.entrySet()) {
                Matcher matcher = figure.getValue().matcher(output);
                assertThat(matcher.find()).as("%s in %s", figure.getKey(), log).isTrue();
                add(name, pid, figure.getKey(), Long.parseLong(matcher.group(1)));
            }
        }
        try (Stream<Path> handles = Files.list(Path.of("/proc", Long.toString(pid), "fd"))) {
            add(name, pid, "file handles", handles.count());
        }
    }

    /** Unlike a walk with {@link Files}, this tolerates files that a server deletes meanwhile. */
    private static long size(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(Resources::size).sum();
    }

    private void add(String name, long pid, String figure, long value) throws IOException {
        String key = name + " (" + pid + ") " + figure;
        series.computeIfAbsent(key, any -> new ArrayList<>()).add(value);
        Files.writeString(
                directory.resolve("samples.tsv"),
                journal.now() + "\t" + key + "\t" + value + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    String report() {
        String row = "%-40s %7s %10s %10s %10s %10s%s\n";
        StringBuilder text =
                new StringBuilder(row.formatted("Resource", "samples", "early", "middle", "late", "peak", ""));
        series.forEach((name, samples) -> {
            if (samples.size() >= Growth.MIN_SAMPLES) {
                Growth growth = Growth.of(samples);
                text.append(row.formatted(
                        name,
                        samples.size(),
                        growth.early(),
                        growth.middle(),
                        growth.late(),
                        growth.peak(),
                        growth.isSteady() ? " grows" : ""));
            }
        });
        return text.toString();
    }
}
