package io.millrace.cli.resource;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** What resources consult during one run. Not thread-safe. */
public final class Lookups {

    public static final String REMOVE_PROTECTIONS = "--remove-protections";

    /** Says what to do about something that stays unless {@link #removesProtections}. */
    public static final String PROTECTED =
            "To keep it, declare it. To remove it, run the files once with " + REMOVE_PROTECTIONS;

    private final ConnectionOptions connection;
    private final Cluster cluster;
    private final Declarations files;
    private final boolean removesProtections;
    private final Map<Class<?>, Object> shared = new HashMap<>();
    private final Set<Resource> pending = new HashSet<>();

    public Lookups(ConnectionOptions connection, Cluster cluster, Declarations files, boolean removesProtections) {
        this.connection = connection;
        this.cluster = cluster;
        this.files = files;
        this.removesProtections = removesProtections;
    }

    public ConnectionOptions connection() {
        return connection;
    }

    public Cluster cluster() {
        return cluster;
    }

    public Declarations files() {
        return files;
    }

    /** Returns whether the run may remove undeclared Denies, secrets, and tags that policies use. */
    public boolean removesProtections() {
        return removesProtections;
    }

    /** Returns the run's only object of a class, such as a list that many resources need. */
    public <T> T shared(Class<T> type, Function<Cluster, T> constructor) {
        return type.cast(shared.computeIfAbsent(type, key -> constructor.apply(cluster)));
    }

    /** Notes that {@code --diff} has left out changes that a run would have made by now. */
    public void markPending(Resource resource) {
        pending.add(resource);
    }

    public boolean isPending(Resource resource) {
        return pending.contains(resource);
    }
}
