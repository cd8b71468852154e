package io.millrace.delivery.retry;

import io.millrace.common.env.RandomSource;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.RangeOutcome;
import io.millrace.objectstore.ObjectStore;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Makes all attempts to retry one error object agree on one outcome. They can run on different servers, hold no lease, and not all
 * stores have conditional writes, so this is Paxos with the store as the only acceptor:
 *
 * <ol>
 *   <li>An attempt writes an empty <i>claim</i> whose name sorts after all others, and lists the names.
 *   <li>It writes a <i>copy</i> of the outcome, which is that of the last copy in the listing, or a new one if there was none.
 *   <li>If its claim is still the last, every later attempt will find that outcome, so the attempt may act on it.
 * </ol>
 *
 * <p>A claim that has been deleted is void, because attempts that began afterward have not seen it. Listings must show all completed
 * writes. One thread; calls block.
 */
final class RetryBallot {
    private static final String COPY = ".copy";
    private static final int NUMBER_DIGITS = 10;

    private final ObjectStore store;
    private final ObjectStore.Traits traits;
    private final String prefix;
    private final String claim;

    /** The names in the latest listing. */
    private List<String> listed;

    /** @param prefix begins the names of all claims and copies of the error object */
    RetryBallot(ObjectStore store, ObjectStore.Traits traits, String prefix, RandomSource random) {
        this.store = store;
        this.traits = traits;
        this.prefix = prefix;
        listed = store.list(prefix, "", ObjectStore.UNLIMITED);
        long last = listed.isEmpty()
                ? 0
                : Long.parseLong(listed.get(listed.size() - 1), prefix.length(), prefix.length() + NUMBER_DIGITS, 16);
        claim = prefix + HexFormat.of().toHexDigits(last + 1, NUMBER_DIGITS) + "-"
                + HexFormat.of().toHexDigits(random.nextLong());
    }

    /**
     * Returns the outcome that binds all attempts, or empty if another attempt has taken over.
     *
     * @param proposal is called only if no attempt has staged an outcome
     * @param changesNothing such a proposal is returned without binding anyone, because a locked copy of it would prevent all progress
     */
    Optional<RangeOutcome> agree(Supplier<RangeOutcome> proposal, Predicate<RangeOutcome> changesNothing) {
        store.write(claim, new ObjectBytes(), traits);
        if (!isLast()) {
            return Optional.empty();
        }
        Optional<String> earlier =
                listed.stream().filter(name -> name.endsWith(COPY)).max(String::compareTo);
        Optional<RangeOutcome> outcome =
                earlier.isPresent() ? RangeOutcome.read(store, earlier.get()) : Optional.of(proposal.get());
        if (earlier.isEmpty() && outcome.filter(changesNothing).isPresent()) {
            return outcome;
        }
        outcome.ifPresent(it -> store.write(claim + COPY, it.toContent(), traits));
        return outcome.filter(it -> isLast());
    }

    private boolean isLast() {
        listed = store.list(prefix, "", ObjectStore.UNLIMITED);
        return listed.contains(claim) && listed.get(listed.size() - 1).startsWith(claim);
    }

    /** Returns whether there was an earlier attempt, which may have been interrupted. */
    boolean followsAnother() {
        return listed.stream().anyMatch(name -> !name.startsWith(claim));
    }

    /** Deletes the claim and the copy of an attempt that has not acted on its outcome. */
    void withdraw() {
        delete(claim + COPY);
        delete(claim);
    }

    /** Deletes what the attempts have staged, once the error object shows the agreed outcome. The last claim must go last. */
    void finish() {
        if (listed.contains(claim + COPY)) {
            listed.stream().filter(name -> !name.startsWith(claim)).forEach(this::delete);
        }
        withdraw();
    }

    private void delete(String name) {
        var unused = store.deleteUnlessLocked(name);
    }
}
