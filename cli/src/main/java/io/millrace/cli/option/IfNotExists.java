package io.millrace.cli.option;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The option that lets a creation be repeated. */
public final class IfNotExists {

    public static final String NAME = "--if-not-exists";

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec command;

    @Option(
            names = NAME,
            description = "If it exists, leave it unchanged, warn about each given option that differs, and succeed.")
    private boolean wanted;

    /** A resource, and whether it was there before the command. */
    public record Outcome<T>(T resource, boolean existed) {}

    public boolean isWanted() {
        return wanted;
    }

    /**
     * Creates a resource, unless it exists and the option is given. It looks first, because a creation can exceed a quota or a
     * rate limit before the server notices that the name is taken.
     *
     * @param describe fails with RESOURCE_NOT_FOUND if there is no such resource
     * @return the resource that existed, or empty if it was created
     */
    public <T> Optional<T> createOrFind(Runnable create, Supplier<T> describe) {
        // A caller may be allowed to create what it cannot describe.
        Optional<T> existing = find(describe, true);
        if (existing.isPresent()) {
            return existing;
        }
        try {
            create.run();
            return Optional.empty();
        } catch (MillraceException e) {
            // Another caller may have been faster.
            Optional<T> other = e.code() == ErrorCode.RESOURCE_IN_USE ? find(describe, false) : Optional.empty();
            return Optional.of(other.orElseThrow(() -> e));
        }
    }

    /** Like {@link #createOrFind}, for a creation that returns the resource. */
    public <T> Outcome<T> create(Supplier<T> create, Supplier<T> describe) {
        List<T> created = new ArrayList<>();
        return createOrFind(() -> created.add(create.get()), describe)
                .map(existing -> new Outcome<>(existing, true))
                .orElseGet(() -> new Outcome<>(created.get(0), false));
    }

    private <T> Optional<T> find(Supplier<T> describe, boolean toleratesDenial) {
        try {
            return wanted ? Optional.of(describe.get()) : Optional.empty();
        } catch (MillraceException e) {
            boolean isAbsent = e.code() == ErrorCode.RESOURCE_NOT_FOUND || e.code() == ErrorCode.RESOURCE_IN_USE;
            if (isAbsent || (toleratesDenial && e.code() == ErrorCode.ACCESS_DENIED)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Says that a resource exists, and how it differs from the options that were given. */
    public void report(ConnectionOptions connection, Cluster cluster, Resource resource) {
        connection.remark(resource.title() + " already exists and was not changed.");
        Differences all = new Differences();
        try {
            resource.compare(new Lookups(connection, cluster, new Declarations(), true), all);
        } catch (CommandFailure | MillraceException e) {
            connection.warn(resource.title() + " was not compared: " + e.getMessage());
            return;
        }
        Stream.of(
                        all.obstacles().stream().map(Differences.Obstacle::differences),
                        all.steps().stream().map(Differences.Step::differences))
                .flatMap(lists -> lists.flatMap(List::stream))
                .filter(this::isGiven)
                .forEach(it -> connection.warn(resource.title() + " differs: " + it.finding() + "."));
        all.closingSteps().stream()
                .flatMap(step -> step.differences().stream())
                .filter(this::isGiven)
                .forEach(it -> connection.remark(it.finding() + "."));
    }

    private boolean isGiven(Differences.Difference difference) {
        return command.commandLine().getParseResult().hasMatchedOption(difference.option());
    }
}
