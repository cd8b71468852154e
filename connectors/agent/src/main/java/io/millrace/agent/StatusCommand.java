package io.millrace.agent;

import io.millrace.agent.config.AgentConfig;
import io.millrace.agent.config.AgentConfigException;
import io.millrace.agent.config.FlowConfig;
import io.millrace.agent.config.MqttConfig;
import io.millrace.agent.disk.DiskFiles;
import io.millrace.agent.disk.DiskJournal;
import io.millrace.agent.flow.Journal.Kept;
import io.millrace.agent.follow.FileId;
import io.millrace.agent.follow.FileState;
import io.millrace.agent.follow.FoundFile;
import io.millrace.common.env.SystemEnvironment;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code millrace agent status}. It reads the agent's files, so it works whether or not the agent is running. */
@Command(name = "status", description = "Show how much each flow has sent, and why a flow is stalled.")
final class StatusCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Override
    public Integer call() throws IOException {
        AgentConfig wanted;
        try {
            wanted = config.read();
        } catch (AgentConfigException e) {
            return AgentCommand.refuse(spec.commandLine(), e);
        }
        PrintWriter out = spec.commandLine().getOut();
        try (SystemEnvironment environment = new SystemEnvironment()) {
            for (FlowConfig flow : wanted.flows()) {
                out.println(flow.filePattern() + " to " + flow.stream());
                Optional<Kept> kept = DiskJournal.read(Agent.journal(wanted, flow));
                if (kept.isEmpty()) {
                    out.println("  has not run yet");
                } else {
                    Map<FileId, FoundFile> found = new LinkedHashMap<>();
                    new DiskFiles(flow.filePattern(), environment.time())
                            .matching()
                            .forEach(file -> found.put(file.id(), file));
                    show(kept.get(), found, out);
                    FlowMonitor.read(
                                    Agent.journal(wanted, flow),
                                    environment.time().wallMillis())
                            .ifPresentOrElse(
                                    status -> status.stalls().forEach(stall -> out.println("  " + stall.describe())),
                                    () -> out.println("  the agent is not running"));
                }
            }
            for (MqttConfig flow : wanted.mqttFlows()) {
                out.println(flow.route().source() + " to " + flow.stream());
                FlowMonitor.read(
                                Agent.sessionFile(wanted, flow),
                                environment.time().wallMillis())
                        .ifPresentOrElse(
                                status -> {
                                    out.println("  " + status.summary());
                                    status.stalls().forEach(stall -> out.println("  " + stall.describe()));
                                },
                                () -> out.println("  the agent is not running"));
            }
        }
        out.flush();
        return 0;
    }

    private static void show(Kept kept, Map<FileId, FoundFile> found, PrintWriter out) {
        long behind = 0;
        out.printf("  %15s %15s %15s  %s%n", "SENT", "SIZE", "BEHIND", "FILE");
        for (FileState file : kept.files()) {
            long position = file.mark().position();
            long size = Optional.ofNullable(found.get(file.id()))
                    .map(FoundFile::size)
                    .orElse(file.size());
            long left = file.goneMillis() == 0 && !file.mark().state().ended() ? Math.max(0, size - position) : 0;
            behind += left;
            out.printf(
                    "  %,15d %,15d %,15d  %s%s%n",
                    position, size, left, file.path(), file.goneMillis() == 0 ? "" : " (gone)");
        }
        Set<FileId> known = kept.files().stream().map(FileState::id).collect(Collectors.toSet());
        for (FoundFile file : found.values()) {
            if (!known.contains(file.id()) && !file.isCompressed()) {
                behind += file.size();
                out.printf("  %,15d %,15d %,15d  %s (not opened yet)%n", 0, file.size(), file.size(), file.path());
            }
        }
        out.printf("  %,d bytes behind%s%n", behind, kept.batch().length == 0 ? "" : ", and a batch in flight");
    }
}
