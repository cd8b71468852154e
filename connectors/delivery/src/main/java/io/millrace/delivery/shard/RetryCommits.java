package io.millrace.delivery.shard;

import io.millrace.common.error.SafeText;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.format.RetryCommit;
import io.millrace.delivery.name.ReceiptNames;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices when a table has lost commits of {@code retry-errors}. The table numbers them, and each has one of the {@link Notes} under its
 * number before a receipt says that its records are done. A note beyond the table's number therefore names a lost commit. The numbers
 * of the notes have no gaps, so no listing is needed. Calls block.
 */
public record RetryCommits(ObjectStore bucket, Target target, String stream) {

    private static final Logger LOG = LoggerFactory.getLogger(RetryCommits.class);
    private static final String UNKNOWN = "the records of an interrupted run";

    /** Only interrupted and concurrent runs leave numbers without a note. A new error prefix lacks them all. */
    private static final int MAX_GAP = 100;

    /** Notes a commit that has succeeded. Anyone may do so, any number of times. */
    public void note(RetryCommit commit) {
        String table = commit.identity();
        String noted = read(table, commit.number()).orElse(UNKNOWN);
        if (noted.equals(commit.text())) {
            return;
        }
        if (!noted.equals(UNKNOWN)) {
            // The table has given one number twice, so it has lost one of the two commits.
            write(table, lastNoted(table, commit.number()) + 1, "either " + noted + " or " + commit.text());
        }
        long first = commit.number();
        while (first > Math.max(1, commit.number() - MAX_GAP)
                && read(table, first - 1).isEmpty()) {
            first--;
        }
        LongStream.range(first, commit.number()).forEach(number -> write(table, number, UNKNOWN));
        write(table, commit.number(), commit.text());
    }

    /**
     * Returns false if the table has lost commits, or has got another one since its positions were read. Returns true while the bucket is
     * unavailable, because the commits of shards do not hide such a loss from a later call.
     */
    boolean areIn(Positions positions) {
        try {
            return read(positions.identity(), positions.retries() + 1).isEmpty();
        } catch (ObjectStoreException e) {
            LOG.debug("The retries of delivery {} cannot be compared now", SafeText.of(target.name()), e);
            return true;
        }
    }

    /**
     * Fails if the table has lost commits, until the user accepts that.
     *
     * @param seen any positions that the table has had
     * @param table returns the present ones
     */
    public void require(Positions seen, Supplier<Positions> table) {
        String identity = seen.identity();
        long last = lastNoted(identity, seen.retries());
        if (last == seen.retries()) {
            return;
        }
        // Read after the notes, the table cannot be behind them unless it has lost commits.
        Positions now = table.get();
        List<String> lost = LongStream.rangeClosed(now.retries() + 1, last)
                .mapToObj(number -> read(identity, number))
                .flatMap(Optional::stream)
                .toList();
        if (lost.isEmpty() || !now.identity().equals(identity)) {
            return;
        }
        new LossConsent(bucket, target, stream)
                .require(
                        "retry-" + Notes.hash(identity + lost.getFirst()) + "-" + now.retries(),
                        "the table has lost what retry-errors has delivered: " + lost.getFirst()
                                + (lost.size() > 1 ? ", and " + (lost.size() - 1) + " more of its commits" : ""));
        lost.forEach(text -> LOG.warn(
                "Delivery {} goes on although its table has lost what retry-errors has delivered: {}",
                SafeText.of(target.name()),
                SafeText.of(text)));
        // The table will give these numbers again. The first note goes last, because the consent depends on it.
        for (long number = last; number > now.retries(); number--) {
            write(identity, number, "");
        }
    }

    private long lastNoted(String table, long from) {
        long last = from;
        while (read(table, last + 1).isPresent()) {
            last++;
        }
        return last;
    }

    /** A note is emptied and not deleted, which a lock could prevent. */
    private Optional<String> read(String table, long number) {
        return notes().read(suffix(table, number)).filter(text -> !text.isEmpty());
    }

    private void write(String table, long number, String text) {
        notes().write(suffix(table, number), text);
    }

    private static String suffix(String table, long number) {
        return "-" + Notes.hash(table) + "-" + number;
    }

    private Notes notes() {
        return new Notes(bucket, target, stream, ReceiptNames.FOLDER + "commit");
    }
}
