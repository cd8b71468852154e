package io.millrace.node.job.erase;

import static io.millrace.node.job.erase.ErasureSteps.confirmed;
import static io.millrace.node.job.erase.ErasureSteps.response;
import static io.millrace.node.job.erase.ErasureSteps.waiting;

import io.millrace.common.env.TimeSource;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ErasureLedger.Row;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.internal.v1.ErasureState;
import io.millrace.proto.storage.v1.AdvanceErasures;
import io.millrace.proto.storage.v1.ErasureCommand;
import io.millrace.proto.storage.v1.RecordErasure;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Does the parts of an erasure that concern the ledger and its followers. It blocks, and runs on one thread. */
final class LedgerSteps {
    /** A running mirror asks for new entries several times within this time. */
    private static final Duration MIRROR_PATIENCE = Duration.ofSeconds(20);

    private final ClusterView view;
    private final MetadataFreshness freshness;
    private final ErasureParts.Ledger ledger;
    private final TimeSource time;

    LedgerSteps(ClusterView view, MetadataFreshness freshness, ErasureParts.Ledger ledger, TimeSource time) {
        this.view = view;
        this.freshness = freshness;
        this.ledger = ledger;
        this.time = time;
    }

    /** A repetition announces itself before it removes anything, so that no later one takes the stream for unchanged if it is interrupted. */
    void begin(Search search) {
        search.repetitions(confirmed(view, freshness))
                .forEach(erasure -> change(ErasureCommand.newBuilder().setRepeat(erasure)));
    }

    /** Stores the entries of a stream whose shards have been searched, and returns the state that knows their numbers. */
    ErasureState record(Search search, ErasureState state) {
        ErasureState.Builder next = state.toBuilder();
        MetadataImage image = view.image();
        Target target = search.target();
        if (!image.cluster().allows(FeatureLevels.ERASURE_LEDGER)) {
            Remains.add(
                    next,
                    "Backups, mirrors and other copies learn of an erasure only after 'millrace cluster finalize-upgrade'.");
            return next.build();
        }
        if (target.stream().mirror().getOwner().equals(MirrorStreams.RESTORE_OWNER)
                && target.stream().uid() != state.getLedgerStreamUid()) {
            Remains.add(next, "Stream " + target.name() + " is being restored, and may get more records of the keys.");
        }
        List<Erasure> entries = search.entries(image, state);
        Set<Long> stored =
                image.erasures().of(state.getStreamUid()).stream().map(Row::id).collect(Collectors.toSet());
        entries.stream()
                .filter(erasure -> !stored.contains(erasure.getId()))
                .forEach(erasure -> change(ErasureCommand.newBuilder()
                        .setRecord(
                                RecordErasure.newBuilder().setErasure(erasure).setFoundNothing(!state.getFound()))));
        Set<Long> ids = entries.stream().map(Erasure::getId).collect(Collectors.toSet());
        Set<Integer> keys = entries.stream()
                .map(erasure -> erasure.getKeyHashes().hashCode())
                .collect(Collectors.toSet());
        // A repetition that runs at the same time may have replaced an entry with its own.
        for (Row row : confirmed(view, freshness).erasures().of(state.getStreamUid()).stream()
                .filter(row -> ids.contains(row.id())
                        || (row.number() >= image.cluster().nextUid() && keys.contains(row.keysHash())))
                .toList()
                .reversed()) {
            next.setFromNumber(row.number())
                    .putNeededNumbers(
                            row.streamUid(),
                            Math.max(
                                    next.getNeededNumbersOrDefault(row.streamUid(), 0),
                                    row.entry().getNeededNumber()));
        }
        return next.build();
    }

    /** Lets a restored stream be read. Any replica serves reads, and only the purge shows that all have the new blocks. */
    void purged(ErasureState state) {
        if (state.getStreamUid() == state.getLedgerStreamUid()) {
            advance(state, ErasureEntry.State.STATE_PENDING);
        }
    }

    /** Returns the state that follows the search of all streams, if any. */
    Optional<ErasureState> searched(String stream, ErasureState.Builder state) {
        if (state.getLedgerStreamUid() == 0) {
            return Optional.of(state.setFollowersMillis(-1).build());
        }
        Remains.requireNone(state.build(), stream);
        advance(state.build(), ErasureEntry.State.STATE_APPLIED);
        return Optional.empty();
    }

    /** The first step tells the client which places lack the erasure, and the last one fails if anything remains. */
    ErasureSteps.Result awaitFollowers(String stream, ErasureState state) {
        Followers behind = Followers.behind(confirmed(view, freshness), stream, state.getNeededNumbersMap());
        long nowMillis = time.clusterTime().millis();
        ErasureState.Builder next = state.toBuilder();
        if (state.getFollowersMillis() < 0) {
            next.setFollowersMillis(Math.max(1, nowMillis));
            if (!behind.places().isEmpty()) {
                return new ErasureSteps.Result(
                        Duration.ZERO,
                        response(Optional.of(next.build()), "Saving the erasure with the backups.")
                                .addAllUnsavedPlaces(behind.places()));
            }
        }
        boolean isPatient = Math.abs(nowMillis - next.getFollowersMillis()) < MIRROR_PATIENCE.toMillis();
        if (isPatient && !behind.silent().isEmpty()) {
            return waiting(next.build(), Followers.waitingFor(behind.silent().getFirst()));
        }
        behind.places().forEach(place -> Remains.add(next, Followers.remains(place)));
        behind.silent().forEach(mirror -> Remains.add(next, Followers.remains(mirror)));
        Remains.requireNone(next.build(), stream);
        return behind.applying().isEmpty()
                ? new ErasureSteps.Result(Duration.ZERO, response(Optional.empty(), "The erasure is complete."))
                : waiting(next.build(), Followers.waitingFor(behind.applying().getFirst()));
    }

    private void advance(ErasureState state, ErasureEntry.State reached) {
        change(ErasureCommand.newBuilder()
                .setAdvance(AdvanceErasures.newBuilder()
                        .setStreamUid(state.getLedgerStreamUid())
                        .setThroughNumber(state.getLedgerThrough())
                        .setState(reached)));
    }

    private void change(ErasureCommand.Builder command) {
        var unused = ledger.change(command.build()).join();
    }
}
