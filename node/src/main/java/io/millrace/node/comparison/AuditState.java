package io.millrace.node.comparison;

import io.millrace.common.id.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a leader knows of a group's audits: when the next is due, how far the present one is, what was left. It is told to the
 * followers with each question, so that whoever leads next goes on there. Immutable.
 *
 * @param sinceMillis since when audits are accounted for
 * @param wholeMillis when all had been compared the last time; 0 = not since then
 * @param pass the pass under way, or else the last one
 * @param undecided what was found and not mended, at most {@link #UNDECIDED_KEPT}
 * @param coveredMillis when the last completed pass over all streams began, whether whole or incremental; 0 = unknown
 * @param completedMillis when that pass ended; 0 = unknown
 */
public record AuditState(
        long sinceMillis,
        long wholeMillis,
        @Nullable AuditPass pass,
        List<UndecidedRange> undecided,
        long coveredMillis,
        long completedMillis) {

    /** More are not told one by one. */
    public static final int UNDECIDED_KEPT = 32;

    /** A cluster that has just started has better things to do. */
    static final Duration AFTER_START = Duration.ofHours(1);

    /** What could not be compared is tried again after this part of the period. */
    private static final int REMAINDER_PART = 10;

    /** When all servers have forgotten the state, this many periods are repeated: an interrupted pass, its interval, and the outage. */
    private static final int PERIODS_REPEATED = 3;

    public AuditState {
        undecided = List.copyOf(undecided);
    }

    /** Nothing known before now. */
    public static AuditState unknown(long nowMillis) {
        return new AuditState(nowMillis, 0, null, List.of(), 0, 0);
    }

    /** The pass under way. */
    public Optional<AuditPass> running() {
        return Optional.ofNullable(pass).filter(AuditPass::isRunning);
    }

    /** Milliseconds since a pass over all streams was completed, or since that is accounted for. */
    public long ageMillis(long nowMillis) {
        return Math.max(0, nowMillis - (completedMillis > 0 ? completedMillis : sinceMillis));
    }

    /**
     * Begins the next pass if it is time.
     *
     * @param period between passes; zero: never
     * @param id number of the pass if one begins
     * @param large whether the group is too large to compare all of it in each period
     */
    public AuditState begun(Duration period, long id, long nowMillis, BooleanSupplier large) {
        if (running().isPresent() || period.isZero() || nowMillis < dueMillis(period)) {
            return this;
        }
        AuditPass former = pass;
        AuditPass.Gap rest = restOf(former);
        return with(
                former != null && rest != null
                        ? former.remainder(id, rest, nowMillis)
                        : AuditPass.of(
                                id,
                                AuditPass.ALL_STREAMS,
                                large.getAsBoolean()
                                        ? increment(period, nowMillis)
                                        : AuditScope.everything(nowMillis)));
    }

    private AuditScope increment(Duration period, long nowMillis) {
        long since = coveredMillis > 0 ? coveredMillis : sinceMillis - PERIODS_REPEATED * period.toMillis();
        return new AuditScope(since, nowMillis, period.toMillis());
    }

    private long dueMillis(Duration period) {
        AuditPass former = pass;
        if (former != null && restOf(former) != null) {
            return former.endedMillis() + period.toMillis() / REMAINDER_PART;
        }
        if (completedMillis > wholeMillis) {
            return coveredMillis + period.toMillis();
        }
        return wholeMillis > 0
                ? wholeMillis + period.toMillis()
                : sinceMillis + Math.min(period.toMillis(), AFTER_START.toMillis());
    }

    private static AuditPass.@Nullable Gap restOf(@Nullable AuditPass pass) {
        return pass == null || pass.streamUid() != AuditPass.ALL_STREAMS ? null : pass.gap();
    }

    /** Begins a pass that somebody asked for, in place of one that is under way. */
    public AuditState requested(long id, long streamUid, long nowMillis) {
        return with(AuditPass.whole(id, streamUid, nowMillis));
    }

    /** After a range of the running pass was compared. */
    public AuditState compared(AuditRange range, RangeOutcome outcome) {
        AuditPass now = running().orElseThrow();
        List<UndecidedRange> left = new ArrayList<>(undecided);
        if (outcome.doneTo() > range.from() && outcome.isWhole()) {
            left.removeIf(former -> former.overlaps(range.endingAt(outcome.doneTo())));
        }
        outcome.undecided().stream().map(found -> found.foundBy(now.id())).forEach(found -> {
            left.removeIf(former -> former.shardUid() == found.shardUid() && former.from() == found.from());
            if (left.size() < UNDECIDED_KEPT) {
                left.add(found);
            }
        });
        return new AuditState(
                sinceMillis, wholeMillis, now.compared(range, outcome), left, coveredMillis, completedMillis);
    }

    /** Returns the state after the running pass has compared the rows of share groups. */
    public AuditState comparedRows(List<UndecidedRange> differences, Map<NodeId, String> notCompared) {
        AuditPass now = running().orElseThrow();
        // Earlier differences of rows stay until all replicas were compared, and never displace those of records.
        Stream<UndecidedRange> rows = Stream.concat(
                        differences.stream(),
                        undecided.stream().filter(former -> !former.hasRecords() && !notCompared.isEmpty()))
                .map(found -> found.foundBy(now.id()))
                .distinct();
        List<UndecidedRange> all = Stream.concat(undecided.stream().filter(UndecidedRange::hasRecords), rows)
                .limit(UNDECIDED_KEPT)
                .toList();
        return new AuditState(sinceMillis, wholeMillis, now.without(notCompared), all, coveredMillis, completedMillis);
    }

    /** After the running pass came to its end. */
    public AuditState ended(long nowMillis) {
        AuditPass done = running().orElseThrow().ended(nowMillis);
        boolean all = done.streamUid() == AuditPass.ALL_STREAMS && done.isWhole();
        boolean fromTheStart = done.last().equals(AuditPosition.END);
        List<UndecidedRange> left = all && fromTheStart
                ? undecided.stream()
                        .filter(range -> range.passId() == done.id())
                        .toList()
                : undecided;
        return new AuditState(
                sinceMillis,
                all && !done.scope().isIncremental() ? nowMillis : wholeMillis,
                done,
                left,
                all ? done.scope().untilMillis() : coveredMillis,
                all ? nowMillis : completedMillis);
    }

    private AuditState with(AuditPass next) {
        return new AuditState(sinceMillis, wholeMillis, next, undecided, coveredMillis, completedMillis);
    }
}
