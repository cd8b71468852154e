package io.millrace.controller;

import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.access.AccessKeySealer;
import io.millrace.controller.balance.Balancing;
import io.millrace.controller.cluster.TimeKeeper;
import io.millrace.controller.cluster.command.BackupCommands;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Response;
import io.millrace.controller.erasure.command.ErasureCommands;
import io.millrace.controller.liveness.HeardTier;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeLiveness;
import io.millrace.controller.log.MetadataProposer;
import io.millrace.controller.placement.LeaderBalancer;
import io.millrace.controller.tier.command.TierCommands;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.storage.v1.ErasureCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the leading controller sees to by itself: names the cluster, makes groups when nodes have joined,
 * moves replicas away from drained nodes and to empty ones, writes the time down, seals secrets, spreads leaders.
 * {@link #tick} is called by the serial executor alone, and only while this controller leads.
 */
final class LeaderDuties {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderDuties.class);
    private static final int TOKEN_KEY_BYTES = 32;
    private static final int CLUSTER_ID_BYTES = 16;
    private static final Duration LEDGER_INTERVAL = Duration.ofMinutes(1);

    private final Supplier<MetadataImage> image;
    private final NodeLiveness liveness;
    private final MetadataProposer proposer;
    private final TimeKeeper keeper;
    private final AccessKeySealer sealer;
    private final Balancing balancing;
    private final TimeSource time;
    private final RandomSource random;
    private final Supplier<Optional<ErasureFollower>> restoredFrom;
    private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);
    /** The term in which secrets were sealed that lie in clear in the log before. */
    private volatile long termWithSecrets = -1;

    private long ledgerCheckNanos;

    LeaderDuties(
            Supplier<MetadataImage> image,
            NodeLiveness liveness,
            MetadataProposer proposer,
            TimeKeeper keeper,
            AccessKeySealer sealer,
            Balancing balancing,
            TimeSource time,
            RandomSource random,
            Supplier<Optional<ErasureFollower>> restoredFrom) {
        this.restoredFrom = restoredFrom;
        this.image = image;
        this.liveness = liveness;
        this.proposer = proposer;
        this.keeper = keeper;
        this.sealer = sealer;
        this.balancing = balancing;
        this.time = time;
        this.random = random;
        ledgerCheckNanos = time.monotonicNanos();
    }

    /** Returns the transfers of leadership to request from the nodes. Thread-safe. */
    List<LeaderBalancer.Transfer> transfers() {
        return balancing.transfers();
    }

    /** Describes the imbalances that the planners cannot fix. Thread-safe. */
    List<String> imbalances() {
        return balancing.imbalances(image.get(), liveness.view(), time.monotonicNanos());
    }

    void tick(Optional<Duration> maxBackupAge) {
        MetadataImage now = image.get();
        balancing.observe(now, liveness.view(), time.monotonicNanos());
        if (proposal.isDone() && proposer.term() == termWithSecrets) {
            endTerm();
        } else if (proposal.isDone()) {
            next(now, maxBackupAge).ifPresent(this::propose);
        }
    }

    /** What is in the log's present file stays on the disks until the next term, which may not begin for months. */
    private void endTerm() {
        LOG.info("Starting a controller election, so that entries with plaintext secrets can be removed from the log");
        proposal = proposer.stepDown().exceptionally(failure -> {
            LOG.info("The election will be retried: {}", failure.toString());
            return null;
        });
    }

    private Optional<MetadataEntry> next(MetadataImage now, Optional<Duration> maxBackupAge) {
        if (now.cluster().clusterId().isEmpty()) {
            return Optional.of(MetadataCommands.createCluster(
                    randomHex(CLUSTER_ID_BYTES), randomHex(TOKEN_KEY_BYTES), FeatureLevels.KNOWN));
        }
        if (now.cluster().restore().isPending()) {
            return Optional.of(finishRestore());
        }
        Liveness heard = liveness.view();
        long nanos = time.monotonicNanos();
        return balancing
                .newGroups(now, heard, nanos)
                .or(() -> keeper.due().map(MetadataCommands::keepTime))
                .or(() -> maxBackupAge
                        .filter(age -> now.cluster().time().isKnown())
                        .flatMap(age -> BackupCommands.expect(now.cluster())))
                .or(() -> sealer.due(now))
                .or(() -> new HeardTier(now, heard, nanos).due().map(TierCommands::set))
                .or(() -> expiredErasures(now, nanos))
                .or(() -> balancing.nextMove(now, heard, nanos));
    }

    /** The check visits every old entry of the ledger, so it is not made at every tick. */
    private Optional<MetadataEntry> expiredErasures(MetadataImage now, long nanos) {
        if (nanos - ledgerCheckNanos < LEDGER_INTERVAL.toNanos()) {
            return Optional.empty();
        }
        ledgerCheckNanos = nanos;
        return ErasureCommands.isExpiryDue(now, time.clusterTime())
                ? Optional.of(ErasureCommands.entry(ErasureCommand.newBuilder().setExpire(true)))
                : Optional.empty();
    }

    MetadataEntry finishRestore() {
        MetadataEntry.Builder entry =
                MetadataCommands.finishRestore(randomHex(CLUSTER_ID_BYTES), time.wallMillis()).toBuilder();
        restoredFrom.get().ifPresent(entry.getFinishRestoreBuilder()::setPlace);
        return entry.build();
    }

    private void propose(MetadataEntry command) {
        long term = proposer.term();
        boolean hadClearUrls = command.hasPutDefinition() && AccessKeySealer.hasClearUrls(image.get());
        proposal = proposer.propose(command).handle((done, failure) -> {
            if (failure != null) {
                LOG.info("{} will be retried: {}", command.getCommandCase(), failure.toString());
            } else if ((done instanceof Response.AccessKeysSealed sealed && sealed.wereClear())
                    || (hadClearUrls && !AccessKeySealer.hasClearUrls(image.get()))) {
                termWithSecrets = term;
            }
            return null;
        });
    }

    private String randomHex(int bytes) {
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        return HexFormat.of().formatHex(value);
    }
}
