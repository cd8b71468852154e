package io.millrace.cli.resource;

import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.option.Waiting;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What all lines of the files together declare about one thing in a cluster. An instance serves one run, in one thread. */
public abstract class Resource {

    private static final Duration DEFAULT_WAIT = Duration.ofMinutes(2);

    /** The order in which resources are applied. Permissions narrow before they widen. */
    public enum Stage {
        STREAMS,
        QUEUES,
        REGISTRY,
        SCHEMAS,
        READ_ONLY_REGISTRY,
        READERS,
        QUOTAS,
        REVOCATIONS,
        IDENTITIES,
        GRANTS
    }

    /** A change that may take away the caller's permissions waits until the others are made. */
    public enum Turn {
        EARLY,
        LATE,
        LAST
    }

    private final String title;
    private String place = "";
    private Optional<WaitOptions> wait = Optional.empty();

    /** @param title for messages, such as {@code Stream 'orders'} */
    protected Resource(String title) {
        this.title = title;
    }

    public String title() {
        return title;
    }

    /** Returns the file and line that mention it first. */
    public final String place() {
        return place;
    }

    final void mentionedAt(String line, Optional<WaitOptions> options) {
        place = place.isEmpty() ? line : place;
        wait = options.or(() -> wait);
    }

    public abstract Stage stage();

    /** Throws an exception if no cluster would accept the declaration. */
    public void check(Declarations files) {}

    /** Returns the resources that are applied first. If one of them fails, this one is left alone. */
    public List<? extends Resource> prerequisites(Lookups lookups) {
        return List.of();
    }

    public Turn turn(Lookups lookups) {
        return Turn.EARLY;
    }

    /**
     * States how the cluster differs, and changes nothing. A run applies the steps and compares again until none is left, so a
     * creation need not set everything.
     */
    public abstract void compare(Lookups lookups, Differences all);

    protected final boolean waits() {
        return wait.map(WaitOptions::isWanted).orElse(true);
    }

    protected final Waiting waiting(Lookups lookups) {
        return wait.map(it -> it.waiting(lookups.connection()))
                .orElseGet(() -> new Waiting(lookups.connection(), DEFAULT_WAIT));
    }
}
