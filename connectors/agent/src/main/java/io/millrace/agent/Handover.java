package io.millrace.agent;

import io.millrace.agent.config.AgentConfig;
import io.millrace.agent.config.FlowConfig;
import io.millrace.agent.disk.DiskFiles;
import io.millrace.agent.disk.DiskJournal;
import io.millrace.agent.flow.Journal.Entry;
import io.millrace.agent.flow.Journal.Kept;
import io.millrace.agent.flow.Journal.Shipment;
import io.millrace.agent.follow.FileState;
import io.millrace.agent.follow.Follower.Changes;
import io.millrace.agent.follow.Inheritance;
import io.millrace.common.env.TimeSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps positions when a {@code filePattern} changes. A journal is named after the stream and the pattern, so a changed
 * pattern leaves an orphan: a journal that no configured flow uses. A flow without a journal inherits from the orphans of
 * its stream, which are then deleted. This runs before the flows start.
 */
final class Handover {

    private static final Logger LOG = LoggerFactory.getLogger(Handover.class);

    private Handover() {}

    private static final class Orphan {
        private final Path path;
        private final DiskJournal journal;
        private final Kept kept;
        private boolean isInherited;
        private boolean hasUnsent;

        Orphan(Path path, DiskJournal journal, Kept kept) {
            this.path = path;
            this.journal = journal;
            this.kept = kept;
            hasUnsent = kept.hasUnsent();
            isInherited = hasUnsent && kept.files().isEmpty();
        }
    }

    static void run(AgentConfig config, TimeSource time) throws IOException {
        for (String stream :
                config.flows().stream().map(FlowConfig::stream).distinct().toList()) {
            List<FlowConfig> flows = config.flows().stream()
                    .filter(flow -> flow.stream().equals(stream))
                    .toList();
            List<Orphan> orphans = new ArrayList<>();
            try {
                findOrphans(
                        stream,
                        flows.stream().map(flow -> Agent.journal(config, flow)).toList(),
                        orphans);
                orphans.sort(Comparator.comparingLong(orphan -> -orphan.kept.lookedMillis()));
                List<FlowConfig> heirs = orphans.isEmpty() ? List.of() : flows;
                for (FlowConfig flow : heirs) {
                    DiskJournal.read(Agent.journal(config, flow)).ifPresent(own -> recognize(own, orphans));
                }
                for (FlowConfig flow : heirs) {
                    inherit(flow, Agent.journal(config, flow), orphans, time);
                }
                for (Orphan orphan : orphans) {
                    retire(orphan);
                }
            } finally {
                for (Orphan orphan : orphans) {
                    orphan.journal.close();
                }
            }
        }
    }

    private static void findOrphans(String stream, List<Path> used, List<Orphan> orphans) throws IOException {
        Path directory = used.get(0).resolveSibling("");
        if (!Files.isDirectory(directory)) {
            return;
        }
        Pattern name = Pattern.compile(Pattern.quote(stream) + "-[0-9a-f]{8}\\.journal");
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path path : entries.sorted().toList()) {
                if (name.matcher(path.getFileName().toString()).matches() && !used.contains(path)) {
                    try {
                        Kept kept = DiskJournal.recover(path).orElseThrow(() -> new IOException("it was deleted"));
                        orphans.add(new Orphan(path, new DiskJournal(path), kept));
                    } catch (IOException e) {
                        LOG.debug("{} is not inherited: {}", path, e.getMessage()); // another agent may be using it
                    }
                }
            }
        }
    }

    /** A crash between handing over a batch and deleting its orphan leaves the batch in both journals. */
    private static void recognize(Kept own, List<Orphan> orphans) {
        for (Orphan orphan : orphans) {
            if (orphan.hasUnsent
                    && Arrays.equals(own.batch(), orphan.kept.batch())
                    && Arrays.equals(own.rest(), orphan.kept.rest())) {
                orphan.isInherited = true;
                orphan.hasUnsent = false;
            }
        }
    }

    private static void inherit(FlowConfig flow, Path path, List<Orphan> orphans, TimeSource time) throws IOException {
        try (DiskJournal journal = new DiskJournal(path)) {
            Optional<Kept> own = journal.load();
            if (own.isPresent()) {
                Shipment unsent = own.get().hasUnsent() ? Shipment.NONE : takeUnsent(orphans);
                if (!unsent.equals(Shipment.NONE)) {
                    Kept kept = own.get();
                    journal.append(new Entry(
                            new Changes(List.of(), List.of(), kept.lookedMillis(), kept.hiddenSince()), unsent));
                }
                return;
            }
            Inheritance inheritance = new Inheritance(new DiskFiles(flow.filePattern(), time), flow);
            boolean isHeir = false;
            for (Orphan orphan : orphans) {
                if (inheritance.offer(orphan.kept.files(), orphan.kept.lookedMillis())) {
                    orphan.isInherited = true;
                    isHeir = true;
                    LOG.info("{} resumes from the positions in {}", flow.filePattern(), orphan.path);
                }
            }
            if (isHeir) {
                journal.append(new Entry(inheritance.checkpoint(), takeUnsent(orphans)));
            }
        }
    }

    private static Shipment takeUnsent(List<Orphan> orphans) {
        for (Orphan orphan : orphans) {
            if (orphan.isInherited && orphan.hasUnsent) {
                orphan.hasUnsent = false;
                return new Shipment(orphan.kept.batch(), orphan.kept.rest());
            }
        }
        return Shipment.NONE;
    }

    /** A journal holds one batch. If flows were merged, the other batches stay in their orphans. */
    private static void retire(Orphan orphan) throws IOException {
        if (orphan.isInherited && orphan.hasUnsent) {
            var unused = orphan.journal.load();
            List<Long> all = orphan.kept.files().stream().map(FileState::number).toList();
            orphan.journal.append(new Entry(new Changes(List.of(), all, orphan.kept.lookedMillis()), null));
            LOG.warn("{} still has unsent records; restart the agent once it has caught up to send them", orphan.path);
        } else if (orphan.isInherited) {
            orphan.journal.delete();
        }
    }
}
