package io.millrace.server;

import io.millrace.common.file.SpaceBudget;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.TierPolicy;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.tls.TlsFiles;
import io.millrace.node.DataPlaneSettings;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.reclaim.plan.PackRules;
import io.millrace.node.write.BatcherSettings;
import io.millrace.raft.RaftHostConfig;
import io.millrace.raft.RaftTls;
import io.millrace.raft.RaftTuning;
import io.millrace.raft.RaftTuning.FlushPolicy;
import io.millrace.raft.RaftTuning.Sizes;
import io.millrace.raft.RaftTuning.Timeouts;
import io.millrace.server.config.Durability;
import io.millrace.server.config.RaftConfig;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.live.LiveSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Translates the settings of a server into those of its components. */
final class ComponentSettings {

    /** The remembered producers take at most a sixteenth of the heap. */
    private static final int HEAP_PER_PRODUCER_CACHE = 16;

    /** Entries that may wait for their answer; more than the batchers ever have under way, so that they decide. */
    private static final int ENTRIES_PENDING = 4;

    private final ServerConfig config;

    ComponentSettings(ServerConfig config) {
        this.config = config;
    }

    RaftHostConfig raftHost(Path directory, Optional<TlsFiles> tls) {
        return new RaftHostConfig(
                config.cluster().name(),
                config.node().id(),
                config.listen().raftHostOrHost(),
                config.listen().raftPort(),
                config.advertisedRaftAddress(),
                directory,
                raftTuning(),
                tls.map(this::raftTls).orElse(null));
    }

    StoreConfig store() {
        return new StoreConfig(
                config.memory().blockCache().bytes(),
                config.memory().writeBuffers().bytes(),
                config.memory().groupWriteBuffer().bytes(),
                StoreConfig.DEFAULT.minBlobBytes(),
                config.data().openFilesPerGroup(),
                config.data().backgroundThreads(),
                config.memory().tailCache().bytes(),
                Runtime.getRuntime().maxMemory() / HEAP_PER_PRODUCER_CACHE,
                config.retention().reclaimInterval());
    }

    PackRules packs(Supplier<MetadataImage> images) {
        return new PackRules(
                PackRules.packBytesOn(
                        SpaceBudget.Disk.of(config.data().dir()).sizeBytes(),
                        config.storage().packSize().bytes()),
                config.storage().packDelay(),
                () -> images.get().cluster().isLoaded(),
                uid -> localLifetime(images.get(), uid));
    }

    private static Duration localLifetime(MetadataImage image, long streamUid) {
        return image.stream(streamUid)
                .map(stream -> Collections.min(
                        List.of(stream.retention(), TierPolicy.of(image, stream).localRetention())))
                .orElse(TopicInfo.FOREVER);
    }

    DataPlaneSettings dataPlane(LiveSettings live) {
        BatcherSettings batcher = new BatcherSettings(
                config.write().entriesInFlight(),
                Math.toIntExact(config.write().entryBytes().bytes()),
                Math.toIntExact(config.write().blockBytes().bytes()),
                config.write().budget().bytes());
        return new DataPlaneSettings(
                batcher,
                live::writeLinger,
                DataPlaneSettings.DEFAULTS.peerTimeout(),
                DataPlaneSettings.DEFAULTS.waitingPolls(),
                DataPlaneSettings.DEFAULTS.queues(),
                DataPlaneSettings.DEFAULTS.eventBytes(),
                config.retention().interval(),
                live::audits,
                live::watermarks,
                live::cleaner);
    }

    private RaftTuning raftTuning() {
        RaftConfig raft = config.raft();
        Timeouts timeouts = new Timeouts(
                raft.electionTimeoutMin(),
                raft.electionTimeoutMax(),
                raft.firstElectionTimeoutMin(),
                raft.firstElectionTimeoutMax(),
                // A leader also steps down after a pause of the JVM this long, which its followers would have
                // tolerated.
                Collections.max(List.of(Timeouts.DEFAULT.stepDown(), raft.electionTimeoutMin())),
                Timeouts.DEFAULT.stuckCommit());
        int entry = Math.toIntExact(raft.maxEntry().bytes());
        Sizes sizes = new Sizes(
                entry, (long) ENTRIES_PENDING * entry, raft.segmentSize().bytes());
        FlushPolicy flush = new FlushPolicy(
                FlushPolicy.DEFAULT.flushBytes(),
                raft.flushInterval(),
                raft.keepLog().bytes(),
                FlushPolicy.DEFAULT.keepLogAge(),
                raft.catchUpLog().bytes());
        return RaftTuning.DEFAULT
                .withTimeouts(timeouts)
                .withSizes(sizes)
                .withFlush(flush)
                .withCheckpoints(new RaftTuning.CheckpointPolicy(
                        raft.copyRate().bytes(),
                        RaftTuning.CheckpointPolicy.DEFAULT.forgetAfter(),
                        RaftTuning.CheckpointPolicy.DEFAULT.round()))
                .withDurability(
                        config.data().durability() == Durability.FSYNC
                                ? RaftTuning.Durability.FSYNC
                                : RaftTuning.Durability.RELAXED);
    }

    private RaftTls raftTls(TlsFiles files) {
        return new RaftTls(
                files.keys().orElseThrow(),
                files.trust().orElseThrow(),
                config.tls().maxConnectionAge());
    }
}
