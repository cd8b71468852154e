package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Random;

/** The kinds of files in a data directory. Those of a log for records belong to replica group 1. */
public enum FileKind {
    OPEN(FileKind.DATA_LOG + "current/log_inprogress_[0-9]+"),
    CLOSED(FileKind.DATA_LOG + "current/log_[0-9]+-[0-9]+"),
    RETAINED(""),
    PACK("groups/.*/packs/.*pack"),
    METADATA_LOG("raft/log/.*00000000/current/log_.*"),
    METADATA_SNAPSHOT("metadata/.*snap.*"),
    TABLE("groups/.*/db/.*sst"),
    MANIFEST("groups/.*/db/MANIFEST.*"),
    TERM(FileKind.DATA_LOG + "current/raft-meta"),
    CONFIGURATION(FileKind.DATA_LOG + "current/raft-meta.conf"),
    LOG_START(FileKind.DATA_LOG + "log-start"),
    SYNC_MARK(FileKind.DATA_LOG + "log-synced"),
    MEMBERS("raft/members/1");

    private static final String DATA_LOG = "raft/log/.*00000001/";

    private final String pattern;

    FileKind(String pattern) {
        this.pattern = pattern;
    }

    public List<Path> all(Path dataDir) {
        return this == RETAINED ? SmallCluster.retained(dataDir) : SmallCluster.files(dataDir, pattern);
    }

    public Path any(Path dataDir, Random random) {
        List<Path> files = all(dataDir);
        assertThat(files).as("files of kind %s", this).isNotEmpty();
        return files.get(random.nextInt(files.size()));
    }
}
