package io.millrace.cli.run;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Differences.Difference;
import io.millrace.cli.resource.Differences.Obstacle;
import io.millrace.cli.resource.Differences.Step;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.resource.Resource.Turn;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Brings a cluster to what the files declare, or only says what that takes. One resource's failure stops only its dependents. */
final class Reconciler {

    /** A creation, changes that depend on each other, and the comparison that finds nothing. */
    private static final int MAX_ROUNDS = 6;

    /** @param problems the resources that differ from the files, or whose state is unknown */
    record Result(int changes, int problems) {}

    private enum State {
        VISITING,
        POSTPONED,
        DONE,
        FAILED
    }

    private final Lookups lookups;
    private final boolean applies;
    private final Map<Resource, State> states = new HashMap<>();
    private final Set<Resource> problems = new HashSet<>();
    private int changes;

    Reconciler(Lookups lookups, boolean applies) {
        this.lookups = lookups;
        this.applies = applies;
    }

    /** @throws MillraceException if no server responds */
    Result run() {
        List<Resource> resources = lookups.files().all(Resource.class).stream()
                .sorted(Comparator.comparing(Resource::stage))
                .toList();
        for (Turn turn : Turn.values()) {
            states.values().removeIf(state -> state == State.POSTPONED);
            resources.forEach(resource -> visit(resource, turn));
        }
        return new Result(changes, problems.size());
    }

    private void visit(Resource resource, Turn turn) {
        if (states.putIfAbsent(resource, State.VISITING) != null) {
            return;
        }
        try {
            boolean isDue = resource.turn(lookups).compareTo(turn) <= 0 && visitPrerequisites(resource, turn);
            if (isDue) {
                reconcile(resource);
            }
            State reached = problems.contains(resource) ? State.FAILED : State.DONE;
            states.put(resource, isDue ? reached : State.POSTPONED);
        } catch (CommandFailure | MillraceException e) {
            if (e instanceof MillraceException failure && ConnectionOptions.isUnanswered(failure)) {
                throw e;
            }
            states.put(resource, State.FAILED);
            complain(resource, String.valueOf(e.getMessage()));
        }
    }

    /** Returns false if one of them must wait for a later turn. */
    private boolean visitPrerequisites(Resource resource, Turn turn) {
        for (Resource other : resource.prerequisites(lookups)) {
            visit(other, turn);
            switch (Objects.requireNonNull(states.get(other))) {
                case VISITING ->
                    throw CommandFailure.refused("this and " + other.title() + " (" + other.place()
                            + ") must each be changed before the other; make the changes in separate runs");
                case FAILED -> throw CommandFailure.refused("skipped, because " + other.title() + " failed");
                case POSTPONED -> {
                    return false;
                }
                case DONE -> {}
            }
        }
        return true;
    }

    private void reconcile(Resource resource) {
        Differences found = compare(resource);
        if (applies) {
            found = converge(resource, found);
        } else if (!found.steps().isEmpty()) {
            lookups.markPending(resource);
            found.steps().forEach(step -> changes += take(resource, step));
        }
        for (Obstacle obstacle : found.obstacles()) {
            complain(resource, "cannot " + text(obstacle.differences()) + ". " + obstacle.advice());
        }
        found.closingSteps().forEach(step -> take(resource, step));
    }

    /** Returns a comparison without steps. An accepted request is not enough for success: the cluster must show its effect. */
    private Differences converge(Resource resource, Differences first) {
        Differences found = first;
        for (int round = 1; !found.steps().isEmpty(); round++) {
            Optional<MillraceException> conflict = takeAll(resource, found.steps());
            List<Difference> before = differences(found);
            found = compare(resource);
            List<Difference> left = differences(found);
            if (left.equals(before) || (round == MAX_ROUNDS && !left.isEmpty())) {
                throw conflict.isPresent()
                        ? conflict.get()
                        : CommandFailure.refused("the cluster accepted the request, but did not " + text(left));
            }
        }
        return found;
    }

    /** Returns the conflict that ended the steps. Somebody else, such as a producer, may have been faster. */
    private Optional<MillraceException> takeAll(Resource resource, List<Step> steps) {
        try {
            steps.forEach(step -> changes += take(resource, step));
            return Optional.empty();
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.RESOURCE_IN_USE) {
                throw e;
            }
            return Optional.of(e);
        }
    }

    /** Returns the number of the step's differences. */
    private int take(Resource resource, Step step) {
        if (applies) {
            step.action().run();
        }
        step.differences().forEach(it -> lookups.connection().terminal().out().println(line(resource, it.change())));
        return step.differences().size();
    }

    private Differences compare(Resource resource) {
        Differences found = new Differences();
        resource.compare(lookups, found);
        return found;
    }

    private void complain(Resource resource, String problem) {
        problems.add(resource);
        lookups.connection().terminal().err().println("millrace: " + line(resource, problem));
    }

    private static String line(Resource resource, String text) {
        return resource.place() + ": " + resource.title() + ": " + text;
    }

    private static List<Difference> differences(Differences found) {
        return found.steps().stream()
                .flatMap(step -> step.differences().stream())
                .toList();
    }

    private static String text(List<Difference> differences) {
        return differences.stream().map(Difference::change).collect(Collectors.joining(", or "));
    }
}
