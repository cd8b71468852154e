package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.ManualPage.Block;
import io.millrace.testkit.cluster.ProductJvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Where a reader types the commands of a page: a clone of this repository, as far as pages use it, and a search path that begins with the
 * stand-ins of the folder {@code manual} among the resources.
 */
final class ManualShell implements AutoCloseable {

    private static final Path STAND_INS = Path.of("src", "test", "resources", "io", "millrace", "cli", "manual");

    private final Path directory;
    private final Path work;
    private final String neighbours;
    private final ManualCommandServer commands;
    private final List<Path> links = new ArrayList<>();

    /**
     * Lays out the clone, without writing into the real one.
     *
     * @param neighbours URL of {@link ManualNeighbours}
     */
    ManualShell(Path directory, String neighbours) throws IOException {
        this.directory = directory;
        this.neighbours = neighbours;
        copy(STAND_INS, Files.createDirectories(directory.resolve("bin")));
        work = Files.createDirectories(directory.resolve("work"));
        Files.copy(STAND_INS.resolve("millrace"), work.resolve("millrace"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.copy(STAND_INS.resolve("mvnw"), work.resolve("mvnw"), StandardCopyOption.COPY_ATTRIBUTES);
        copy(ManualPage.ROOT.resolve("deploy/docker"), Files.createDirectories(work.resolve("deploy/docker")));
        link("cli", ManualPage.ROOT.resolve("cli"));
        link("tools", ManualPage.ROOT.resolve("tools"));
        link("deploy/dist", ManualPage.ROOT.resolve("deploy/dist"));
        link("deploy/licenses", ManualPage.ROOT.resolve("deploy/licenses"));
        link("LICENSE", ManualPage.ROOT.resolve("LICENSE"));
        link("NOTICE", ManualPage.ROOT.resolve("NOTICE"));
        link("deploy/k8s", ManualPage.ROOT.resolve("deploy/k8s"));
        writeJavaOptions();
        commands = new ManualCommandServer();
    }

    /** Where commands are typed. */
    Path work() {
        return work;
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName()), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    /** Lets the clone have something that is elsewhere; without effect when it has it. */
    void link(String name, Path target) throws IOException {
        if (!Files.exists(work.resolve(name))) {
            links.add(Files.createSymbolicLink(work.resolve(name), target));
        }
    }

    private void writeJavaOptions() throws IOException {
        List<String> options = new ArrayList<>(ProductJvm.options());
        options.add("-Xss512k");
        Files.write(
                directory.resolve("java-options"),
                options.stream().map(option -> '"' + option + '"').toList());
    }

    /** Makes the files that the page names, types its commands, and compares what they print with what the page says. */
    void type(ManualPage page, Map<String, String> login, Map<String, String> places) throws Exception {
        for (Block block : page.blocks()) {
            if (!block.file().isEmpty()) {
                Path file =
                        block.file().startsWith("/") ? Path.of(directory + block.file()) : work.resolve(block.file());
                Files.createDirectories(file.getParent());
                Files.writeString(file, at(places, block.text()));
            }
        }
        String output = typed(page.name(), login, at(places, page.script()));
        Block typed = null;
        for (Block block : page.blocks()) {
            if (typed != null && block.language().equals("text") && block.file().isEmpty()) {
                assertThat(page.printed(typed, output))
                        .as("what %s:%d prints", page, typed.line())
                        .contains(block.text());
            }
            typed = block.isTyped() ? block : null;
        }
    }

    private static String at(Map<String, String> places, String text) {
        String here = text;
        for (Map.Entry<String, String> place : places.entrySet()) {
            here = here.replace(place.getKey(), place.getValue());
        }
        return here;
    }

    /** In one shell that ends at the first command that fails, and says where. */
    private String typed(String name, Map<String, String> login, String script) throws Exception {
        Path file = directory.resolve("pages").resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, script);
        Path trap = Files.writeString(
                directory.resolve("trap"),
                "unset BASH_ENV\ntrap 'echo \"" + name + ":$LINENO: status $? of: $BASH_COMMAND\"' ERR\n");
        Map<String, String> variables = new HashMap<>(login);
        variables.put("BASH_ENV", trap.toString());
        return run(name, variables, List.of("bash", "-Eeuo", "pipefail", file.toString()));
    }

    /** Runs a program and gives what it prints. */
    String run(String name, Map<String, String> variables, List<String> command) throws Exception {
        Path output = directory.resolve("output").resolve(name);
        Files.createDirectories(output.getParent());
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(work.toFile())
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        Map<String, String> all = builder.environment();
        all.keySet().removeIf(variable -> variable.startsWith("AWS_") || variable.startsWith("MILLRACE_"));
        all.merge("PATH", directory.resolve("bin") + ":", (path, ours) -> ours + path);
        all.put("MANUAL", directory.toString());
        all.put("MANUAL_CLONE", ManualPage.ROOT.toString());
        all.put(
                "MANUAL_JAVA",
                Path.of(System.getProperty("java.home"), "bin", "java").toString());
        all.put("MANUAL_LIBRARIES", System.getProperty("java.class.path"));
        all.put("MANUAL_OTHERS", neighbours);
        all.put("MANUAL_COMMANDS", commands.url());
        all.put("AWS_CONFIG_FILE", "/dev/null");
        // As people have them who use the AWS CLI.
        all.putAll(
                Map.of("AWS_DEFAULT_REGION", "us-east-1", "AWS_ACCESS_KEY_ID", "any", "AWS_SECRET_ACCESS_KEY", "any"));
        all.put("AWS_EC2_METADATA_DISABLED", "true");
        all.putAll(variables);
        int status = builder.start().waitFor();
        String printed = Files.readString(output);
        assertThat(status).as("%s ends with %d:%n%s", name, status, printed).isZero();
        return printed;
    }

    /** Takes the links away, so that nobody who deletes the folder follows them. */
    @Override
    public void close() throws IOException {
        commands.close();
        for (Path link : links) {
            Files.delete(link);
        }
    }
}
