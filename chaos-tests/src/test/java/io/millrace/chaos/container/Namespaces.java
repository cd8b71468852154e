package io.millrace.chaos.container;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Network namespaces for servers, and one for their clients with a bridge between all of them. None has a route to this machine or
 * beyond. It needs root.
 *
 * @param prefix the beginning of their names
 */
record Namespaces(String prefix) {
    static final int SERVERS = 9;

    /** The number of the clients' namespace. Those of the servers begin at 1. */
    static final int CLIENTS = 0;

    static String address(int number) {
        return "10.99.0." + (10 + number);
    }

    void create() {
        for (int number = CLIENTS; number <= SERVERS; number++) {
            run("ip netns add %s", name(number));
            if (number == CLIENTS) {
                run("ip -n %s link add eth0 type bridge", name(CLIENTS));
            } else {
                run("ip -n %s link add port%d type veth peer name eth0 netns %s", name(CLIENTS), number, name(number));
                run("ip -n %s link set port%d master eth0 up", name(CLIENTS), number);
            }
            run("ip -n %s addr add %s/24 dev eth0", name(number), address(number));
            run("ip -n %s link set eth0 up", name(number));
            run("ip -n %s link set lo up", name(number));
        }
    }

    /** Limits what each server sends. */
    void cap(int megabits) {
        for (int number = 1; number <= SERVERS; number++) {
            run(
                    "tc -n %s qdisc replace dev eth0 root tbf rate %dmbit burst 128kb latency 200ms",
                    name(number), megabits);
        }
    }

    /** Returns the command that runs a class of this JVM's class path in a namespace. */
    List<String> java(int number, List<String> environment, String... mainClassAndArguments) {
        return javaWith(ProcessCluster.THIS_VERSION, number, environment, mainClassAndArguments);
    }

    List<String> javaWith(String classPath, int number, List<String> environment, String... mainClassAndArguments) {
        List<String> command = new ArrayList<>(
                List.of("ip", "netns", "exec", name(number), "env", "-i", "PATH=" + System.getenv("PATH")));
        command.addAll(environment);
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms512m",
                "-Xmx768m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath));
        command.addAll(List.of(mainClassAndArguments));
        return command;
    }

    /** Ends the processes in the namespaces, and deletes those. */
    void delete() {
        for (int number = CLIENTS; number <= SERVERS; number++) {
            if (Files.exists(Path.of("/run/netns", name(number)))) {
                run("ip netns pids %s", name(number))
                        .lines()
                        .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
                        .forEach(ProcessHandle::destroyForcibly);
                run("ip netns delete %s", name(number));
            }
        }
    }

    private String name(int number) {
        return prefix + "-" + number;
    }

    private static String run(String command, Object... values) {
        return Shell.run(command.formatted(values).split(" "));
    }
}
